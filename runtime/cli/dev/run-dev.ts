import process from 'node:process'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { listKeys } from '../../../agent/run/process-variables.ts'
import { type Restart, runOnce } from '../../../agent/run/run-once.ts'
import { chosenSocketPath, thisSocketHost } from '../../../agent/socket/default-socket-path.ts'
import { startSocketServer } from '../../../agent/socket/socket-server.ts'
import { unixSocketListener } from '../../../agent/socket/unix-socket.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { diffLayers } from '../../core/planner/resolve-bundle.ts'
import { KINDS } from '../../kinds.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { usageError } from '../arguments.ts'
import type { CliIo } from '../cli-io.ts'
import type { ExpandedSource } from '../entries-from.ts'
import { loadManifests, withOffers } from '../manifest-files.ts'
import { reportError } from '../run-program.ts'
import { parseLabel } from '../settings/agent-settings.ts'
import { LocalGroup } from './local-group.ts'
import { type LocalValues, localValues } from './local-values.ts'
import { sleep } from '../sleep.ts'

export interface DevOptions {
  readonly file: readonly string[]
  readonly group: string
  readonly label?: readonly string[]
  readonly socket?: string
}

const POLL_MS = { min: 200, max: 2_000 }
/** The pause between two reads, as a multiple of the time that a read takes. */
const PAUSE_FACTOR = 20

type ManifestReadResult = { readonly sources: readonly ExpandedSource[] } | { readonly error: unknown }

/** Serves the group until the command ends or a signal arrives. Resolves with the exit code. */
export async function runDev(command: readonly string[], options: DevOptions, io: CliIo): Promise<number> {
  const print = (line: string): void => io.note(`konor dev: ${line}`)
  const server = new DevServer(options, print)
  if (options.socket !== undefined) return server.run(command, resolve(options.socket))
  if (command.length === 0) return server.run(command, chosenSocketPath(thisSocketHost()))
  // A private socket lets several commands run at once, also beside an agent.
  const folder = mkdtempSync(join(tmpdir(), 'konor-dev-'))
  try {
    return await server.run(command, join(folder, 'konor.sock'))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

class DevServer {
  readonly #options: DevOptions
  readonly #print: (line: string) => void
  readonly #group: LocalGroup
  readonly #ended = new AbortController()
  #served: LocalValues | undefined

  constructor(options: DevOptions, print: (line: string) => void) {
    const { group, label = [] } = options
    const labels = Object.fromEntries(label.map(parseLabel))
    if (Object.keys(labels).length < label.length) throw usageError('--label: specify each key only once')
    this.#options = options
    this.#print = print
    this.#group = new LocalGroup(group, labels, nodeClock, print)
  }

  async run(command: readonly string[], socket: string): Promise<number> {
    const { file, group } = this.#options
    const sources = await loadManifests(file, { note: text => this.#print(`warning: ${text}`) })
    this.#served = await this.#resolve(sources)
    await this.#group.serve(this.#served)
    const server = await startSocketServer({
      path: socket,
      service: this.#group,
      clock: nodeClock,
      random: nodeRandom,
      logger: silentLogger,
      faults: noFaults,
      listen: unixSocketListener({ mode: 0o600 }),
      whyUnserved: () => `konor dev serves only the group ${group}`,
    })
    try {
      const ended = command.length === 0 ? stopSignal() : undefined
      this.#print(`serving group ${group} on ${socket}`)
      if (ended !== undefined) void this.#follow(sources)
      const environment = { ...process.env, KONOR_SOCKET: socket }
      const run = { group, command, socket, environment, isDev: true, print: this.#print }
      return await (ended ?? runOnce(run, restart => void this.#follow(sources, restart)))
    } finally {
      this.#ended.abort()
      await server.close()
    }
  }

  async #resolve(sources: readonly ExpandedSource[]): Promise<LocalValues> {
    const { file, group } = this.#options
    const documents = parseManifests(await withOffers(sources, file, () => {}), KINDS)
    const resolved = localValues(sources, documents, group, this.#group.labels)
    for (const warning of resolved.warnings)
      if (this.#served?.warnings.includes(warning) !== true) this.#print(`warning: ${warning}`)
    return resolved
  }

  async #follow(first: readonly ExpandedSource[], restart?: Restart): Promise<void> {
    const { file } = this.#options
    if (!canWatch(file)) return this.#print('not following edits, because a manifest comes from a pipe')
    for await (const reading of watchManifests(file, first, this.#ended.signal))
      try {
        if ('error' in reading) throw reading.error
        await this.#apply(await this.#resolve(reading.sources), restart)
      } catch (thrown) {
        // The error's advice is written for other commands.
        this.#print(reportError(thrown, false).text.replace(/\n(  next: .*\n)?$/, ''))
        this.#print('keeping the last values')
      }
  }

  async #apply(next: LocalValues, restart: Restart | undefined): Promise<void> {
    const { group } = this.#options
    const { values } = next
    const changes = diffLayers(
      [{ path: group, entries: this.#served?.values ?? {} }],
      [{ path: group, entries: values }],
    )
    if (changes.length === 0) return this.#print(`the edit changes no value of group ${group}`)
    const state = await this.#group.serve(next)
    if (state === undefined) return this.#print('keeping the last values')
    this.#served = next
    this.#print(`revision ${state.revision}: ${listKeys(changes.map(({ op, key }) => `${op} ${key}`))}`)
    if (restart === undefined || this.#group.hasProcesses) return
    this.#print('restarting the command')
    await restart({ ...state, group, values })
  }
}

/** Resolves with the exit code 0 when the user stops the server. */
function stopSignal(): Promise<number> {
  return new Promise(end => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => end(0))
  })
}

/** Standard input and pipes can be read only once. */
function canWatch(named: readonly string[]): boolean {
  return named.every(name => name !== '-' && statSync(name, { throwIfNoEntry: false })?.isFIFO() !== true)
}

/**
 * Yields the manifests after each edit. It polls, because file events miss links, replaced folders and container
 * mounts. An edit counts when two reads in a row agree, which skips a file that an editor is still writing.
 */
async function* watchManifests(
  named: readonly string[],
  first: readonly ExpandedSource[],
  signal: AbortSignal,
): AsyncGenerator<ManifestReadResult> {
  let yielded: unknown = first
  let last = yielded
  while (!signal.aborted) {
    const beganMs = nodeClock.monotonicMs()
    const reading: ManifestReadResult = await loadManifests(named).then(
      sources => ({ sources }),
      (error: unknown) => ({ error }),
    )
    const pauseMs = PAUSE_FACTOR * (nodeClock.monotonicMs() - beganMs)
    const content = 'sources' in reading ? reading.sources : String(reading.error)
    const isStable = isDeepStrictEqual(content, last)
    if (isStable && !isDeepStrictEqual(content, yielded)) {
      yielded = content
      yield reading
    }
    last = content
    await sleep(isStable ? Math.min(POLL_MS.max, Math.max(POLL_MS.min, pauseMs)) : POLL_MS.min)
  }
}
