import { concatBytes } from '../../../actors/domain/canonical/byte-delta.ts'
import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import type { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { corruptStream } from './corrupt-stream.ts'
import { ENVELOPE_BYTES_MAX, type LogService, type LogValue } from './log-service.ts'
import type { RetryBudget, RetryDelays } from './retry-budget.ts'
import { full, retryWhileUnreachable, unlessUnreachable, unreachable } from './service-error.ts'

/**
 * How long to retry a value before it counts as missing. Retries ask the leader first. A partitioned NATS server acts
 * as a stale leader for up to 20 s, because it checks every 10 s for quorum contact in the last 10 s
 * (`lostQuorumCheckIntervalDefault`).
 */
export const MISSING_AFTER_MS = 22_000

/** Retry budget for storing a value. The client that sent the write should get the error before its own timeout. */
const STORE_RETRY_BUDGET_MS = 20_000

const DIGEST_BYTES = 32

/** The root of a Merkle tree: the digest of the only part, of a list of part digests, or of a list of such lists. */
export interface TreeRef {
  readonly digest: Digest
  /** Number of list levels above the parts. */
  readonly depth: number
}

/**
 * Stores data of any length in a service with a value size limit. Content-addressed writes are idempotent, so writing
 * again resolves an unknown outcome.
 */
export class StreamValues {
  /** Capacity of one value. */
  readonly partBytesMax: number
  readonly #service: LogService
  readonly #waits: RetryDelays
  #newestRevision = 0

  constructor(service: LogService, waits: RetryDelays) {
    this.#service = service
    this.#waits = waits
    this.partBytesMax = service.payloadBytesMax - ENVELOPE_BYTES_MAX
  }

  /** The highest revision seen by this instance. Every later write, by any writer, gets a higher one. */
  get newestRevision(): number {
    return this.#newestRevision
  }

  /** Durably stores bytes under `prefix`, split into parts if they exceed the value size limit. */
  async storeTree(prefix: string, bytes: Uint8Array): Promise<TreeRef> {
    let [level, depth] = [bytes, 0]
    for (;;) {
      const digests: Digest[] = []
      for (let at = 0; at === 0 || at < level.length; at += this.partBytesMax) {
        const part = level.subarray(at, at + this.partBytesMax)
        const digest = digestOfBytes(part)
        await this.store(`${prefix}.${digest}`, part)
        digests.push(digest)
      }
      const [digest] = digests
      if (digests.length === 1 && digest !== undefined) return { digest, depth }
      level = Buffer.from(digests.join(''), 'hex')
      depth++
    }
  }

  /**
   * Loads bytes that `storeTree` stored, and retries until they appear. Pass `forMs` to limit the retries if they may
   * have been deleted.
   */
  async loadTree(prefix: string, ref: TreeRef, forMs?: number): Promise<Uint8Array> {
    const parts: Uint8Array[] = []
    await this.#walk(prefix, ref, this.#waits.begin(forMs), part => parts.push(part))
    // Not a Buffer, because its slices would share and retain its whole memory.
    return Uint8Array.from(Buffer.concat(parts))
  }

  /** Like `loadTree`, but returns undefined if a part counts as missing, as in `load`. */
  async findTree(
    prefix: string,
    { digest, depth }: TreeRef,
    forMs?: number,
  ): Promise<Uint8Array | undefined> {
    const key = `${prefix}.${digest}`
    const bytes = await this.load(key, forMs)
    if (bytes === undefined) return undefined
    if (digestOfBytes(bytes) !== digest) throw damagedValue(key, digest)
    if (depth === 0) return concatBytes([bytes])
    const parts: Uint8Array[] = []
    for (const child of digestsIn(bytes)) {
      const part = await this.findTree(prefix, { digest: child, depth: depth - 1 }, forMs)
      if (part === undefined) return undefined
      parts.push(part)
    }
    return concatBytes(parts)
  }

  /**
   * Removes the parts of `dropped` that no tree in `kept` shares. Removes nothing if a list of `kept` cannot be read.
   * Skips values stored after `upToRevision`, and does not retry a failed removal.
   */
  async removeTrees(
    prefix: string,
    dropped: readonly TreeRef[],
    kept: readonly TreeRef[],
    upToRevision: number,
  ): Promise<void> {
    const needed = new Set<Digest>()
    for (const ref of kept) if (!(await this.collect(prefix, ref, needed))) return
    const found = new Set<Digest>()
    for (const ref of dropped) await this.collect(prefix, ref, found)
    for (const digest of found)
      if (!needed.has(digest))
        await unlessUnreachable(this.#service.remove(`${prefix}.${digest}`, upToRevision))
  }

  /** Adds the digests of a tree's parts and lists to `into`. Returns false if a list cannot be read. */
  async collect(prefix: string, { digest, depth }: TreeRef, into: Set<Digest>): Promise<boolean> {
    into.add(digest)
    if (depth === 0) return true
    const level = await this.#service.get(`${prefix}.${digest}`, 'leader')
    if (level === undefined) return false
    for (const child of digestsIn(level.bytes))
      if (!(await this.collect(prefix, { digest: child, depth: depth - 1 }, into))) return false
    return true
  }

  /** Stores one value, and retries until the write is confirmed. */
  async store(key: string, bytes: Uint8Array): Promise<void> {
    const retryBudget = this.#waits.begin(STORE_RETRY_BUDGET_MS)
    do {
      const outcome = await this.#service.put(key, bytes)
      if (outcome.kind === 'stored') return this.#observeRevision(outcome)
      if (outcome.kind === 'full') throw full()
    } while (await retryBudget.pause())
    throw unreachable('NATS is not accepting writes, and nothing was written')
  }

  /** Reads a value from the leader before a write. The result may be stale. */
  current(
    key: string,
    retryBudget = this.#waits.begin(STORE_RETRY_BUDGET_MS),
  ): Promise<LogValue | undefined> {
    return retryWhileUnreachable(retryBudget, () => this.#service.get(key, 'leader'))
  }

  /**
   * Updates one value by compare-and-swap, and retries until a write is confirmed or `change` returns undefined. A
   * write that arrives late cannot replace a newer one.
   */
  async update(
    key: string,
    change: (stored: LogValue | undefined) => Promise<Uint8Array | undefined>,
  ): Promise<void> {
    const retryBudget = this.#waits.begin(STORE_RETRY_BUDGET_MS)
    do {
      const stored = await this.current(key, retryBudget)
      const bytes = await change(stored)
      if (bytes === undefined) return
      const outcome = await this.#service.put(key, bytes, stored?.revision ?? 0)
      if (outcome.kind === 'stored') return this.#observeRevision(outcome)
      if (outcome.kind === 'full') throw full()
    } while (await retryBudget.pause())
    throw unreachable('NATS is not accepting writes, and nothing was written')
  }

  /**
   * Loads a value that may not exist. A miss on a replica is inconclusive, so this retries, and reports the value as
   * missing only after a final read from the leader. Throws `KONOR_JOURNAL_UNREACHABLE` if no server responds.
   */
  async load(key: string, forMs = MISSING_AFTER_MS): Promise<Uint8Array | undefined> {
    const found = await this.#find(key, this.#waits.begin(forMs))
    return found ?? (await this.#service.get(key, 'leader'))?.bytes
  }

  async #walk(
    prefix: string,
    { digest, depth }: TreeRef,
    retryBudget: RetryBudget,
    onPart: (part: Uint8Array) => void,
  ): Promise<void> {
    const key = `${prefix}.${digest}`
    const bytes = await this.#find(key, retryBudget)
    if (bytes === undefined) throw unreachable(`no NATS replica returned the value ${key}`)
    if (digestOfBytes(bytes) !== digest) throw damagedValue(key, digest)
    if (depth === 0) return onPart(bytes)
    for (const child of digestsIn(bytes))
      await this.#walk(prefix, { digest: child, depth: depth - 1 }, retryBudget, onPart)
  }

  async #find(key: string, retryBudget: RetryBudget): Promise<Uint8Array | undefined> {
    let from: 'any' | 'leader' = 'any'
    do {
      let found = await unlessUnreachable(this.#service.get(key, from))
      // A replica that lost messages can become the leader, while the others still have the value.
      if (from === 'leader') found ??= await unlessUnreachable(this.#service.get(key, 'any'))
      if (found !== undefined) {
        this.#observeRevision(found)
        return found.bytes
      }
      from = 'leader'
    } while (await retryBudget.pause())
    return undefined
  }

  #observeRevision({ revision }: { readonly revision: number }): void {
    this.#newestRevision = Math.max(this.#newestRevision, revision)
  }
}

function damagedValue(key: string, digest: Digest): KonorError {
  return corruptStream(`the value ${key} is damaged`, { digest })
}

function digestsIn(level: Uint8Array): Digest[] {
  const text = Buffer.from(level).toString('hex')
  const chars = 2 * DIGEST_BYTES
  return Array.from(
    { length: text.length / chars },
    (_, at) => text.slice(at * chars, (at + 1) * chars) as Digest,
  )
}
