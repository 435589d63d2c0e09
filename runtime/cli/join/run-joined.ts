// `konor run --join`: an agent and the wrapper in one process. They communicate over the socket, as two processes do.
import { existsSync } from 'node:fs'
import { constants, hostname, tmpdir } from 'node:os'
import { basename, resolve } from 'node:path'
import process from 'node:process'
import { isDeepStrictEqual } from 'node:util'
import type { Command } from 'commander'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { decodeToken, type Token } from '../../../actors/domain/token.ts'
import type { RunningAgent } from '../../../agent/agent.ts'
import type { CleanEnd } from '../../../agent/container.ts'
import {
  deliveryOf,
  healthUrlOf,
  printRunNote,
  type RunCommandOptions,
} from '../../../agent/run/run-command-options.ts'
import { requireFreePorts } from '../../../agent/run/port/claim-port.ts'
import { withSecrets } from '../../../agent/run/with-secrets.ts'
import { programPorts } from '../daemon.ts'
import { launchAgent } from '../launch-agent.ts'
import { reportError } from '../run-program.ts'
import type { ServiceHost } from '../services/supervise-services.ts'
import { sectionSettings, type Session } from '../session.ts'
import { tokensInFiles } from '../settings/agent-settings.ts'
import { defaultDataDir, isWritable } from '../settings/default-paths.ts'
import { awaitGroup } from './await-group.ts'
import { HeldSignals } from './held-signals.ts'
import { claimNodeDirectory, type LastJoin, readLastJoin, socketOf, writeLastJoin } from './node-directory.ts'

/** Leaves room for the suffix in a node name. */
const HOST_LENGTH_MAX = 64

type RunSettings = RunCommandOptions & { readonly once?: true }

/** Runs the wrapper until it ends, and resolves with its exit code. */
type Start<Run> = (run: Run, host: ServiceHost) => Promise<number>

/** Resolves with the exit code of `start`. `run.group` is empty without `--group`. */
export async function runJoined<Run extends RunSettings>(
  run: Run,
  command: Command,
  { io, timeoutMs }: Session,
  start: Start<Run>,
): Promise<number> {
  const signals = new HeldSignals()
  const settings = await sectionSettings(command, 'agent')
  delete process.env['KONOR_TOKEN']
  delete process.env['KONOR_TOKEN_FILE']
  const environment = { ...process.env }
  await validate(run)
  const fileTokens = tokensInFiles(settings.list('token-file'))
  const tokens = decodeTokens([...settings.list('token'), ...fileTokens])
  const group = groupOf(run, tokens)
  const { command: line, file, template, folder, reload } = run
  const service = [line, run.process, line.length === 0 && [file, template, folder, reload]]
  const directory = await claimNodeDirectory({ settings, service, tokens, warn: printRunNote })
  const { path, release } = directory
  try {
    replaceMissingFolders(path)
    const last = readLastJoin(path)
    const { rootLogger: _root, ...ports } = await programPorts('konor-agent', settings, 'warn')
    const suffix = Buffer.from(ports.random.bytes(4)).toString('hex')
    const name = last?.node ?? `${hostname().slice(0, HOST_LENGTH_MAX)}-${suffix}`
    // `KONOR_SOCKET` and `konor.yaml` name the socket of the host's agent.
    const socket = run.socket === undefined ? socketOf(directory) : resolve(run.socket)
    let processNameOf = (sent: string): string => sent
    const { agent, stop } = await launchAgent(settings, text => io.note(`konor run: ${text}`), {
      ...ports,
      fileTokens,
      dataDir: path,
      socketPath: socket,
      isContainer: run.once !== true,
      processNameOf: sent => processNameOf(sent),
      // This function holds the lock until the agent has stopped.
      host: { name: () => name, claim: () => Promise.resolve(() => Promise.resolve()) },
    })
    try {
      const onCleanEnd = (how: CleanEnd): void => agent.container?.endsCleanly(how)
      signals.onStop(() => onCleanEnd('stopped'))
      const wait = { agent, group, last, timeoutMs, stop: signals.stop, clock: ports.clock }
      const joined = await awaitGroup({ ...wait, print: printRunNote })
      if (joined === undefined)
        return line.length === 0 && !run.once ? 0 : 128 + constants.signals[signals.received]
      if (!isDeepStrictEqual(joined, last)) await remember(path, joined)
      io.note(`konor run: node ${joined.node} in group ${joined.group}, with its data in ${path}`)
      if (run.once !== true) io.note('next: konor doctor')
      void agent.ended.then(printRejection)
      const defaults = defaultsOf(run, joined)
      // An SDK names its process after the script. Under that name, the wrapper's process would load no change.
      const wrapper = defaults.process ?? run.process ?? basename(line[0] ?? '')
      if (run.onChange === 'none') processNameOf = sent => (joined.processes.includes(sent) ? sent : wrapper)
      const onFailedEnd = (reason: string): void => agent.container?.failed(reason)
      const own = { socket, environment, ownVariables: { KONOR_SOCKET: socket }, onCleanEnd, onFailedEnd }
      return await start({ ...run, ...own, ...defaults }, signals.host)
    } catch (thrown) {
      reportFailure(agent, thrown)
      throw thrown
    } finally {
      await stop()
    }
  } finally {
    await release()
  }
}

/** A container may have neither /tmp nor a home. The program keeps its own variables. */
function replaceMissingFolders(dataDir: string): void {
  if (!isWritable(defaultDataDir(process.env))) process.env['XDG_STATE_HOME'] ||= dataDir
  if (!existsSync(tmpdir()) || !isWritable(tmpdir())) process.env['TMPDIR'] = dataDir
  // The single executable loads libsodium from here if it cannot run code from /tmp.
  process.env['KONOR_DATA'] = dataDir
}

/** Throws the usage errors that the wrapper would throw only after the node has joined. */
async function validate(run: RunSettings): Promise<void> {
  const { files } = deliveryOf(run)
  if (run.command.length === 0)
    (await import('../../../agent/run/sync-files.ts')).requireWork(files, run.reload)
  if (run.port !== undefined) await requireFreePorts(run.port)
  await withSecrets({ ...run, print: () => {} }, () => Promise.resolve())
}

function decodeTokens(texts: readonly string[]): Token[] {
  return texts.map((text, index, { length }) =>
    decodeToken(text, length === 1 ? 'the token' : `token ${index + 1} of ${length}`),
  )
}

/** Returns undefined if neither `--group` nor a token names a group. Throws `KONOR_RUN_USAGE` if they disagree. */
function groupOf({ group }: RunSettings, tokens: readonly Token[]): string | undefined {
  const groups = [...new Set(tokens.flatMap(token => token.group ?? []))]
  if (group === '' && groups.length > 1)
    throw new KonorError(
      'KONOR_RUN_USAGE',
      `the tokens are for ${groups.join(', ')}: select one with --group`,
    )
  if (group === '') return groups[0]
  if (tokens.length === 0 || tokens.some(token => (token.group ?? group) === group)) return group
  throw new KonorError('KONOR_RUN_USAGE', `--group ${group}: the token is for ${groups.join(', ')}`, {
    help: 'Omit --group, or pass a token of that group.',
  })
}

function defaultsOf(run: RunSettings, { group, processes }: LastJoin): Partial<RunCommandOptions> {
  const [only] = processes.length === 1 ? processes : []
  const hasShellProbe = run.health !== undefined && healthUrlOf(run.health) === undefined
  const hasHooks = hasShellProbe || (run.check ?? run.verify) !== undefined
  return {
    group,
    alwaysReadsOutput: true,
    ...(run.process === undefined && only !== undefined && { process: only }),
    ...(run.onChange === 'none' && { variablesOnlyFor: hasHooks ? 'hooks' : 'nobody' }),
  }
}

/** A full disk must not keep the program from starting. */
async function remember(path: string, joined: LastJoin): Promise<void> {
  await writeLastJoin(path, joined).catch((thrown: Error) =>
    printRunNote(`cannot save the process name for a start without central: ${thrown.message}`),
  )
}

/** The program keeps running, as it does when a separate agent exits. */
function printRejection(error: Error | undefined): void {
  if (error === undefined) return
  for (const line of reportError(error, false).text.trimEnd().split('\n')) printRunNote(line)
  printRunNote('the program keeps its values, and gets no change until the node joins with a valid token')
}

/** The wrapper masks secrets only in its own errors. */
function reportFailure(agent: RunningAgent, thrown: unknown): void {
  agent.container?.failed(isKonorError(thrown) ? thrown.message : 'konor run failed with an internal error')
}
