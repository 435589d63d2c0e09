import type {
  KeyedValue,
  LogDraft,
  LogMessage,
  LogService,
  LogValue,
  PublishOutcome,
  PutOutcome,
} from '../../../runtime/journal/stream/log-service.ts'
import { unreachable } from '../../../runtime/journal/stream/service-error.ts'
import type { Program } from '../program.ts'
import type { Removal } from './replicated-log.ts'
import type { LogSubscriber, SimulatedLog } from './simulated-log.ts'

/** Request timeout. */
const RESPONSE_TIMEOUT_MS = 5_000
/** Mean delay of a late request beyond its sender's timeout. */
const LATE_MS = 2_000

/** One program's connection to the log service. */
export class LogConnection implements LogService, LogSubscriber {
  readonly service: SimulatedLog
  readonly program: Program
  readonly #consumers = new Set<LogConsumer>()
  readonly #listeners = new Set<(message: Uint8Array) => void>()

  constructor(service: SimulatedLog, program: Program) {
    this.service = service
    this.program = program
    service.subscribers.add(this)
    program.onEnd(() => service.subscribers.delete(this))
  }

  get payloadBytesMax(): number {
    return this.service.payloadBytesMax
  }

  get #machine(): string {
    return this.program.machine.name
  }

  publish({ messageId, expectedSeq, bytes }: LogDraft): Promise<PublishOutcome> {
    const operation = { kind: 'message', messageId, bytes: Uint8Array.from(bytes) } as const
    return this.#write<PublishOutcome>({ kind: 'unknown' }, answer =>
      this.service.publish(this.program, operation, expectedSeq, answer),
    )
  }

  put(key: string, bytes: Uint8Array, expectedRevision?: number): Promise<PutOutcome> {
    const operation = { kind: 'value', key, bytes: Uint8Array.from(bytes) } as const
    return this.#write<PutOutcome>({ kind: 'unknown' }, answer =>
      this.service.put(this.program, operation, expectedRevision, answer),
    )
  }

  remove(key: string, upToRevision: number): Promise<void> {
    return this.#drop({ kind: 'remove', key, upToRevision })
  }

  truncate(firstSeq: number): Promise<void> {
    return this.#drop({ kind: 'cut', firstSeq })
  }

  readValues(fromRevision: number, most: number): Promise<readonly KeyedValue[]> {
    return this.#read('any', operations => this.service.log.readValues(fromRevision, most, operations))
  }

  read(fromSeq: number, most: number): Promise<readonly LogMessage[]> {
    return this.#read('any', operations => this.service.log.read(fromSeq, most, operations))
  }

  last(): Promise<LogMessage | undefined> {
    return this.#read('any', operations => {
      const { log } = this.service
      return log.read(log.lastSeq(operations), 1, operations)[0]
    })
  }

  get(key: string, from: 'any' | 'leader'): Promise<LogValue | undefined> {
    return this.#read(from, operations => this.service.log.value(key, operations))
  }

  consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void {
    const consumer = new LogConsumer(this, fromSeq, onMessage)
    this.#consumers.add(consumer)
    return () => {
      this.#consumers.delete(consumer)
      consumer.stop()
    }
  }

  async broadcast(message: Uint8Array): Promise<void> {
    const { service } = this
    if (!this.program.isAlive) return
    service.world.after(this.#outboundDelayMs(), () => {
      if (service.isCutFrom(this.#machine) || service.isOnMinoritySide(this.#machine)) return
      for (const subscriber of service.subscribers) subscriber.onBroadcast(message)
    })
  }

  listen(onBroadcast: (message: Uint8Array) => void): () => void {
    this.#listeners.add(onBroadcast)
    return () => this.#listeners.delete(onBroadcast)
  }

  async close(): Promise<void> {
    this.service.subscribers.delete(this)
    for (const consumer of this.#consumers) consumer.stop()
  }

  onCommitted(seq: number): void {
    for (const consumer of this.#consumers) consumer.onCommitted(seq)
  }

  onNewLeader(): void {
    for (const consumer of this.#consumers) consumer.onNewLeader()
  }

  onBroadcast(message: Uint8Array): void {
    if (this.drawsFault('heartbeatsLost')) return
    this.program.later(this.inboundDelayMs(), () => {
      if (!this.isUnreachable()) for (const listener of this.#listeners) listener(message)
    })
  }

  /** Returns whether messages from the service currently cannot reach this program. */
  isUnreachable(): boolean {
    return this.service.isCutTo(this.#machine) || this.service.isOnMinoritySide(this.#machine)
  }

  /** Returns the delay from the service to this program. */
  inboundDelayMs(): number {
    const { network, machine } = this.service
    return network.linkDelayMs(machine.name, this.#machine) + this.#slownessMs()
  }

  #outboundDelayMs(): number {
    const { network, machine } = this.service
    return network.linkDelayMs(this.#machine, machine.name) + this.#slownessMs()
  }

  #slownessMs(): number {
    return this.service.exponential(this.service.conditions.slowMs)
  }

  /** Returns whether this fault occurs now. A fraction of 0 consumes no randomness. */
  drawsFault(
    share:
      | 'requestsLost'
      | 'requestsLate'
      | 'responsesLost'
      | 'duplicated'
      | 'skipped'
      | 'stalls'
      | 'heartbeatsLost',
  ): boolean {
    const part = this.service.conditions[share]
    return part > 0 && this.service.random.fraction() < part
  }

  async #drop(removal: Removal): Promise<void> {
    const { kind } = await this.#write<PutOutcome>({ kind: 'unknown' }, answer =>
      this.service.put(this.program, removal, undefined, answer),
    )
    if (kind !== 'stored') throw unreachable('the log service did not confirm the removal')
  }

  /** Sends a write. Resolves with `unknown` on a timeout, because the write may still have happened. */
  #write<T>(unknown: T, work: (answer: (outcome: T) => void) => void): Promise<T> {
    return new Promise(resolve => {
      const cancel = this.program.later(RESPONSE_TIMEOUT_MS, () => resolve(unknown))
      this.#send(work, outcome => {
        cancel()
        resolve(outcome)
      })
    })
  }

  #read<T>(from: 'any' | 'leader', query: (operations: number) => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = (why: string): void => {
        cancel()
        reject(unreachable(why))
      }
      const cancel = this.program.later(RESPONSE_TIMEOUT_MS, () => fail('the log service is not responding'))
      this.#send<() => void>(
        answer => {
          const operations = this.service.operationsFor(this.#machine, from)
          if (operations === undefined) return answer(() => fail('the log service has no leader'))
          const found = query(operations)
          answer(() => {
            cancel()
            resolve(found)
          })
        },
        act => act(),
      )
    })
  }

  /** Simulates a round trip that may lose the request or the response. */
  #send<T>(work: (answer: (value: T) => void) => void, onResponse: (value: T) => void): void {
    const { service, program } = this
    // A program that has ended sends nothing.
    if (!program.isAlive || this.drawsFault('requestsLost')) return
    const { ambiguous } = service.store.conditions
    const isAmbiguous = ambiguous > 0 && service.random.fraction() < ambiguous
    if (isAmbiguous && service.random.fraction() < 0.5) return
    const lateMs = this.drawsFault('requestsLate') ? RESPONSE_TIMEOUT_MS + service.exponential(LATE_MS) : 0
    service.world.after(this.#outboundDelayMs() + lateMs, () => {
      if (service.isCutFrom(this.#machine)) return
      work(value => {
        if (isAmbiguous || this.drawsFault('responsesLost')) return
        service.world.after(this.inboundDelayMs(), () => {
          if (!service.isCutTo(this.#machine)) program.enter(() => onResponse(value))
        })
      })
    })
  }
}

/** Mean delay of a duplicate delivery. */
const REDELIVERY_MS = 300
/** Probability that a new leader forgets a consumer. */
const FORGOTTEN_SHARE = 0.3

/** Delivers messages to one program, usually once and in order, until it stalls. */
class LogConsumer {
  readonly #connection: LogConnection
  readonly #onMessage: (message: LogMessage) => void
  #nextSeq: number
  #lastArrivalMs = 0
  #isSilent = false
  #isStopped = false

  constructor(connection: LogConnection, fromSeq: number, onMessage: (message: LogMessage) => void) {
    this.#connection = connection
    this.#onMessage = onMessage
    this.#nextSeq = fromSeq
    const { world } = connection.service
    // The subscription request must reach the service first.
    world.after(connection.inboundDelayMs(), () => this.#catchUp())
  }

  stop(): void {
    this.#isStopped = true
  }

  onCommitted(seq: number): void {
    if (seq === this.#nextSeq) this.#catchUp()
  }

  onNewLeader(): void {
    const { random } = this.#connection.service
    if (random.fraction() < FORGOTTEN_SHARE) this.#isSilent = true
    else this.#catchUp()
  }

  #catchUp(): void {
    const { log } = this.#connection.service
    const lastSeq = log.lastSeq(log.operations)
    while (!this.#isStopped && !this.#isSilent && this.#nextSeq <= lastSeq) this.#deliver(this.#nextSeq++)
  }

  #deliver(seq: number): void {
    const { service } = this.#connection
    const [message] = service.log.read(seq, 1, service.log.operations)
    if (message?.seq !== seq || this.#connection.isUnreachable() || this.#connection.drawsFault('skipped'))
      return
    if (this.#connection.drawsFault('stalls')) this.#isSilent = true
    const delayMs = this.#connection.inboundDelayMs() + service.exponential(service.conditions.lagMs)
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, service.world.nowMs + delayMs)
    this.#arrive(message, this.#lastArrivalMs - service.world.nowMs)
    if (this.#connection.drawsFault('duplicated'))
      this.#arrive(message, delayMs + service.exponential(REDELIVERY_MS))
  }

  #arrive(message: LogMessage, delayMs: number): void {
    this.#connection.program.later(delayMs, () => {
      if (!this.#isStopped && !this.#connection.isUnreachable()) this.#onMessage(message)
    })
  }
}
