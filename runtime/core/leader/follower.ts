import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { JournalRecord } from '../../journal/journal.ts'
import type { SharedJournal } from '../../journal/shared-journal.ts'
import type { Kernel } from '../kernel/kernel.ts'
import type { Position, StateView } from '../kernel/kernel-state.ts'
import { decodeInputs, decodeOutputs } from '../kernel/record-codec.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Random } from '../../lib/ports/random.ts'
import { BlobCache } from './blobs.ts'
import type { Folded, Leader, Recorded } from './leader.ts'
import { Silence } from './lease.ts'
import { Registry } from './registry.ts'

/** No record has this id: a log that says so for certain has just taken a message of ours. */
const NO_RECORD = 'nobody-leads'

/** After which record the leader of an epoch appends nothing. */
interface Beat {
  readonly epoch: number
  readonly lastSeq: number
}

export interface FollowerOptions {
  readonly registry: Registry
  /** Folded up to where the log is followed from. The follower alone moves it until it rests. */
  readonly kernel: Kernel
  readonly journal: SharedJournal
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly leaseMs: number
}

/**
 * A central that does not lead: it folds what the leader appends, each record's outputs compared with what the leader
 * recorded, and answers reads from that. For reads it is a `Leader`; every write is refused
 * (`KONOR_ENGINE_NO_LEADER`), with the leader's name where that is known.
 */
export class Follower implements Leader {
  readonly #options: FollowerOptions
  readonly #blobs = new BlobCache()
  readonly #listeners = new Set<(folded: Folded) => void>()
  #leader: string | undefined
  #rest: () => void = () => {}

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  get registry(): Registry {
    return this.#options.registry
  }

  get view(): StateView {
    return this.#options.kernel.state
  }

  get position(): Position {
    return this.#options.kernel.position
  }

  /** The central that claimed the epoch that is folded, by its own name; undefined when that was not followed here. */
  get leader(): string | undefined {
    return this.#leader
  }

  /**
   * Follows until nobody leads, and rests then: the kernel stands still, for a claim. Rejects when the log cannot be
   * followed or folds to something else than its leader recorded (`KONOR_KERNEL_DIVERGED`), and when `stop` is called.
   */
  untilSilent(): Promise<void> {
    const { clock, random, leaseMs, journal } = this.#options
    return new Promise((resolve, reject) => {
      const settle = (act: () => void): void => {
        this.#rest()
        act()
      }
      const ask = (): Promise<unknown> => this.#askLog()
      const silence = new Silence({ clock, random, leaseMs, ask, onSilent: () => settle(resolve) })
      // Nobody has ever led.
      if (this.position.epoch === 0) silence.vacant()
      const broken = (error: unknown): void => settle(() => reject(error as Error))
      let isOver = false
      let lastBeat: Beat | undefined
      const heard = (): void => {
        const { epoch, seq } = this.position
        if (lastBeat?.epoch === epoch && seq >= lastBeat.lastSeq) silence.vacant()
        else silence.heard()
      }
      const unfollow = journal.follow(this.position.seq + 1, {
        onRecord: record => {
          if (isOver) return
          try {
            this.#fold(record)
          } catch (error) {
            return broken(error)
          }
          heard()
        },
        onBeat: (epoch, lastSeq) => {
          // A beat of a leader that was deposed and does not know it yet counts for nothing.
          if (isOver || epoch < this.position.epoch) return
          if (lastSeq !== undefined) lastBeat = { epoch, lastSeq }
          heard()
        },
        onBroken: error => isOver || broken(error),
      })
      this.#rest = () => {
        isOver = true
        silence.stop()
        unfollow()
        this.#rest = () => {}
      }
      this.#stop = () => broken(stopping())
    })
  }

  /** Follows no more; `untilSilent` rejects. */
  stop(): void {
    this.#stop()
  }

  #stop: () => void = () => {}

  submit(): Promise<Recorded> {
    return Promise.reject(this.refusal())
  }

  submitFact(): Promise<Recorded> {
    return Promise.reject(this.refusal())
  }

  /** What a write is answered with. */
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

  onFolded(listener: (folded: Folded) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  getBlob(digest: Digest): Promise<Uint8Array | undefined> {
    return this.#blobs.load(digest, missing => this.#options.journal.getBlob(missing))
  }

  /** A read would not do: a server that is cut off with us answers those. */
  async #askLog(): Promise<void> {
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
    if (seq !== this.position.seq + 1) throw gap(seq, this.position.seq)
    const isClaim = epoch > this.position.epoch || timeline > this.position.timeline
    const changed = new Set(kernel.replay(record).changed())
    if (isClaim) {
      this.#leader = claimantOf(record)
      logger.info({ timeline, epoch, leader: this.#leader }, 'following a new leader')
    }
    const folded: Folded = { timeline, seq, wallMs, outputs: decodeOutputs(record.outputs), changed }
    for (const listener of this.#listeners) {
      try {
        listener(folded)
      } catch (cause) {
        logger.error({ err: cause, seq }, 'a record listener threw an error')
      }
    }
  }
}

/** How the central that wrote this claim calls itself. */
function claimantOf({ payload }: JournalRecord): string | undefined {
  const claim = decodeInputs(payload).find(({ route }) => route === 'claim')
  const { central } = (claim?.body ?? {}) as { readonly central?: unknown }
  return typeof central === 'string' ? central : undefined
}

function gap(seq: number, after: number): KonorError {
  const message = `the journal returned record ${seq} after record ${after}`
  return new KonorError('KONOR_JOURNAL_CORRUPT', message, { details: { seq } })
}

function stopping(): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is stopping')
}
