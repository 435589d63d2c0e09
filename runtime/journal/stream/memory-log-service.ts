import type {
  KeyedValue,
  LogDraft,
  LogMessage,
  LogService,
  LogValue,
  PublishOutcome,
  PutOutcome,
} from './log-service.ts'

/** The storage of a `MemoryLogService`. Several services on one log model several connections to one server. */
export class MemoryLog {
  readonly messages: LogMessage[] = []
  readonly seqById = new Map<string, number>()
  readonly values = new Map<string, LogValue>()
  readonly listeners = new Set<(message: Uint8Array) => void>()
  readonly consumers = new Set<(message: LogMessage) => void>()
  revisions = 0
  /** Earlier messages were truncated. They remain in `messages`, but readers do not get them. */
  firstSeq = 1
}

export interface MemoryLogServiceOptions {
  readonly log?: MemoryLog
  readonly payloadBytesMax?: number
  /** Behaves like a server without replicas, which checks the expected sequence before it checks for duplicates. */
  readonly isStandalone?: boolean
}

const PAYLOAD_BYTES = 1024 * 1024

/** An in-memory log service for tests that never fails. */
export class MemoryLogService implements LogService {
  readonly log: MemoryLog
  readonly payloadBytesMax: number
  readonly #isStandalone: boolean

  constructor({ log, payloadBytesMax, isStandalone }: MemoryLogServiceOptions = {}) {
    this.log = log ?? new MemoryLog()
    this.payloadBytesMax = payloadBytesMax ?? PAYLOAD_BYTES
    this.#isStandalone = isStandalone ?? false
  }

  async publish({ messageId, expectedSeq, bytes }: LogDraft): Promise<PublishOutcome> {
    this.#assertFits(bytes)
    const { messages, seqById, consumers } = this.log
    const duplicateSeq = seqById.get(messageId)
    const wrongLast = { kind: 'wrong-last', lastSeq: messages.length } as const
    if (this.#isStandalone && expectedSeq !== messages.length) return wrongLast
    if (duplicateSeq !== undefined) return { kind: 'stored', seq: duplicateSeq }
    if (expectedSeq !== messages.length) return wrongLast
    const message = { seq: messages.length + 1, messageId, bytes: Uint8Array.from(bytes) }
    messages.push(message)
    seqById.set(messageId, message.seq)
    for (const consumer of consumers) consumer(message)
    return { kind: 'stored', seq: message.seq }
  }

  async read(fromSeq: number, limit: number): Promise<readonly LogMessage[]> {
    const at = Math.max(fromSeq, this.log.firstSeq) - 1
    return this.log.messages.slice(at, at + limit)
  }

  async truncate(firstSeq: number): Promise<void> {
    this.log.firstSeq = Math.max(this.log.firstSeq, firstSeq)
  }

  async last(): Promise<LogMessage | undefined> {
    return this.log.messages.at(-1)
  }

  consume(fromSeq: number, onMessage: (message: LogMessage) => void): () => void {
    const { messages, consumers } = this.log
    let isStopped = false
    // Deliver asynchronously, as a real service does.
    queueMicrotask(() => {
      for (const message of messages.slice(Math.max(fromSeq, this.log.firstSeq) - 1))
        if (!isStopped) onMessage(message)
      if (!isStopped) consumers.add(onMessage)
    })
    return () => {
      isStopped = true
      consumers.delete(onMessage)
    }
  }

  async put(key: string, bytes: Uint8Array, expectedRevision?: number): Promise<PutOutcome> {
    this.#assertFits(bytes)
    const { values } = this.log
    if (expectedRevision !== undefined && (values.get(key)?.revision ?? 0) !== expectedRevision)
      return { kind: 'wrong-revision' }
    const revision = ++this.log.revisions
    values.set(key, { revision, bytes: Uint8Array.from(bytes) })
    return { kind: 'stored', revision }
  }

  async get(key: string): Promise<LogValue | undefined> {
    return this.log.values.get(key)
  }

  async readValues(fromRevision: number, limit: number): Promise<readonly KeyedValue[]> {
    return [...this.log.values]
      .map(([key, value]) => ({ key, ...value }))
      .filter(({ revision }) => revision >= fromRevision)
      .toSorted((a, b) => a.revision - b.revision)
      .slice(0, limit)
  }

  async remove(key: string, upToRevision: number): Promise<void> {
    if ((this.log.values.get(key)?.revision ?? 0) <= upToRevision) this.log.values.delete(key)
  }

  async broadcast(message: Uint8Array): Promise<void> {
    for (const listener of this.log.listeners) listener(message)
  }

  listen(onMessage: (message: Uint8Array) => void): () => void {
    this.log.listeners.add(onMessage)
    return () => this.log.listeners.delete(onMessage)
  }

  async close(): Promise<void> {}

  #assertFits(bytes: Uint8Array): void {
    if (bytes.length > this.payloadBytesMax)
      throw new RangeError(`a payload of ${bytes.length} bytes exceeds the limit of ${this.payloadBytesMax}`)
  }
}
