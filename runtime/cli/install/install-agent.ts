// Implements `konor agent install`, `uninstall` and `copy`. They inspect this machine, run the steps and report the
// result.
import { existsSync, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import process from 'node:process'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { decodeToken } from '../../../actors/domain/token.ts'
import { programVersion } from '../program-version.ts'
import type { Session } from '../session.ts'
import { socketAccess, withTokensOf } from '../settings/agent-settings.ts'
import { groupSocketsOf } from '../settings/group-sockets.ts'
import { DEFAULT_FILE, type Settings } from '../settings/resolve-settings.ts'
import { isPath, variableOf } from '../settings/setting.ts'
import { SETTINGS } from '../settings/settings.ts'
import { tryOutput, describeStep, type Step, runStep } from './machine.ts'
import {
  type Installed,
  installSteps,
  PATHS,
  SERVICE,
  SERVICE_GROUP_SOCKET,
  rollbackSteps,
  uninstallSteps,
} from './service-steps.ts'
import { installServicesSteps, SERVICES, uninstallServicesSteps } from './services-unit.ts'
import { isSingleFile, LIBRARY_FOLDER, shippedUnit } from './single-file.ts'
import { waitForJoin } from './join-status.ts'
import { usageError } from '../arguments.ts'

const JOIN_TIMEOUT_MS = 30_000
const PACKAGED_PROGRAM = '/usr/bin/konor'
/** Paths hidden by the unit's `ProtectHome=` and `PrivateTmp=`. */
const HIDDEN_FROM_SERVICE = /^\/(home|root|run\/user|tmp|var\/tmp)\//
/** The service finds this file in the unit's `WorkingDirectory=`. */
const SERVICE_SETTINGS = `/etc/konor/${DEFAULT_FILE}`
/** Tokens are accepted from any source. Shells often set the other settings for other commands. */
const EXEMPT_SETTINGS = ['token', 'token-file', 'data', 'socket', 'log-level']
const NOT_FOR_SERVICE: Readonly<Record<string, string>> = {
  data: `the service always stores its data in ${PATHS.data}`,
  socket: `the service always uses the socket ${PATHS.socket}`,
  apps: 'the service has no access to Docker; use `konta install` instead',
}

export async function installAgent(
  session: Session,
  settings: Settings,
  isDryRun: boolean,
  servicesFile?: string,
): Promise<void> {
  assertSettingsReachService(settings, resolve(session.settings.text('config') ?? DEFAULT_FILE))
  const [flags, token] = [flagsOf(settings), await tokenOf(settings)]
  if (!isDryRun) assertRootWithSystemd('install')
  const installed = inspectMachine()
  if (token === undefined && installed.token === undefined && !existsSync(PATHS.data))
    throw new KonorError(
      'KONOR_AGENT_NOT_JOINED',
      'this machine has not joined yet: pass --token or --token-file',
    )
  const wanted = {
    ...programOfService(),
    shippedUnit: shippedUnit(),
    version: programVersion(),
    token,
    flags,
  }
  const steps = installSteps(wanted, installed)
  const later = servicesFile === undefined ? [] : installServicesSteps(resolve(servicesFile), wanted)
  if (isDryRun) return showSteps(session, [...steps, ...later])
  runSteps(session, steps)
  session.io.progress('waiting for this node to join')
  const joining = await waitForJoin(session.timeoutMs ?? JOIN_TIMEOUT_MS)
  if (joining.state === 'failed') {
    if (steps.length > 0) rollbackSteps(installed).forEach(runStep)
    const now = installed.isActive
      ? 'The agent is running with its previous token and flags.'
      : 'The service is disabled.'
    throw new KonorError('KONOR_CLI_INSTALL_FAILED', joining.why, {
      help: `${now} Fix the cause and run the command again. \`journalctl -u ${SERVICE}\` shows the full log.`,
    })
  }
  if (joining.state === 'unknown')
    throw new KonorError(
      'KONOR_CLI_TIMED_OUT',
      `the agent is running but has not joined yet: ${joining.why}`,
      {
        help: `The agent keeps retrying. Follow its log with \`journalctl -fu ${SERVICE}\`.`,
      },
    )
  const { central, node } = joining
  if (later.length > 0) runSteps(session, later)
  await session.print({
    data: {
      service: SERVICE,
      node,
      central,
      socketPath: PATHS.socket,
      changed: steps.length + later.length > 0,
    },
    names: [`service/${SERVICE}`],
    text: () => `${node === undefined ? 'this node' : `node/${node}`} has joined central at ${central}\n`,
  })
  session.io.note(
    servicesFile === undefined
      ? `next: konor run --group GROUP --socket ${PATHS.socket} -- COMMAND, as root or in the socket's group`
      : `next: journalctl -fu ${SERVICES} shows whether the services started`,
  )
}

export async function uninstallAgent(session: Session, purge: boolean, isDryRun: boolean): Promise<void> {
  if (!isDryRun) assertRootWithSystemd('uninstall')
  const steps = [...uninstallServicesSteps(), ...uninstallSteps(inspectMachine(), purge)]
  if (isDryRun) return showSteps(session, steps)
  runSteps(session, steps)
  await session.print({
    data: { service: SERVICE, changed: steps.length > 0 },
    names: [`service/${SERVICE}`],
    text: () => `${SERVICE} is stopped and disabled\n`,
  })
  if (existsSync(PATHS.data))
    session.io.note(`kept ${PATHS.data}, which contains the node's key; use --purge to remove it`)
  if (lstatSync(PATHS.program, { throwIfNoEntry: false })?.isFile() === true)
    session.io.note(
      `kept ${PATHS.program}, because other services may use it; delete it before you install a package`,
    )
  session.io.note(
    'next: if this node will not return, run konor node remove NAME on a machine that has an API key',
  )
}

/** Copies the single-file executable to `target`, or into it if it is a folder. Its libraries go beside it. */
export function copyProgram(session: Session, target: string): void {
  if (!isSingleFile())
    throw usageError('cannot copy this konor: it is not the single-file executable', {
      help: 'The single-file executable is in the konorkestra-agent image and packages.',
    })
  const isFolder = statSync(target, { throwIfNoEntry: false })?.isDirectory() === true
  const path = isFolder ? join(target, 'konor') : target
  runSteps(session, [
    { do: 'unpack', path: join(dirname(path), LIBRARY_FOLDER) },
    { do: 'copy', from: process.execPath, path },
  ])
}

function assertRootWithSystemd(action: string): void {
  // The same test as sd_booted(3).
  if (!existsSync('/run/systemd/system'))
    throw new KonorError(
      'KONOR_CLI_INSTALL_FAILED',
      'systemd is not running on this machine; nothing was changed',
      {
        help: 'Configure your process supervisor to run `konor agent --token-file FILE`. --dry-run prints the steps for systemd.',
      },
    )
  if (process.getuid?.() !== 0)
    throw new KonorError(
      'KONOR_CLI_INSTALL_FAILED',
      `only root may ${action} a service; nothing was changed`,
      {
        help: 'Run the command again with sudo. --dry-run prints the steps.',
      },
    )
}

function inspectMachine(): Installed {
  const text = (path: string): string | undefined => {
    try {
      return readFileSync(path, 'utf8')
    } catch {
      // The file is missing, or the user of a dry run cannot read it.
      return undefined
    }
  }
  return {
    unit: text(PATHS.unit),
    dropIn: text(PATHS.dropIn),
    token: text(PATHS.token),
    hasPackagedUnit: existsSync(PATHS.packagedUnit),
    hasUser: tryOutput('id', SERVICE) !== undefined,
    isEnabled: tryOutput('systemctl', 'is-enabled', SERVICE) !== undefined,
    isActive: tryOutput('systemctl', 'is-active', SERVICE) !== undefined,
  }
}

function programOfService(): { program: readonly string[]; copyFrom: string | undefined } {
  const { execPath, argv } = process
  if (!isSingleFile()) {
    const program = [execPath, realpathSync(argv[1] ?? '')]
    const hidden = program.find(path => HIDDEN_FROM_SERVICE.test(path))
    if (hidden === undefined) return { program, copyFrom: undefined }
    throw new KonorError(
      'KONOR_CLI_INSTALL_FAILED',
      `the service cannot run ${hidden}: its unit hides home directories and /tmp`,
      {
        help: 'Use the single-file executable or a package, or install Node and konorkestra system-wide.',
      },
    )
  }
  if (execPath === PACKAGED_PROGRAM) return { program: [execPath], copyFrom: undefined }
  // A copy would shadow a packaged `konor` or replace npm's symlink, and those may have more commands.
  const isLink = existsSync(PATHS.program) && lstatSync(PATHS.program).isSymbolicLink()
  const other = isLink ? PATHS.program : [PACKAGED_PROGRAM].find(existsSync)
  if (other !== undefined)
    throw new KonorError('KONOR_CLI_INSTALL_FAILED', `another konor is already installed at ${other}`, {
      help: `Run \`${other} agent install\`, or remove that installation first.`,
    })
  const isInstalled = existsSync(PATHS.program) && readFileSync(PATHS.program).equals(readFileSync(execPath))
  return { program: [PATHS.program], copyFrom: isInstalled ? undefined : execPath }
}

/**
 * Rejects settings that the service would not receive: it sees neither this shell's variables nor any other settings
 * file. A node that joined without its name or labels would have wasted its token.
 */
function assertSettingsReachService(settings: Settings, file: string): void {
  for (const setting of SETTINGS) {
    const { section, name } = setting
    if (section !== 'agent' || EXEMPT_SETTINGS.includes(name)) continue
    const origin = settings.origin(name)
    if (origin !== 'variable' && (origin !== 'file' || file === SERVICE_SETTINGS)) continue
    const place = origin === 'file' ? `${name} in ${file}` : variableOf(setting)
    throw usageError(`the service would not receive ${place}; nothing was changed`, {
      help: `Pass it as --${name}, or move it under agent: in ${SERVICE_SETTINGS}.`,
    })
  }
}

/** Returns the settings that were passed as flags, for the service's command line. Excludes tokens. */
function flagsOf(settings: Settings): readonly string[] {
  socketAccess(settings)
  assertServiceSockets(settings)
  return SETTINGS.filter(({ section, name }) => section === 'agent' && settings.origin(name) === 'flag')
    .filter(({ name }) => name !== 'token' && name !== 'token-file')
    .flatMap(setting => {
      const { name, type } = setting
      const why = NOT_FOR_SERVICE[name]
      if (why !== undefined) throw usageError(`--${name}: ${why}`)
      if (type === 'switch') return [`--${name}`]
      const values = type === 'list' ? settings.list(name) : [settings.text(name) ?? '']
      return values.map(value => `--${name}=${isPath(setting) ? resolve(value) : value}`)
    })
}

/** The unit lets the service create sockets only in its runtime directory. */
function assertServiceSockets(settings: Settings): void {
  groupSocketsOf(settings, PATHS.socket)
  const outside = settings.list('group-socket').find(text => !SERVICE_GROUP_SOCKET.test(text))
  if (outside !== undefined)
    throw usageError(`--group-socket ${outside}: the service cannot use this path`, {
      help: 'Use /run/konor/NAME.sock or /run/konor/FOLDER/NAME.sock.',
    })
}

async function tokenOf(settings: Settings): Promise<string | undefined> {
  const files = settings.list('token-file')
  const tokens = await withTokensOf(
    files,
    () => {},
    async read => {
      // This error makes `withTokensOf` name the missing file.
      if (read.length < files.length)
        throw new KonorError('KONOR_AGENT_NOT_JOINED', 'a token file is missing')
      return [...settings.list('token'), ...read]
    },
  )
  const [token, another] = tokens
  if (another !== undefined)
    throw usageError('install accepts one token: run it again for each additional token')
  if (token === undefined) return undefined
  decodeToken(token)
  return `${token.trim()}\n`
}

function runSteps({ io }: Session, steps: readonly Step[]): void {
  if (steps.length === 0) io.note('nothing to change')
  for (const step of steps) {
    io.note(describeStep(step))
    runStep(step)
  }
}

function showSteps(session: Session, steps: readonly Step[]): Promise<void> {
  const shown = steps.map(step => ({
    step: describeStep(step),
    ...(step.do === 'write' && step.isSecret !== true ? { text: step.text } : {}),
  }))
  const lines = shown.map(({ step, text = '' }) => `${step}\n${text.replaceAll(/^(?=.)/gm, '          ')}`)
  return session.print({
    data: { steps: shown },
    names: [`service/${SERVICE}`],
    text: () => lines.join('') || 'nothing to change\n',
  })
}
