import type { Address } from '../../../actors/vocabulary/address.ts'
import type { CommandOrder } from '../../../actors/vocabulary/command-order.ts'
import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { FOLD_VERSION } from '../../../actors/vocabulary/fold-version.ts'
import {
  APPEND_BYTES_MAX,
  type Blob,
  BLOB_BYTES_MAX,
  RECORD_BYTES_MAX,
  type RecordDraft,
} from '../../journal/journal.ts'
import type { Draft } from '../kernel/draft.ts'
import type { Output, Reply } from '../kernel/input.ts'
import type { Position } from '../kernel/kernel-state.ts'
import { encodeInputs, encodeOutputs } from '../kernel/record-codec.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { BlobsNeeded, type LeaderOptions, type Preparation, type Prepared, type Recorded } from './leader.ts'
import type { NeededBlobs } from './blobs.ts'
import { evaluateInline } from '../manifest/evaluation.ts'

/** Bytes after which an append is full enough; the rest of a batch comes with the next. */
const BATCH_BYTES_MAX = 32 * 1024 * 1024
/** Facts that share one record. */
export const FACTS_PER_RECORD_MAX = 1_024

/** An input that waits to be folded. */
export interface WaitingInput {
  readonly fact: boolean
  /** What had to be read before it can be prepared. */
  needed?: NeededBlobs
  prepare(preparation: Preparation): Prepared
  resolve(recorded: Recorded): void
  reject(cause: unknown): void
}

type PreparedWaiting = Prepared & { readonly waiting: WaitingInput }

/** A record that is folded, and not durable yet. */
export interface PendingRecord {
  readonly draft: RecordDraft
  readonly position: Position
  readonly outputs: readonly Output[]
  readonly changed: ReadonlySet<Address>
  readonly replies: readonly { readonly waiting: WaitingInput; readonly reply: Reply }[]
  /** What cannot be because of this record, or one before it: true as soon as they are durable, and not before. */
  readonly refused: { readonly waiting: WaitingInput; readonly why: unknown }[]
}

/** What the leader knows beside its options. */
interface Standing {
  readonly order: CommandOrder
  timeMs(): number
  /** A blob that is at hand. */
  blob(digest: Digest): Uint8Array | undefined
}

/** What has to wait for a next append, and the blobs that its first input needs. */
interface Left {
  readonly rest: readonly WaitingInput[]
  readonly needed: readonly Digest[]
}

/** Folds inputs ahead of the journal, into the records and blobs of one append. */
export class FoldAhead {
  readonly draft: Draft
  readonly load = new AppendLoad()
  readonly pending: PendingRecord[] = []
  readonly #options: Pick<LeaderOptions, 'registry' | 'kernel' | 'clock' | 'random' | 'seals'>
  readonly #standing: Standing

  constructor(
    options: Pick<LeaderOptions, 'registry' | 'kernel' | 'clock' | 'random' | 'seals'>,
    standing: Standing,
  ) {
    this.#options = options
    this.#standing = standing
    this.draft = options.kernel.draft()
  }

  /** Folds as much as can be prepared now, and fits; the first input that cannot ends it, so order is kept. */
  fold(batch: readonly WaitingInput[]): Left {
    let factsMost = FACTS_PER_RECORD_MAX
    for (let next = 0; next < batch.length;) {
      if (this.load.bytes > BATCH_BYTES_MAX) return { rest: batch.slice(next), needed: [] }
      const together = factsFrom(batch, next, factsMost)
      const prepared = this.#prepare(together)
      if (prepared instanceof BlobsNeeded) return { rest: batch.slice(next), needed: prepared.digests }
      try {
        if (prepared.length > 0 && !this.#foldRecord(prepared)) return { rest: batch.slice(next), needed: [] }
      } catch (thrown) {
        // What cannot be written down (it has no canonical form, or is too large) never happened: its layer is dropped.
        // Facts that share a record are tried again in smaller ones, so that the one at fault is refused alone.
        if (prepared.length > 1) {
          factsMost = Math.ceil(prepared.length / 2)
          continue
        }
        for (const { waiting } of prepared) this.#refuse(waiting, thrown)
      }
      next += together.length
      factsMost = Math.min(2 * factsMost, FACTS_PER_RECORD_MAX)
    }
    return { rest: [], needed: [] }
  }

  #prepare(together: readonly WaitingInput[]): readonly PreparedWaiting[] | BlobsNeeded {
    const prepared: PreparedWaiting[] = []
    for (const waiting of together) {
      try {
        prepared.push({ waiting, ...waiting.prepare(this.#preparationOf(waiting)) })
      } catch (thrown) {
        if (thrown instanceof BlobsNeeded) return thrown
        this.#refuse(waiting, thrown)
      }
    }
    return prepared
  }

  #preparationOf({ needed }: WaitingInput): Preparation {
    const { registry, clock, seals } = this.#options
    return {
      view: this.draft,
      position: this.#position,
      wallMs: clock.wallMs(),
      registry,
      seals,
      evaluate: evaluateInline,
      blob: digest => {
        const bytes = this.load.blobs.get(digest)?.bytes ?? needed?.get(digest) ?? this.#standing.blob(digest)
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

  /** False when the append has no room left for it: then nothing of it is folded. */
  #foldRecord(prepared: readonly PreparedWaiting[]): boolean {
    const { kernel, clock, random } = this.#options
    const { timeline, epoch } = this.#standing.order
    const position: Position = {
      timeline,
      epoch,
      seq: this.#position.seq + 1,
      timeMs: this.#standing.timeMs(),
      foldVersion: FOLD_VERSION,
    }
    const { timeMs } = position
    const wallMs = clock.wallMs()
    const at = { seq: position.seq, timeMs, wallMs }
    const payload = encodeInputs(prepared.map(({ input }) => input))
    const layer = kernel.draftOn(this.draft)
    const folded = prepared.map(({ waiting, input }) => ({
      waiting,
      ...kernel.fold(layer, input, at, position),
    }))
    const outputs = folded.flatMap(one => one.outputs)
    const encoded = encodeOutputs(outputs)
    const blobs = prepared.flatMap(one => one.blobs ?? [])
    if (!this.load.take({ payload, outputs: encoded }, blobs)) return false
    const changed = new Set(layer.changed())
    layer.mergeInto(this.draft)
    const id = Buffer.from(random.bytes(16)).toString('hex')
    this.pending.push({
      position,
      outputs,
      changed,
      replies: folded,
      refused: [],
      draft: { id, timeline, epoch, timeMs, wallMs, payload, outputs: encoded },
    })
    return true
  }
}

/** The next input, or the facts that stand together and may share a record. */
function factsFrom(batch: readonly WaitingInput[], from: number, most: number): readonly WaitingInput[] {
  let to = from + 1
  if (batch[from]?.fact === true) {
    while (to < batch.length && batch[to]?.fact === true && to - from < most) to++
  }
  return batch.slice(from, to)
}

/** What one append takes along: records, and each of their blobs once. */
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
   * Takes a record with the blobs that it names; false when it has to wait for the next append. Throws
   * `KONOR_JOURNAL_TOO_LARGE` when it would fit into none.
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

/** Refuses (`KONOR_JOURNAL_TOO_LARGE`) what no append could take, were it alone in it. */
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
