import {
  type DirectStreamAPI,
  jetstream,
  JetStreamApiError,
  type JetStreamClient,
  type JetStreamManager,
  type StreamInfo,
} from '@nats-io/jetstream'
import { errors, type Msg, type NatsConnection, type Subscription } from '@nats-io/transport-node'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type {
  KeyedValue,
  LogDraft,
  LogMessage,
  LogService,
  LogValue,
  PublishOutcome,
  PutOutcome,
} from '../stream/log-service.ts'
import { unreachable } from '../stream/service-error.ts'
import { refusalOf } from './connect-nats.ts'
import { type StorageUsage, readUsage } from './log-storage.ts'
import { type LogStatus, logStatusOf } from './log-watch.ts'
import { findStream, streamLoss } from './log-streams.ts'
import type { LogNames } from './log-names.ts'
import { deniedIn, describeMissing, violationIn } from './nats-permissions.ts'
import { PermissionWatch, type PermissionWatchOptions } from './permission-watch.ts'
import type { StreamSize } from '../stream/stream-size.ts'
import { checkSpace } from './check-space.ts'
import { LogWitness, WITNESS_KEY, witnessedSeq } from './log-witness.ts'

type DirectMsg = NonNullable<Awaited<ReturnType<DirectStreamAPI['getMessage']>>>

/** Timeout for an acknowledgement. The next attempt resolves a publish that completes later. */
export const PUBLISH_TIMEOUT_MS = 3_000
/** Messages per request while a follower catches up. */
const CATCH_UP_MESSAGES = 64

export interface JetStreamParts {
  /** Closed with the service. */
  readonly connection: NatsConnection
  readonly manager: JetStreamManager
  readonly names: LogNames
  /** False for a stream with `deny_purge`. */
  readonly canTruncate: boolean
}

interface SubscriptionSpec {
  readonly subject: string
  readonly onMessage: (message: Msg) => void
}

/**
 * Subscriptions that can be renewed when a permission is restored. The client closes a subscription permanently when a
 * server denies it or later revokes the permission.
 */
class RenewableSubscriptions {
  readonly #connection: NatsConnection
  /** The value is undefined for a denied subscription. */
  readonly #open = new Map<SubscriptionSpec, Subscription | undefined>()

  constructor(connection: NatsConnection) {
    this.#connection = connection
  }

  /** Returns a function that unsubscribes. */
  add(subject: string, onMessage: SubscriptionSpec['onMessage']): () => void {
    const wanted = { subject, onMessage }
    this.#subscribe(wanted)
    return () => {
      this.#open.get(wanted)?.unsubscribe()
      this.#open.delete(wanted)
    }
  }

  /** Resubscribes to the denied subjects. */
  renew(): void {
    for (const [wanted, subscription] of this.#open) if (subscription === undefined) this.#subscribe(wanted)
  }

  #subscribe(wanted: SubscriptionSpec): void {
    const subscription = this.#connection.subscribe(wanted.subject, {
      callback: (error, message) => {
        if (error === null) wanted.onMessage(message)
        // `PermissionWatch` receives the same error and reports it.
        else if (this.#open.has(wanted)) this.#open.set(wanted, undefined)
      },
    })
    this.#open.set(wanted, subscription)
  }
}

/**
 * A log service on JetStream. It attempts each operation once and leaves retries to the journal. The log and the
 * values are separate streams. A follower receives the server's republished copy of each committed message, and reads
 * earlier messages directly.
 */
export class JetStreamLogService implements LogService {
  readonly payloadBytesMax: number
  readonly canTruncate: boolean
  readonly #connection: NatsConnection
  readonly #manager: JetStreamManager
  readonly #client: JetStreamClient
  readonly #names: LogNames
  readonly #subscriptions: RenewableSubscriptions
  readonly #witness: LogWitness
  /** The streams that `status` has seen with messages. */
  readonly #filled = new Set<string>()
  #publishFailure: 'full' | 'unanswered' | undefined
  #isClosing = false

  constructor({ connection, manager, names, canTruncate }: JetStreamParts) {
    this.canTruncate = canTruncate
    this.#connection = connection
    this.#manager = manager
    this.#names = names
    this.#subscriptions = new RenewableSubscriptions(connection)
    this.#client = jetstream(connection, { timeout: PUBLISH_TIMEOUT_MS })
    this.#witness = new LogWitness(this.#client, manager, names)
    this.payloadBytesMax = connection.info?.max_payload ?? 1024 * 1024
  }

  /** The client also uses TLS without a TLS option, if the server requires or offers it. */
  get usesTls(): boolean {
    const { tls_required = false, tls_available = false } = this.#connection.info ?? {}
    return tls_required || tls_available
  }

  /** Why the servers did not accept a write, if no message has been seen stored since. */
  get writeFailure(): 'full' | 'unanswered' | undefined {
    return this.#publishFailure
  }

  /** The TLS or authentication error that keeps the client from reconnecting. */
  get refusal(): string | undefined {
    return refusalOf(this.#connection)
  }

  async publish({ messageId, expectedSeq, bytes }: LogDraft): Promise<PublishOutcome> {
    try {
      const { seq } = await this.#client.publish(this.#names.logSubject, bytes, {
        msgID: messageId,
        expect: { lastSequence: expectedSeq },
      })
      this.#publishFailure = undefined
      this.#witness.acknowledgedSeq = seq
      return { kind: 'stored', seq }
    } catch (thrown) {
      return this.#failed(thrown)
    }
  }

  read(fromSeq: number, limit: number): Promise<readonly LogMessage[]> {
    return readBatch(this.#connection, this.#names.log, fromSeq, limit)
  }

  async last(): Promise<LogMessage | undefined> {
    const { log, logSubject } = this.#names
    const found = await this.#ask(this.#manager.direct.getMessage(log, { last_by_subj: logSubject }))
    return found === undefined ? undefined : messageOf(found)
  }

  consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void {
    let isStopped = false
    const unsubscribe = this.#subscriptions.add(this.#names.storedSubject, stored => {
      this.#publishFailure = undefined
      if (!isStopped) onMessage(republishedMessage(stored))
    })
    // The listener drops duplicates and detects gaps.
    void this.#catchUp(fromSeq, message => {
      if (!isStopped) onMessage(message)
      return !isStopped
    })
    return () => {
      isStopped = true
      unsubscribe()
    }
  }

  async truncate(firstSeq: number): Promise<void> {
    // The server treats sequence 0 as "purge everything".
    if (firstSeq > 1) await this.#purge(this.#names.log, { seq: firstSeq })
  }

  async put(key: string, bytes: Uint8Array, expectedRevision?: number): Promise<PutOutcome> {
    const expect = expectedRevision === undefined ? {} : { lastSubjectSequence: expectedRevision }
    try {
      const { seq } = await this.#client.publish(this.#subjectOf(key), bytes, { expect })
      return { kind: 'stored', revision: seq }
    } catch (thrown) {
      const failure = this.#failed(thrown)
      const isRevision = failure.kind === 'wrong-last' || failure.kind === 'in-flight'
      return isRevision ? { kind: 'wrong-revision' } : failure
    }
  }

  async get(key: string, from: 'any' | 'leader'): Promise<LogValue | undefined> {
    const { direct, streams } = this.#manager
    const query = { last_by_subj: this.#subjectOf(key) }
    const { values } = this.#names
    const found = await this.#ask<DirectMsg>(
      from === 'any' ? direct.getMessage(values, query) : streams.getMessage(values, query),
    )
    return found === undefined ? undefined : { revision: found.seq, bytes: found.data }
  }

  async readValues(fromRevision: number, limit: number): Promise<readonly KeyedValue[]> {
    const begin = this.#subjectOf('').length
    const found = await readBatch(this.#connection, this.#names.values, fromRevision, limit)
    return found.map(({ subject, seq, bytes }) => ({ key: subject.slice(begin), revision: seq, bytes }))
  }

  remove(key: string, upToRevision: number): Promise<void> {
    return this.#purge(this.#names.values, { filter: this.#subjectOf(key), seq: upToRevision + 1 })
  }

  async broadcast(message: Uint8Array): Promise<void> {
    try {
      this.#connection.publish(this.#names.broadcastSubject, message)
    } catch (cause) {
      throw unreachable('the connection to NATS is closed', cause)
    }
  }

  listen(onMessage: (message: Uint8Array) => void): () => void {
    return this.#subscriptions.add(this.#names.broadcastSubject, ({ data }) => onMessage(data))
  }

  async recordEnd(): Promise<void> {
    // A shutdown must not wait for servers that have just failed a write.
    if (this.#publishFailure === undefined) await this.#witness.record()
  }

  /** Returns the sequence number of the last message that is known to have been stored, even if it is lost. */
  async lastSeq(): Promise<number> {
    const witness = await this.get(WITNESS_KEY, 'leader')
    const info = await this.#ask(this.#manager.streams.info(this.#names.log))
    return Math.max(info?.state.last_seq ?? 0, witnessedSeq(witness?.bytes))
  }

  checkSpace(size: StreamSize): Promise<string | undefined> {
    return checkSpace(this.#manager, this.#names, size)
  }

  /** Reports whether both streams exist and have a quorum. Never throws. */
  async status(): Promise<LogStatus> {
    const { log, values } = this.#names
    const streams: StreamInfo[] = []
    const losses: string[] = []
    const inspect = async (name: string): Promise<void> => {
      const info = await findStream(this.#manager, name)
      const loss = streamLoss(name, info, this.#filled.has(name))
      if (loss !== undefined) losses.push(loss)
      if (info === undefined) return
      streams.push(info)
      if (info.state.messages > 0) this.#filled.add(name)
    }
    const [ofLog, ofValues] = await Promise.allSettled([inspect(log), inspect(values)])
    if (losses.length > 0)
      return { hasQuorum: false, detail: losses.toSorted().join(', and '), isMissing: true }
    // Writes do not need the permission to inspect the value stream. `PermissionWatch` reports its loss.
    if (ofLog.status === 'rejected' || (ofValues.status === 'rejected' && !violationIn(ofValues.reason)))
      return { hasQuorum: undefined, detail: 'no NATS server responds as the stream leader' }
    return logStatusOf(streams)
  }

  /** See `readUsage`. */
  usage(serverBytesMax: number | undefined): Promise<readonly StorageUsage[] | undefined> {
    return readUsage(this.#manager, this.#names, serverBytesMax)
  }

  /** The caller must stop the returned watch. */
  watchPermissions(options: Pick<PermissionWatchOptions, 'clock' | 'logger' | 'onLost'>): PermissionWatch {
    const resubscribe = (): void => this.#subscriptions.renew()
    return new PermissionWatch({ ...options, connection: this.#connection, names: this.#names, resubscribe })
  }

  /** Calls `onChange` when a server leaves or joins. Resolves when the connection closes. */
  async watchServers(onChange: () => void): Promise<void> {
    for await (const { type } of this.#connection.status())
      if (type === 'update' || type === 'disconnect' || type === 'reconnect') onChange()
  }

  /** Calls `onLost` if the connection closes permanently without a call to `close`. No retry can succeed after that. */
  watchLoss(onLost: (cause: KonorError) => void): void {
    void this.#connection.closed().then(cause => {
      if (!this.#isClosing) onLost(unreachable('the NATS client stopped reconnecting', cause))
    })
  }

  async close(): Promise<void> {
    this.#isClosing = true
    await this.#connection.close()
  }

  async #catchUp(fromSeq: number, onMessage: (message: LogMessage) => boolean): Promise<void> {
    let nextSeq = fromSeq
    for (;;) {
      const messages = await this.read(nextSeq, CATCH_UP_MESSAGES).catch(() => [])
      if (messages.length === 0) return
      for (const message of messages) {
        if (!onMessage(message)) return
        nextSeq = message.seq + 1
      }
    }
  }

  #failed(thrown: unknown): PublishFailure {
    const failure = publishFailure(thrown)
    if (failure.kind === 'full') this.#publishFailure = 'full'
    else if (failure.kind === 'unknown') this.#publishFailure ??= 'unanswered'
    return failure
  }

  async #purge(stream: string, below: { readonly seq: number; readonly filter?: string }): Promise<void> {
    const answer = await this.#ask(this.#manager.streams.purge(stream, below))
    if (answer?.success !== true) throw unreachable(`NATS did not purge ${stream}`)
  }

  #subjectOf(key: string): string {
    return `${this.#names.valuesPrefix}.${key}`
  }

  async #ask<T>(request: Promise<T | null>): Promise<T | undefined> {
    try {
      return (await request) ?? undefined
    } catch (cause) {
      // Avoid `KONOR_JOURNAL_DENIED`, which stops central. The permission may be restored while it runs.
      const denied = deniedIn(cause, this.#names)
      throw unreachable(
        denied === undefined ? (this.refusal ?? 'NATS is not responding') : describeMissing([denied]),
        cause,
      )
    }
  }
}

function messageOf({ seq, header, data }: DirectMsg): LogMessage {
  return { seq, messageId: header.get('Nats-Msg-Id'), bytes: data }
}

function republishedMessage({ headers, data }: Msg): LogMessage {
  const seq = Number(headers?.get('Nats-Sequence'))
  return { seq, messageId: headers?.get('Nats-Msg-Id') ?? '', bytes: data }
}

const READ_TIMEOUT_MS = 5_000
/** Maximum batch size, well below the server's slow consumer limit. */
const READ_BYTES_MAX = 8 * 1024 * 1024
const NOT_FOUND = 404

interface StoredMessage extends LogMessage {
  readonly subject: string
}

/** Reads messages from `fromSeq` on any replica, skipping removed ones. */
async function readBatch(
  connection: NatsConnection,
  stream: string,
  fromSeq: number,
  limit: number,
): Promise<readonly StoredMessage[]> {
  const request = JSON.stringify({ seq: fromSeq, next_by_subj: '>', batch: limit, max_bytes: READ_BYTES_MAX })
  const messages: StoredMessage[] = []
  try {
    const answers = await connection.requestMany(`$JS.API.DIRECT.GET.${stream}`, request, {
      strategy: 'sentinel',
      maxWait: READ_TIMEOUT_MS,
    })
    for await (const { data, headers } of answers) {
      // The end-of-batch marker and errors have an empty body. Journal messages never do.
      if (data.length === 0) {
        if (headers?.code === NOT_FOUND || messages.length > 0) return messages
        throw new Error(`${headers?.code} ${headers?.description}`)
      }
      messages.push({
        seq: Number(headers?.get('Nats-Sequence')),
        messageId: headers?.get('Nats-Msg-Id') ?? '',
        subject: headers?.get('Nats-Subject') ?? '',
        bytes: data,
      })
    }
  } catch (cause) {
    throw unreachable(`no NATS replica returned message ${fromSeq}`, cause)
  }
  if (messages.length > 0) return messages
  throw unreachable(`no NATS replica returned message ${fromSeq} in time`)
}

/** The outcome of an unacknowledged publish. */
export type PublishFailure = Exclude<PublishOutcome, { readonly kind: 'stored' }>

const WRONG_LAST = 10_071
/** Another publish with the same expected sequence or ID is in flight, or the server does not know the outcome yet. */
const IN_FLIGHT: ReadonlySet<number> = new Set([10_164, 10_158, 10_163])
/** Limits of the account, the storage and the memory. */
const LIMIT_EXCEEDED: ReadonlySet<number> = new Set([10_002, 10_023, 10_028, 10_047])
const STORE_FAILED = 10_077

/** Classifies a client error. The result is `unknown` unless it is certain that nothing was stored. */
export function publishFailure(thrown: unknown): PublishFailure {
  // A denied reply subscription is different, because the message may still have been stored.
  if (hasNoResponders(thrown) || violationIn(thrown)?.operation === 'publish') return { kind: 'nobody' }
  if (!(thrown instanceof JetStreamApiError)) return { kind: 'unknown' }
  const { code, message } = thrown
  if (code === WRONG_LAST) {
    const [, seq] = /(\d+)\s*$/.exec(message) ?? []
    return seq === undefined ? { kind: 'in-flight' } : { kind: 'wrong-last', lastSeq: Number(seq) }
  }
  if (IN_FLIGHT.has(code)) return { kind: 'in-flight' }
  if (LIMIT_EXCEEDED.has(code) || (code === STORE_FAILED && /maximum|no space/.test(message)))
    return { kind: 'full' }
  return { kind: 'unknown' }
}

/** The stream has no responders, so it currently has no leader. */
function hasNoResponders(thrown: unknown): boolean {
  const cause = thrown instanceof Error ? thrown.cause : undefined
  return cause instanceof errors.RequestError && cause.isNoResponders()
}
