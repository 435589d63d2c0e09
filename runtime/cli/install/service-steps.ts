// Computes the steps that install and uninstall the agent as a systemd service. This module has no side effects.
import type { Step } from './machine.ts'
import { LIBRARY_FOLDER } from './single-file.ts'

export const SERVICE = 'konor-agent'
export const PATHS = {
  unit: `/etc/systemd/system/${SERVICE}.service`,
  packagedUnit: `/usr/lib/systemd/system/${SERVICE}.service`,
  // `systemctl edit` writes override.conf, which is read later and takes precedence.
  dropIn: `/etc/systemd/system/${SERVICE}.service.d/10-install.conf`,
  token: '/etc/konor/token',
  data: `/var/lib/${SERVICE}`,
  cache: `/var/cache/${SERVICE}`,
  socket: '/run/konor/konor.sock',
  program: '/usr/local/bin/konor',
  libraries: `/usr/local/lib/${LIBRARY_FOLDER}`,
} as const

/** Matches a `--group-socket` in the runtime directory or one folder below it. Captures that folder. */
export const SERVICE_GROUP_SOCKET = /^[^=]+=\/run\/konor\/(?:(\w[\w.-]*)\/)?\w[\w.-]*$/

const MARK =
  '# Written by `konor agent install`, which overwrites it on each run. To customize it, run `systemctl edit konor-agent`.'

/** The machine's current state. The text of a missing file is undefined. */
export interface Installed {
  readonly unit: string | undefined
  readonly dropIn: string | undefined
  readonly token: string | undefined
  readonly hasPackagedUnit: boolean
  readonly hasUser: boolean
  readonly isEnabled: boolean
  readonly isActive: boolean
}

export interface DesiredInstall {
  /** The text of `docs/install/konor-agent.service`. */
  readonly shippedUnit: string
  /** The command that starts `konor`: the single-file executable, or Node and the script. */
  readonly program: readonly string[]
  /** Path of the single-file executable, if `program` is not yet a copy of it. */
  readonly copyFrom: string | undefined
  readonly version: string
  readonly token: string | undefined
  /** Agent flags, each as `--name=value`. If empty, the previous flags are retained. */
  readonly flags: readonly string[]
}

/** Returns the steps from `installed` to `wanted`, or none if the service is already in the desired state. */
export function installSteps(wanted: DesiredInstall, installed: Installed): readonly Step[] {
  const steps: Step[] = []
  const write = (path: string, text: string, before: string | undefined): void => {
    if (text !== before) steps.push({ do: 'write', path, text })
  }
  if (!installed.hasUser) {
    const options = ['--system', '--user-group', '--home-dir', PATHS.data, '--shell', '/usr/sbin/nologin']
    steps.push({ do: 'run', line: ['useradd', ...options, SERVICE] })
  }
  if (wanted.copyFrom !== undefined)
    steps.push(
      { do: 'unpack', path: PATHS.libraries },
      { do: 'copy', from: wanted.copyFrom, path: PATHS.program },
    )
  // Never overwrite a packaged unit, which its package upgrades, or a unit that a user wrote.
  if (installed.hasPackagedUnit) steps.push(...withoutOwnUnit(installed))
  else if (installed.unit === undefined || isOurs(installed.unit))
    write(PATHS.unit, `${MARK}\n${wanted.shippedUnit}`, installed.unit)
  write(PATHS.dropIn, dropInOf(wanted, installed.dropIn), installed.dropIn)
  if (wanted.token !== undefined && wanted.token !== installed.token) steps.push(...tokenSteps(wanted.token))
  if (steps.length === 0 && installed.isActive && installed.isEnabled) return []
  return [...steps, systemctl('daemon-reload'), systemctl('enable', SERVICE), systemctl('restart', SERVICE)]
}

/**
 * Returns the steps that roll back a failed start. An agent that was running restarts with its previous settings. Any
 * other agent is disabled.
 */
export function rollbackSteps({ isActive, dropIn, token }: Installed): readonly Step[] {
  const restored: readonly Step[] = [
    ...(token === undefined ? [{ do: 'remove', path: PATHS.token } as const] : tokenSteps(token)),
    dropIn === undefined
      ? { do: 'remove', path: PATHS.dropIn }
      : { do: 'write', path: PATHS.dropIn, text: dropIn },
    systemctl('daemon-reload'),
  ]
  return [...restored, isActive ? systemctl('restart', SERVICE) : systemctl('disable', '--now', SERVICE)]
}

/** Retains the data unless `purge` is set. It contains the node's key, so a later install needs no token. */
export function uninstallSteps(installed: Installed, purge: boolean): readonly Step[] {
  const remove = (path: string): Step => ({ do: 'remove', path })
  const files = [
    ...withoutOwnUnit(installed),
    ...(installed.dropIn === undefined ? [] : [remove(PATHS.dropIn)]),
    ...(installed.token === undefined ? [] : [remove(PATHS.token)]),
  ]
  // An agent that is waiting to restart is not active, but must still be stopped.
  const isKnown = installed.isActive || installed.isEnabled || installed.unit !== undefined
  return [
    ...(isKnown ? [systemctl('disable', '--now', SERVICE)] : []),
    ...(files.length === 0 ? [] : [...files, systemctl('daemon-reload')]),
    ...(purge ? [remove(PATHS.data), remove(PATHS.cache)] : []),
  ]
}

/** The drop-in includes the version, so that an install after an upgrade detects a change and restarts the agent. */
function dropInOf({ shippedUnit, program, version, flags }: DesiredInstall, before = ''): string {
  const [, shipped = ''] = /^ExecStart=konor (.*)$/m.exec(shippedUnit) ?? []
  const head = `${MARK}\n# Version ${version}\n[Service]\nExecStart=\nExecStart=${program.map(quoted).join(' ')} ${shipped}`
  // The flags start on their own line, so that a later install can find them.
  const kept = before.includes(' \\\n') ? before.slice(before.indexOf(' \\\n')) : '\n'
  if (flags.length === 0) return head + kept
  return `${head} \\\n  ${flags.map(quoted).join(' ')}\n${socketSettings(flags)}`
}

/**
 * Only a member of a Unix group can assign a socket to that group. A socket's folder must exist before the agent
 * starts.
 */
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

/**
 * Quotes one argument for a unit file, where systemd would expand `%` and `$` (systemd.service(5), "Command lines").
 */
export function quoted(word: string): string {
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

export function isOurs(unit: string): boolean {
  return unit.startsWith('# Written by `konor agent install`')
}

export function systemctl(...args: string[]): Step {
  return { do: 'run', line: ['systemctl', ...args] }
}
