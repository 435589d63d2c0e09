import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { corruptJournal } from '../../journal/journal-errors.ts'
import type { JournalRecord } from '../../journal/journal.ts'
import type { SharedJournal } from '../../journal/shared-journal.ts'
import type { Kernel } from '../kernel/kernel.ts'
import { decodeInputs, decodeOutputs } from '../kernel/record-codec.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import type { FoldedRecord, Leader, RecordedInput } from './leader.ts'
import { ElectionTimer } from './lease.ts'
import type { Registry } from './module.ts'
import { BaseLeader } from './base-leader.ts'

/**
 * No record has this ID. A definite "not found" proves that the journal has just accepted a message from this central.
 */
const NO_RECORD = 'nobody-leads'

/** The last record that the leader of an epoch will append. */
interface FinalHeartbeat {
  readonly epoch: number
  readonly lastSeq: number
}

export interface FollowerOptions {
  readonly registry: Registry
  /** Folded up to the record where following starts. Only the follower advances it until following stops. */
  readonly kernel: Kernel
  readonly journal: SharedJournal
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly leaseMs: number
}

/**
 * A central that is not the leader. It folds the leader's records, verifies their outputs and serves reads from the
 * result. It implements `Leader` for reads, and rejects every write with `KONOR_ENGINE_NO_LEADER` and the leader's
 * name, if known.
 */
export class Follower extends BaseLeader implements Leader {
  readonly #options: FollowerOptions
  #leader: string | undefined
  #stopFollowing: () => void = () => {}

  constructor(options: FollowerOptions) {
    super(options)
    this.#options = options
  }

  /** The name of the central that claimed the current epoch. Undefined if this follower did not see the claim. */
  get leader(): string | undefined {
    return this.#leader
  }

  /**
   * Follows the journal until there is no leader, then stops folding so that this central can claim. Rejects if the
   * journal cannot be followed, if the outputs diverge (`KONOR_KERNEL_DIVERGED`), or if `stop` is called.
   */
  followUntilLeaderless(): Promise<void> {
    const { clock, random, leaseMs, journal } = this.#options
    return new Promise((resolve, reject) => {
      const settle = (act: () => void): void => {
        this.#stopFollowing()
        act()
      }
      const probe = (): Promise<unknown> => this.#probeJournal()
      const silence = new ElectionTimer({
        clock,
        random,
        leaseMs,
        ask: probe,
        onSilent: () => settle(resolve),
      })
      // There has never been a leader.
      if (this.position.epoch === 0) silence.onLeaderResigned()
      const onBroken = (error: unknown): void => settle(() => reject(error as Error))
      let isOver = false
      let lastBeat: FinalHeartbeat | undefined
      const onLeaderActivity = (): void => {
        const { epoch, seq } = this.position
        if (lastBeat?.epoch === epoch && seq >= lastBeat.lastSeq) silence.onLeaderResigned()
        else silence.reset()
      }
      const unfollow = journal.follow(this.position.seq + 1, {
        onRecord: record => {
          if (isOver) return
          try {
            this.#fold(record)
          } catch (error) {
            return onBroken(error)
          }
          onLeaderActivity()
        },
        onHeartbeat: (epoch, lastSeq) => {
          // Ignore heartbeats from a deposed leader.
          if (isOver || epoch < this.position.epoch) return
          if (lastSeq !== undefined) lastBeat = { epoch, lastSeq }
          onLeaderActivity()
        },
        onBroken: error => isOver || onBroken(error),
      })
      this.#stopFollowing = () => {
        isOver = true
        silence.stop()
        unfollow()
        this.#stopFollowing = () => {}
      }
      this.#stop = () => onBroken(stoppingError())
    })
  }

  /** Stops following. `followUntilLeaderless` rejects. */
  stop(): void {
    this.#stop()
  }

  #stop: () => void = () => {}

  submit(): Promise<RecordedInput> {
    return Promise.reject(this.refusal())
  }

  submitFact(): Promise<RecordedInput> {
    return Promise.reject(this.refusal())
  }

  /** Returns the error for a write. */
  refusal(): KonorError {
    const leader = this.#leader
    const who = leader === undefined ? 'the leader is unknown' : `the leader is ${leader}`
    return new KonorError(
      'KONOR_ENGINE_NO_LEADER',
      `this central is a follower, and ${who}: try another central`,
      {
        details: leader === undefined ? {} : { leader },
      },
    )
  }

  /** A plain read is not enough, because a server on our side of a partition still serves reads. */
  async #probeJournal(): Promise<void> {
    const { journal, logger } = this.#options
    try {
      await journal.find(NO_RECORD)
    } catch (cause) {
      logger.info({ err: cause }, 'no heartbeat from a leader, and the journal is unreachable')
      throw cause
    }
  }

  #fold(record: JournalRecord): void {
    const { kernel, logger } = this.#options
    const { seq, timeline, epoch, wallMs } = record
    if (seq !== this.position.seq + 1) throw sequenceGapError(seq, this.position.seq)
    const isClaim = epoch > this.position.epoch || timeline > this.position.timeline
    const changed = new Set(kernel.replay(record).changed())
    if (isClaim) {
      this.#leader = claimantOf(record)
      logger.info({ timeline, epoch, leader: this.#leader }, 'following a new leader')
    }
    const folded: FoldedRecord = { timeline, seq, wallMs, outputs: decodeOutputs(record.outputs), changed }
    const changes = [...changed].map(address => ({ address, after: this.view.get(address) }))
    this.notifyStep({ record, changes, outputs: folded.outputs }, this.view)
    this.notifyFolded(folded)
  }
}

/** Returns the name of the central that wrote this claim. */
function claimantOf({ payload }: JournalRecord): string | undefined {
  const claim = decodeInputs(payload).find(({ route }) => route === 'claim')
  const { central } = (claim?.body ?? {}) as { readonly central?: unknown }
  return typeof central === 'string' ? central : undefined
}

function sequenceGapError(seq: number, after: number): KonorError {
  const message = `the journal returned record ${seq} after record ${after}`
  return corruptJournal(message, { seq })
}

function stoppingError(): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is stopping')
}
