// Finds a process that has lost its traffic. Its failure rate then proves nothing.

import {
  type RequestCount,
  REQUEST_SLOTS_MAX,
  successesOf,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import { isEnoughToJudge } from '../../../../actors/domain/traffic.ts'
import {
  HALF_MINUTE,
  intervalsOf,
  isShared,
  isWorseThan,
  last,
  MINUTE,
  paceOf,
  type ProcessEvidence,
  PROOF,
  referencesOf,
  type Slots,
  TEN_SECONDS,
} from './process-evidence.ts'

/** Requests have stopped if they fall below this share of the earlier traffic. */
const STOPPED_SHARE = 0.1
/** A load balancer typically ejects a node after three failures. */
const BURST = { z: PROOF.z, failures: 3 }
/** A pace is measured over the time in which this many successes are expected. */
const PACE_SUCCESSES_MIN = 6
/** The share of their pace that the other nodes must keep. They usually gain the traffic of an ejected node. */
const KEPT_SHARE = 0.75

/**
 * One batch of requests predicts no further ones, so a process was busy only if it had three busy intervals.
 * A burst can last that long. It has merely ended if the other nodes' traffic has ended too.
 * The end of a crawler is no stop, so the requests that were not refused must have stopped too.
 */
export function haveStopped({ recent, baseline, elsewhere, isBursty, slotCount }: ProcessEvidence): boolean {
  return [TEN_SECONDS, HALF_MINUTE, MINUTE].some(longest => {
    const window = Math.max(1, Math.min(longest, slotCount))
    const whole = baseline.slice(0, Math.min(3, Math.floor(baseline.length / window)) * window)
    const intervals = intervalsOf(whole, window)
    const before = Math.min(...intervals.map(({ total }) => total))
    if (whole.length === 0 || !isEnoughToJudge(before)) return false
    const others = elsewhere.slice(0, window).reduce((sum, total) => sum + total, 0)
    const hasBurstEnded = isBursty && elsewhere.length > 0 && others < before * STOPPED_SHARE
    const now = last(recent, window)
    const isStillServing = servedOf(now) > Math.min(...intervals.map(servedOf)) * STOPPED_SHARE
    return now.total < before * STOPPED_SHARE && !isStillServing && !hasBurstEnded
  })
}

function servedOf({ total, refused = 0 }: RequestCount): number {
  return total - refused
}

export interface Ejection {
  /** The number of slots since the failures began. */
  readonly age: number
  /** The successes per slot before that. */
  readonly pace: number
}

/** Finds clear failures after which the successes have not regained half their pace. */
export function ejectionOf(process: ProcessEvidence): Ejection | undefined {
  const { recent, baseline, slotCount } = process
  // An older baseline does not predict the present amount of traffic.
  const history = slotCount <= REQUEST_SLOTS_MAX ? [...recent, ...baseline] : recent
  for (let age = recent.length; age > 0; age--) {
    if (recent[age - 1]?.failed === 0) continue
    const before = history.slice(age)
    if (before.length < TEN_SECONDS || successesOf(sumOfRequests(before)) < PACE_SUCCESSES_MIN) continue
    const pace = Math.min(paceOf(before), paceOf(before.slice(0, MINUTE)))
    if (hasRegained(recent.slice(0, age - 1), pace) || isShared(process, age)) continue
    const [since, references] = [recent.slice(0, age), referencesOf(process, age)]
    if (since.some((_, end) => isWorseThan(references, sumOfRequests(since.slice(end)), BURST)))
      return { age, pace }
  }
  return undefined
}

export function hasRegained(slots: Slots, pace: number): boolean {
  const window = Math.min(MINUTE, Math.max(TEN_SECONDS, Math.ceil(PACE_SUCCESSES_MIN / pace)))
  return (
    pace === 0 || slots.some((_, start) => 2 * successesOf(last(slots.slice(start), window)) >= pace * window)
  )
}

export function haveOthersKeptPace({ controls }: ProcessEvidence, { age }: Ejection): boolean {
  const [since, before] = [controls.slice(0, age), controls.slice(age, age + MINUTE)]
  return (
    before.length >= TEN_SECONDS &&
    successesOf(sumOfRequests(since)) >= PACE_SUCCESSES_MIN &&
    paceOf(since) >= KEPT_SHARE * paceOf(before)
  )
}
