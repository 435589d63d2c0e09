/*
 * Flags one process name that stays clearly worse than before a change:
 *
 *     revision 7 activates        the recent intervals become the baseline
 *     an interval is bad          a streak starts with onset 7. A good interval would end it
 *     the streak lasts 30 s       the process is flagged
 *     revision 8 activates        the flag, its onset and the baseline stay
 *     requests stop               the flag stays, because a load balancer may have ejected the process
 *     requests succeed for 15 s   the flag clears
 *
 * An urgent change's flag is set aside at the next ordinary change, so that a further rise gets a flag of its own.
 * An interval stays open until it has some requests. An idle process therefore keeps the baseline of its last traffic.
 */
import { usualCountOf } from '../../actors/domain/compare-rates.ts'
import { NO_PACE, type RequestPace, requestPaceOf } from '../../actors/domain/refusals.ts'
import {
  failureRateOf,
  type FlagBaseline,
  NO_REQUESTS,
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  type RequestCount,
  successesOf,
  sumOfRequests,
} from '../../actors/domain/request-counts.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import type { Regression, RegressionRule, StoredRequests } from '../store/group-record.ts'
import { PaceTracker } from './pace-tracker.ts'
import {
  DAY_MS,
  doRefusalsHalve,
  hasMoreFailures,
  hasMoreRefusals,
  isFailing,
  isProven,
  isStillBad,
  PROOF_Z,
} from './regression-rule.ts'

const INTERVAL_REQUESTS_MIN = 5
/** This many good intervals in a row replace a baseline in which most requests failed. */
const REPAIRED_INTERVALS = 6
/** A longer gap between requests does not lower their pace. Staging may serve only its tests. */
const PACE_GAP_MS_MAX = 600_000
export const IDLE_AFTER_MS = 3_600_000
/** Each relapse on one change doubles the time to recover, because central journals every change of a flag. */
const RECOVERY_MS_MIN = 15_000
const RECOVERY_MS_MAX = 600_000

/** The change that a process runs, and how it is judged. */
export interface WatchedChange {
  readonly revision: Revision
  /** Its failures are intended. */
  readonly isExempt: boolean
  /** The onsets whose flags no longer apply. */
  readonly cleared: readonly Revision[]
  /** The onsets whose flags are set aside. */
  readonly superseded?: readonly Revision[]
}

interface Reference extends Omit<WatchedChange, 'cleared' | 'superseded'> {
  readonly baseline: RequestCount
  /** The pace at the activation, with which a restarted agent begins. */
  readonly pace: RequestPace
  /** The intervals from which the next baseline is taken, newest first. */
  readonly recent: readonly RequestCount[]
  /** The number of intervals that this revision has added to them. */
  readonly served: number
}

interface Period {
  readonly count: RequestCount
  readonly sinceMs: number
}

interface TimedPeriod extends Period {
  /** The sum of the gaps before its requests. */
  readonly durationMs: number
}

interface Interval extends TimedPeriod {
  /** The times of the first and the last answer that did not succeed. */
  readonly firstMs: number
  readonly lastMs: number
}

interface Streak extends Regression, Period {
  /** The part of `count` that the onset's revision served. */
  readonly atOnset: RequestCount
}

/** All times are monotonic. */
export class RegressionDetector {
  #reference: Reference
  /** What a rollback restores. */
  #previous: Reference
  #open: Interval | undefined
  #pace: PaceTracker
  #streak: Streak | undefined
  #flag: Regression | undefined
  #urgentFlag: Regression | undefined
  /** Applies to `#flag`, or else to `#urgentFlag`. */
  #recovery: TimedPeriod | undefined
  #recoveryMs = RECOVERY_MS_MIN
  #servedMs: number
  /** The revision of its first requests. It is 0 if they are older than this agent, or if it inherited a baseline. */
  #firstRevision: Revision | undefined

  constructor(nowMs: number, stored?: StoredRequests) {
    const { revision = 0, baseline = NO_REQUESTS, pace = NO_PACE, flag, urgentFlag, isIdle } = stored ?? {}
    this.#reference = { revision, isExempt: false, served: 0, baseline, pace, recent: intervalsOf(baseline) }
    this.#previous = this.#reference
    this.#pace = new PaceTracker(flag?.pace ?? pace)
    this.#flag = flag
    this.#urgentFlag = urgentFlag
    this.#firstRevision = baseline.total > 0 ? 0 : undefined
    this.#servedMs = isIdle ? nowMs - IDLE_AFTER_MS : nowMs
  }

  status(nowMs: number): Omit<StoredRequests, 'process'> {
    const { revision, baseline, pace } = this.#reference
    const isIdle = nowMs - this.#servedMs >= IDLE_AFTER_MS
    return {
      revision,
      baseline,
      ...(pace.durationMs > 0 && { pace }),
      isIdle,
      ...(this.#flag && { flag: this.#flag }),
      ...(this.#urgentFlag && { urgentFlag: this.#urgentFlag }),
    }
  }

  follow({ revision, isExempt, cleared, superseded = [] }: WatchedChange): void {
    if (this.#flag !== undefined && superseded.includes(this.#flag.onset)) this.#setAside(this.#flag)
    const worse = this.#flag ?? this.#streak
    // These failures have another cause than the group's last change, so the next one is compared with them.
    if (worse?.rule.isLate && revision !== this.#reference.revision) {
      this.#reference = { ...this.#reference, recent: [worse.count] }
      this.#clear()
    }
    const before = this.#reference
    if (revision !== before.revision) {
      this.#previous = before
      this.#reference = {
        ...before,
        revision,
        isExempt,
        served: 0,
        baseline: usualCountOf(before.recent, PROOF_Z),
        pace: this.#pace.usual,
      }
      this.#recoveryMs = RECOVERY_MS_MIN
    }
    // The next change is compared with the intended failures.
    if (isExempt && (!before.isExempt || revision !== before.revision)) {
      const recent = this.#reference.recent.slice(0, this.#reference.served)
      this.#reference = { ...this.#reference, isExempt, ...(this.#flag === undefined && { recent }) }
      this.#streak = undefined
    }
    if (this.#urgentFlag !== undefined && cleared.includes(this.#urgentFlag.onset)) {
      if (!isExempt && this.#flag === undefined) this.#keepBaseline(this.#urgentFlag)
      this.#urgentFlag = this.#recovery = undefined
    }
    if (this.#flag === undefined || !cleared.includes(this.#flag.onset)) return
    if (isExempt) this.#reference = { ...this.#reference, recent: [this.#flag.count] }
    this.#clear()
  }

  /**
   * Adopts the baseline of another node's flag, unless this process served requests before that flag's onset. Its own
   * baseline would already have the failures. If the next intervals are bad, they have that onset.
   */
  inherit({ onset, count: baseline }: FlagBaseline, rule: RegressionRule): void {
    const hasOwn = this.#reference.baseline.total > 0 && (this.#firstRevision ?? 0) < onset
    if (hasOwn || (this.#flag ?? this.#urgentFlag) !== undefined) return
    this.#firstRevision = 0
    const { count = NO_REQUESTS, sinceMs = Infinity } = this.#streak ?? {}
    this.#streak = { onset, baseline, rule, count, atOnset: count, sinceMs }
    this.#keepBaseline(this.#streak)
  }

  /** Discards the requests of a candidate, and the suspicion that began on it. */
  rollBack(revision: Revision): void {
    if (revision !== this.#reference.revision) return
    this.#reference = this.#previous
    this.#open = undefined
    if ((this.#flag ?? this.#streak)?.onset === revision) this.#clear()
    else if (this.#flag !== undefined) this.#keepBaseline(this.#flag)
  }

  add(count: RequestCount, nowMs: number): void {
    const open = this.#open ?? {
      count: NO_REQUESTS,
      sinceMs: nowMs,
      durationMs: 0,
      firstMs: Infinity,
      lastMs: -Infinity,
    }
    const times = successesOf(count) < count.total && {
      firstMs: Math.min(open.firstMs, nowMs),
      lastMs: nowMs,
    }
    const gapMs = nowMs - this.#servedMs
    const durationMs = open.durationMs + (gapMs > PACE_GAP_MS_MAX ? 0 : gapMs)
    this.#open = { ...open, ...times, durationMs, count: sumOfRequests([open.count, count]) }
    this.#servedMs = nowMs
    this.#firstRevision ??= this.#reference.revision
  }

  /** @param rule Undefined if no new streak may start. */
  judge(nowMs: number, rule: RegressionRule | undefined, wallMs = nowMs): void {
    const open = this.#open
    const flag = this.#flag ?? this.#urgentFlag
    if (open && nowMs - open.sinceMs >= REQUEST_SLOT_MS && open.count.total >= INTERVAL_REQUESTS_MIN) {
      this.#open = undefined
      if (flag !== undefined) this.#extendRecovery(open, flag)
      if (this.#flag === undefined) this.#extendStreak(open, rule, wallMs - nowMs)
      if (flag === undefined) this.#dropFailingBaseline()
    }
    if (flag === undefined || this.#recovery === undefined) return
    const { count, sinceMs } = this.#recovery
    // A few successes do not disprove rare failures.
    const isBetter = count.total >= flag.count.total || isProven(flag.count, count, flag.rule)
    if (!isBetter || nowMs - sinceMs < this.#recoveryMs) return
    this.#recoveryMs = Math.min(2 * this.#recoveryMs, RECOVERY_MS_MAX)
    if (flag === this.#urgentFlag) {
      this.#keepBaseline(flag)
      this.#urgentFlag = undefined
    }
    this.#clear()
  }

  /** Clears the flag of a process that has served nothing for a day. */
  expire(nowMs: number): void {
    if (nowMs - this.#servedMs < DAY_MS) return
    this.#urgentFlag = undefined
    this.#clear()
  }

  /** The failures become the baseline, also after a rollback. Only the baseline from before them ends the flag. */
  #setAside(flag: Regression): void {
    const { baseline, pace = NO_PACE } = this.#urgentFlag ?? flag
    if (!flag.rule.isLate) this.#urgentFlag = { ...flag, baseline, pace }
    const usual = { baseline: flag.count, recent: [flag.count] }
    this.#reference = { ...this.#reference, ...usual }
    this.#previous = { ...this.#previous, ...usual }
    this.#clear()
  }

  #extendStreak(
    { count, durationMs, firstMs, lastMs }: Interval,
    rule: RegressionRule | undefined,
    wallOffsetMs: number,
  ): void {
    const { revision, baseline, recent, served, isExempt } = this.#reference
    this.#reference = {
      ...this.#reference,
      served: served + 1,
      recent: [count, ...recent].slice(0, REQUEST_SLOTS_MAX),
    }
    // An outage must not become the usual pace, because its fix may refuse the same requests.
    if (failureRateOf(count) <= 0.5)
      this.#pace.add(
        requestPaceOf(count, durationMs),
        doRefusalsHalve(count, (this.#streak ?? this.#reference).baseline),
      )
    const isBad = (reference: RequestCount, by: RegressionRule): boolean =>
      isFailing(count, reference, by) || (by.refusals && this.#pace.isSuspect)
    const known = this.#streak
    const streak =
      known && isBad(known.baseline, known.rule) ? continued(known, count, firstMs, revision) : undefined
    this.#streak = streak
    if (streak === undefined) {
      if (rule !== undefined && !isExempt && isBad(baseline, rule))
        this.#streak = { onset: revision, baseline, rule, count, atOnset: count, sinceMs: firstMs }
      return
    }
    const { sinceMs, atOnset: _, ...flag } = streak
    if (lastMs - sinceMs < flag.rule.lastsMs) return
    const { refusals, failures } = flag.rule
    const isRefusing = refusals && this.#pace.isProven && hasMoreRefusals(flag.count, flag.baseline, failures)
    if (!isRefusing && !hasMoreFailures(flag.count, flag.baseline, failures)) return
    const beganAtMs = Math.floor(sinceMs + wallOffsetMs)
    this.#flag = { ...flag, beganAtMs, pace: this.#pace.usual, ...(isRefusing && { isRefusing }) }
    this.#recovery = undefined
    this.#keepBaseline(this.#flag)
  }

  /** Nothing is clearly worse than a maintenance page or an outage, so such a baseline would hide the next outage. */
  #dropFailingBaseline(): void {
    const { baseline, recent, served } = this.#reference
    if (served < REPAIRED_INTERVALS || failureRateOf(baseline) <= 0.5) return
    const latest = recent.slice(0, REPAIRED_INTERVALS)
    if (latest.some(one => 2 * failureRateOf(one) > failureRateOf(baseline))) return
    this.#reference = { ...this.#reference, baseline: sumOfRequests(latest), recent: latest }
  }

  #extendRecovery(interval: Interval, flag: Regression): void {
    const count = sumOfRequests([this.#recovery?.count ?? NO_REQUESTS, interval.count])
    const { sinceMs } = this.#recovery ?? interval
    const durationMs = (this.#recovery?.durationMs ?? 0) + interval.durationMs
    this.#recovery = isStillBad(count, durationMs, flag) ? undefined : { count, sinceMs, durationMs }
  }

  /** An inherited baseline has no pace. Another node has shown that its refusals are harmful. */
  #keepBaseline({ baseline, pace = NO_PACE }: Regression): void {
    this.#reference = { ...this.#reference, baseline, pace, recent: intervalsOf(baseline) }
    this.#pace = new PaceTracker(pace)
  }

  #clear(): void {
    this.#flag = this.#streak = this.#recovery = this.#open = undefined
  }
}

/** A much worse interval on a later revision ends the streak, so that stray failures do not date an outage. */
function continued(
  streak: Streak,
  interval: RequestCount,
  firstMs: number,
  revision: Revision,
): Streak | undefined {
  const count = sumOfRequests([streak.count, interval])
  if (streak.count.total === 0) return { ...streak, count, atOnset: count, sinceMs: firstMs }
  if (revision === streak.onset) return { ...streak, count, atOnset: count }
  return isProven(interval, streak.atOnset, streak.rule) ? undefined : { ...streak, count }
}

function intervalsOf(baseline: RequestCount): readonly RequestCount[] {
  return baseline.total === 0 ? [] : [baseline]
}
