# Functions for the install and removal scripts of the packages. The caller sets $services, $home and $root (empty, except in tests).

# Lists what a removal disabled and stopped, for a package that replaces the removed one.
stopped=$root/run/konorkestra-stopped-services
drop_in=$root/etc/systemd/system/konor-agent.service.d/10-install.conf
own_unit=$root/etc/systemd/system/konor-agent.service
copy=$root/usr/local/bin/konor

has_systemd() { [ -d "$root/run/systemd/system" ]; }
control() { if has_systemd; then systemctl "$@" || true; fi; }
is_recent() { [ -n "$(find "$1" -maxdepth 0 -mmin "-$2" 2>/dev/null)" ]; }

after_install() {
  for service in $services; do
    getent passwd "$service" >/dev/null ||
      useradd --system --user-group --home-dir "/var/lib/$service" --shell /usr/sbin/nologin "$service"
  done
  [ -d "$root/etc/konor" ] || install -d -m 755 "$root/etc/konor"
  adopt_agent
  control daemon-reload
  # A running program loads some of its files late, so it must not outlive an upgrade.
  for service in $services; do control try-restart "$service.service"; done
}

# Switches a service that `konor agent install` set up from the single file or the other package to this package.
adopt_agent() {
  if grep -qs '^ExecStart=/usr/local/bin/konor agent ' "$drop_in" && [ -f "$copy" ] && [ ! -L "$copy" ]; then
    # The units of programs may name this path.
    ln -sf /usr/bin/konor "$copy"
    rm -rf "$root/usr/local/lib/konor-lib"
    echo 'konor-agent now runs /usr/bin/konor from this package; /usr/local/bin/konor is a link to it.'
  fi
  if [ -f "$drop_in" ]; then
    sed -i -E 's#^ExecStart=(/usr/local/bin/konor|/usr/lib/konorkestra/node [^ ]+) agent #ExecStart=/usr/bin/konor agent #' "$drop_in"
  fi
  if grep -qs '^# Written by `konor agent install`' "$own_unit"; then
    was_enabled=$(control is-enabled konor-agent.service)
    rm "$own_unit"
    [ "$was_enabled" != enabled ] || control --quiet reenable konor-agent.service
  fi
  if [ -e "$copy" ] && [ "$(readlink "$copy")" != /usr/bin/konor ]; then
    echo 'warning: /usr/local/bin/konor hides /usr/bin/konor of this package. Delete it to use the package.' >&2
  fi
  if [ -f "$drop_in" ] && ! grep -q '^ExecStart=/usr/bin/konor ' "$drop_in"; then
    echo 'warning: konor-agent does not run the konor of this package. To switch, run: /usr/bin/konor agent install' >&2
  fi
}

before_removal() {
  if has_systemd; then
    for service in $services; do
      [ "$(control is-enabled "$service.service")" != enabled ] || echo "enable $service"
      case $(control is-active "$service.service") in active | activating | reloading) echo "start $service" ;; esac
    done >"$stopped"
  fi
  for service in $services; do control disable --now "$service.service"; done
  # Runs as root leave compiled code there.
  [ -z "$home" ] || rm -f "$home"/build/bundle/*.cache
}

after_removal() {
  if [ "$(readlink "$copy")" = /usr/bin/konor ] && [ ! -e "$root/usr/bin/konor" ]; then
    rm "$copy"
    ! has_systemd || echo 'link konor' >>"$stopped"
  fi
  control daemon-reload
}

# The argument is empty unless this is an upgrade of the same package.
resume_services() {
  has_systemd || return 0
  if is_recent "$stopped" 60; then
    for service in $services; do
      for action in enable start; do
        ! grep -qx "$action $service" "$stopped" || control "$action" "$service.service"
      done
    done
    ! grep -qx 'link konor' "$stopped" || [ -e "$copy" ] || ln -sf /usr/bin/konor "$copy"
  elif [ -f "$drop_in" ] && [ "$(control is-enabled konor-agent.service)" = disabled ]; then
    # Packages of earlier builds write no list. A stopping agent removes its socket, which dates that folder.
    if [ -z "$1" ] && is_recent "$root/run/konor" 10; then
      control enable --now konor-agent.service
    else
      echo 'warning: konor-agent is set up but disabled. To start it, run: konor agent install' >&2
    fi
  fi
  rm -f "$stopped"
}
