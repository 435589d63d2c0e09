import type { Control } from '../../core/contract/control.ts'
import { Follower } from '../../core/leader/follower.ts'
import { type OpenedKernel, openKernel } from '../../core/leader/open-kernel.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Leader } from '../../core/leader/leader.ts'
import { LEASE_MS } from '../../core/leader/lease.ts'
import type { SharedJournal } from '../../journal/shared-journal.ts'
import type { Position, StateView } from '../../core/kernel/kernel-state.ts'
import { type ComposedCentral, composeLeader } from './compose-central.ts'
import { closeAll, type Closers, type ComposeOptions } from './compose-options.ts'
import { followerControl } from './follower-control.ts'

/** A central that failed to take up the lead claims no more for so many leases: twice what the others need. */
const STAND_BACK_LEASES = 10

export interface ReplicaOptions extends Omit<ComposeOptions, 'journal' | 'onDeposed'> {
  /** Open; the caller closes it, after `close`. */
  readonly journal: SharedJournal
  /** Its name, which followers give out as that of the leader. */
  readonly name: string
  /** The same at every central of a log; default `LEASE_MS`. */
  readonly leaseMs?: number
  /** Asked when nobody leads after `epoch`. False: this central waits for another silence, and asks again. */
  mayClaim?(epoch: number): boolean
  /** This central began to follow or to lead; undefined: it does neither for now. */
  onRole?(role: ReplicaRole | undefined): void
  /** It can do neither any more: the log is damaged, or folds to something else than was recorded. It should end. */
  onFailed?(cause: unknown): void
}

export type ReplicaRole = 'follows' | 'leads'

/** A central on a log that it shares with others. */
export interface Replica {
  /** Undefined while it folds the log, and between two roles. */
  readonly role: ReplicaRole | undefined
  /**
   * What it answers: reads always, between two roles from what it had folded before them; writes only while it leads.
   * Undefined until it has folded the log once.
   */
  readonly control: Control | undefined
  /** The parts of the central while it leads. */
  readonly composed: ComposedCentral | undefined
  /** Calls listeners for each record that it folds in its present role. */
  readonly folds: Pick<Leader, 'onFolded'> | undefined
  /** How far it has folded, while it has a role. */
  readonly position: Position | undefined
  /** What it has folded, while it has a role. */
  readonly view: StateView | undefined
  /** Why it failed to take up the lead, for as long as it leaves the lead to the others because of that. */
  readonly unable: string | undefined
  /**
   * If it leads, it ends what is under way, and tells the others that one of them may claim at once. It follows then,
   * and claims again only when none of them has.
   */
  stepDown(): Promise<void>
  /** As `stepDown`, and it claims no more: to close it later costs nobody a leader. */
  handOver(): Promise<void>
  /** Hands over as well, when that was not done before. */
  close(): Promise<void>
}

/**
 * One of several centrals on one log, for as long as it lives: it follows; when nobody leads, it claims the next epoch
 * by an append at the very sequence that it has folded; the log takes one such claim, and refuses the others, which go
 * on following. A leader that is deposed closes all that it opened, forgets its state, folds the log again and
 * follows. One that hands over goes on from what it has folded: nobody has written after it yet.
 */
export function composeReplica(options: ReplicaOptions): Replica {
  return new RunningReplica(options)
}

class RunningReplica implements Replica {
  readonly #options: ReplicaOptions
  readonly #leaseMs: number
  readonly #ended: Promise<void>
  #role: ReplicaRole | undefined
  #control: Control | undefined
  /** Reads from the last fold. What is in it was durable, so it may be shown until there is a newer one. */
  #reads: Control | undefined
  #composed: ComposedCentral | undefined
  #follower: Follower | undefined
  #isClosing = false
  #isHandingOver = false
  #failed: { readonly reason: string; readonly untilMs: number } | undefined
  /** The claim that was last tried, and all that came of it. */
  #contending: Promise<unknown> = Promise.resolve()
  /** Ends the leadership that there is, or the wait. */
  #interrupt: () => void = () => {}

  constructor(options: ReplicaOptions) {
    this.#options = options
    this.#leaseMs = options.leaseMs ?? LEASE_MS
    this.#ended = this.#run()
  }

  get role(): ReplicaRole | undefined {
    return this.#role
  }

  get control(): Control | undefined {
    return this.#control ?? this.#reads
  }

  get composed(): ComposedCentral | undefined {
    return this.#composed
  }

  get folds(): Pick<Leader, 'onFolded'> | undefined {
    return this.#composed?.leader ?? this.#follower
  }

  get position(): Position | undefined {
    return this.#role === undefined ? undefined : this.#follower?.position
  }

  get view(): StateView | undefined {
    return this.#role === undefined ? undefined : this.#follower?.view
  }

  get unable(): string | undefined {
    const failed = this.#failed
    return failed !== undefined && this.#options.clock.monotonicMs() < failed.untilMs
      ? failed.reason
      : undefined
  }

  async stepDown(): Promise<void> {
    this.#interrupt()
    await this.#contending
  }

  handOver(): Promise<void> {
    this.#isHandingOver = true
    return this.stepDown()
  }

  async close(): Promise<void> {
    this.#isClosing = true
    this.#follower?.stop()
    this.#interrupt()
    await this.#ended
  }

  async #run(): Promise<void> {
    const { journal, logger, onFailed } = this.#options
    let kept: OpenedKernel | undefined
    while (!this.#isClosing) {
      try {
        kept = await this.#live(kept ?? (await openKernel(this.#options.registry, journal, logger)))
      } catch (cause) {
        kept = undefined
        if (this.#isClosing) return
        if (isKonorError(cause, 'KONOR_JOURNAL_COMPACTED')) {
          logger.warn(cause.details, 'this central is behind the retained history; loading a checkpoint')
          await this.#wait()
          continue
        }
        if (!isKonorError(cause) || !cause.spec.retryable) {
          logger.error({ err: cause }, 'cannot follow the journal; stopped following')
          onFailed?.(cause)
          return
        }
        logger.warn({ err: cause }, 'cannot follow the journal; retrying')
        await this.#wait()
      } finally {
        this.#leave()
      }
    }
  }

  /** Follows, and leads at most once. Answers the fold from which it can go on; undefined: the log is folded anew. */
  async #live(opened: OpenedKernel): Promise<OpenedKernel | undefined> {
    const { registry, journal, clock, random, logger } = this.#options
    const { kernel } = opened
    const follower = new Follower({
      registry,
      kernel,
      journal,
      clock,
      random,
      logger,
      leaseMs: this.#leaseMs,
    })
    this.#follower = follower
    const control = followerControl(follower, kernel, this.#options)
    this.#reads = control
    while (!this.#isClosing) {
      this.#enter('follows', control)
      const isFit = (): boolean => !this.#isHandingOver && this.unable === undefined
      // A take-over waits for no silence: the leader that there is only looks, and the claim deposes it.
      const takesOver = this.#options.arrival?.role === 'take-over' && isFit()
      if (!takesOver) await follower.untilSilent()
      const { epoch, seq } = kernel.position
      if (!takesOver && (!isFit() || this.#options.mayClaim?.(epoch) === false)) continue
      logger.info({ ...kernel.position }, 'no leader; claiming leadership')
      const contending = this.#contend(opened)
      this.#contending = contending
      const isHandedOver = await contending
      // The follower rests: if the kernel moved, this central has led, and folds anew what the log made of that.
      if (kernel.position.seq !== seq) return isHandedOver ? opened : undefined
      if (takesOver) return this.#wait().then(() => undefined)
    }
    return undefined
  }

  /** Leads until it is deposed or hands over, if the log takes its claim. True when it let go by itself. */
  async #contend(opened: OpenedKernel): Promise<boolean> {
    const { journal, logger, name } = this.#options
    const closers: Closers = []
    const ending = new Promise<void>(resolve => (this.#interrupt = resolve))
    const seqBefore = opened.kernel.position.seq
    let isDeposed = false
    const options: ComposeOptions = {
      ...this.#options,
      onDeposed: () => {
        isDeposed = true
        this.#interrupt()
      },
    }
    try {
      const shared = { journal, leaseMs: this.#leaseMs, name }
      const composed = await composeLeader(options, opened, closers, shared)
      this.#composed = composed
      this.#enter('leads', composed.control)
      if (!this.#isClosing && !this.#isHandingOver) await ending
    } catch (cause) {
      if (!isDeposed && isOwnFault(cause)) this.#standBack(cause)
      else {
        isDeposed = true
        logger.warn({ err: cause }, 'could not become the leader')
      }
    } finally {
      // A leader that was deposed answers nobody. One that lets go answers what is under way first.
      if (isDeposed) this.#leave()
      await closeAll(closers)
      this.#leave()
    }
    const { epoch, seq } = opened.kernel.position
    if (isDeposed || seq === seqBefore) return false
    logger.info({ epoch, seq }, 'stepping down as leader')
    // A word may be lost: then the others wait for as long as after a crash.
    await journal
      .beat(epoch, seq)
      .catch((cause: unknown) => logger.debug({ err: cause }, 'could not announce the step-down'))
    return true
  }

  #standBack(cause: unknown): void {
    const { clock, logger } = this.#options
    const forMs = STAND_BACK_LEASES * this.#leaseMs
    const reason = cause instanceof Error ? cause.message : String(cause)
    this.#failed = { reason, untilMs: clock.monotonicMs() + forMs }
    logger.error({ err: cause, forMs }, 'cannot start as leader; leaving leadership to the other centrals')
  }

  #enter(role: ReplicaRole, control: Control): void {
    this.#control = control
    if (this.#role === role) return
    this.#role = role
    this.#options.onRole?.(role)
  }

  #leave(): void {
    const hadRole = this.#role !== undefined
    this.#role = undefined
    this.#control = undefined
    this.#composed = undefined
    if (hadRole) this.#options.onRole?.(undefined)
  }

  #wait(): Promise<void> {
    return new Promise(resolve => {
      const cancel = this.#options.clock.startTimer(this.#leaseMs, resolve)
      this.#interrupt = () => {
        cancel()
        resolve()
      }
    })
  }
}

/** A claim that was lost to another central, or to a log that is away, says nothing about this central. */
function isOwnFault(cause: unknown): boolean {
  return !isKonorError(cause) || !/^KONOR_(JOURNAL|ENGINE)_/.test(cause.code)
}
