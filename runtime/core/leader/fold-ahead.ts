import type { Address } from '../../../actors/domain/address.ts'
import type { CommandOrder } from '../../../actors/domain/command-order.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import {
  APPEND_BYTES_MAX,
  type Blob,
  BLOB_BYTES_MAX,
  RECORD_BYTES_MAX,
  type RecordDraft,
} from '../../journal/journal.ts'
import { Draft } from '../kernel/draft.ts'
import type { Output, Reply, FoldResult } from '../kernel/input.ts'
import type { Position } from '../kernel/kernel-state.ts'
import { encodeInputs, encodeOutputs } from '../kernel/record-codec.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { BlobsNeeded, type FoldedStep, type LeaderOptions, type RecordedInput } from './leader.ts'
import type { NeededBlobs } from './blobs.ts'
import { evaluateInline } from '../manifest/evaluation.ts'
import type { Preparation, Prepare, Prepared } from './preparation.ts'
import { type Sliced, asSliced, sliceSize } from '../kernel/slices.ts'

/** Soft size limit of one append. The rest of the batch goes into the next append. */
const BATCH_BYTES_MAX = 32 * 1024 * 1024
/** Maximum number of facts in one record. */
export const FACTS_PER_RECORD_MAX = 1_024

/** A change with this many blobs affects many groups. Its planning, fold and encoding get separate slices. */
const MANY_BLOBS_MIN = 100

/** An input that waits to be folded. */
export interface WaitingInput {
  readonly fact: boolean
  /** The blobs that were loaded so that it can be prepared. */
  needed?: NeededBlobs
  readonly prepare: Prepare
  resolve(recorded: RecordedInput): void
  reject(cause: unknown): void
}

type PreparedWaiting = Prepared & { readonly waiting: WaitingInput }

/** A folded record that is not durable yet. */
export interface PendingRecord {
  readonly draft: RecordDraft
  readonly position: Position
  readonly outputs: readonly Output[]
  readonly changed: ReadonlySet<Address>
  readonly changes: FoldedStep['changes']
  readonly replies: readonly { readonly waiting: WaitingInput; readonly reply: Reply }[]
  /**
   * Rejections that depend on this record or an earlier one. They are reported only after those records are durable.
   */
  readonly refused: { readonly waiting: WaitingInput; readonly why: unknown }[]
}

/** The leader's runtime state. */
interface LeaderState {
  readonly order: CommandOrder
  timeMs(): number
  /** Returns a cached blob. */
  blob(digest: Digest): Uint8Array | undefined
}

/** The inputs that must wait for the next append, and the blobs that the first one needs. */
interface Remainder {
  readonly rest: readonly WaitingInput[]
  readonly needed: readonly Digest[]
}

/** Folds inputs speculatively into the records and blobs of one append (group commit). */
export class FoldAhead {
  readonly draft: Draft
  readonly load = new AppendLoad()
  readonly pending: PendingRecord[] = []
  readonly #options: Pick<
    LeaderOptions,
    'registry' | 'kernel' | 'clock' | 'random' | 'seals' | 'sliceSizeMax'
  >
  readonly #leaderState: LeaderState

  constructor(
    options: Pick<LeaderOptions, 'registry' | 'kernel' | 'clock' | 'random' | 'seals' | 'sliceSizeMax'>,
    leaderState: LeaderState,
  ) {
    this.#options = options
    this.#leaderState = leaderState
    this.draft = options.kernel.draft()
  }

  /** Folds inputs until one cannot be prepared or does not fit. Stopping there preserves input order. */
  *fold(batch: readonly WaitingInput[]): Sliced<Remainder> {
    let factsLimit = FACTS_PER_RECORD_MAX
    for (let next = 0; next < batch.length;) {
      if (this.load.bytes > BATCH_BYTES_MAX) return { rest: batch.slice(next), needed: [] }
      const together = factsFrom(batch, next, factsLimit)
      const prepared = yield* this.#prepare(together)
      if (prepared instanceof BlobsNeeded) return { rest: batch.slice(next), needed: prepared.digests }
      try {
        if (prepared.length > 0 && !(yield* this.#foldRecord(prepared)))
          return { rest: batch.slice(next), needed: [] }
      } catch (thrown) {
        // A record that has no canonical form or is too large is discarded. If it contains several facts, bisect it,
        // so that only the faulty one is rejected.
        if (prepared.length > 1) {
          factsLimit = Math.ceil(prepared.length / 2)
          continue
        }
        for (const { waiting } of prepared) this.#refuse(waiting, thrown)
      }
      next += together.length
      factsLimit = Math.min(2 * factsLimit, FACTS_PER_RECORD_MAX)
    }
    return { rest: [], needed: [] }
  }

  *#prepare(together: readonly WaitingInput[]): Sliced<readonly PreparedWaiting[] | BlobsNeeded> {
    const prepared: PreparedWaiting[] = []
    for (const waiting of together) {
      try {
        prepared.push({ waiting, ...(yield* asSliced(waiting.prepare(this.#preparationOf(waiting)))) })
      } catch (thrown) {
        if (thrown instanceof BlobsNeeded) return thrown
        this.#refuse(waiting, thrown)
      }
    }
    return prepared
  }

  #preparationOf({ needed }: WaitingInput): Preparation {
    const { registry, clock, seals, sliceSizeMax } = this.#options
    return {
      view: this.draft,
      position: this.#position,
      wallMs: clock.wallMs(),
      registry,
      seals,
      sliceSizeMax,
      evaluate: evaluateInline,
      blob: digest => {
        const bytes =
          this.load.blobs.get(digest)?.bytes ?? needed?.get(digest) ?? this.#leaderState.blob(digest)
        if (bytes === undefined) throw new BlobsNeeded([digest])
        return bytes
      },
    }
  }

  get #position(): Position {
    return this.pending.at(-1)?.position ?? this.#options.kernel.position
  }

  #refuse(waiting: WaitingInput, why: unknown): void {
    const last = this.pending.at(-1)
    if (last === undefined) waiting.reject(why)
    else last.refused.push({ waiting, why })
  }

  /** Returns false, and folds nothing, if the record does not fit in this append. */
  *#foldRecord(prepared: readonly PreparedWaiting[]): Sliced<boolean> {
    const blobs = prepared.flatMap(one => one.blobs ?? [])
    const isWide = blobs.length >= sliceSize(MANY_BLOBS_MIN, this.#options)
    if (isWide) yield
    const { kernel, clock, random } = this.#options
    const { timeline, epoch } = this.#leaderState.order
    const position: Position = {
      timeline,
      epoch,
      seq: this.#position.seq + 1,
      timeMs: this.#leaderState.timeMs(),
      foldVersion: FOLD_VERSION,
    }
    const { timeMs } = position
    const wallMs = clock.wallMs()
    const at = { seq: position.seq, timeMs, wallMs }
    const payload = encodeInputs(prepared.map(({ input }) => input))
    const layer = new Draft(this.draft)
    const folded: (FoldResult & { readonly waiting: WaitingInput })[] = []
    for (const { waiting, input } of prepared)
      folded.push({ waiting, ...(yield* kernel.foldSliced(layer, input, at, position, this.#options)) })
    if (isWide) yield
    const outputs = folded.flatMap(one => one.outputs)
    const encoded = encodeOutputs(outputs)
    if (!this.load.take({ payload, outputs: encoded }, blobs)) return false
    const changed = new Set(layer.changed())
    const changes = [...changed].map(address => ({ address, after: layer.get(address) }))
    layer.mergeInto(this.draft)
    const id = Buffer.from(random.bytes(16)).toString('hex')
    this.pending.push({
      position,
      outputs,
      changed,
      changes,
      replies: folded,
      refused: [],
      draft: { id, timeline, epoch, timeMs, wallMs, payload, outputs: encoded },
    })
    if (isWide) yield
    return true
  }
}

/** Returns the next input, or a run of consecutive facts that may share a record. */
function factsFrom(batch: readonly WaitingInput[], from: number, most: number): readonly WaitingInput[] {
  let to = from + 1
  if (batch[from]?.fact === true) {
    while (to < batch.length && batch[to]?.fact === true && to - from < most) to++
  }
  return batch.slice(from, to)
}

/** The records and deduplicated blobs of one append. */
class AppendLoad {
  readonly #blobs = new Map<Digest, Blob>()
  #bytes = 0

  get bytes(): number {
    return this.#bytes
  }

  get blobs(): ReadonlyMap<Digest, Blob> {
    return this.#blobs
  }

  /**
   * Adds a record and its blobs. Returns false if it must wait for the next append. Throws `KONOR_JOURNAL_TOO_LARGE`
   * if it fits in no append.
   */
  take(record: Pick<RecordDraft, 'payload' | 'outputs'>, blobs: readonly Blob[]): boolean {
    refuseTooLarge(record, blobs)
    const fresh = blobs.filter(({ digest }) => !this.#blobs.has(digest))
    const bytes = bytesOf(record, fresh)
    if (this.#bytes + bytes > APPEND_BYTES_MAX) return false
    this.#bytes += bytes
    for (const blob of fresh) this.#blobs.set(blob.digest, blob)
    return true
  }
}

/** Throws `KONOR_JOURNAL_TOO_LARGE` if a record would not fit even in an empty append. */
export function refuseTooLarge(
  record: Pick<RecordDraft, 'payload' | 'outputs'>,
  blobs: readonly Blob[],
): void {
  const recordBytes = Math.max(record.payload.length, record.outputs.length)
  if (recordBytes > RECORD_BYTES_MAX)
    throw tooLarge('its documents and plan', recordBytes, 'RECORD_BYTES_MAX', RECORD_BYTES_MAX)
  const blobBytes = blobs.reduce((most, { bytes }) => Math.max(most, bytes.length), 0)
  if (blobBytes > BLOB_BYTES_MAX) throw tooLarge('one value', blobBytes, 'BLOB_BYTES_MAX', BLOB_BYTES_MAX)
  const bytes = bytesOf(record, blobs)
  if (bytes > APPEND_BYTES_MAX)
    throw tooLarge('the bundles of its groups', bytes, 'APPEND_BYTES_MAX', APPEND_BYTES_MAX)
}

function bytesOf(
  { payload, outputs }: Pick<RecordDraft, 'payload' | 'outputs'>,
  blobs: readonly Blob[],
): number {
  const sizes = new Map(blobs.map(({ digest, bytes }) => [digest, bytes.length]))
  return [...sizes.values()].reduce((sum, size) => sum + size, payload.length + outputs.length)
}

function tooLarge(what: string, found: number, bound: string, max: number): KonorError {
  const message = `this change is too large: the size of ${what} is ${found} bytes, and the limit is ${max}`
  return new KonorError('KONOR_JOURNAL_TOO_LARGE', message, { details: { bound, max, found } })
}
