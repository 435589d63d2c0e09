import { CLUSTER } from '../../../actors/domain/addresses.ts'
import type { Control } from '../../core/contract/control.ts'
import { Follower } from '../../core/leader/follower.ts'
import { type OpenedKernel, openKernel } from '../../core/leader/open-kernel.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Leader } from '../../core/leader/leader.ts'
import { LEASE_MS } from '../../core/leader/lease.ts'
import type { SharedJournal } from '../../journal/shared-journal.ts'
import type { Position, StateView } from '../../core/kernel/kernel-state.ts'
import { type ComposedCentral, composeLeader } from './compose-central.ts'
import { closeAll, type Closers, type ComposeOptions } from './compose-options.ts'
import { followerControl } from './follower-control.ts'

/** A central that failed to start as leader makes no claim for this many leases, twice what the others need. */
const BACKOFF_LEASES = 10

export interface ReplicaOptions extends Omit<ComposeOptions, 'journal' | 'onDeposed'> {
  /** An open journal. The caller closes it after `close`. */
  readonly journal: SharedJournal
  /** The name that followers report when this central is the leader. */
  readonly name: string
  /** Must be the same for all centrals of a journal. Defaults to `LEASE_MS`. */
  readonly leaseMs?: number
  /**
   * Called when no leader follows `epoch`. If it returns false, this central waits for another lease timeout and calls
   * it again.
   */
  mayClaim?(epoch: number): boolean
  /** Called when the role changes. Undefined means that it is neither leader nor follower for now. */
  onRole?(role: ReplicaRole | undefined): void
  /**
   * Called on a fatal error, when the journal is corrupt or folds to a state other than the recorded one. The caller
   * should then stop it.
   */
  onFailed?(cause: unknown): void
}

export type ReplicaRole = 'follows' | 'leads'

/**
 * Runs one of several centrals on a shared journal. It starts as a follower. If there is no leader, it claims the next
 * epoch with a compare-and-swap append at its folded sequence number. The journal accepts one claim, and the losers
 * continue to follow.
 *
 * A deposed leader closes everything, discards its state, folds the journal again and follows. A leader that hands
 * over retains its state, because no other central has written yet.
 */
export class Replica {
  readonly #options: ReplicaOptions
  readonly #leaseMs: number
  readonly #ended: Promise<void>
  #role: ReplicaRole | undefined
  #control: Control | undefined
  /** Reads from the last fold. That state was durable, so it may be served until a newer one exists. */
  #reads: Control | undefined
  #composed: ComposedCentral | undefined
  #follower: Follower | undefined
  #isClosing = false
  #isHandingOver = false
  #failed: { readonly reason: string; readonly untilMs: number } | undefined
  /** The latest claim, including the term that followed it. */
  #contending: Promise<unknown> = Promise.resolve()
  /** Interrupts the current term or wait. */
  #interrupt: () => void = () => {}

  constructor(options: ReplicaOptions) {
    this.#options = options
    this.#leaseMs = options.leaseMs ?? LEASE_MS
    this.#ended = this.#run()
  }

  /** Undefined while it folds the journal, and between roles. */
  get role(): ReplicaRole | undefined {
    return this.#role
  }

  /**
   * Serves writes only as leader. Always serves reads, from the last folded state while between roles. Undefined until
   * the first fold.
   */
  get control(): Control | undefined {
    return this.#control ?? this.#reads
  }

  /** The central's components while it is the leader. */
  get composed(): ComposedCentral | undefined {
    return this.#composed
  }

  /** Notifies listeners of each record that it folds in its current role. */
  get folds(): Pick<Leader, 'onFolded'> | undefined {
    return this.#composed?.leader ?? this.#follower
  }

  /** The folded position, while it has a role. */
  get position(): Position | undefined {
    return this.#role === undefined ? undefined : this.#follower?.position
  }

  /** The folded state, while it has a role. */
  get view(): StateView | undefined {
    return this.#role === undefined ? undefined : this.#follower?.view
  }

  /** Why it failed to start as leader. Set while it backs off for that reason. */
  get unable(): string | undefined {
    const failed = this.#failed
    return failed !== undefined && this.#options.clock.monotonicMs() < failed.untilMs
      ? failed.reason
      : undefined
  }

  /**
   * If it is the leader, finishes pending work and signals the others to claim immediately. It then follows, and
   * claims again only if none of them does.
   */
  async stepDown(): Promise<void> {
    this.#interrupt()
    await this.#contending
  }

  /** Like `stepDown`, but never claims again, so that a later `close` causes no failover. */
  handOver(): Promise<void> {
    this.#isHandingOver = true
    return this.stepDown()
  }

  /** Also hands over if it has not done so yet. */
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
        kept = await this.#followAndLead(kept ?? (await openKernel(this.#options.registry, journal, logger)))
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

  /**
   * Follows, and leads at most once. Returns the folded state to continue from, or undefined to fold the journal
   * again.
   */
  async #followAndLead(opened: OpenedKernel): Promise<OpenedKernel | undefined> {
    const { logger } = this.#options
    const { kernel } = opened
    // An empty state may come from a lagging replica, so it is checked only before a claim.
    if (kernel.state.get(CLUSTER) !== undefined) this.#options.checkCluster?.(kernel.state)
    const follower = new Follower({ ...this.#options, kernel, leaseMs: this.#leaseMs })
    this.#follower = follower
    const control = followerControl(follower, kernel, this.#options)
    this.#reads = control
    while (!this.#isClosing) {
      this.#enter('follows', control)
      const isEligible = (): boolean => !this.#isHandingOver && this.unable === undefined
      // A takeover does not wait for the lease. The current leader is in recovery mode, and the claim deposes it.
      const takesOver = this.#options.arrival?.role === 'take-over' && isEligible()
      if (!takesOver) await follower.followUntilLeaderless()
      const { epoch, seq } = kernel.position
      if (!takesOver && (!isEligible() || this.#options.mayClaim?.(epoch) === false)) continue
      this.#options.checkCluster?.(kernel.state)
      logger.info({ ...kernel.position }, 'no leader; claiming leadership')
      const contending = this.#contend(opened)
      this.#contending = contending
      const isHandedOver = await contending
      // The follower is paused, so a changed position means that this central was the leader. Unless it handed over,
      // fold again to see what the journal accepted.
      if (kernel.position.seq !== seq) return isHandedOver ? opened : undefined
      if (takesOver) return this.#wait().then(() => undefined)
    }
    return undefined
  }

  /** Claims leadership and leads until deposed or handing over. Returns true if it stepped down voluntarily. */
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
      if (!isDeposed && isOwnFault(cause)) this.#backOff(cause)
      else {
        isDeposed = true
        logger.warn({ err: cause }, 'could not become the leader')
      }
    } finally {
      // A deposed leader stops responding immediately. One that steps down finishes pending requests first.
      if (isDeposed) this.#leave()
      await closeAll(closers)
      this.#leave()
    }
    const { epoch, seq } = opened.kernel.position
    if (isDeposed || seq === seqBefore) return false
    logger.info({ epoch, seq }, 'stepping down as leader')
    // If this message is lost, the others wait as long as after a crash.
    await journal
      .sendHeartbeat(epoch, seq)
      .catch((cause: unknown) => logger.debug({ err: cause }, 'could not announce the step-down'))
    return true
  }

  #backOff(cause: unknown): void {
    const { clock, logger } = this.#options
    const forMs = BACKOFF_LEASES * this.#leaseMs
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

/** A claim that lost to another central, or failed on an unreachable journal, is not this central's fault. */
function isOwnFault(cause: unknown): boolean {
  return !isKonorError(cause) || !/^KONOR_(JOURNAL|ENGINE)_/.test(cause.code)
}
