import { inWrittenOrder } from '../../actors/vocabulary/canonical/written-order.ts'
import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import {
  type AgentConnection,
  fetchBundle,
  type Fields,
  openAgentConnection,
} from '../sdk/agent-connection.ts'
import { chosenSocketPath, thisSocketHost } from '../socket/default-socket-path.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { yamlText } from '../../runtime/lib/ports/yaml-text.ts'
import { variableText } from './entries-as-environment.ts'

export interface ReadGroupOptions {
  readonly group: string
  /** One key alone. */
  readonly key?: string
  /** Goes on and prints again whenever what the node serves changes, until `signal` or the agent ends. */
  readonly watch?: boolean
  /** Default `table`. */
  readonly format?: ReadFormat
  /** Path of the agent's socket; default `KONOR_SOCKET`, then the usual place. */
  readonly socket?: string
  readonly signal?: AbortSignal
  readonly clock?: Clock
  /** Receives text that ends with a line feed; default standard output. */
  readonly print?: (text: string) => void
}

/**
 * Prints what the local agent serves of a group, or of one key. It reads as an observer: it is no registered process
 * and owes nothing, so looking does not touch a rollout. Resolves with exit code 0. Throws `KONOR_SOCKET_UNREACHABLE`,
 * `KONOR_SOCKET_GROUP_UNKNOWN`, `KONOR_SOCKET_KEY_UNKNOWN`, and in a watch `KONOR_SOCKET_CLOSING` or
 * `KONOR_SOCKET_DISCONNECTED` when the agent ends.
 */
export async function readGroup(options: ReadGroupOptions): Promise<number> {
  const { key, watch = false, format = 'table', print = printToStdout } = options
  for await (const reading of observeGroup(options)) {
    if (!watch) mustHold(reading, key)
    print(formatReading(reading, key, format))
    if (!watch) break
  }
  return 0
}

/** Yields what the node serves now, then each change, without registering as a process. Throws as `readGroup`. */
export async function* observeGroup(
  options: Pick<ReadGroupOptions, 'group' | 'signal' | 'clock'> & { readonly socket?: string | undefined },
): AsyncGenerator<GroupReading> {
  const { group } = options
  const readings = new Readings()
  const connection = await openAgentConnection({
    path: options.socket ?? chosenSocketPath(thisSocketHost()),
    clock: options.clock ?? nodeClock,
    onEvent: (event, fields) => event === 'change' && readings.add(fields),
    onClosed: reason => readings.end(reason),
  })
  const stop = (): void => readings.end(undefined)
  options.signal?.addEventListener('abort', stop, { once: true })
  let isGreeted = false
  try {
    readings.add(await hello(connection, group))
    isGreeted = true
    for (;;) {
      const state = await readings.next()
      if (state === undefined) return
      const reading = await readingOf(connection, group, state)
      if (reading !== undefined) yield reading
    }
  } finally {
    options.signal?.removeEventListener('abort', stop)
    // The agent may be gone already; a reader owes it nothing. Before a hello that was answered, `bye` is an error.
    if (isGreeted) await connection.request('bye').catch(() => undefined)
    connection.destroy()
  }
}

/** The newest state that was not read yet: of several changes in a row only the last matters. */
class Readings {
  #newest: Fields | undefined
  #ended = false
  #reason: KonorError | undefined
  #wake: () => void = () => undefined

  add(state: Fields): void {
    this.#newest = state
    this.#wake()
  }

  end(reason: KonorError | undefined): void {
    if (!this.#ended) this.#reason = reason
    this.#ended = true
    this.#wake()
  }

  /** Undefined when the reader was asked to stop; throws when the agent ended. */
  async next(): Promise<Fields | undefined> {
    while (this.#newest === undefined && !this.#ended)
      await new Promise<void>(resolve => (this.#wake = resolve))
    const state = this.#newest
    this.#newest = undefined
    if (state !== undefined || this.#reason === undefined) return state
    throw this.#reason
  }
}

async function hello(connection: AgentConnection, group: string): Promise<Fields> {
  const answer = await connection.request('hello', {
    protocol: [1, 1],
    process: 'konor-read',
    instance: `${process.pid}`,
    pid: process.pid,
    groups: [{ group, observe: true }],
  })
  return (answer['groups'] as Fields)[group] as Fields
}

/** Undefined when the state was replaced while its bundle was fetched: the next one follows. */
async function readingOf(
  connection: AgentConnection,
  group: string,
  state: Fields,
): Promise<GroupReading | undefined> {
  const activation = state['activation'] as number
  const digest = state['digest'] as string
  const inline = state['values'] as GroupReading['values'] | undefined
  try {
    const values =
      inline === undefined ? await fetchBundle(connection, group, activation, digest) : inWrittenOrder(inline)
    const { revision, stale } = state
    return { group, revision: revision as number, digest, activation, stale: stale === true, values }
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_SOCKET_ACTIVATION_UNKNOWN')) return undefined
    throw thrown
  }
}

function mustHold(reading: GroupReading, key: string | undefined): void {
  if (key === undefined || Object.hasOwn(reading.values, key)) return
  const message = `group ${reading.group} has no key ${JSON.stringify(key)} at revision ${reading.revision}`
  throw new KonorError('KONOR_SOCKET_KEY_UNKNOWN', message, { details: { group: reading.group, key } })
}

function printToStdout(text: string): void {
  process.stdout.write(text)
}

/** What the node serves of a group at one moment, as `konor read -o json` prints it. */
export interface GroupReading {
  readonly group: string
  readonly revision: number
  readonly digest: string
  readonly activation: number
  readonly stale: boolean
  readonly values: Readonly<Record<string, CborValue>>
}

/** The output formats of the command line. */
export type ReadFormat = 'table' | 'wide' | 'json' | 'jsonl' | 'yaml' | 'name'

/**
 * A reading as text. One key alone: its text as it is (`table`, `wide`, `name`) or `{ group, key, revision, value }`.
 * The whole group: a line a key, the keys alone (`name`), or everything (`json`, `jsonl`, `yaml`).
 */
function formatReading(reading: GroupReading, key: string | undefined, format: ReadFormat): string {
  const value = key === undefined ? undefined : (reading.values[key] ?? null)
  const one = { group: reading.group, key, revision: reading.revision, value }
  switch (format) {
    case 'json':
      return `${JSON.stringify(key === undefined ? reading : one, null, 2)}\n`
    case 'jsonl':
      return `${JSON.stringify(key === undefined ? reading : one)}\n`
    case 'yaml':
      return yamlText(key === undefined ? reading : one)
    case 'name':
      return key === undefined
        ? lines(Object.keys(reading.values).sort())
        : inLines(variableText(value ?? null))
    case 'table':
    case 'wide':
      return key === undefined ? tableOf(reading, format === 'wide') : inLines(variableText(value ?? null))
  }
}

function tableOf(reading: GroupReading, wide: boolean): string {
  const keys = Object.keys(reading.values).sort()
  const width = Math.max(3, ...keys.map(key => key.length))
  const rows = keys.map(key => `${key.padEnd(width)}  ${variableText(reading.values[key] ?? null)}`)
  const { group, revision, digest, activation, stale } = reading
  const head = `# ${group} revision ${revision}${stale ? ' (stale)' : ''}`
  const more = wide ? [`# activation ${activation}, digest ${digest}`] : []
  return lines([head, ...more, `${'KEY'.padEnd(width)}  VALUE`, ...rows])
}

function lines(texts: readonly string[]): string {
  return texts.map(text => `${text}\n`).join('')
}

/** One value as it stands. Only what has no line end gets one, for the terminal: a file comes out as it went in. */
export function inLines(text: string): string {
  return text.endsWith('\n') ? text : `${text}\n`
}
