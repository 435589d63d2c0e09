import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { ErrorCode } from '../../actors/domain/errors/index.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { GroupEvent, PendingAck, Registration, StandIn } from '../groups/group-service.ts'
import {
  handleCommitted,
  handleFormerKeys,
  handleGet,
  errorBody,
  assertMember,
  assertServed,
  ReportHandler,
  SnapshotHandler,
} from './request-handlers.ts'
import { FrameReader, frameOf } from './frame.ts'
import { holderKey, encodePushedEvent } from './pushed-events.ts'
import { appendToCborMap, rawCborMap, wireState } from './served-states.ts'
import type { RegistrationHolder, SessionChannel, SessionContext } from './session-context.ts'
import {
  BUFFERED_TOTAL_MAX_BYTES,
  FRAME_TIMEOUT_MS,
  HELLO_TIMEOUT_MS,
  HELLO_VALUES_MAX_BYTES,
  IDLE_PING_MS,
  OUTBOUND_MAX_BYTES,
  OUTBOUND_PAUSE_BYTES,
  REGISTRATIONS_PER_CONNECTION_MAX,
  SWEEP_MS,
} from './socket-limits.ts'
import { SOCKET_PROTOCOL, type RequestId, type SocketRequest, parseRequest } from './socket-messages.ts'
import { StandIns } from './stand-ins.ts'
import { StateContents } from './state-contents.ts'

type Registered = PendingAck & { readonly mayWithdraw: boolean }

type Hello = Extract<SocketRequest, { op: 'hello' }>
type AckRequest = Extract<SocketRequest, { op: 'ack' }>

/** These errors close the connection, because the stream cannot be trusted or must not continue. */
const CLOSING_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'KONOR_SOCKET_MALFORMED',
  'KONOR_SOCKET_FRAME_TOO_LARGE',
  'KONOR_SOCKET_OUT_OF_ORDER',
  'KONOR_SOCKET_PROTOCOL_UNSUPPORTED',
])

/**
 * The server side of one connection: a single `hello`, then requests with ordered responses, interleaved with group
 * events. A failure closes only this connection, with an `error` frame. `sweep` drives the timeouts, and the channel
 * abstracts the network.
 */
export class ProcessSession implements RegistrationHolder {
  readonly #context: SessionContext
  readonly #channel: SessionChannel
  readonly #reader = new FrameReader()
  readonly #registrations = new Map<string, Registration>()
  readonly #observed = new Set<string>()
  readonly #contents = new StateContents()
  readonly #standIns = new StandIns()
  readonly #snapshots: SnapshotHandler
  readonly #reports: ReportHandler
  readonly #openedMs: number
  #state: 'awaiting-hello' | 'registering' | 'open' | 'closed' = 'awaiting-hello'
  #lastReceivedMs: number
  #pingedMs: number
  #frameBegunMs: number | undefined
  #countedBytes = 0
  /** Events that occur between registration and the `hello` response. They are sent after it. */
  #early: GroupEvent[] | undefined

  constructor(context: SessionContext, channel: SessionChannel) {
    this.#context = { ...context, standIns: this.#standIns }
    this.#channel = channel
    this.#snapshots = new SnapshotHandler(this.#context)
    this.#reports = new ReportHandler(this.#context)
    this.#openedMs = context.clock.monotonicMs()
    this.#lastReceivedMs = this.#openedMs
    this.#pingedMs = this.#openedMs
  }

  get closed(): boolean {
    return this.#state === 'closed'
  }

  /** True while backpressure pauses the process's requests because it has too much unread output. */
  get congested(): boolean {
    return this.#channel.queuedBytes >= OUTBOUND_PAUSE_BYTES
  }

  receive(chunk: Uint8Array): void {
    if (this.closed) return
    this.#lastReceivedMs = this.#context.clock.monotonicMs()
    this.#reader.push(chunk)
    this.pump()
  }

  /** Handles the complete frames that have arrived, until backpressure applies. */
  pump(): void {
    try {
      while (!this.closed && !this.congested && this.#state !== 'registering') {
        const body = this.#reader.next()
        if (body === undefined) break
        this.#frameBegunMs = undefined
        this.#handle(body)
      }
    } catch (thrown) {
      this.#fail(thrown, null)
    }
    if (this.closed) return
    if (this.#reader.bufferedBytes === 0) this.#frameBegunMs = undefined
    else this.#frameBegunMs ??= this.#lastReceivedMs
    this.#count()
  }

  /**
   * Checks the timeouts and returns the monotonic time of the next check, before which nothing can be due. An overdue
   * action that must wait, such as a ping to a slow reader, is checked again after `SWEEP_MS`.
   */
  sweep(nowMs: number): number {
    this.#checkTimeouts(nowMs)
    return this.closed ? Infinity : Math.max(this.#dueMs, nowMs + SWEEP_MS)
  }

  /** The earliest deadline of the running timeouts. */
  get #dueMs(): number {
    if (this.#state === 'awaiting-hello') return this.#openedMs + HELLO_TIMEOUT_MS
    const pingMs = Math.max(this.#lastReceivedMs, this.#pingedMs) + IDLE_PING_MS
    return this.#frameBegunMs === undefined ? pingMs : Math.min(pingMs, this.#frameBegunMs + FRAME_TIMEOUT_MS)
  }

  #checkTimeouts(nowMs: number): void {
    if (this.closed) return
    if (this.#state === 'awaiting-hello' && nowMs - this.#openedMs >= HELLO_TIMEOUT_MS) {
      return this.#fail(
        new KonorError('KONOR_SOCKET_HELLO_TIMEOUT', `no hello within ${HELLO_TIMEOUT_MS} ms`),
        null,
      )
    }
    const begunMs = this.#frameBegunMs
    if (begunMs !== undefined && !this.congested && nowMs - begunMs >= FRAME_TIMEOUT_MS) {
      const message = `a frame was incomplete after ${FRAME_TIMEOUT_MS} ms: write each frame at once`
      return this.#fail(new KonorError('KONOR_SOCKET_FRAME_TIMEOUT', message), null)
    }
    if (
      nowMs - Math.max(this.#lastReceivedMs, this.#pingedMs) < IDLE_PING_MS ||
      this.#channel.queuedBytes > 0
    )
      return
    this.#pingedMs = nowMs
    if (this.#state === 'open') this.#send(encodeCanonical({ event: 'ping' }))
  }

  /** Notifies an observer of the served state. Registered processes get their events from the group. */
  served(group: string): void {
    if (this.closed || !this.#observed.has(group)) return
    const generation = this.#context.states.generation(group)
    if (generation === undefined) return
    const fields = { event: 'change', group, ...wireState(generation.state, false), deadlineMs: 0 }
    this.#guard(() => this.#send(this.#contents.append(encodeCanonical(fields), group, generation)))
  }

  /** Handles a disconnect without `bye`. Its acknowledgements stay pending in the groups. */
  disconnected(): void {
    if (!this.closed) this.#release(registration => this.#context.service.disconnected(registration))
  }

  /**
   * Closes the session because the agent is stopping. The groups are not notified, because the process has not
   * crashed.
   */
  stop(): void {
    if (this.closed) return
    this.#release(() => undefined)
    const error = new KonorError('KONOR_SOCKET_CLOSING', 'the agent is stopping: reconnect')
    this.#channel.abort(frameOf(errorBody(null, error)))
  }

  /** Closes the session because a newer connection of the same instance took over its registration. */
  supersede(): void {
    if (this.closed) return
    this.#release(registration => this.#context.service.disconnected(registration))
    const error = new KonorError('KONOR_SOCKET_SUPERSEDED', 'the same instance opened a newer connection')
    this.#channel.abort(frameOf(errorBody(null, error)))
  }

  #handle(body: Uint8Array): void {
    let id: RequestId | null = null
    try {
      const request = parseRequest(body)
      id = request.id
      this.#dispatch(request)
    } catch (thrown) {
      const error = this.#operatingError(thrown)
      id ??= idOf(error)
      if (CLOSING_CODES.has(error.code)) this.#fail(error, id)
      else if (!this.closed) this.#send(errorBody(id, error))
    }
  }

  #dispatch(request: SocketRequest): void {
    if (request.op === 'hello') return this.#hello(request)
    if (this.#state !== 'open') throw outOfOrder(`"${request.op}" before hello: send hello first`)
    if ('group' in request) assertServed(this.#context, request.group)
    switch (request.op) {
      case 'get':
        return this.#send(handleGet(this.#context, request))
      case 'former-keys':
        return this.#send(handleFormerKeys(this.#context, request))
      case 'committed':
        return this.#send(handleCommitted(this.#context, request))
      case 'snapshot':
        return this.#send(this.#snapshots.handle(request))
      case 'ack':
        return this.#acknowledge(request)
      case 'status':
        this.#context.service.status(this.#registrationOf(request.group), request)
        return this.#send(encodeCanonical({ id: request.id, ok: true }))
      case 'requests':
        return this.#context.service.counted?.(this.#registrationOf(request.group), request)
      case 'report':
        return this.#send(this.#reports.handle(request))
      case 'ping':
        return this.#send(encodeCanonical({ id: request.id, ok: true }))
      case 'bye':
        this.#send(encodeCanonical({ id: request.id, ok: true }))
        this.#release(registration => this.#context.service.bye(registration))
        return this.#channel.end()
      case 'unknown':
        throw new KonorError('KONOR_SOCKET_OP_UNKNOWN', `unknown operation ${JSON.stringify(request.name)}`)
    }
  }

  #acknowledge(request: AckRequest): void {
    const { id, group, activation, phase, outcome, reason, passive, restartRequired, restart } = request
    const registration = this.#registrationOf(group)
    const acknowledgement = {
      activation,
      phase,
      outcome,
      ...(reason === undefined ? {} : { reason }),
      ...(passive && { passive }),
      ...(restartRequired && { restartRequired }),
      ...(restart && { restart }),
    }
    this.#context.service.acknowledge(registration, acknowledgement)
    if (!request.quiet) this.#send(encodeCanonical({ id, ok: true }))
  }

  #registrationOf(group: string): Registration {
    const registration = this.#registrations.get(group)
    if (registration !== undefined) return registration
    throw new KonorError('KONOR_SOCKET_NOT_REGISTERED', `hello did not list group ${JSON.stringify(group)}`)
  }

  #hello(hello: Hello): void {
    if (this.#state !== 'awaiting-hello')
      throw outOfOrder('duplicate hello: send it only once, as the first request')
    this.#assertAcceptable(hello)
    this.#open(hello)
  }

  /** Registers the process and responds. After a wait it registers again, because the served state may have changed. */
  #open(hello: Hello): void {
    this.#state = 'open'
    this.#early = []
    try {
      const owed = this.#registerAll(hello)
      const writes: Promise<void>[] = []
      const standIns = new Map<string, StandIn>()
      for (const { group, activation } of hello.groups) {
        const registration = this.#registrations.get(group)
        const admission = registration && this.#context.service.admit?.(registration, activation)
        if (admission instanceof Promise) writes.push(admission)
        else if (admission !== undefined) standIns.set(group, admission)
      }
      if (writes.length > 0) return void this.#openAfter(writes, hello)
      for (const [group, standIn] of standIns) this.#standIns.set(group, standIn)
      this.#send(this.#helloBody(hello, owed))
    } catch (thrown) {
      return this.#fail(thrown, hello.id)
    }
    const early = this.#early
    this.#early = undefined
    for (const event of early) this.#guard(() => this.#push(event))
  }

  async #openAfter(writes: readonly Promise<void>[], hello: Hello): Promise<void> {
    this.#state = 'registering'
    this.#observed.clear()
    await Promise.all(writes)
    if (this.closed) return
    this.#open(hello)
    this.pump()
  }

  #assertAcceptable(hello: Hello): void {
    const [lowest, highest] = hello.protocol
    if (lowest > SOCKET_PROTOCOL || highest < SOCKET_PROTOCOL) {
      const message = `this agent supports protocol ${SOCKET_PROTOCOL}, but the process supports ${lowest} to ${highest}`
      throw new KonorError('KONOR_SOCKET_PROTOCOL_UNSUPPORTED', message)
    }
    if (hello.groups.length > REGISTRATIONS_PER_CONNECTION_MAX) {
      const message = `${hello.groups.length} groups in one hello: the limit is ${REGISTRATIONS_PER_CONNECTION_MAX}`
      throw new KonorError('KONOR_SOCKET_REGISTRATIONS_FULL', message)
    }
    for (const { group } of hello.groups) {
      assertServed(this.#context, group)
      assertMember(this.#context, group)
    }
  }

  /** Registers every group of the `hello`, and returns which of them need an acknowledgement. */
  #registerAll(hello: Hello): Map<string, Registered> {
    const { service, holders } = this.#context
    const { instance, pid, prepare, slow, restartsOnChange, requests, wrapper } = hello
    const process = this.#context.processNameOf?.(hello.process) ?? hello.process
    const traits = {
      ...(slow && { slow }),
      ...(restartsOnChange && { restartsOnChange }),
      ...(requests && { requests }),
      ...(wrapper && { wrapper }),
      ...(hello.loads && { loads: hello.loads }),
      ...(hello.withoutCommand && { withoutCommand: hello.withoutCommand }),
      ...(hello.unprobed && { unprobed: hello.unprobed }),
      ...(hello.once && { once: hello.once }),
    }
    const taken = new Set<RegistrationHolder>()
    for (const { group, observe } of hello.groups) {
      if (hello.once) service.ranOnce?.(group)
      if (observe) {
        this.#observed.add(group)
        continue
      }
      const registration: Registration = { group, process, instance, pid, prepare, ...traits }
      const holder = holders.get(holderKey(registration))
      if (holder !== undefined && holder !== this) taken.add(holder)
      holders.set(holderKey(registration), this)
      this.#registrations.set(group, registration)
    }
    // Take over every group before the old connection closes, so that the close does not count as a crash.
    for (const holder of taken) holder.supersede()
    const owed = new Map<string, Registered>()
    for (const { group, activation } of hello.groups) {
      const registration = this.#registrations.get(group)
      if (registration === undefined) continue
      // Check first, because registering creates a record of the process.
      const mayWithdraw = this.#context.mayWithdraw?.(group, process) === true
      const pendingAck = service.register(registration, activation, event => this.#notify(event))
      owed.set(group, { ...pendingAck, mayWithdraw })
    }
    return owed
  }

  #helloBody(hello: Hello, owed: ReadonlyMap<string, Registered>): Uint8Array {
    const { service, states } = this.#context
    let leftBytes = HELLO_VALUES_MAX_BYTES
    const groups = hello.groups.map(({ group, activation }): [string, Uint8Array] => {
      if (hello.deltas)
        this.#contents.useDeltas(group, activation ? states.generation(group, activation) : undefined)
      const standIn = this.#standIns.get(group)
      const generation = standIn ?? states.generation(group)
      const {
        owesAck = false,
        deadlineMs,
        mayWithdraw = false,
      } = (standIn ? undefined : owed.get(group)) ?? {}
      const state = wireState(generation?.state ?? states.active(group), owesAck)
      const idle = mayWithdraw ? { ...state, mayWithdraw } : state
      const fields = deadlineMs === undefined ? idle : { ...state, deadlineMs }
      const body = this.#contents.append(encodeCanonical(fields), group, generation, leftBytes)
      leftBytes -= body.length
      return [group, body]
    })
    const node = { node: service.node, ...(hello.labels && { labels: service.labels ?? {} }) }
    const slow = hello.slow && { slow: true }
    const answer = encodeCanonical({ id: hello.id, ok: true, protocol: SOCKET_PROTOCOL, ...node, ...slow })
    return appendToCborMap(answer, 'groups', rawCborMap(groups))
  }

  #notify(event: GroupEvent): void {
    if (this.closed) return
    if (this.#early !== undefined) this.#early.push(event)
    else this.#guard(() => this.#push(event))
  }

  #push(event: GroupEvent): void {
    this.#context.faults.hit('agent.before-push')
    if (event.event === 'change') this.#standIns.replace(event.group)
    this.#send(encodePushedEvent(this.#context, event, this.#registrations.get(event.group), this.#contents))
  }

  #send(body: Uint8Array): void {
    if (this.closed) return
    this.#channel.send(frameOf(body))
    this.#count()
    if (this.#channel.queuedBytes <= OUTBOUND_MAX_BYTES) return
    const message = `this process has more than ${OUTBOUND_MAX_BYTES} unread bytes`
    this.#fail(new KonorError('KONOR_SOCKET_SLOW_READER', message), null)
  }

  /** Updates the buffered total of all connections, and closes the one that exceeds the limit. */
  #count(): void {
    const { buffered } = this.#context
    const bytes = this.#reader.bufferedBytes + this.#channel.queuedBytes
    const grew = bytes > this.#countedBytes
    buffered.bytes += bytes - this.#countedBytes
    this.#countedBytes = bytes
    if (!grew || buffered.bytes <= BUFFERED_TOTAL_MAX_BYTES) return
    this.#fail(new KonorError('KONOR_SOCKET_BUFFERS_FULL', "the agent's connection buffers are full"), null)
  }

  /** An undeliverable event fails only this connection and must not affect the group's other processes. */
  #guard(deliver: () => void): void {
    try {
      deliver()
    } catch (thrown) {
      this.#fail(thrown, null)
    }
  }

  #operatingError(thrown: unknown): KonorError {
    if (thrown instanceof KonorError) return thrown
    this.#context.logger.error({ err: thrown }, 'cannot handle a request from a process')
    return new KonorError('KONOR_SOCKET_INTERNAL', 'internal error in the agent: see its log', {
      cause: thrown,
    })
  }

  #fail(thrown: unknown, id: RequestId | null): void {
    if (this.closed) return
    const error = this.#operatingError(thrown)
    this.#context.logger.warn({ code: error.code, reason: error.message }, 'closed a process connection')
    this.#release(registration => this.#context.service.disconnected(registration))
    this.#channel.abort(frameOf(errorBody(id, error)))
  }

  #release(notify: (registration: Registration) => void): void {
    this.#state = 'closed'
    this.#context.buffered.bytes -= this.#countedBytes
    this.#countedBytes = 0
    this.#snapshots.release()
    for (const registration of this.#registrations.values()) {
      const key = holderKey(registration)
      if (this.#context.holders.get(key) !== this) continue
      this.#context.holders.delete(key)
      notify(registration)
    }
    this.#registrations.clear()
  }
}

function idOf(error: KonorError): RequestId | null {
  const id = error.details['id']
  return typeof id === 'number' || typeof id === 'string' ? id : null
}

function outOfOrder(what: string): KonorError {
  return new KonorError('KONOR_SOCKET_OUT_OF_ORDER', what)
}
