import type { Address } from '../../../actors/domain/address.ts'
import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { damagedJournal } from '../../journal/journal-errors.ts'
import type { Journal, JournalRecord } from '../../journal/journal.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import type { Output } from '../kernel/input.ts'
import type { Kernel } from '../kernel/kernel.ts'
import type { KernelState, Position } from '../kernel/kernel-state.ts'
import { decodeInputs, decodeOutputs } from '../kernel/record-codec.ts'
import { encodeState } from '../kernel/state-codec.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { recordsAhead } from './records-ahead.ts'

/** The read-only part of a journal that a replay needs. */
export type ReplayedJournal = Pick<Journal, 'head' | 'read' | 'getCheckpoint'>

/** An actor before and after one record. A side is undefined if the actor did not exist. */
export interface ActorChange {
  readonly address: Address
  readonly before: ActorRecord | undefined
  readonly after: ActorRecord | undefined
}

/** One replayed record. */
export interface ReplayStep {
  readonly record: JournalRecord
  readonly changes: readonly ActorChange[]
}

/** What a replay has verified so far: each record's chain link and outputs, and the recorded state hashes. */
export interface ReplayChecks {
  /** Sequence number of the starting checkpoint, or 0 for the empty state. */
  readonly fromSeq: number
  readonly records: number
  readonly stateHashes: number
}

/** Called and awaited after each record, so that the caller can yield. Throwing aborts the replay. */
export type AfterRecord = () => Promise<void> | undefined

/**
 * The state of a journal at one position, which can be advanced record by record. Memory use is the state plus the
 * read-ahead buffer, regardless of journal length. `kernel` and the results of `steps` are the real objects, so a
 * simulation can continue from them directly.
 */
export class Replay {
  readonly kernel: Kernel
  readonly #journal: ReplayedJournal
  readonly #pace: AfterRecord
  #checks: ReplayChecks

  constructor(kernel: Kernel, journal: ReplayedJournal, pace: AfterRecord = () => undefined) {
    this.kernel = kernel
    this.#journal = journal
    this.#pace = pace
    this.#checks = { fromSeq: kernel.position.seq, records: 0, stateHashes: 0 }
  }

  /** Returns an independent replay at the same position. */
  fork(pace?: AfterRecord): Replay {
    return new Replay(this.kernel.fork(), this.#journal, pace)
  }

  get state(): KernelState {
    return this.kernel.state
  }

  get position(): Position {
    return this.kernel.position
  }

  get checks(): ReplayChecks {
    return this.#checks
  }

  /**
   * Replays up to `toSeq` and yields each record after applying it. Throws `KONOR_KERNEL_DIVERGED` with the difference
   * if outputs or a state hash differ from the recorded ones, `KONOR_KERNEL_FOLD_VERSION` for records from a newer
   * version, and the errors of `Journal.read`.
   */
  async *steps(toSeq: number): AsyncGenerator<ReplayStep> {
    for await (const { record, stateHash } of recordsAhead(this.#journal, this.position.seq + 1, toSeq)) {
      const step = this.#fold(record)
      if (stateHash !== undefined) this.#compareHash(stateHash)
      this.#checks = { ...this.#checks, records: this.#checks.records + 1 }
      yield step
      await this.#pace()
    }
  }

  /** Like `steps`, for a caller that only needs the final state. */
  async foldTo(toSeq: number): Promise<void> {
    for await (const step of this.steps(toSeq)) void step
  }

  #fold(record: JournalRecord): ReplayStep {
    const { state } = this.kernel
    const { draft, position } = this.#refold(record)
    const changes = [...draft.changed()].map(address => ({
      address,
      before: state.get(address),
      after: draft.get(address),
    }))
    this.kernel.commit(draft, position)
    return { record, changes }
  }

  #refold(record: JournalRecord): ReturnType<Kernel['refold']> {
    const { seq } = record
    try {
      return this.kernel.refold(record)
    } catch (thrown) {
      if (!isKonorError(thrown)) throw thrown
      if (thrown.code === 'KONOR_KERNEL_DIVERGED')
        throw explainDivergence(seq, decodeOutputs(record.outputs), this.#outputsOf(record), thrown)
      const details = { ...thrown.details, seq }
      if (thrown.code === 'KONOR_KERNEL_FOLD_VERSION')
        throw new KonorError(thrown.code, `record ${seq}: ${thrown.message}`, { cause: thrown, details })
      throw damagedJournal(`cannot read the inputs of record ${seq}`, details, thrown)
    }
  }

  /** Computes a record's outputs on a throwaway draft. */
  #outputsOf({ payload, ...record }: JournalRecord): readonly Output[] {
    const draft = this.kernel.draft()
    const position = { ...record, foldVersion: this.position.foldVersion }
    return decodeInputs(payload).flatMap(input => this.kernel.fold(draft, input, record, position).outputs)
  }

  #compareHash(recorded: Digest): void {
    const { seq } = this.position
    const got = digestOfBytes(encodeState(this.state))
    if (got !== recorded) {
      throw new KonorError(
        'KONOR_KERNEL_DIVERGED',
        `the replayed state at record ${seq} differs from the recorded state, although all outputs match`,
        { details: { seq, got, recorded } },
      )
    }
    this.#checks = { ...this.#checks, stateHashes: this.#checks.stateHashes + 1 }
  }
}

/** Describes the first difference between a record's stored and replayed outputs. */
function explainDivergence(
  seq: number,
  recorded: readonly Output[],
  got: readonly Output[],
  cause: KonorError,
): KonorError {
  const k = Array.from({ length: Math.max(recorded.length, got.length) }).findIndex(
    (_, index) => !same(recorded[index], got[index]),
  )
  const [then, now] = [describeOutput(recorded[k]), describeOutput(got[k])]
  const field = differingField(recorded[k], got[k])
  const what =
    field === undefined ? `${then}, but the replay produced ${now}` : `a different ${field} for ${then}`
  return new KonorError('KONOR_KERNEL_DIVERGED', `record ${seq}, output ${k}: the journal recorded ${what}`, {
    cause,
    details: {
      ...cause.details,
      output: k,
      recordedOutput: then,
      gotOutput: now,
      ...(field === undefined ? {} : { field }),
    },
  })
}

function describeOutput(output: Output | undefined): string {
  return output === undefined ? 'nothing' : `${output.type} of ${output.address}`
}

/** Returns the name of the first differing data field, if the outputs otherwise match. Never exposes the values. */
function differingField(then: Output | undefined, now: Output | undefined): string | undefined {
  if (then === undefined || now === undefined || describeOutput(then) !== describeOutput(now))
    return undefined
  const fields = new Set([...Object.keys(then.data), ...Object.keys(now.data)])
  return [...fields].sort().find(field => !same(then.data[field], now.data[field]))
}

function same(a: unknown, b: unknown): boolean {
  if (a === undefined || b === undefined) return a === b
  return Buffer.compare(encodeCanonical(a as CborValue), encodeCanonical(b as CborValue)) === 0
}

/**
 * Describes the records that a replay skipped by starting at an attested checkpoint. Returns `undefined` if it started
 * at the first record.
 */
export function unverifiedRecords({ fromSeq }: Pick<ReplayChecks, 'fromSeq'>): string | undefined {
  return fromSeq === 0 ? undefined : `records 1 to ${fromSeq} not verified: use --from-start`
}
