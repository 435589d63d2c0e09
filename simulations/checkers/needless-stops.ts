import { groupsBefore } from '../cluster/topology.ts'
import { type JournalEvent, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { RolloutHistory, stepName } from './rollout-history.ts'

/**
 * Guarantee 20: nothing stops a change without a cause. A group that waits loses a change only to a user or to an
 * earlier failure. A soak stalls only if an upstream group lacks a healthy process. A node that rejects a retry has
 * tried it again.
 */
export function needlessStops(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  return asViolations(20, [
    ...history.ofType('rollout.stopped').flatMap(stop => stoppedWait(history, stop)),
    ...history.ofType('rollout.stalled').flatMap(stall => needlessStall(history, stall)),
    ...history.ofType('subscription.rejected').flatMap(rejection => untriedRetry(history, rejection)),
  ])
}

function stoppedWait(history: RolloutHistory, stop: JournalEvent): string[] {
  const { topology, reactions, programs } = history.evidence
  const { group, job, seq, atMs } = stop
  if (history.isRequested(stop) || history.hasFaults(0, atMs)) return []
  const related = new Set([...groupsBefore(topology, group), ...history.groupsOf({ id: job })])
  // An earlier failure may have left a version behind that this change needs.
  const hasFailure = history.events.some(
    one => one.seq <= seq && one !== stop && related.has(one.group) && isRollbackOrStop(one),
  )
  const hasHarm = reactions.some(
    one => one.atMs <= atMs && related.has(one.group) && one.behaviour !== 'accept',
  )
  const hasCrash = programs.some(({ end, toMs = Infinity }) => end !== 'exit' && toMs <= atMs)
  const hasCanceled = history.jobs.some(({ state, endSeq }) => state === 'cancelled' && endSeq <= seq)
  // An upstream group that drops the changed layer no longer tests the change.
  const acceptedSeq = history.jobs.find(({ id }) => id === job)?.seq ?? 0
  const isRedeclared = history
    .ofType('group.declared')
    .some(one => one.group !== group && related.has(one.group) && one.seq > acceptedSeq && one.seq <= seq)
  return isRedeclared || hasFailure || hasHarm || hasCrash || hasCanceled
    ? []
    : [`job ${job} was stopped before ${group} ${timeOf(atMs)}, although nothing had failed`]
}

function needlessStall(history: RolloutHistory, { group, job, seq, atMs }: JournalEvent): string[] {
  const soaking = history
    .eventsOf({ id: job }, 'rollout.soaking')
    .findLast(one => one.group === group && one.seq < seq)
  if (soaking === undefined) return []
  const runsChange = (upstream: string): boolean => {
    const own = history.eventsOf({ id: job }, 'group.committed').find(one => one.group === upstream)
    const commit = own ?? history.commitBefore(upstream, history.jobs.find(({ id }) => id === job)?.seq ?? 0)
    // A later revision may hide a key of the change.
    const hasLater = history
      .ofType('rollout.started', 'group.committed')
      .some(one => one.group === upstream && one.seq <= seq && one.revision > (commit?.revision ?? 0))
    const reactions = history.evidence.reactions.filter(
      one => one.group === upstream && one.revision === commit?.revision && one.atMs <= atMs,
    )
    const isHealthy = reactions.length > 0 && reactions.every(({ behaviour }) => behaviour === 'accept')
    // So may another job that arrived first, but after this job was planned.
    const acceptedSeq = history.jobs.find(({ id }) => id === job)?.seq ?? 0
    const wasOvertaken = history
      .ofType('group.committed')
      .some(one => one.group === upstream && one.job !== job && one.seq > acceptedSeq && one.seq <= seq)
    return !hasLater && !wasOvertaken && isHealthy && history.isSteady(upstream, { fromMs: atMs, toMs: atMs })
  }
  return [...groupsBefore(history.evidence.topology, group)].every(runsChange)
    ? [
        `the soak of job ${job} for ${group} stalled ${timeOf(atMs)}, although healthy processes ran the change`,
      ]
    : []
}

function isRollbackOrStop({ type, data }: JournalEvent): boolean {
  if (type === 'group.committed') return data['kind'] === 'rollback'
  return ['rollout.undone', 'rollout.stopped', 'group.deleted'].includes(type)
}

function untriedRetry(history: RolloutHistory, { group, revision, atMs, data }: JournalEvent): string[] {
  const step = history.steps.find(one => one.group.name === group && one.revision === revision)
  const [accepted] = step === undefined ? [] : history.eventsOf({ id: step.start.job }, 'job.accepted')
  if (step === undefined || accepted?.data['kind'] !== 'retry') return []
  const node = String(data['node'])
  const period = { fromMs: step.start.atMs, toMs: atMs }
  const wasTried = history.reactionsIn({ ...step, toMs: atMs }).some(one => one.node === node)
  return wasTried || !history.hasStableNodes(group, period) || history.unsteadyNodes(group, period).has(node)
    ? []
    : [`${node} rejected the retry ${stepName(step)} ${timeOf(atMs)} without trying it`]
}
