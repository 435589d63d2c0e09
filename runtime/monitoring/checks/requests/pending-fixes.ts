/*
 * Pages when a rollout is the fix for an outage that continues during its bakes. For example, a database's password
 * was changed, and only the first wave has the new one. Over the same 30 s or more, for one process name:
 *
 *     nodes with the change       five successes, and at most a tenth of failures
 *     nodes without the change    ten failures, which outnumber the successes in all, and on most of these nodes
 *
 * Refusals count on neither side. The evidence comes from the polls that judge the rollout.
 */
import { alertAddress, groupAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { type RequestCount, successesOf } from '../../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../../actors/domain/request-reports.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { contextOf, isInState, liveContexts } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { lastChange } from '../../../core/leader/suspected-change.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import type { Condition, Finding } from '../../health/watch-conditions.ts'
import type { NodeAnswer } from './judge-requests.ts'
import {
  evidenceOf,
  HALF_MINUTE,
  last,
  type ProcessEvidence,
  type Slots,
  WINDOWS,
} from './process-evidence.ts'

const KIND = 'pending-fix'
const FAILURES_MIN = 10
const SUCCESSES_MIN = 5
const FAILED_SHARE_MAX = 0.1

/** The requests of one process name on both sides. */
interface Contrast {
  readonly process: string
  readonly changed: RequestCount
  readonly unchanged: RequestCount
}

export interface FixVerdict {
  /** It raises the page. */
  readonly contrast: Contrast | undefined
  /** The nodes without the change still fail, and those with it do not. That keeps the page. */
  readonly continues: boolean
}

/** Returns undefined if the nodes with the evidence did not answer. */
export function judgeFix(answers: readonly NodeAnswer[]): FixVerdict | undefined {
  const nodes = answers.filter(one => one !== 'silent')
  const changed = nodes.filter(({ candidateMs }) => candidateMs !== null)
  const unchanged = nodes.filter(({ candidateMs }) => candidateMs === null)
  if (unchanged.length === 0 && answers.includes('silent')) return undefined
  const names = new Set(unchanged.flatMap(({ processes }) => processes.map(({ process }) => process)))
  const harmed = [...names]
    .sort()
    .map(name => evidenceOf(name, changed, unchanged))
    .filter(({ controls, recent }) => failsNow(controls) && !failsNow(recent))
  return {
    contrast: harmed.flatMap(one => contrastOf(one, unchanged) ?? [])[0],
    continues: harmed.length > 0,
  }
}

function contrastOf(evidence: ProcessEvidence, nodes: readonly NodeRequests[]): Contrast | undefined {
  const { name, recent, controls, slotCount } = evidence
  if (Math.min(slotCount, recent.length) < HALF_MINUTE) return undefined
  // An outage that ended before the activation shows only on the nodes without the change.
  for (const window of WINDOWS.map(one => Math.min(one, recent.length))) {
    const [changed, unchanged] = [last(recent, window), last(controls, window)]
    if (unchanged.failed < FAILURES_MIN || answersIn(changed) < SUCCESSES_MIN) continue
    const counts = nodes
      .flatMap(({ processes }) => processes.filter(one => one.process === name))
      .map(one => last(one.recent, window))
      .filter(one => answersIn(one) > 0)
    const isWidespread = failsMost(unchanged) && 2 * counts.filter(failsMost).length > counts.length
    const works = changed.failed <= FAILED_SHARE_MAX * answersIn(changed)
    return isWidespread && works ? { process: name, changed, unchanged } : undefined
  }
  return undefined
}

function answersIn({ total, refused = 0 }: RequestCount): number {
  return total - refused
}

function failsMost(count: RequestCount): boolean {
  return count.failed > successesOf(count)
}

/** Judges the newest slots that have ten answers together, or else all. */
function failsNow(slots: Slots): boolean {
  const index = slots.findIndex((_, at) => answersIn(last(slots, at + 1)) >= FAILURES_MIN)
  return failsMost(last(slots, index < 0 ? slots.length : index + 1))
}

/** Keeps the last verdict of each running rollout, for the alert `pending-fix`. */
export class PendingFixes implements Condition {
  readonly kind = KIND
  /** By the rollout's address. */
  #verdicts = new Map<string, FixVerdict>()

  observe(group: string, revision: Revision, answers: readonly NodeAnswer[]): void {
    const verdict = judgeFix(answers)
    if (verdict !== undefined) this.#verdicts.set(rolloutAddress(group, revision), verdict)
  }

  evaluate(view: StateView): readonly Finding[] {
    const known = this.#verdicts
    this.#verdicts = new Map()
    return liveContexts(view.list('group')).flatMap(group => {
      if (group.candidate === null) return []
      const subject = rolloutAddress(group.name, group.candidate.revision)
      const verdict = known.get(subject)
      if (verdict !== undefined) this.#verdicts.set(subject, verdict)
      const raised = raisedAlert(view, KIND, subject)
      // A new leader has no verdict until its first poll.
      if (raised !== undefined) return verdict?.continues === false ? [] : raised
      if (verdict?.contrast === undefined || failsOnPurpose(view, group)) return []
      return findingOf(view, group.name, group.candidate, verdict.contrast)
    })
  }
}

function raisedAlert(view: StateView, kind: string, subject: string): Finding | undefined {
  const record = view.get(alertAddress(kind, subject))
  return record !== undefined && isInState(record, 'raised') ? contextOf(record) : undefined
}

/** The change that ends a maintenance page looks like a fix. */
function failsOnPurpose(view: StateView, group: GroupContext): boolean {
  const { revision = Infinity } = lastChange(view, group) ?? {}
  return (
    revision <= (group.failuresAcceptedUpTo ?? 0) ||
    group.revisions.some(one => one.revision === revision && one.ignoresRequests) ||
    raisedAlert(view, 'failing-after-urgent', groupAddress(group.name)) !== undefined
  )
}

function findingOf(
  view: StateView,
  group: string,
  { revision, job }: NonNullable<GroupContext['candidate']>,
  { process, changed, unchanged }: Contrast,
): Finding {
  const share = (count: RequestCount): string => `${Math.round((100 * count.failed) / answersIn(count))}%`
  const record = view.get(groupAddress(group))
  const resume =
    record && isInState(record, 'rolling', 'paused') ? `konor rollout resume ${group}, and then ` : ''
  const promote = `konor rollout promote ${group} --all --revision ${revision}`
  const harm = [
    `${visibleText(process)} fails ${share(unchanged)} of its requests on the nodes without revision ${revision}`,
    `and ${share(changed)} on those with it`,
  ].join(', ')
  return {
    subject: rolloutAddress(group, revision),
    severity: 'critical',
    summary: `${group}: ${harm}. To deliver job ${job} without further bakes, run ${resume}${promote}`,
    evidence: { group, revision, job, process, changed: { ...changed }, unchanged: { ...unchanged } },
  }
}
