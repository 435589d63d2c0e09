// What makes the agent a service of systemd, and what takes that back. Nothing here touches the machine.
import type { Step } from './machine.ts'

export const SERVICE = 'konor-agent'
export const PATHS = {
  unit: `/etc/systemd/system/${SERVICE}.service`,
  packagedUnit: `/usr/lib/systemd/system/${SERVICE}.service`,
  // `systemctl edit` writes override.conf, which is read later and so wins.
  dropIn: `/etc/systemd/system/${SERVICE}.service.d/10-install.conf`,
  token: '/etc/konor/token',
  data: `/var/lib/${SERVICE}`,
  cache: `/var/cache/${SERVICE}`,
  socket: '/run/konor/konor.sock',
  program: '/usr/local/bin/konor',
} as const

/** A `--group-socket` in the runtime directory, or in one folder there. Captures that folder. */
export const SERVICE_GROUP_SOCKET = /^[^=]+=\/run\/konor\/(?:(\w[\w.-]*)\/)?\w[\w.-]*$/

const MARK =
  '# Written by `konor agent install`, which overwrites it on each run. To customize it, run `systemctl edit konor-agent`.'

/** What the machine has now. The texts of files that are absent are undefined. */
export interface Installed {
  readonly unit: string | undefined
  readonly dropIn: string | undefined
  readonly token: string | undefined
  readonly hasPackagedUnit: boolean
  readonly hasUser: boolean
  readonly isEnabled: boolean
  readonly isActive: boolean
}

export interface Wanted {
  /** The text of `docs/install/konor-agent.service`. */
  readonly shippedUnit: string
  /** What starts `konor`: the single file, or Node and the script. */
  readonly program: readonly string[]
  /** The single file, when `program` is not a copy of it yet. */
  readonly copyFrom: string | undefined
  readonly version: string
  readonly token: string | undefined
  /** Flags of the agent, each as `--name=value`. Without any, those of the run before stay. */
  readonly flags: readonly string[]
}

/** The steps from `installed` to `wanted`: none when the service runs as it is wanted. */
export function installSteps(wanted: Wanted, installed: Installed): readonly Step[] {
  const steps: Step[] = []
  const write = (path: string, text: string, before: string | undefined): void => {
    if (text !== before) steps.push({ do: 'write', path, text })
  }
  if (!installed.hasUser) {
    const options = ['--system', '--user-group', '--home-dir', PATHS.data, '--shell', '/usr/sbin/nologin']
    steps.push({ do: 'run', line: ['useradd', ...options, SERVICE] })
  }
  if (wanted.copyFrom !== undefined) steps.push({ do: 'copy', from: wanted.copyFrom, path: PATHS.program })
  // The unit of a package is upgraded with that package, and one that a person wrote is theirs.
  if (installed.hasPackagedUnit) steps.push(...withoutOwnUnit(installed))
  else if (installed.unit === undefined || isOurs(installed.unit))
    write(PATHS.unit, `${MARK}\n${wanted.shippedUnit}`, installed.unit)
  write(PATHS.dropIn, dropInOf(wanted, installed.dropIn), installed.dropIn)
  if (wanted.token !== undefined && wanted.token !== installed.token) steps.push(...tokenSteps(wanted.token))
  if (steps.length === 0 && installed.isActive && installed.isEnabled) return []
  return [...steps, systemctl('daemon-reload'), systemctl('enable', SERVICE), systemctl('restart', SERVICE)]
}

/** After a start that failed: an agent that ran before runs again as it did, and any other is not started at boot. */
export function stepsBack({ isActive, dropIn, token }: Installed): readonly Step[] {
  const restored: readonly Step[] = [
    ...(token === undefined ? [{ do: 'remove', path: PATHS.token } as const] : tokenSteps(token)),
    dropIn === undefined
      ? { do: 'remove', path: PATHS.dropIn }
      : { do: 'write', path: PATHS.dropIn, text: dropIn },
    systemctl('daemon-reload'),
  ]
  return [...restored, isActive ? systemctl('restart', SERVICE) : systemctl('disable', '--now', SERVICE)]
}

/** The data stays unless `purge`: it has the key of the node, with which a later install needs no token. */
export function uninstallSteps(installed: Installed, purge: boolean): readonly Step[] {
  const remove = (path: string): Step => ({ do: 'remove', path })
  const files = [
    ...withoutOwnUnit(installed),
    ...(installed.dropIn === undefined ? [] : [remove(PATHS.dropIn)]),
    ...(installed.token === undefined ? [] : [remove(PATHS.token)]),
  ]
  // An agent that is about to be restarted is not active, and has to be stopped all the same.
  const isKnown = installed.isActive || installed.isEnabled || installed.unit !== undefined
  return [
    ...(isKnown ? [systemctl('disable', '--now', SERVICE)] : []),
    ...(files.length === 0 ? [] : [...files, systemctl('daemon-reload')]),
    ...(purge ? [remove(PATHS.data), remove(PATHS.cache)] : []),
  ]
}

/** It names the version, so that a run after an upgrade finds a difference and restarts the agent. */
function dropInOf({ shippedUnit, program, version, flags }: Wanted, before = ''): string {
  const [, shipped = ''] = /^ExecStart=konor (.*)$/m.exec(shippedUnit) ?? []
  const head = `${MARK}\n# Version ${version}\n[Service]\nExecStart=\nExecStart=${program.map(quoted).join(' ')} ${shipped}`
  // The flags begin on a line of their own, by which a later run finds them.
  const kept = before.includes(' \\\n') ? before.slice(before.indexOf(' \\\n')) : '\n'
  if (flags.length === 0) return head + kept
  return `${head} \\\n  ${flags.map(quoted).join(' ')}\n${socketSettings(flags)}`
}

/** Only a member of a Unix group may give a socket to it. A socket's folder must exist before the agent starts. */
function socketSettings(flags: readonly string[]): string {
  const valuesOf = (name: string): string[] =>
    flags.filter(flag => flag.startsWith(`--${name}=`)).map(flag => flag.slice(`--${name}=`.length))
  const owners = valuesOf('group-socket-owner').map(text => text.slice(text.indexOf('=') + 1))
  const folders = valuesOf('group-socket').flatMap(text => SERVICE_GROUP_SOCKET.exec(text)?.[1] ?? [])
  return [
    ...new Set([...valuesOf('socket-group'), ...owners].map(group => `SupplementaryGroups=${group}\n`)),
    ...new Set(folders.map(folder => `RuntimeDirectory=konor/${folder}\n`)),
  ].join('')
}

/** One word of a command line in a unit, where `%` and `$` would be replaced (systemd.service(5), "Command lines"). */
function quoted(word: string): string {
  if (/^[\w/.,:=@+-]+$/.test(word)) return word
  return JSON.stringify(word).replaceAll(/[%$]/g, '$&$&')
}

function tokenSteps(text: string): readonly Step[] {
  return [
    { do: 'write', path: PATHS.token, text, isSecret: true },
    { do: 'run', line: ['chown', `${SERVICE}:`, PATHS.token] },
  ]
}

function withoutOwnUnit({ unit }: Installed): readonly Step[] {
  return unit !== undefined && isOurs(unit) ? [{ do: 'remove', path: PATHS.unit }] : []
}

function isOurs(unit: string): boolean {
  return unit.startsWith('# Written by `konor agent install`')
}

function systemctl(...args: string[]): Step {
  return { do: 'run', line: ['systemctl', ...args] }
}
