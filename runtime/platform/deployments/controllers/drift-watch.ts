import type { StackContext } from '../../../../actors/stack/context.ts'
import { stackAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isDue } from '../dependencies.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import { lookedAtMs, lookEveryMs, nextLookAtMs } from '../looks.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { CancelTimer, Clock } from '../../../lib/ports/clock.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Dispatcher } from './dispatcher.ts'
import { GAVE_WAY, noRunnerText } from './previews.ts'
import { recordLook } from './record-look.ts'

/** In the whole cluster one look begins in this time, however many are overdue: 43,200 a day. */
export const LOOK_GAP_MS = 2_000
/** How often the state is asked which looks are due. */
const TIMETABLE_MS = 10_000
/** After a failure; it doubles with each further one, up to the period of the offer. */
export const RETRY_PAUSE_MS = 60_000
/** How long a look waits for a runner before that is said. After a start of central, runners need a moment to link. */
export const RUNNER_GRACE_MS = 60_000
/** A look that has given way so often in a row is said to have failed. */
export const GIVEN_WAY_MAX = 5

interface WatchOptions {
  readonly leader: Leader
  readonly runners: Pick<Dispatcher, 'look' | 'roomToLook'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Deployments whose looks are due and go to the same runner, the longest due last. */
interface Lane {
  readonly paths: string[]
  /** Since when they have no runner. */
  readonly aloneSinceMs: number | undefined
}

interface Setback {
  readonly failures: number
  readonly givenWay: number
  readonly untilMs: number
  /** It holds as long as the deployment has not been looked at since. */
  readonly lookedAtMs: number
}

/**
 * Looks at each deployment once in the period of its offer, and records what it finds. It orders nothing. The timetable
 * follows from the state; a new leader only forgets the pauses after failures.
 */
export class DriftWatch {
  readonly #options: WatchOptions
  readonly #looking = new Set<string>()
  readonly #setbacks = new Map<string, Setback>()
  readonly #unsubscribe: () => void
  /** In the order of their turns. */
  #lanes = new Map<string, Lane>()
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
    this.#cancelTick ??= clock.startTimer(LOOK_GAP_MS, () => {
      this.#cancelTick = undefined
      this.#arm()
      if (clock.monotonicMs() - this.#readAtMs >= TIMETABLE_MS) this.#readTimetable()
      this.#takeTurn()
    })
  }

  #readTimetable(): void {
    const { leader, clock } = this.#options
    this.#readAtMs = clock.monotonicMs()
    for (const [path, setback] of this.#setbacks) {
      const stack = contextAt(leader.view, stackAddress(path))
      if (stack === undefined || lookedAtMs(stack) !== setback.lookedAtMs) this.#setbacks.delete(path)
    }
    const due = leader.view.list('stack').flatMap(record => {
      const stack = contextOf(record)
      const lateMs = this.#lateMs(stack)
      return lateMs >= 0 ? [{ stack, lateMs }] : []
    })
    const byLane = new Map<string, string[]>([...this.#lanes.keys()].map(key => [key, []]))
    for (const { stack } of due.sort((one, other) => one.lateMs - other.lateMs)) {
      const key = `${stack.runner?.node} ${stack.applied?.engine} ${stack.applied?.runners}`
      if (byLane.get(key)?.push(stack.path) === undefined) byLane.set(key, [stack.path])
    }
    const lanes = [...byLane].filter(([, paths]) => paths.length > 0)
    this.#lanes = new Map(
      lanes.map(([key, paths]) => [key, { paths, aloneSinceMs: this.#lanes.get(key)?.aloneSinceMs }]),
    )
  }

  /** For how long its look has been due; below 0 where it is not. */
  #lateMs(stack: StackContext): number {
    const { leader, clock } = this.#options
    const dueAtMs = nextLookAtMs(leader.view, stack)
    // One that follows a changed output is looked at for that.
    if (dueAtMs === undefined || this.#looking.has(stack.path) || isDue(leader.view, stack)) return -1
    const pausedUntilMs = this.#setbacks.get(stack.path)?.untilMs ?? -Infinity
    return Math.min(clock.wallMs() - dueAtMs, clock.monotonicMs() - pausedUntilMs)
  }

  /** Begins one look, and says of one deployment that it has no runner. */
  #takeTurn(): void {
    const { runners, clock } = this.#options
    let [hasBegun, hasSaid] = [false, false]
    for (const [key, { paths, aloneSinceMs }] of Array.from(this.#lanes)) {
      const stack = this.#firstDue(paths)
      const room = stack && runners.roomToLook(stack)
      const sinceMs = room === 'no-runner' ? (aloneSinceMs ?? clock.monotonicMs()) : undefined
      if (stack !== undefined && room === 'free' && !hasBegun) {
        hasBegun = true
        paths.pop()
        this.#lanes.delete(key)
        this.#run(stack, () => this.#look(stack))
      } else if (!hasSaid && sinceMs !== undefined && clock.monotonicMs() - sinceMs >= RUNNER_GRACE_MS)
        hasSaid = this.#sayAlone(paths)
      if (stack !== undefined) this.#lanes.set(key, { paths, aloneSinceMs: sinceMs })
    }
  }

  #firstDue(paths: string[]): StackContext | undefined {
    for (let path = paths.at(-1); path !== undefined; path = paths.at(-1)) {
      const stack = contextAt(this.#options.leader.view, stackAddress(path))
      if (stack !== undefined && this.#lateMs(stack) >= 0) return stack
      paths.pop()
    }
    return undefined
  }

  /** They stay due without a pause: their looks begin when a runner is back. */
  #sayAlone(paths: readonly string[]): boolean {
    const { leader } = this.#options
    for (const path of paths.toReversed()) {
      const stack = contextAt(leader.view, stackAddress(path))
      const why = stack?.applied && noRunnerText(this.#options.leader.view, stack.path, stack.applied)
      if (!why || stack.unlooked?.why === why || this.#lateMs(stack) < 0) continue
      this.#run(stack, () => recordLook(leader, stack, why))
      return true
    }
    return false
  }

  async #look(stack: StackContext): Promise<void> {
    const { leader, runners } = this.#options
    const result = await runners.look(stack, 'daily').catch((thrown: Error) => thrown.message)
    if (this.#isStopped) return
    if (result === GAVE_WAY) {
      if (this.#setBack(stack, 'givenWay') < GIVEN_WAY_MAX) return
    } else if (typeof result === 'string' || result.is !== 'planned') this.#setBack(stack, 'failures')
    await recordLook(leader, stack, result)
  }

  #run(stack: StackContext, work: () => Promise<unknown>): void {
    const { path } = stack
    this.#looking.add(path)
    void work()
      .catch((err: unknown) => {
        this.#setBack(stack, 'failures')
        if (!this.#isStopped) this.#options.logger.warn({ err, path }, 'could not record a drift check')
      })
      .finally(() => this.#looking.delete(path))
  }

  /** Pauses its looks, and answers how often this has happened in a row. */
  #setBack(stack: StackContext, what: 'failures' | 'givenWay'): number {
    const { leader, clock } = this.#options
    const { failures = 0, givenWay = 0 } = this.#setbacks.get(stack.path) ?? {}
    const counts =
      what === 'failures' ? { failures: failures + 1, givenWay: 0 } : { failures, givenWay: givenWay + 1 }
    const pauseMs = Math.min(
      RETRY_PAUSE_MS * 2 ** failures,
      lookEveryMs(leader.view, stack.declared.spec.uses) ?? 0,
    )
    this.#setbacks.set(stack.path, {
      ...counts,
      untilMs: clock.monotonicMs() + pauseMs,
      lookedAtMs: lookedAtMs(stack),
    })
    return counts[what]
  }
}
