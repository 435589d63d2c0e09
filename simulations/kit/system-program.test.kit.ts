import { accessSync, constants } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'

/** Programs that are not available from npm, each with its source. `.ci/tools.sh` installs them. */
const PROGRAMS = {
  age: 'https://age-encryption.org',
  'ansible-playbook': 'https://docs.ansible.com',
  apache2: 'https://httpd.apache.org',
  caddy: 'https://caddyserver.com/docs/install',
  chromium: 'https://www.chromium.org/getting-involved/download-chromium',
  curl: 'https://curl.se',
  consul: 'https://developer.hashicorp.com/consul/install',
  etcd: 'https://etcd.io/docs/latest/install',
  gcc: 'https://gcc.gnu.org',
  'git-lfs': 'https://git-lfs.com',
  gunicorn: 'https://gunicorn.org',
  haproxy: 'https://www.haproxy.org',
  ip: 'your distribution; it exists only on Linux',
  iptables: 'your distribution; it exists only on Linux',
  'nats-server': 'https://docs.nats.io/running-a-nats-service',
  nginx: 'https://nginx.org/en/download.html',
  openssl: 'https://openssl-library.org',
  pg_createcluster: 'https://www.postgresql.org/download',
  pgrep: 'your distribution, in the package procps',
  'php-fpm': 'https://www.php.net/manual/en/install.fpm.php',
  prometheus: 'https://prometheus.io/download',
  promtool: 'https://prometheus.io/download',
  radicale: 'https://radicale.org',
  'redis-server': 'https://redis.io/downloads',
  serf: 'https://github.com/hashicorp/serf',
  sshd: 'https://www.openssh.com',
  vault: 'https://developer.hashicorp.com/vault/install',
  wrk: 'https://github.com/wg/wrk',
} as const

export type SystemProgramName = keyof typeof PROGRAMS

/** The program's path, or a message that explains how to install it. */
export type SystemProgram =
  | { readonly path: string; readonly missing?: never }
  | { readonly missing: string; readonly path?: never }

/** Daemon directories that are not on every user's PATH. */
const EXTRA_DIRECTORIES = ['/usr/local/sbin', '/usr/sbin', '/sbin']
/** The folder that `.ci/tools.sh` fills. */
export const TOOLS = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'konorkestra-tools')

/**
 * Finds a system program, or returns a message for the user. Installs nothing.
 *
 * @throws Error with that message under `CI=true`, so that a skipped test cannot appear to pass.
 */
export function needSystemProgram(name: SystemProgramName): SystemProgram {
  const binOf = (environment: string): string => join(TOOLS, environment, 'bin')
  // A distribution's NATS server may be too old, so ours comes first.
  const searchPath = [binOf('nats'), process.env['PATH'] ?? '', binOf('ci'), binOf('argocd'), binOf('bench')]
  const path = findProgram(name, searchPath.join(delimiter))
  if (path !== undefined) return { path }
  const missing = describeMissing(name)
  if (process.env['CI'] === 'true') throw new Error(missing)
  return { missing }
}

export function describeMissing(name: SystemProgramName): string {
  return `The program \`${name}\` is missing. On Debian, .ci/tools.sh installs it. Elsewhere, see ${PROGRAMS[name]}.`
}

/** Returns the first executable with this name on the PATH or in the daemon directories. */
export function findProgram(
  name: string,
  searchPath: string = process.env['PATH'] ?? '',
  extraDirectories: readonly string[] = EXTRA_DIRECTORIES,
): string | undefined {
  return [...searchPath.split(delimiter), ...extraDirectories]
    .filter(directory => directory !== '')
    .map(directory => join(directory, name))
    .find(isExecutable)
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}
