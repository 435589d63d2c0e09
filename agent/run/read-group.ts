import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { inWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import {
  type AgentConnection,
  fetchBundle,
  type Fields,
  openAgentConnection,
} from '../sdk/agent-connection.ts'
import { chosenSocketPath, thisSocketHost } from '../socket/default-socket-path.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { yamlText } from '../../runtime/lib/text/yaml-text.ts'
import type { FormerKey, FormerKeysLookup } from '../../runtime/network/links/former-keys.ts'
import { valueText } from './entries-as-environment.ts'

/** A rollback waits at most five seconds for central's answer. */
const FORMER_KEYS_WAIT = { attempts: 100, pauseMs: 50 }

export interface ReadGroupOptions {
  readonly group: string
  /** Print only this key. */
  readonly key?: string
  /** Print again on every change, until `signal` aborts or the agent stops. */
  readonly watch?: boolean
  /** Default: `table`. */
  readonly format?: ReadFormat
  /** Path of the agent's socket. Defaults to `KONOR_SOCKET`, then the standard path. */
  readonly socket?: string
  readonly signal?: AbortSignal
  readonly clock?: Clock
  /** Receives newline-terminated text. Defaults to standard output. */
  readonly print?: (text: string) => void
}

/**
 * Prints a group or one key as the local agent serves it, and resolves with exit code 0. It connects as an observer,
 * so it acknowledges nothing and cannot affect a rollout. Throws `KONOR_SOCKET_UNREACHABLE`,
 * `KONOR_SOCKET_GROUP_UNKNOWN` or `KONOR_SOCKET_KEY_UNKNOWN`. A watch throws `KONOR_SOCKET_CLOSING` or
 * `KONOR_SOCKET_DISCONNECTED` when the agent stops.
 */
export async function readGroup(options: ReadGroupOptions): Promise<number> {
  const { key, watch = false, format = 'table', print = printToStdout } = options
  for await (const { sealed: _, isMitigation: __, ...reading } of observeGroup(options)) {
    if (!watch) requireKey(reading, key)
    print(formatReading(reading, key, format))
    if (!watch) break
  }
  return 0
}

/**
 * Yields the served state and then each change, without registering as a process. Throws the same errors as
 * `readGroup`.
 */
export async function* observeGroup(
  options: Pick<ReadGroupOptions, 'group' | 'signal' | 'clock'> & {
    readonly socket?: string | undefined
    /** The reader is a one-off program. */
    readonly once?: true
  },
): AsyncGenerator<ObservedReading> {
  const { group } = options
  const readings = new LatestState()
  const connection = await openAgentConnection({
    path: options.socket ?? chosenSocketPath(thisSocketHost()),
    clock: options.clock ?? nodeClock,
    onEvent: (event, fields) => event === 'change' && readings.add(fields),
    onClosed: reason => readings.end(reason),
  })
  const stop = (): void => readings.end(undefined)
  options.signal?.addEventListener('abort', stop, { once: true })
  let hasSentHello = false
  try {
    readings.add(await hello(connection, group, options.once))
    hasSentHello = true
    for (;;) {
      const state = await readings.next()
      if (state === undefined) return
      const reading = await fetchGroupReading(connection, group, state)
      const sealed = (state['sealed'] as string[] | undefined) ?? []
      if (reading !== undefined) yield { ...reading, sealed, isMitigation: state['kind'] === 'immediate' }
    }
  } finally {
    options.signal?.removeEventListener('abort', stop)
    // The agent may already be gone, which is harmless for an observer. `bye` before a successful `hello` is an error.
    if (hasSentHello) await connection.request('bye').catch(() => undefined)
    connection.destroy()
  }
}

/** Returns the keys that the served revision no longer has. It returns none if central or the agent cannot answer. */
export async function readFormerKeys(
  group: string,
  socket: string | undefined,
  clock: Clock,
): Promise<readonly FormerKey[]> {
  let connection: AgentConnection | undefined
  try {
    const path = socket ?? chosenSocketPath(thisSocketHost())
    connection = await openAgentConnection({ path, clock, onEvent: () => {}, onClosed: () => {} })
    await hello(connection, group)
    for (let attempt = 0; attempt < FORMER_KEYS_WAIT.attempts; attempt++) {
      const { formerKeys = [], pending } = (await connection.request('former-keys', {
        group,
      })) as FormerKeysLookup
      if (!pending) return formerKeys
      await new Promise<void>(resolve => clock.startTimer(FORMER_KEYS_WAIT.pauseMs, resolve))
    }
  } catch (thrown) {
    if (!isKonorError(thrown)) throw thrown
  } finally {
    connection?.destroy()
  }
  return []
}

/** Calls `notify` if the agent serves a mitigation other than `activation`. Returns a function that ends the watch. */
export function watchForMitigation(
  {
    group,
    socket,
    clock,
  }: { readonly group: string; readonly socket?: string | undefined; readonly clock: Clock },
  activation: number | undefined,
  notify: () => void,
): () => void {
  let isOver = false
  const onState = (state: Fields): void => {
    if (!isOver && state['kind'] === 'immediate' && state['activation'] !== activation) notify()
  }
  const path = socket ?? chosenSocketPath(thisSocketHost())
  const opening = openAgentConnection({
    path,
    clock,
    onEvent: (_, state) => onState(state),
    onClosed: () => {},
  })
  // Without an agent, the caller's own timer applies.
  opening.then(connection => hello(connection, group)).then(onState, () => undefined)
  return () => {
    isOver = true
    opening.then(connection => connection.destroy()).catch(() => undefined)
  }
}

/** Holds the newest unread state. Consecutive changes coalesce into the last one. */
class LatestState {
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

  /** Returns undefined if the reader was stopped. Throws if the agent stopped. */
  async next(): Promise<Fields | undefined> {
    while (this.#newest === undefined && !this.#ended)
      await new Promise<void>(resolve => (this.#wake = resolve))
    const state = this.#newest
    this.#newest = undefined
    if (state !== undefined || this.#reason === undefined) return state
    throw this.#reason
  }
}

async function hello(connection: AgentConnection, group: string, once?: true): Promise<Fields> {
  const answer = await connection.request('hello', {
    protocol: [1, 1],
    process: 'konor-read',
    instance: `${process.pid}`,
    pid: process.pid,
    groups: [{ group, observe: true }],
    ...(once && { once }),
  })
  return (answer['groups'] as Fields)[group] as Fields
}

/** Returns undefined if the state was superseded during the bundle fetch. The next state then follows. */
async function fetchGroupReading(
  connection: AgentConnection,
  group: string,
  state: Fields,
): Promise<GroupReading | undefined> {
  const activation = state['activation'] as number
  const digest = state['digest'] as string
  const inline = state['values'] as GroupReading['values'] | undefined
  try {
    const values = inWrittenOrder(
      inline ?? (decodeCbor(await fetchBundle(connection, group, activation, digest)) as Fields),
    )
    const { revision, stale } = state
    return { group, revision: revision as number, digest, activation, stale: stale === true, values }
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_SOCKET_ACTIVATION_UNKNOWN')) return undefined
    throw thrown
  }
}

function requireKey(reading: GroupReading, key: string | undefined): void {
  if (key === undefined || Object.hasOwn(reading.values, key)) return
  const message = `group ${reading.group} has no key ${JSON.stringify(key)} at revision ${reading.revision}`
  throw new KonorError('KONOR_SOCKET_KEY_UNKNOWN', message, { details: { group: reading.group, key } })
}

function printToStdout(text: string): void {
  process.stdout.write(text)
}

/** A group's served state at one moment, as `konor read -o json` prints it. */
export interface GroupReading {
  readonly group: string
  readonly revision: number
  readonly digest: string
  readonly activation: number
  readonly stale: boolean
  readonly values: Readonly<Record<string, CborValue>>
}

export interface ObservedReading extends GroupReading {
  readonly sealed: readonly string[]
  readonly isMitigation: boolean
}

/** The CLI's output formats. */
export type ReadFormat = 'table' | 'wide' | 'json' | 'jsonl' | 'yaml' | 'name'

/**
 * Formats a reading. A single key prints as its raw text (`table`, `wide`, `name`) or as `{ group, key, revision,
 * value }`. A group prints as one line per key, only the keys (`name`), or in full (`json`, `jsonl`, `yaml`).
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
        : withTrailingNewline(valueText(value ?? null))
    case 'table':
    case 'wide':
      return key === undefined
        ? tableOf(reading, format === 'wide')
        : withTrailingNewline(valueText(value ?? null))
  }
}

function tableOf(reading: GroupReading, wide: boolean): string {
  const keys = Object.keys(reading.values).sort()
  const width = Math.max(3, ...keys.map(key => key.length))
  const rows = keys.map(key => `${key.padEnd(width)}  ${valueText(reading.values[key] ?? null)}`)
  const { group, revision, digest, activation, stale } = reading
  const head = `# ${group} revision ${revision}${stale ? ' (stale)' : ''}`
  const more = wide ? [`# activation ${activation}, digest ${digest}`] : []
  return lines([head, ...more, `${'KEY'.padEnd(width)}  VALUE`, ...rows])
}

function lines(texts: readonly string[]): string {
  return texts.map(text => `${text}\n`).join('')
}

/** Appends a newline only if there is none, so that file content prints unchanged. */
export function withTrailingNewline(text: string): string {
  return text.endsWith('\n') ? text : `${text}\n`
}
