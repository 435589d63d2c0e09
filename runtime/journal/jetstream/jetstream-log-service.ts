import {
  type DirectStreamAPI,
  jetstream,
  JetStreamApiError,
  type JetStreamClient,
  type JetStreamManager,
} from '@nats-io/jetstream'
import { errors, type Msg, type NatsConnection } from '@nats-io/transport-node'
import type { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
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
import { LastingSubscriptions } from './lasting-subscriptions.ts'
import { type Fill, readFills } from './log-storage.ts'
import { type LogStatus, logStatusOf } from './log-watch.ts'
import type { LogNames } from './log-names.ts'
import { deniedIn, lackOf, violationIn } from './nats-permissions.ts'
import { PermissionWatch, type PermissionWatchOptions } from './permission-watch.ts'

type DirectMsg = NonNullable<Awaited<ReturnType<DirectStreamAPI['getMessage']>>>

/** How long an acknowledgement is waited for. What comes later is settled by the next try. */
export const PUBLISH_TIMEOUT_MS = 3_000
/** Messages asked for at one time by a follower that catches up. */
const CATCH_UP_MESSAGES = 64

export interface JetStreamParts {
  /** Closed with the service. */
  readonly connection: NatsConnection
  readonly manager: JetStreamManager
  readonly names: LogNames
  /** False for a stream with `deny_purge`. */
  readonly canCut: boolean
}

/**
 * A log service on JetStream. It makes one try of everything; the journal above repeats. The log and the values are a
 * stream each; a follower hears the repetition that the server sends of each committed message, and reads what was
 * there before.
 */
export class JetStreamLogService implements LogService {
  readonly payloadBytesMax: number
  readonly canCut: boolean
  readonly #connection: NatsConnection
  readonly #manager: JetStreamManager
  readonly #client: JetStreamClient
  readonly #names: LogNames
  readonly #subscriptions: LastingSubscriptions
  #untaken: 'full' | 'unanswered' | undefined
  #isClosing = false

  constructor({ connection, manager, names, canCut }: JetStreamParts) {
    this.canCut = canCut
    this.#connection = connection
    this.#manager = manager
    this.#names = names
    this.#subscriptions = new LastingSubscriptions(connection)
    this.#client = jetstream(connection, { timeout: PUBLISH_TIMEOUT_MS })
    this.payloadBytesMax = connection.info?.max_payload ?? 1024 * 1024
  }

  /** Why the servers did not take a write, when nothing was seen to be stored since. */
  get untaken(): 'full' | 'unanswered' | undefined {
    return this.#untaken
  }

  async publish({ messageId, expectedSeq, bytes }: LogDraft): Promise<PublishOutcome> {
    try {
      const { seq } = await this.#client.publish(this.#names.logSubject, bytes, {
        msgID: messageId,
        expect: { lastSequence: expectedSeq },
      })
      this.#untaken = undefined
      return { kind: 'stored', seq }
    } catch (thrown) {
      return this.#failed(thrown)
    }
  }

  read(fromSeq: number, most: number): Promise<readonly LogMessage[]> {
    return readBatch(this.#connection, this.#names.log, fromSeq, most)
  }

  async last(): Promise<LogMessage | undefined> {
    const { log, logSubject } = this.#names
    const found = await this.#ask(this.#manager.direct.getMessage(log, { last_by_subj: logSubject }))
    return found === undefined ? undefined : messageOf(found)
  }

  consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void {
    let isStopped = false
    const unsubscribe = this.#subscriptions.add(this.#names.storedSubject, stored => {
      this.#untaken = undefined
      if (!isStopped) onMessage(repeated(stored))
    })
    // What comes twice is dropped by the listener, and what is missed is noticed there, too.
    void this.#catchUp(fromSeq, message => {
      if (!isStopped) onMessage(message)
      return !isStopped
    })
    return () => {
      isStopped = true
      unsubscribe()
    }
  }

  async cut(firstSeq: number): Promise<void> {
    // To the server a sequence of 0 means everything.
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

  async readValues(fromRevision: number, most: number): Promise<readonly KeyedValue[]> {
    const begin = this.#subjectOf('').length
    const found = await readBatch(this.#connection, this.#names.values, fromRevision, most)
    return found.map(({ subject, seq, bytes }) => ({ key: subject.slice(begin), revision: seq, bytes }))
  }

  remove(key: string, upToRevision: number): Promise<void> {
    return this.#purge(this.#names.values, { filter: this.#subjectOf(key), seq: upToRevision + 1 })
  }

  async tell(word: Uint8Array): Promise<void> {
    try {
      this.#connection.publish(this.#names.wordSubject, word)
    } catch (cause) {
      throw unreachable('the connection to NATS is closed', cause)
    }
  }

  listen(onWord: (word: Uint8Array) => void): () => void {
    return this.#subscriptions.add(this.#names.wordSubject, ({ data }) => onWord(data))
  }

  /** What follows `PREFIX.` in the keys of all values that begin so. */
  async keys(prefix: string): Promise<readonly string[]> {
    const filter = { subjects_filter: this.#subjectOf(`${prefix}.>`) }
    const info = await this.#ask(this.#manager.streams.info(this.#names.values, filter))
    const begin = this.#subjectOf(`${prefix}.`).length
    return Object.keys(info?.state.subjects ?? {}).map(subject => subject.slice(begin))
  }

  /** Whether enough servers hold the log; never throws. */
  async status(): Promise<LogStatus> {
    try {
      const { config, cluster } = await this.#manager.streams.info(this.#names.log)
      return logStatusOf(config.num_replicas, cluster)
    } catch {
      return { hasQuorum: undefined, detail: 'no NATS server responds as the stream leader' }
    }
  }

  /** As `readFills`. */
  fills(serverBytesMax: number | undefined): Promise<readonly Fill[] | undefined> {
    return readFills(this.#manager, this.#names, serverBytesMax)
  }

  /** The caller stops it. */
  watchPermissions(options: Pick<PermissionWatchOptions, 'clock' | 'logger' | 'onLost'>): PermissionWatch {
    const resubscribe = (): void => this.#subscriptions.renew()
    return new PermissionWatch({ ...options, connection: this.#connection, names: this.#names, resubscribe })
  }

  /** Calls `onLost` when the connection ended for good though nobody closed it: no later try can succeed. */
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
    if (failure.kind === 'full') this.#untaken = 'full'
    else if (failure.kind === 'unknown') this.#untaken ??= 'unanswered'
    return failure
  }

  async #purge(stream: string, below: { readonly seq: number; readonly filter?: string }): Promise<void> {
    const answer = await this.#ask(this.#manager.streams.purge(stream, below))
    if (answer?.success !== true) throw unreachable(`NATS did not purge ${stream}`)
  }

  #subjectOf(key: string): string {
    return `${this.#names.valuesPrefix}.${key}`
  }

  async #ask<T>(asking: Promise<T | null>): Promise<T | undefined> {
    try {
      return (await asking) ?? undefined
    } catch (cause) {
      // Not `KONOR_JOURNAL_DENIED`, which would end a central: a permission may be given back while it runs.
      const denied = deniedIn(cause, this.#names)
      throw unreachable(denied === undefined ? 'NATS is not responding' : lackOf([denied]), cause)
    }
  }
}

function messageOf({ seq, header, data }: DirectMsg): LogMessage {
  return { seq, messageId: header.get('Nats-Msg-Id'), bytes: data }
}

function repeated({ headers, data }: Msg): LogMessage {
  const seq = Number(headers?.get('Nats-Sequence'))
  return { seq, messageId: headers?.get('Nats-Msg-Id') ?? '', bytes: data }
}

const READ_TIMEOUT_MS = 5_000
/** What a server sends at once: well below what makes it take a client for too slow. */
const READ_BYTES_MAX = 8 * 1024 * 1024
const NOT_FOUND = 404

export interface StoredMessage extends LogMessage {
  readonly subject: string
}

/** Messages from `fromSeq` on, of whichever replica answers. Those that were removed are passed over. */
async function readBatch(
  connection: NatsConnection,
  stream: string,
  fromSeq: number,
  most: number,
): Promise<readonly StoredMessage[]> {
  const request = JSON.stringify({ seq: fromSeq, next_by_subj: '>', batch: most, max_bytes: READ_BYTES_MAX })
  const messages: StoredMessage[] = []
  try {
    const answers = await connection.requestMany(`$JS.API.DIRECT.GET.${stream}`, request, {
      strategy: 'sentinel',
      maxWait: READ_TIMEOUT_MS,
    })
    for await (const { data, headers } of answers) {
      // The end of the batch, and every refusal, has no content; a message of ours has.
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

/** What a publication came to that was not acknowledged. */
export type PublishFailure =
  | { readonly kind: 'wrong-last'; readonly lastSeq: number }
  | { readonly kind: 'in-flight' }
  | { readonly kind: 'nobody' }
  | { readonly kind: 'full' }
  | { readonly kind: 'unknown' }

const WRONG_LAST = 10_071
/** Another one with the same expectation, or the same id, is on its way in; or the server does not know yet. */
const IN_FLIGHT: ReadonlySet<number> = new Set([10_164, 10_158, 10_163])
/** Limits of the account, the storage and the memory. */
const NO_ROOM: ReadonlySet<number> = new Set([10_002, 10_023, 10_028, 10_047])
const STORE_FAILED = 10_077

/** Sorts an error of the client. What is not known to have stored nothing is `unknown`. */
export function publishFailure(thrown: unknown): PublishFailure {
  // Refused answers are another matter: the message itself may be stored.
  if (isUnheard(thrown) || violationIn(thrown)?.operation === 'publish') return { kind: 'nobody' }
  if (!(thrown instanceof JetStreamApiError)) return { kind: 'unknown' }
  const { code, message } = thrown
  if (code === WRONG_LAST) {
    const [, seq] = /(\d+)\s*$/.exec(message) ?? []
    return seq === undefined ? { kind: 'in-flight' } : { kind: 'wrong-last', lastSeq: Number(seq) }
  }
  if (IN_FLIGHT.has(code)) return { kind: 'in-flight' }
  if (NO_ROOM.has(code) || (code === STORE_FAILED && /maximum|no space/.test(message)))
    return { kind: 'full' }
  return { kind: 'unknown' }
}

/** Nobody listens where the stream should: it has no leader now. */
function isUnheard(thrown: unknown): boolean {
  const cause = thrown instanceof Error ? thrown.cause : undefined
  return cause instanceof errors.RequestError && cause.isNoResponders()
}
