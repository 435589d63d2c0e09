import { isDeepStrictEqual } from 'node:util'
import { REQUEST_PROCESSES_MAX, type RequestCount } from '../../actors/domain/request-counts.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type RegressionRule, sameGeneration } from '../store/group-record.ts'
import type { GroupInput } from './group-input.ts'
import type { GroupState } from './group-state.ts'
import { IDLE_AFTER_MS, RegressionDetector, type WatchedChange } from './regression-detector.ts'
import { ruleAt } from './regression-rule.ts'

interface WatchedGroup {
  readonly state: GroupState
  dispatch(input: GroupInput): void
}

/** Runs a detector for each process name that has counted requests. The group stores and reports their status. */
export class RegressionWatch {
  readonly #host: WatchedGroup
  readonly #clock: Clock
  readonly #detectors = new Map<string, RegressionDetector>()

  constructor(host: WatchedGroup, clock: Clock) {
    this.#host = host
    this.#clock = clock
  }

  start(): void {
    for (const stored of this.#host.state.requests)
      this.#detectors.set(stored.process, new RegressionDetector(this.#clock.monotonicMs(), stored))
  }

  clear(): void {
    this.#detectors.clear()
    if (this.#host.state.requests.length > 0) this.#report()
  }

  follow(): void {
    const change = activeChange(this.#host.state)
    if (change !== undefined) for (const detector of this.#detectors.values()) detector.follow(change)
  }

  rollBack(revision: Revision): void {
    for (const detector of this.#detectors.values()) detector.rollBack(revision)
  }

  add(process: string, count: RequestCount): void {
    const detector = this.#detectors.get(process) ?? this.#open(process)
    detector?.add(count, this.#clock.monotonicMs())
  }

  judge(): void {
    const { state } = this.#host
    const nowMs = this.#clock.monotonicMs()
    const rule = currentRule(state, this.#clock.wallMs())
    const { baselines = [], supersededBaselines = [] } = state.desire?.afterCommit ?? {}
    if (rule !== undefined)
      for (const one of [...baselines, ...supersededBaselines])
        this.#detectors.get(one.process)?.inherit(one, rule)
    for (const detector of this.#detectors.values()) {
      detector.judge(nowMs, rule, this.#clock.wallMs())
      if (!state.isFromPeer && state.desire?.afterCommit?.soaking !== true) detector.expire(nowMs)
    }
    this.#report()
  }

  /** At the limit, a name that is no longer connected makes room. */
  #open(process: string): RegressionDetector | undefined {
    if (this.#detectors.size >= REQUEST_PROCESSES_MAX) {
      const connected = new Set([...this.#host.state.registrations.values()].map(one => one.process))
      const gone = [...this.#detectors.keys()].findLast(name => !connected.has(name))
      if (gone === undefined) return undefined
      this.#detectors.delete(gone)
    }
    this.#detectors.set(process, new RegressionDetector(this.#clock.monotonicMs()))
    this.follow()
    return this.#detectors.get(process)
  }

  #report(): void {
    const nowMs = this.#clock.monotonicMs()
    const known = this.#host.state.requests
    const processes = [...this.#detectors].map(([process, detector]) => {
      const status = { process, ...detector.status(nowMs) }
      if (!status.isIdle) return status
      const { idleSinceMs } = known.find(one => one.process === process) ?? {}
      return { ...status, idleSinceMs: idleSinceMs ?? Math.floor(this.#clock.wallMs()) - IDLE_AFTER_MS }
    })
    if (!isDeepStrictEqual(processes, known)) this.#host.dispatch({ type: 'REQUESTS_JUDGED', processes })
  }
}

/** Only central knows which revision changed the values, and whether its failures are intended. */
function activeChange({ desire, isFromPeer, record: { active } }: GroupState): WatchedChange | undefined {
  if (desire?.afterCommit === undefined || isFromPeer || active === null) return undefined
  const isCandidate = sameGeneration(active, desire.candidate)
  if (!isCandidate && !sameGeneration(active, desire.committed)) return undefined
  const { exempt, cleared, superseded = [] } = desire.afterCommit
  const { revision } = isCandidate ? active : desire.afterCommit
  return {
    revision,
    isExempt: exempt.includes(revision) && !superseded.includes(revision),
    cleared: cleared.filter(onset => !superseded.includes(onset)),
    superseded,
  }
}

/** A rollout judges its own candidate. But time on a candidate also counts toward the soaks of earlier changes. */
function currentRule(state: GroupState, wallMs: number): RegressionRule | undefined {
  const [terms, change] = [state.desire?.afterCommit, activeChange(state)]
  if (terms === undefined || change === undefined) return undefined
  if (!terms.soaking && change.revision !== terms.revision) return undefined
  return ruleAt(terms.soaking ? 0 : wallMs - terms.committedAtMs, terms.refusals === true)
}
