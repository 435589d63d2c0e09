// Runs the unchanged recipes of docs/examples/daemons against Debian's daemons and their own systemd units.
import { copyFileSync, cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { manifests } from '../kit/central.test.kit.ts'
import { PACKAGES_FOLDER, missingPackages } from '../kit/packages.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { bootSystemdMachine, missingForSystemdMachine } from '../kit/systemd-machine.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { findProjectRoot } from '../tidy/project-files.ts'

const PACKAGES = 'nginx haproxy caddy postgresql pgbouncer prometheus redis-server openssh-server curl socat'
/** Central listens here, so no daemon can. */
const TAKEN = '127.0.0.1:7600'

/** The changes are shell commands in the copied folder. */
interface Daemon {
  readonly copies: string
  readonly good: string
  /** Succeeds if the daemon runs with the good change. */
  readonly probe: string
  /** Each passes the recipe's check, and the daemon then refuses or ignores it. */
  readonly bad: readonly string[]
}

const DAEMONS: Readonly<Record<string, Daemon>> = {
  nginx: {
    copies: '/etc/nginx/*',
    good: `echo 'server { listen 8081; return 200; }' > sites-enabled/shop`,
    probe: 'curl -fsS 127.0.0.1:8081',
    bad: [`echo 'server { listen ${TAKEN}; }' > sites-enabled/taken`],
  },
  haproxy: {
    copies: '/etc/haproxy/*',
    good: `printf 'frontend shop\n bind :8082\n http-request return status 200\n' >> haproxy.cfg`,
    probe: 'curl -fsS 127.0.0.1:8082',
    bad: [`echo ' bind ${TAKEN}' >> haproxy.cfg`],
  },
  caddy: {
    copies: '/etc/caddy/*',
    good: `echo 'import sites/*' >> Caddyfile; mkdir sites; printf ':8083 {\n respond ok\n}\n' > sites/shop`,
    probe: 'curl -fsS 127.0.0.1:8083',
    bad: [`printf ':7600 {\n respond ok\n}\n' > sites/taken`],
  },
  postgresql: {
    copies: '/etc/postgresql/15/main/*',
    good: `echo 'work_mem = 16MB' > conf.d/tuning.conf`,
    probe: `runuser -u postgres -- psql -XAtc 'show work_mem' | grep -x 16MB`,
    bad: [
      `echo 'work_mem = 32mb' > conf.d/tuning.conf`,
      `echo 'host all all 127.0.0.1/32 scram' >> pg_hba.conf`,
      `echo 'max_connections = 50' > conf.d/restart.conf`,
    ],
  },
  pgbouncer: {
    copies: '/etc/pgbouncer/*',
    good: `echo 'admin_users = ada' >> pgbouncer.ini; echo '"ada" "x"' > userlist.txt`,
    probe: `PGPASSWORD=x psql -h 127.0.0.1 -p 6432 -U ada pgbouncer -c 'show version'`,
    bad: [`echo 'pool_mode transaction' >> pgbouncer.ini`, `echo 'bob x' >> userlist.txt`],
  },
  prometheus: {
    copies: '/etc/prometheus/*',
    good: `echo 'rule_files: [rules/*.yml]' > prometheus.yml; mkdir rules
      echo 'groups: [{ name: shop, rules: [{ record: one, expr: up }] }]' > rules/shop.yml`,
    probe: 'curl -fsS 127.0.0.1:9090/api/v1/rules | grep shop',
    bad: [`echo 'global: { query_log_file: /missing/queries }' >> prometheus.yml`],
  },
  redis: {
    copies: '/etc/redis/*',
    good: `echo 'maxclients 777' >> redis.conf`,
    probe: 'redis-cli config get maxclients | grep -x 777',
    bad: [`echo 'maxmemory lots' >> redis.conf`],
  },
  sshd: {
    copies: '/etc/ssh/sshd_config*',
    good: `echo 'Port 2222' > sshd_config.d/port.conf`,
    probe: 'ssh-keyscan -p 2222 127.0.0.1 | grep ssh-',
    bad: [`echo 'ListenAddress ${TAKEN}' > sshd_config.d/taken.conf`],
  },
}

const missing = missingForSystemdMachine() ?? missingPackages
const withSystemd = missing === undefined ? test : testWithout(missing)

withSystemd(
  'each recipe applies a good change, and rolls back a failed reload',
  async (t: ExecutionContext) => {
    t.timeout(30 * 60_000)
    const [folder, root] = [tempDir(t), findProjectRoot()]
    cpSync(PACKAGES_FOLDER, join(folder, 'dist'), { recursive: true })
    const { shell } = await bootSystemdMachine(t, folder, PACKAGES.split(' '))
    const until = (line: string): Promise<string> =>
      pollUntil(`\`${line}\` succeeds`, () => shell(`${line} || { sleep 1; false; }; echo ok`), {
        timeoutMs: 120_000,
      })
    copyFileSync(join(root, 'docs/examples/daemons/services.yaml'), join(folder, 'services.yaml'))
    // nginx and Caddy both ship with port 80.
    await shell(`sed -i 's/^:80 /:8080 /' /etc/caddy/Caddyfile; systemctl restart caddy; systemctl restart nginx
    apt-get install --yes /mnt/dist/konorkestra_*.deb; systemctl start konor`)
    await until('konor get nodes')
    for (const [name, { copies }] of Object.entries(DAEMONS)) {
      const manifest = manifests(
        `ConfigSet /${name} { entriesFrom: [{ folder: ${name} }] }`,
        // Only the probe sends requests. After it, a bake would wait three minutes for more.
        'Policy quick { uses: gradual, with: { waves: [100%], bake: 1s, watchRequests: false } }',
        `Group ${name} { sets: [/${name}], policy: quick, processes: [${name}] }`,
      )
      writeFileSync(join(folder, `${name}.yaml`), manifest)
      await shell(`cd /srv; mkdir ${name}; cp -r ${copies} ${name}; cp /mnt/${name}.yaml .
      konor apply -f ${name}.yaml --wait; konor token create ${name} > token
      konor agent install --token-file token --timeout 2m`)
    }
    await shell(`install -D -m 644 /mnt/services.yaml /etc/konor/services.yaml
    konor agent install --services /etc/konor/services.yaml --timeout 2m`)

    const tryChanges = async ([name, { copies, good, probe, bad }]: [string, Daemon]): Promise<void> => {
      const apply = (change: string): Promise<string> =>
        shell(`cd "$(mktemp -d)"; cp -r /srv/${name} /srv/${name}.yaml .; cd ${name}; ${change}
        konor apply -f .. --wait --timeout 3m 2>&1 && echo 'exit 0' || echo "exit $?"`)
      const files = (): Promise<string> => shell(`find ${copies} -type f -exec md5sum {} + | sort`)
      await until(`konor get groups ${name} -o json | grep '"applied": *1'`)
      await t.throwsAsync(shell(probe), undefined, name)
      t.regex(await apply(good), /exit 0\n$/, name)
      const before = await files()
      for (const change of bad) {
        await t.notThrowsAsync(shell(probe), name)
        t.regex(
          await apply(`${good}; ${change}`),
          /the --(verify|reload) command exited[^]*exit 8\n$/,
          change,
        )
        t.is(await files(), before, change)
      }
      await t.notThrowsAsync(shell(probe), name)
      t.regex(await apply(':'), /exit 0\n$/, name)
    }
    const results = await Promise.allSettled(Object.entries(DAEMONS).map(tryChanges))
    const failures = results.flatMap(result => (result.status === 'rejected' ? String(result.reason) : []))
    if (failures.length > 0) t.log(await shell('journalctl -u konor-services -o cat | grep "^konor run"'))
    t.deepEqual(failures, [])
  },
)
