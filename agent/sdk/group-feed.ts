import type { LoadMode } from '../../actors/domain/report.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { ErrorCode } from '../../actors/domain/errors/index.ts'
import { inWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { RevisionMark } from '../../actors/domain/revision-mark.ts'
import { backoffMs } from '../../runtime/lib/io/backoff.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { DialLocal } from '../../runtime/lib/ports/local-stream.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { type AgentConnection, fetchBundle, type Fields, openAgentConnection } from './agent-connection.ts'
import type { ClientCore, ProcessOutcome } from './client-core.ts'
import { bundleInState, type HeldBundle, heldBundleOf } from './held-bundle.ts'
import { LayeredValues } from './layered-values.ts'
import type { MeasuredMeans } from './measurement-buffer.ts'
import { type ProgramStatus, statusFields } from './process-status.ts'
import { deepFreeze, layersOf, lazySnapshot, type Snapshot } from './snapshot.ts'
import { type OpenRequestSource, RequestCounter } from './request-counter.ts'
import type { ResolvedSecrets } from './resolved-secrets.ts'
import { givenRoute } from './route-names.ts'
import { SecretGate, type SecretGateOptions } from './secret-gate.ts'

/** Backoff between connection attempts. */
export const RECONNECTS = { minMs: 100, maxMs: 5_000 }
/** Backoff while `connect` waits for values, so that it does not miss an agent that starts in time. */
const AWAITED_RECONNECTS = { minMs: 100, maxMs: 500 }
/** A connection that lasts this long resets the backoff. */
const STEADY_MS = 10_000
/** Idle time after which the client pings the agent. */
const IDLE_PING_MS = 20_000
/** Interval of the event loop liveness check. */
const LIVENESS_CHECK_MS = 5_000
/** After an event loop stall of this length, the values may no longer be what the agent serves. */
const STALL_MS = 15_000
/** Errors with which the agent rejects a report itself, as opposed to connection failures. */
const REPORT_REFUSALS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'KONOR_SOCKET_OP_UNKNOWN',
  'KONOR_SOCKET_REPORT_REFUSED',
  'KONOR_SOCKET_REPORTS_FAST',
])
/** Maximum number of pushed events queued behind a bundle fetch. */
export const EVENTS_WAITING_MAX = 256

export interface GroupFeedOptions {
  readonly path: string
  readonly group: string
  readonly process: string
  readonly instance: string
  readonly pid: number
  readonly prepare: boolean
  readonly needsValues?: boolean | undefined
  readonly mayBePassive?: boolean | undefined
  readonly isSlow?: boolean | undefined
  readonly restartsOnChange?: boolean | undefined
  readonly wraps?: 'service' | 'once' | undefined
  readonly program?:
    | { readonly loads: LoadMode; readonly withoutCommand?: true; readonly unprobed?: true }
    | undefined
  readonly requests?: OpenRequestSource | undefined
  readonly clock: Clock
  readonly random: Random
  readonly faults: Faults
  readonly dial: DialLocal | undefined
  readonly core: ClientCore
  /** Whether `connect` has not returned yet, so that no code can have read the previous snapshot. */
  readonly isAwaited: () => boolean
  /** Called with the reason whenever a connection attempt or connection ends. */
  readonly onDisconnected: (reason: KonorError) => void
  /** Warns the developer about measurements that the agent rejects. */
  readonly warn: (message: string) => void
  /** Called whenever the state from a `hello` response has reached the core. */
  readonly onConnected: () => void
  readonly secrets?: ResolvedSecrets | undefined
  readonly onResolving?: SecretGateOptions['onResolving']
  readonly onSealed?: ((value: CborValue) => void) | undefined
}

/** Feeds a client core from the agent: connects, sends `hello`, handles events in order, and reconnects. */
export class GroupFeed {
  readonly #options: GroupFeedOptions
  #connection: AgentConnection | undefined
  /** Serializes events, including those that must fetch a bundle first. */
  #work: Promise<void> = Promise.resolve()
  #waitingEvents = 0
  #attempts = 0
  #ended = false
  #disconnecting: Promise<void> | undefined
  #cancelPause: () => void = () => undefined
  #cancelWatch: () => void = () => undefined
  /** Reset on the next connection, which may be to a newer agent. */
  #reportsUnsupported = false
  #turn = 0
  #deadlineMs: number | undefined
  #notifiedMs = 0
  #mayWithdraw = false
  #marked: { readonly activation: number; readonly mark: RevisionMark } | undefined
  #hasWarned = false
  /** The last `applied` outcome on this connection, if it was sent as `passive`. */
  #passiveOutcome: ProcessOutcome | undefined
  /** When this process was last able to receive changes, on the monotonic clock. */
  #ranMs = 0
  #status: ProgramStatus | undefined
  #drifted: readonly string[] = []
  #unhealthy: string | undefined
  /** The last bundle received, which may be a candidate. It outlives the connection. */
  #held: HeldBundle | undefined
  /** Set while the agent asks for request counts. */
  #counter: RequestCounter | undefined

  readonly #gate: SecretGate | undefined

  constructor(options: GroupFeedOptions) {
    this.#options = options
    const { secrets } = options
    this.#gate = secrets && new SecretGate(secrets, options, this)
  }

  start(): void {
    void this.#connect()
  }

  get turn(): number {
    return this.#turn
  }

  /** The agent's timeout for the last change, measured from its notification. */
  get deadlineMs(): number | undefined {
    return this.#deadlineMs
  }

  get leftMs(): number {
    return (this.#deadlineMs ?? 0) - (this.#options.clock.monotonicMs() - this.#notifiedMs)
  }

  #setDeadline(deadlineMs: number | undefined): void {
    this.#deadlineMs = deadlineMs
    this.#notifiedMs = this.#options.clock.monotonicMs()
  }

  /** `mayWithdraw` from the `hello` response. False after any change. */
  get mayWithdraw(): boolean {
    return this.#mayWithdraw
  }

  /** Returns undefined unless the last `hello` response or change had this activation. */
  markOf(activation: number): RevisionMark | undefined {
    return this.#marked?.activation === activation ? this.#marked.mark : undefined
  }

  #recordMark({ activation, kind, ignoreRequests, onRefusals }: Fields): void {
    const mark: RevisionMark = {
      ...((kind === 'trial' || kind === 'immediate') && { kind }),
      ...(ignoreRequests === true && { ignoreRequests }),
      ...(onRefusals === 'rollback' && { onRefusals }),
    }
    this.#marked = { activation: Number(activation), mark }
  }

  /** When the event loop stalled, if it has been stalled for too long to trust the values. */
  get stalledSinceMs(): number | undefined {
    return this.#options.clock.monotonicMs() - this.#ranMs < STALL_MS ? undefined : this.#ranMs
  }

  /** Sends an outcome if connected. Otherwise the next `hello` response requests it again. */
  acknowledge(outcome: ProcessOutcome): void {
    const sent = this.#gate?.outgoing(outcome) ?? outcome
    const connection = this.#connection
    if (connection === undefined) return
    const { faults, group, core, mayBePassive = false } = this.#options
    const isApplied = outcome.phase === 'applied'
    const passive = isApplied && mayBePassive && !core.preparing && this.#gate === undefined
    if (isApplied) this.#passiveOutcome = passive ? outcome : undefined
    const restartRequired = isApplied && outcome.outcome === 'ok' ? [...core.restartRequired] : []
    faults.hit('process.before-ack')
    connection.send('ack', {
      group,
      ...sent,
      ...(passive && { passive }),
      ...(restartRequired.length > 0 && { restartRequired }),
    })
    faults.hit('process.after-ack')
  }

  /** Repeats the last acknowledgement without `passive`, so that the agent sends the next candidate. */
  prepareListenerAdded(): void {
    if (this.#passiveOutcome !== undefined && !this.#ended) this.acknowledge(this.#passiveOutcome)
  }

  /** Reports the process's status now and after each reconnect. */
  status(status: ProgramStatus): void {
    this.#status = status
    this.sendStatus()
  }

  /** Adds the drifted files to every status. */
  drifted(paths: readonly string[]): void {
    this.#drifted = paths
    this.status(this.#status ?? { state: 'running' })
  }

  /** Adds the reason for being unhealthy to every status, or removes it. */
  health(unhealthy: string | undefined): void {
    if (unhealthy === this.#unhealthy || this.#ended) return
    this.#unhealthy = unhealthy
    this.status(this.#status ?? { state: 'running' })
  }

  sendStatus(): void {
    const own = this.#status ?? { state: 'running' }
    const { group, secrets } = this.#options
    secrets?.recordCondition(own.state === 'failed', this.#unhealthy !== undefined)
    const unhealthy = this.#unhealthy && (secrets?.mask(this.#unhealthy) ?? this.#unhealthy)
    const fields = statusFields(this.#gate?.statusOf(own) ?? own, unhealthy, this.#drifted)
    this.#connection?.request('status', { group, ...fields }).catch(() => undefined)
  }

  async formerKeys(): Promise<Readonly<Record<string, unknown>> | undefined> {
    return this.#connection?.request('former-keys', { group: this.#options.group })
  }

  async committedRevision(): Promise<number | undefined> {
    const response = await this.#connection?.request('committed', { group: this.#options.group })
    return response && Number(response['revision'])
  }

  /** Sends measurements if connected. */
  sendMeasurements({ revision, metrics }: MeasuredMeans): void {
    const connection = this.#connection
    const { core, group, warn } = this.#options
    // Before the `hello` response there is no revision to attribute a measurement to.
    if (connection === undefined || core.snapshot.activation === 0 || this.#reportsUnsupported) return
    connection.request('report', { group, revision, metrics }).catch((error: unknown) => {
      // Ignore a broken connection or a slow agent. The next second's mean is just as informative.
      if (!isKonorError(error) || !REPORT_REFUSALS.has(error.code)) return
      this.#reportsUnsupported = error.code === 'KONOR_SOCKET_OP_UNKNOWN'
      const why = this.#reportsUnsupported ? 'the agent is older than this SDK' : error.message
      if (!this.#hasWarned) warn(`${group}: cannot report measurements: ${why}`)
      this.#hasWarned = true
    })
  }

  countRequest(ok: boolean, route?: unknown, durationMs = NaN): void {
    const count = { total: 1, failed: ok ? 0 : 1 }
    if (typeof route === 'string' && route !== '') return this.#counter?.addRoute(givenRoute(route), count)
    this.#counter?.add(count, undefined, 'manual')
    if (ok) this.#counter?.addDuration(durationMs, 1, undefined, 'manual')
  }

  #answerCount(connection: AgentConnection, asked: Fields): void {
    const { core, group, requests } = this.#options
    if (requests === undefined || this.#ended) return
    this.#counter ??= new RequestCounter(() => core.snapshot.revision, requests)
    this.#counter.countsRoutes ||= asked['routes'] === true
    this.#counter.countsDurations ||= asked['durations'] === true
    void this.#counter.answer(answer =>
      connection.send('requests', { group, ...answer, counts: answer.counts as unknown as CborValue }),
    )
  }

  #stopCounting(): void {
    this.#counter?.stop()
    this.#counter = undefined
  }

  /** Sends `bye` on a best-effort basis and disconnects. A second call waits for the first. */
  close(): Promise<void> {
    this.#disconnecting ??= this.#disconnect('bye')
    return this.#disconnecting
  }

  /** Disconnects without `bye`, as a crashed process does. Earlier messages are still delivered. */
  abandon(): Promise<void> {
    // Responses are ordered, so the response to a ping proves that the agent has read everything.
    this.#disconnecting ??= this.#disconnect('ping')
    return this.#disconnecting
  }

  async #disconnect(finalOp: 'bye' | 'ping'): Promise<void> {
    this.#end()
    const connection = this.#connection
    if (connection === undefined) return
    // Ignore an agent that is gone or unresponsive.
    await connection.request(finalOp).catch(() => undefined)
    connection.destroy()
  }

  #end(): void {
    this.#ended = true
    this.#stopCounting()
    this.#gate?.cancel()
    this.#cancelPause()
    this.#cancelWatch()
  }

  async #connect(): Promise<void> {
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
        onEvent: (event, fields) => this.#queue(() => this.#onEvent(event, fields)),
        // A stale acknowledgement is harmless. Any other loss is repaired after the next `hello`.
        onRefused: error => {
          if (error.code !== 'KONOR_SOCKET_STALE_ACK') this.#connection?.destroy()
        },
        onClosed: closed => parted(closed),
      })
      if (this.#ended) return connection.destroy()
      reason = await this.#runSession(connection, ended)
    } catch (thrown) {
      reason = asKonorError(thrown)
    }
    this.#connection?.destroy()
    this.#connection = undefined
    this.#stopCounting()
    this.#gate?.cancel()
    this.#cancelWatch()
    this.#options.core.setStale(true)
    if (this.#ended) return
    if (clock.monotonicMs() - beganMs > STEADY_MS) this.#attempts = 0
    this.#options.onDisconnected(reason)
    this.#scheduleReconnect()
  }

  async #runSession(connection: AgentConnection, ended: Promise<KonorError>): Promise<KonorError> {
    this.#connection = connection
    this.#ranMs = this.#options.clock.monotonicMs()
    this.#reportsUnsupported = false
    this.#passiveOutcome = undefined
    this.#work = Promise.resolve()
    this.#waitingEvents = 0
    // Queued before the response can arrive, so that later events wait until it is handled.
    this.#queue(() => this.#hello(connection))
    this.#watch(connection)
    return ended
  }

  async #hello(connection: AgentConnection): Promise<void> {
    const { group, process, instance, pid, prepare, isSlow, core } = this.#options
    const held = core.snapshot.activation
    const response = await connection.request('hello', {
      protocol: [1, 1],
      process,
      instance,
      pid,
      prepare,
      deltas: true,
      ...(isSlow === true && { slow: true }),
      ...(this.#options.restartsOnChange === true && { restartsOnChange: true }),
      ...(this.#options.wraps && { wrapper: true }),
      ...this.#options.program,
      ...(this.#options.wraps === 'once' && { once: true }),
      ...(this.#options.requests && { requests: true }),
      groups: [held === 0 ? { group } : { group, activation: held }],
    })
    if (isSlow === true && response['slow'] !== true)
      throw new KonorError('KONOR_SOCKET_PROTOCOL_UNSUPPORTED', `the agent is too old for ${process}`)
    if (this.#status !== undefined) this.sendStatus()
    const state = (response['groups'] as Fields | undefined)?.[group] as Fields
    const snapshot = await this.#snapshotOf(connection, state)
    if (this.#connection !== connection) return
    this.#setDeadline(state['deadlineMs'] as number | undefined)
    this.#mayWithdraw = state['mayWithdraw'] === true
    this.#recordMark(state)
    this.#resolve('applied', snapshot, next => this.#applyInitial(next, state['owesAck'] === true))
  }

  /** Later events do not wait for the secrets, so that a rollback can overtake a revision. */
  #resolve(phase: ProcessOutcome['phase'], snapshot: Snapshot, deliver: (next: Snapshot) => void): void {
    if (this.#gate === undefined) return deliver(snapshot)
    if (!this.#ended) void this.#gate.pass(phase, snapshot, deliver)
  }

  #applyInitial(snapshot: Snapshot, owed: boolean): void {
    const { core, isAwaited, onConnected } = this.#options
    core.handleHello(snapshot, owed, isAwaited())
    onConnected()
  }

  async #onEvent(event: string, fields: Fields): Promise<void> {
    const { core, group } = this.#options
    const connection = this.#connection
    if (connection === undefined) return
    if (event === 'ping') return void connection.request('ping').catch(() => connection.destroy())
    if (fields['group'] !== group) return
    if (event === 'count')
      return fields['stop'] === true ? this.#stopCounting() : this.#answerCount(connection, fields)
    if (event === 'stale' || event === 'fresh') {
      core.setStale(event === 'stale', staleSinceOf(fields))
      return this.#gate?.setStaleSince(core.snapshot.staleSinceMs)
    }
    if (event === 'change') {
      const { turn = 0, deadlineMs = 0 } = fields as { turn?: number; deadlineMs?: number }
      this.#turn = turn
      this.#setDeadline(deadlineMs)
      this.#mayWithdraw = false
      this.#recordMark(fields)
      const snapshot = await this.#snapshotOf(connection, fields)
      if (this.#connection !== connection) return
      // The state from `hello` was superseded before it was fetched, so this is the process's first snapshot.
      this.#resolve('applied', snapshot, next =>
        this.#options.isAwaited() ? this.#applyInitial(next, true) : core.change(next),
      )
    }
    if (event === 'prepare') {
      // Skip fetching a candidate's values if there is no prepare listener and no resolver.
      const isRead = core.preparing || this.#gate !== undefined
      const snapshot = await this.#snapshotOf(connection, fields, isRead)
      if (this.#connection === connection) this.#resolve('prepare', snapshot, next => core.prepare(next))
    }
  }

  /** Returns the values of a STATE. Unless `isRead`, it reuses the current values instead of fetching. */
  async #valuesOf(connection: AgentConnection, state: Fields, isRead: boolean): Promise<LayeredValues> {
    const { group, core } = this.#options
    const digest = state['digest'] as string
    let bundle = bundleInState(state, this.#held)
    if (bundle === undefined) {
      if (!isRead || digest === core.snapshot.digest) return layersOf(core.snapshot)
      const inline = state['values'] as Record<string, CborValue> | undefined
      if (inline !== undefined) {
        const values = inWrittenOrder(inline)
        deepFreeze(values)
        return new LayeredValues(values)
      }
      bundle = heldBundleOf(
        await fetchBundle(connection, group, state['activation'] as number, digest),
        digest,
      )
    }
    this.#held = bundle
    return bundle.values
  }

  async #snapshotOf(connection: AgentConnection, state: Fields, isRead = true): Promise<Snapshot> {
    const values = await this.#valuesOf(connection, state, isRead)
    const sealed = Object.freeze(state['sealed'] as readonly string[] | undefined)
    for (const key of sealed ?? []) this.#options.onSealed?.(values.get(key) ?? null)
    const fields = {
      group: this.#options.group,
      revision: state['revision'] as number,
      digest: state['digest'] as string,
      activation: state['activation'] as number,
      stale: state['stale'] === true,
      ...(state['stale'] === true
        ? { staleSinceMs: staleSinceOf(state) ?? this.#options.clock.wallMs() }
        : {}),
      ...(sealed && { sealed }),
    }
    return lazySnapshot(fields, values)
  }

  /** Any failure to handle a message closes the connection. The next `hello` resynchronizes. */
  #queue(task: () => Promise<void>): void {
    const connection = this.#connection
    if (++this.#waitingEvents > EVENTS_WAITING_MAX) return connection?.destroy()
    this.#work = this.#work.then(async () => {
      this.#waitingEvents--
      if (this.#connection !== connection) return
      try {
        await task()
      } catch (thrown) {
        // The generation was superseded during the fetch, and its successor's event follows.
        if (!isKonorError(thrown, 'KONOR_SOCKET_ACTIVATION_UNKNOWN')) connection?.fail(asKonorError(thrown))
      }
    })
  }

  #watch(connection: AgentConnection): void {
    const { clock } = this.#options
    this.#cancelWatch = clock.startTimer(LIVENESS_CHECK_MS, () => {
      const nowMs = clock.monotonicMs()
      if (nowMs - connection.lastReceivedMs >= IDLE_PING_MS)
        connection.request('ping').catch(() => connection.destroy())
      if (nowMs - this.#ranMs < STALL_MS) {
        this.#ranMs = nowMs
        return this.#watch(connection)
      }
      // The event loop stalled. It reads the pending input in the next turn.
      this.#cancelWatch = clock.startTimer(0, () => {
        this.#ranMs = clock.monotonicMs()
        this.#watch(connection)
      })
    })
  }

  #scheduleReconnect(): void {
    const { clock, random, needsValues, isAwaited } = this.#options
    const limits = needsValues === true && isAwaited() ? AWAITED_RECONNECTS : RECONNECTS
    const delayMs = backoffMs(limits, ++this.#attempts, random.fraction())
    this.#cancelPause = clock.startTimer(delayMs, () => void this.#connect())
  }
}

function staleSinceOf({ since }: Fields): number | undefined {
  return typeof since === 'number' ? since : undefined
}

function asKonorError(thrown: unknown): KonorError {
  if (thrown instanceof KonorError) return thrown
  return new KonorError('KONOR_SOCKET_DISCONNECTED', 'the session with the agent was interrupted', {
    cause: thrown,
  })
}
