import type { KeyedValue, LogMessage, LogValue } from '../../../runtime/journal/stream/log-service.ts'

/** A committed operation: a log message, a value, or a removal of either. */
export type Operation =
  | { readonly kind: 'message'; readonly messageId: string; readonly bytes: Uint8Array }
  | { readonly kind: 'value'; readonly key: string; readonly bytes: Uint8Array }
  | Removal

export type Removal =
  | { readonly kind: 'remove'; readonly key: string; readonly upToRevision: number }
  | { readonly kind: 'cut'; readonly firstSeq: number }

interface Version {
  readonly operation: number
  readonly bytes: Uint8Array | undefined
}

/** The committed state, readable as of any number of operations. Lagging replicas and deposed leaders see a prefix. */
export class ReplicatedLog {
  readonly #messages: { readonly operation: number; readonly message: LogMessage }[] = []
  readonly #versions = new Map<string, Version[]>()
  readonly #seqById = new Map<string, { readonly seq: number; readonly atMs: number }>()
  readonly #cuts: { readonly operation: number; readonly firstSeq: number }[] = []
  #operations = 0

  /** Number of committed operations. */
  get operations(): number {
    return this.#operations
  }

  commit(operation: Operation, nowMs: number): { readonly seq: number; readonly revision: number } {
    const revision = ++this.#operations
    if (operation.kind === 'cut') this.#cuts.push({ operation: revision, firstSeq: operation.firstSeq })
    if (operation.kind === 'value')
      this.#store(operation.key, { operation: revision, bytes: operation.bytes })
    if (operation.kind === 'remove') {
      const { key, upToRevision } = operation
      const isNewer = (this.value(key, revision)?.revision ?? 0) > upToRevision
      if (!isNewer) this.#store(key, { operation: revision, bytes: undefined })
    }
    if (operation.kind !== 'message') return { seq: 0, revision }
    const { messageId, bytes } = operation
    const message = { seq: this.#messages.length + 1, messageId, bytes }
    this.#messages.push({ operation: revision, message })
    this.#seqById.set(messageId, { seq: message.seq, atMs: nowMs })
    return { seq: message.seq, revision }
  }

  /** Returns the log's last sequence number as of this many operations. */
  lastSeq(operations: number): number {
    let count = this.#messages.length
    while (count > 0 && (this.#messages[count - 1]?.operation ?? 0) > operations) count--
    return count
  }

  read(fromSeq: number, most: number, operations: number): readonly LogMessage[] {
    const cuts = this.#cuts.filter(({ operation }) => operation <= operations)
    const at = Math.max(fromSeq, ...cuts.map(({ firstSeq }) => firstSeq)) - 1
    return this.#messages
      .slice(at, Math.min(this.lastSeq(operations), at + most))
      .map(({ message }) => message)
  }

  readValues(fromRevision: number, most: number, operations: number): readonly KeyedValue[] {
    return [...this.#versions.keys()]
      .flatMap(key => {
        const value = this.value(key, operations)
        return value === undefined || value.revision < fromRevision ? [] : [{ key, ...value }]
      })
      .toSorted((a, b) => a.revision - b.revision)
      .slice(0, most)
  }

  value(key: string, operations: number): LogValue | undefined {
    const found = this.#versions.get(key)?.findLast(({ operation }) => operation <= operations)
    if (found?.bytes === undefined) return undefined
    return { revision: found.operation, bytes: found.bytes }
  }

  /**
   * Returns the sequence number of the message with this ID, if it was committed since `sinceMs` and within this many
   * operations.
   */
  seqOf(messageId: string, sinceMs: number, operations: number): number | undefined {
    const found = this.#seqById.get(messageId)
    if (found === undefined || found.atMs < sinceMs) return undefined
    return found.seq <= this.lastSeq(operations) ? found.seq : undefined
  }

  #store(key: string, version: Version): void {
    const versions = this.#versions.get(key) ?? []
    versions.push(version)
    this.#versions.set(key, versions)
  }
}
