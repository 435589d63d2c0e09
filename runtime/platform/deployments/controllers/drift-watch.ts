import type { DeploymentContext } from '../../../../actors/deployment/context.ts'
import { deploymentStateAddress } from '../../../../actors/domain/addresses.ts'
import { shouldFollowOutputs } from '../dependencies.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { lastDriftCheckAtMs, driftCheckIntervalMs, nextDriftCheckAtMs } from '../drift-schedule.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Dispatcher } from './dispatcher.ts'
import { PREEMPTED, noRunnerText } from './previews.ts'
import { recordDriftCheck } from './record-drift-check.ts'

/** Cluster-wide rate limit. At most one drift check starts per interval, which is 43,200 a day. */
export const DRIFT_CHECK_GAP_MS = 2_000
/** How often the due drift checks are recomputed from the state. */
const SCHEDULE_REFRESH_MS = 10_000
/** Initial backoff after a failure. It doubles with each further failure, up to the offer's interval. */
export const RETRY_PAUSE_MS = 60_000
/**
 * How long a drift check waits for a runner before that is reported. Runners need time to reconnect after central
 * starts.
 */
export const RUNNER_GRACE_MS = 60_000
/** A drift check that is preempted this many times in a row counts as failed. */
const PREEMPTIONS_MAX = 5

interface WatchOptions {
  readonly leader: Leader
  readonly runners: Pick<Dispatcher, 'checkDrift' | 'driftCheckCapacity'>
  readonly clock: Clock
  readonly logger: Logger
}

/** A queue of due deployments for one runner, with the most overdue last. */
interface RunnerQueue {
  readonly paths: string[]
  /** Since when the queue has had no runner. */
  readonly noRunnerSinceMs: number | undefined
}

interface Backoff {
  readonly failures: number
  readonly preemptions: number
  readonly untilMs: number
  /** The backoff applies until the deployment's next recorded drift check. */
  readonly checkedAtMs: number
}

/**
 * Checks each deployment for drift once per offer interval and records the result. It starts no operations. The
 * schedule derives from the state, so a new leader loses only the backoff timers.
 */
export class DriftWatch {
  readonly #options: WatchOptions
  readonly #checking = new Set<string>()
  readonly #backoffs = new Map<string, Backoff>()
  readonly #unsubscribe: () => void
  /** In round-robin order. */
  #queues = new Map<string, RunnerQueue>()
  #readAtMs = -Infinity
  #cancelTick: CancelTimer | undefined
  #isStopped = false

  constructor(options: WatchOptions) {
    this.#options = options
    this.#unsubscribe = options.leader.onFolded(() => this.#arm())
    this.#arm()
  }

  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
    this.#cancelTick?.()
  }

  #arm(): void {
    const { leader, clock } = this.#options
    if (this.#isStopped || leader.view.count('stack') === 0) return
    this.#cancelTick ??= clock.startTimer(DRIFT_CHECK_GAP_MS, () => {
      this.#cancelTick = undefined
      this.#arm()
      if (clock.monotonicMs() - this.#readAtMs >= SCHEDULE_REFRESH_MS) this.#refreshSchedule()
      this.#startNextCheck()
    })
  }

  #refreshSchedule(): void {
    const { leader, clock } = this.#options
    this.#readAtMs = clock.monotonicMs()
    for (const [path, backoff] of this.#backoffs) {
      const stack = contextAt(leader.view, deploymentStateAddress(path))
      if (stack === undefined || lastDriftCheckAtMs(stack) !== backoff.checkedAtMs)
        this.#backoffs.delete(path)
    }
    const due = leader.view.list('stack').flatMap(record => {
      const stack = contextOf(record)
      const lateMs = this.#lateMs(stack)
      return lateMs >= 0 ? [{ stack, lateMs }] : []
    })
    const byLane = new Map<string, string[]>([...this.#queues.keys()].map(key => [key, []]))
    for (const { stack } of due.sort((one, other) => one.lateMs - other.lateMs)) {
      const key = `${stack.runner?.node} ${stack.applied?.engine} ${stack.applied?.runners}`
      if (byLane.get(key)?.push(stack.path) === undefined) byLane.set(key, [stack.path])
    }
    const lanes = [...byLane].filter(([, paths]) => paths.length > 0)
    this.#queues = new Map(
      lanes.map(([key, paths]) => [key, { paths, noRunnerSinceMs: this.#queues.get(key)?.noRunnerSinceMs }]),
    )
  }

  /** Returns how long the drift check is overdue, or a negative number if it is not due. */
  #lateMs(stack: DeploymentContext): number {
    const { leader, clock } = this.#options
    const dueAtMs = nextDriftCheckAtMs(leader.view, stack)
    // A deployment with a changed input gets its drift check before that change.
    if (dueAtMs === undefined || this.#checking.has(stack.path) || shouldFollowOutputs(leader.view, stack))
      return -1
    const pausedUntilMs = this.#backoffs.get(stack.path)?.untilMs ?? -Infinity
    return Math.min(clock.wallMs() - dueAtMs, clock.monotonicMs() - pausedUntilMs)
  }

  /** Starts at most one drift check, and reports at most one deployment that has no runner. */
  #startNextCheck(): void {
    const { runners, clock } = this.#options
    let [hasStarted, hasReported] = [false, false]
    for (const [key, { paths, noRunnerSinceMs }] of Array.from(this.#queues)) {
      const stack = this.#firstDue(paths)
      const capacity = stack && runners.driftCheckCapacity(stack)
      const sinceMs = capacity === 'no-runner' ? (noRunnerSinceMs ?? clock.monotonicMs()) : undefined
      if (stack !== undefined && capacity === 'free' && !hasStarted) {
        hasStarted = true
        paths.pop()
        this.#queues.delete(key)
        this.#run(stack, () => this.#check(stack))
      } else if (!hasReported && sinceMs !== undefined && clock.monotonicMs() - sinceMs >= RUNNER_GRACE_MS)
        hasReported = this.#reportNoRunner(paths)
      if (stack !== undefined) this.#queues.set(key, { paths, noRunnerSinceMs: sinceMs })
    }
  }

  #firstDue(paths: string[]): DeploymentContext | undefined {
    for (let path = paths.at(-1); path !== undefined; path = paths.at(-1)) {
      const stack = contextAt(this.#options.leader.view, deploymentStateAddress(path))
      if (stack !== undefined && this.#lateMs(stack) >= 0) return stack
      paths.pop()
    }
    return undefined
  }

  /** The deployments stay due without backoff, so their checks start as soon as a runner reconnects. */
  #reportNoRunner(paths: readonly string[]): boolean {
    const { leader } = this.#options
    for (const path of paths.toReversed()) {
      const stack = contextAt(leader.view, deploymentStateAddress(path))
      const why = stack?.applied && noRunnerText(this.#options.leader.view, stack.path, stack.applied)
      if (!why || stack.unlooked?.why === why || this.#lateMs(stack) < 0) continue
      this.#run(stack, () => recordDriftCheck(leader, stack, why))
      return true
    }
    return false
  }

  async #check(stack: DeploymentContext): Promise<void> {
    const { leader, runners } = this.#options
    const result = await runners.checkDrift(stack, 'daily').catch((thrown: Error) => thrown.message)
    if (this.#isStopped) return
    if (result === PREEMPTED) {
      if (this.#backOff(stack, 'preemptions') < PREEMPTIONS_MAX) return
    } else if (typeof result === 'string' || result.is !== 'planned') this.#backOff(stack, 'failures')
    await recordDriftCheck(leader, stack, result)
  }

  #run(stack: DeploymentContext, work: () => Promise<unknown>): void {
    const { path } = stack
    this.#checking.add(path)
    void work()
      .catch((err: unknown) => {
        this.#backOff(stack, 'failures')
        if (!this.#isStopped) this.#options.logger.warn({ err, path }, 'could not record a drift check')
      })
      .finally(() => this.#checking.delete(path))
  }

  /** Delays the deployment's drift checks. Returns the number of consecutive occurrences. */
  #backOff(stack: DeploymentContext, what: 'failures' | 'preemptions'): number {
    const { leader, clock } = this.#options
    const { failures = 0, preemptions = 0 } = this.#backoffs.get(stack.path) ?? {}
    const counts =
      what === 'failures'
        ? { failures: failures + 1, preemptions: 0 }
        : { failures, preemptions: preemptions + 1 }
    const pauseMs = Math.min(
      RETRY_PAUSE_MS * 2 ** failures,
      driftCheckIntervalMs(leader.view, stack.declared.spec.uses) ?? 0,
    )
    this.#backoffs.set(stack.path, {
      ...counts,
      untilMs: clock.monotonicMs() + pauseMs,
      checkedAtMs: lastDriftCheckAtMs(stack),
    })
    return counts[what]
  }
}
