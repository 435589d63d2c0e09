# Recipes for daemons that keep their own systemd units, with the paths of Debian 12.
# Copy the services that you need to /etc/konor/services.yaml. Each needs a group, and a folder in `entriesFrom`.
# If a comment has an `acceptRisks` line, add that line to the Group's spec.
#
# `reset-failed` lets a restore start a daemon whose crashes have reached systemd's start limit.
services:
  # nginx starts new workers only after a successful reload.
  nginx:
    group: nginx
    folder: nginx=/etc/nginx
    check: nginx -t
    reload: pgrep -P "$(cat /run/nginx.pid)" > /run/nginx.workers; systemctl reload-or-restart nginx
    verify: pgrep -P "$(cat /run/nginx.pid)" | grep -qvxFf /run/nginx.workers || { tail -n 2 /var/log/nginx/error.log; false; }
    settle: 5s
    access-log: /var/log/nginx/access.log

  # The master process counts the reloads that failed since the last good one. This needs socat.
  # rsyslog writes the log file.
  haproxy:
    group: haproxy
    folder: haproxy=/etc/haproxy
    check: haproxy -c -f /etc/haproxy/haproxy.cfg
    reload: systemctl reset-failed haproxy; systemctl reload-or-restart haproxy
    verify: |
      echo show proc | socat - /run/haproxy-master.sock | grep -q 'failed: 0]' ||
        { journalctl -u haproxy -o cat -n 20 | grep ALERT | tail -n 2; false; }
    settle: 5s
    access-log: /var/log/haproxy.log

  # `caddy reload` reports the result. A failed `systemctl reload` would leave the unit in the state `reloading`.
  # Each site needs a `log` directive with `output file /var/log/caddy/access.log`.
  # acceptRisks: [unverified-load], because the reload command itself fails when the load fails.
  caddy:
    group: caddy
    folder: caddy=/etc/caddy
    reload: |
      systemctl is-active -q caddy || systemctl start caddy
      runuser -u caddy -- caddy reload --force --config /etc/caddy/Caddyfile
    access-log: /var/log/caddy/access.log

  # These views list what PostgreSQL could not apply, including settings that need a restart.
  # acceptRisks: [uncounted], because a database serves no HTTP requests.
  postgresql:
    group: postgresql
    folder: postgresql=/etc/postgresql/15/main
    reload: systemctl reload-or-restart postgresql@15-main
    verify: |
      cd / && errors=$(runuser -u postgres -- psql -XAtwc "
        select concat(sourcefile, ':', sourceline, ': ', name, ' ', error) from pg_file_settings where error is not null
        union all select concat('pg_hba.conf:', line_number, ': ', error) from pg_hba_file_rules where error is not null
        union all select concat('pg_ident.conf:', line_number, ': ', error) from pg_ident_file_mappings where error is not null
      ") && printf %s "$errors" && test -z "$errors"
    settle: 3s

  # PgBouncer reports a failed reload only in its log.
  # acceptRisks: [uncounted], because a connection pool serves no HTTP requests.
  pgbouncer:
    group: pgbouncer
    folder: pgbouncer=/etc/pgbouncer
    file-owner: postgres:postgres
    file-mode: 0640
    reload: date +@%s.%6N > /run/pgbouncer.reloaded; systemctl reload-or-restart pgbouncer
    verify: |
      systemctl is-active -q pgbouncer &&
        log=$(journalctl -u pgbouncer -o cat --since "$(cat /run/pgbouncer.reloaded)") &&
        ! echo "$log" | grep -B1 -E 'config file loading failed|auth.file.*(denied|No such)|broken auth file|could not parse hba'
    settle: 3s

  # The check runs as the daemon's user, so it also finds a file that Prometheus cannot read. This needs curl.
  # acceptRisks: [uncounted], because a wrong rule or target fails no request.
  prometheus:
    group: prometheus
    folder: prometheus=/etc/prometheus
    check: runuser -u prometheus -- promtool check config /etc/prometheus/prometheus.yml
    reload: systemctl reset-failed prometheus; systemctl reload-or-restart prometheus
    verify: |
      curl -fsS http://127.0.0.1:9090/metrics | grep -x 'prometheus_config_last_reload_successful 1' > /dev/null ||
        { journalctl -u prometheus -o cat -n 20 | grep level=error | tail -n 1; false; }
    settle: 5s

  # Redis cannot reload its file, so every change restarts it. systemd waits until Redis is ready.
  # acceptRisks: [uncounted], because a database serves no HTTP requests.
  redis:
    group: redis
    folder: redis=/etc/redis
    reload: systemctl reset-failed redis-server; systemctl restart redis-server
    verify: systemctl is-active -q redis-server

  # sshd exits at a reload if it cannot listen. systemd then removes /run/sshd, which `sshd -t` needs.
  # acceptRisks: [uncounted], because sshd serves no HTTP requests.
  sshd:
    group: sshd
    folder: sshd=/etc/ssh
    check: mkdir -p /run/sshd && sshd -t
    reload: systemctl reset-failed ssh; systemctl reload-or-restart ssh
    verify: systemctl is-active -q ssh || { journalctl -t sshd -o cat -n 2; false; }
    settle: 3s
