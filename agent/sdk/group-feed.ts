import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { ErrorCode } from '../../actors/vocabulary/errors/index.ts'
import { inWrittenOrder } from '../../actors/vocabulary/canonical/written-order.ts'
import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { backoffMs } from '../../runtime/lib/ports/backoff.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { DialLocal } from '../../runtime/lib/ports/local-stream.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { type AgentConnection, fetchBundle, type Fields, openAgentConnection } from './agent-connection.ts'
import type { ClientCore, ProcessAnswer } from './client-core.ts'
import type { MeasuredMeans } from './measured-feed.ts'
import type { Snapshot } from './snapshot.ts'

/** As in the protocol's `status`. */
export interface ProgramStatus {
  readonly state: 'running' | 'stale' | 'failed'
  readonly said?: string
}

/** Between two attempts to connect. */
export const RECONNECTS = { minMs: 100, maxMs: 5_000 }
/** A connection that lived so long lets the pauses begin small again. */
const STEADY_MS = 10_000
/** Silence after which the agent is asked whether it lives. */
const SILENCE_MS = 20_000
/** The event loop is looked at so often. */
const PULSE_MS = 5_000
/** When it has not turned for so long, nobody knows whether the values are still what the agent serves. */
const ASLEEP_MS = 15_000
/** What an agent says that will not take a report, however often it is told. */
const REPORT_REFUSALS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'KONOR_SOCKET_OP_UNKNOWN',
  'KONOR_SOCKET_REPORT_REFUSED',
  'KONOR_SOCKET_REPORTS_FAST',
])
/** Pushed events that may wait for a bundle to be fetched. */
export const EVENTS_WAITING_MAX = 256

export interface GroupFeedOptions {
  readonly path: string
  readonly group: string
  readonly process: string
  readonly instance: string
  readonly pid: number
  readonly prepare: boolean
  readonly clock: Clock
  readonly random: Random
  readonly faults: Faults
  readonly dial: DialLocal | undefined
  readonly core: ClientCore
  /** Whether the program has not been given its client yet: then nobody can have read what the snapshot replaces. */
  readonly isAwaited: () => boolean
  /** Called after every attempt that ended, with its reason. */
  readonly onParted: (reason: KonorError) => void
  /** Tells the developer of measurements that the agent refuses. */
  readonly warn: (message: string) => void
  /** Called whenever hello was answered and its state is in the core. */
  readonly onMet: () => void
}

/**
 * Keeps a client core fed from the agent: connects, says hello, takes events in order, and begins again after a loss.
 */
export class GroupFeed {
  readonly #options: GroupFeedOptions
  #connection: AgentConnection | undefined
  /** Events are taken one after the other, also when one of them needs a bundle first. */
  #work: Promise<void> = Promise.resolve()
  #waitingEvents = 0
  #attempts = 0
  #ended = false
  #parting: Promise<void> | undefined
  #cancelPause: () => void = () => undefined
  #cancelWatch: () => void = () => undefined
  /** Until the next connection, which may be to a newer agent. */
  #takesNoReports = false
  #turnMs: (spreadMs: number) => number = () => 0
  #deadlineMs: number | undefined
  #mayWithdraw = false
  #hasWarned = false
  /** When this program last could hear of changes, on the monotonic clock. */
  #ranMs = 0
  #status: ProgramStatus | undefined

  constructor(options: GroupFeedOptions) {
    this.#options = options
  }

  start(): void {
    void this.#attend()
  }

  /** How long this copy waits with a restart when all copies restart within `spreadMs`, in time for the rollout. */
  turnMs(spreadMs: number): number {
    return this.#turnMs(spreadMs)
  }

  /** How long the agent waits for the last change that it told of, from then on. */
  get deadlineMs(): number | undefined {
    return this.#deadlineMs
  }

  /** `mayWithdraw` of the answer to `hello`. False after any change. */
  get mayWithdraw(): boolean {
    return this.#mayWithdraw
  }

  /** Set when the event loop has stood still, and with it the program's ear: since then. */
  get deafSinceMs(): number | undefined {
    return this.#options.clock.monotonicMs() - this.#ranMs < ASLEEP_MS ? undefined : this.#ranMs
  }

  /** Sends an outcome if the agent is there. If it is not, hello will tell that it is still owed. */
  acknowledge(outcome: ProcessAnswer): void {
    const connection = this.#connection
    if (connection === undefined) return
    const { faults, group } = this.#options
    faults.hit('process.before-ack')
    connection.tell('ack', { group, ...outcome })
    faults.hit('process.after-ack')
  }

  /** Says what is so of the program, now and after each reconnect. An agent that is older does not take it. */
  status(status: ProgramStatus): void {
    this.#status = status
    const connection = this.#connection
    if (connection !== undefined) this.#tellStatus(connection)
  }

  #tellStatus(connection: AgentConnection): void {
    const { state, said = null } = this.#status ?? { state: 'running' }
    connection.request('status', { group: this.#options.group, state, said }).catch(() => undefined)
  }

  /** Sends measurements if the agent is there. One that is older than this program takes none. */
  measured({ revision, metrics }: MeasuredMeans): void {
    const connection = this.#connection
    const { core, group, warn } = this.#options
    // Before hello was answered there is nothing that a measurement could be of.
    if (connection === undefined || core.snapshot.activation === 0 || this.#takesNoReports) return
    connection.request('report', { group, revision, metrics }).catch((error: unknown) => {
      // A connection that broke, or an agent that is slow: the next second's mean says as much.
      if (!isKonorError(error) || !REPORT_REFUSALS.has(error.code)) return
      this.#takesNoReports = error.code === 'KONOR_SOCKET_OP_UNKNOWN'
      const why = this.#takesNoReports ? 'the agent is older than this SDK' : error.message
      if (!this.#hasWarned) warn(`${group}: cannot report measurements: ${why}`)
      this.#hasWarned = true
    })
  }

  /** Says `bye`, as far as the agent listens, and ends. A second call waits for the same end. */
  close(): Promise<void> {
    this.#parting ??= this.#part('bye')
    return this.#parting
  }

  /** Ends without `bye`, as a process that dies does; what was sent before arrives. */
  abandon(): Promise<void> {
    // Answers come in order: after that of a ping the agent has read everything.
    this.#parting ??= this.#part('ping')
    return this.#parting
  }

  async #part(lastWord: 'bye' | 'ping'): Promise<void> {
    this.#end()
    const connection = this.#connection
    if (connection === undefined) return
    // An agent that is gone or does not answer has nothing to hear.
    await connection.request(lastWord).catch(() => undefined)
    connection.destroy()
  }

  #end(): void {
    this.#ended = true
    this.#cancelPause()
    this.#cancelWatch()
  }

  async #attend(): Promise<void> {
    const { clock, path, dial } = this.#options
    const beganMs = clock.monotonicMs()
    let parted: (reason: KonorError) => void = () => undefined
    const ended = new Promise<KonorError>(resolve => (parted = resolve))
    let reason: KonorError
    try {
      const connection = await openAgentConnection({
        path,
        clock,
        ...(dial === undefined ? {} : { dial }),
        onEvent: (event, fields) => this.#queue(() => this.#take(event, fields)),
        // What is no longer awaited needs no acknowledgement; a loss is made good after the next hello.
        onRefused: error => {
          if (error.code !== 'KONOR_SOCKET_STALE_ACK') this.#connection?.destroy()
        },
        onClosed: closed => parted(closed),
      })
      if (this.#ended) return connection.destroy()
      reason = await this.#converse(connection, ended)
    } catch (thrown) {
      reason = asKonorError(thrown)
    }
    this.#connection?.destroy()
    this.#connection = undefined
    this.#cancelWatch()
    this.#options.core.setStale(true)
    if (this.#ended) return
    if (clock.monotonicMs() - beganMs > STEADY_MS) this.#attempts = 0
    this.#options.onParted(reason)
    this.#pause()
  }

  async #converse(connection: AgentConnection, ended: Promise<KonorError>): Promise<KonorError> {
    this.#connection = connection
    this.#ranMs = this.#options.clock.monotonicMs()
    this.#takesNoReports = false
    this.#work = Promise.resolve()
    this.#waitingEvents = 0
    // Queued before the answer can arrive: events that follow it wait until it is taken.
    this.#queue(() => this.#hello(connection))
    this.#watch(connection)
    return ended
  }

  async #hello(connection: AgentConnection): Promise<void> {
    const { group, process, instance, pid, prepare, core } = this.#options
    const held = core.snapshot.activation
    const answer = await connection.request('hello', {
      protocol: [1, 1],
      process,
      instance,
      pid,
      prepare,
      groups: [held === 0 ? { group } : { group, activation: held }],
    })
    const state = (answer['groups'] as Fields | undefined)?.[group] as Fields
    const snapshot = await this.#snapshotOf(connection, state)
    if (this.#connection !== connection) return
    this.#deadlineMs = state['deadlineMs'] as number | undefined
    this.#mayWithdraw = state['mayWithdraw'] === true
    if (this.#status !== undefined) this.#tellStatus(connection)
    this.#meet(snapshot, state['owesAck'] === true)
  }

  #meet(snapshot: Snapshot, owed: boolean): void {
    const { core, isAwaited, onMet } = this.#options
    core.meet(snapshot, owed, isAwaited())
    onMet()
  }

  async #take(event: string, fields: Fields): Promise<void> {
    const { core, group } = this.#options
    const connection = this.#connection
    if (connection === undefined) return
    if (event === 'ping') return void connection.request('ping').catch(() => connection.destroy())
    if (fields['group'] !== group) return
    if (event === 'stale' || event === 'fresh') return core.setStale(event === 'stale', sinceOf(fields))
    if (event === 'change') {
      const { turn = 0, deadlineMs = 0 } = fields as { turn?: number; deadlineMs?: number }
      this.#turnMs = spreadMs => turn * Math.min(spreadMs, deadlineMs / 2)
      this.#deadlineMs = deadlineMs
      this.#mayWithdraw = false
      const snapshot = await this.#snapshotOf(connection, fields)
      if (this.#connection !== connection) return
      // What hello told of was replaced before it was fetched: this is the first that the program meets.
      if (this.#options.isAwaited()) this.#meet(snapshot, true)
      else core.change(snapshot)
    }
    if (event === 'prepare') {
      // Nobody here looks at candidates: their values need not travel.
      const snapshot = await this.#snapshotOf(connection, fields, core.preparing)
      if (this.#connection === connection) core.prepare(snapshot)
    }
  }

  /** The snapshot that a STATE describes; with values of another one where nobody reads them. */
  async #snapshotOf(connection: AgentConnection, state: Fields, isRead = true): Promise<Snapshot> {
    const { group, core } = this.#options
    const activation = state['activation'] as number
    const digest = state['digest'] as string
    const inline = state['values'] as Record<string, CborValue> | undefined
    const known = !isRead || digest === core.snapshot.digest ? core.snapshot.values : undefined
    const values =
      known ??
      (inline === undefined
        ? await fetchBundle(connection, group, activation, digest)
        : inWrittenOrder(inline))
    return {
      group,
      revision: state['revision'] as number,
      digest,
      activation,
      stale: state['stale'] === true,
      ...(state['stale'] === true ? { staleSinceMs: sinceOf(state) ?? this.#options.clock.wallMs() } : {}),
      values,
    }
  }

  /** Whatever goes wrong with one message ends the connection: the next hello brings everything in order again. */
  #queue(task: () => Promise<void>): void {
    const connection = this.#connection
    if (++this.#waitingEvents > EVENTS_WAITING_MAX) return connection?.destroy()
    this.#work = this.#work.then(async () => {
      this.#waitingEvents--
      if (this.#connection !== connection) return
      try {
        await task()
      } catch (thrown) {
        // A generation that was replaced while it was fetched: its successor's event follows.
        if (!isKonorError(thrown, 'KONOR_SOCKET_ACTIVATION_UNKNOWN')) connection?.fail(asKonorError(thrown))
      }
    })
  }

  #watch(connection: AgentConnection): void {
    const { clock } = this.#options
    this.#cancelWatch = clock.startTimer(PULSE_MS, () => {
      const nowMs = clock.monotonicMs()
      if (nowMs - connection.heardMs >= SILENCE_MS)
        connection.request('ping').catch(() => connection.destroy())
      if (nowMs - this.#ranMs < ASLEEP_MS) {
        this.#ranMs = nowMs
        return this.#watch(connection)
      }
      // The loop stood still. It reads what came meanwhile in the turn that begins now.
      this.#cancelWatch = clock.startTimer(0, () => {
        this.#ranMs = clock.monotonicMs()
        this.#watch(connection)
      })
    })
  }

  #pause(): void {
    const { clock, random } = this.#options
    const delayMs = backoffMs(RECONNECTS, ++this.#attempts, random.fraction())
    this.#cancelPause = clock.startTimer(delayMs, () => void this.#attend())
  }
}

function sinceOf({ since }: Fields): number | undefined {
  return typeof since === 'number' ? since : undefined
}

function asKonorError(thrown: unknown): KonorError {
  if (thrown instanceof KonorError) return thrown
  return new KonorError('KONOR_SOCKET_DISCONNECTED', 'the session with the agent was interrupted', {
    cause: thrown,
  })
}
