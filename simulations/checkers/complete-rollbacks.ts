import { type JournalEvent, PROMPT_MS, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { RolloutHistory, type Step, stepName } from './rollout-history.ts'

/**
 * Guarantee 22: a rollback is complete. If a process ran the candidate, the group commits a restoring revision. No
 * group starts a change that a group before it has rolled back. `strong` follows `onApplyFailure`.
 */
export function completeRollbacks(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  return asViolations(22, [
    ...history.ofType('rollout.undone').flatMap(undone => notRestored(history, undone)),
    ...history.ofType('rollout.started').flatMap(start => afterUpstreamRollback(history, start)),
    ...history.steps.flatMap(step => afterApplyFailure(history, step)),
  ])
}

function notRestored(history: RolloutHistory, undone: JournalEvent): string[] {
  const { group, revision, seq, atMs } = undone
  const commits = history.ofType('group.committed').filter(one => one.group === group)
  const before = commits.findLast(one => one.revision < revision)
  const wasRun = history.evidence.observations.some(
    ({ snapshot }) => snapshot.group === group && snapshot.revision === revision,
  )
  const isRecreated = history.ofType('group.deleted').some(one => one.group === group)
  if (!wasRun || before === undefined || isRecreated) return []
  const restore = commits.find(one => one.seq === seq && one.revision > revision)
  const what = `${group}@${revision} ran and was rolled back ${timeOf(atMs)}`
  if (restore === undefined) return [`${what}, but no revision restored the earlier values`]
  const isRight = history.isRequested(undone) || restore.data['digest'] === before.data['digest']
  return isRight ? [] : [`${what}, but revision ${restore.revision} has other values than ${before.revision}`]
}

function afterUpstreamRollback(history: RolloutHistory, start: JournalEvent): string[] {
  const { after } = history.evidence.topology.groups.find(({ name }) => name === start.group) ?? {}
  const job = history.jobs.find(({ id }) => id === start.job)
  if (after === undefined || job === undefined || history.immediate.has(job.id)) return []
  const isSkipped = history
    .ofType('audit')
    .some(
      one =>
        one.seq >= job.seq &&
        one.seq <= start.seq &&
        history.isRequested({ ...one, group: start.group }, 'skip-wait'),
    )
  const hasStarted = history
    .eventsOf(job, 'rollout.started')
    .some(one => one.group === start.group && one.seq < start.seq)
  if (isSkipped || hasStarted) return []
  return after.groups.flatMap(upstream => {
    const commits = history
      .ofType('group.committed')
      .filter(one => one.group === upstream && one.seq < start.seq)
    const own = commits.findIndex(one => one.job === job.id && one.data['kind'] !== 'restore')
    const last = commits.at(-1)
    const digestsOf = (some: readonly JournalEvent[]): unknown[] => some.map(({ data }) => data['digest'])
    if (own < 0 || last?.data['kind'] !== 'rollback' || last.data['digest'] === commits[own]?.data['digest'])
      return []
    if (!digestsOf(commits.slice(0, own)).includes(last.data['digest'])) return []
    return [
      `job ${job.id} started in ${start.group} ${timeOf(start.atMs)}, after ${upstream} had rolled it back`,
    ]
  })
}

function afterApplyFailure(history: RolloutHistory, step: Step): string[] {
  const { group, revision, policy, to, toMs } = step
  const period = { fromMs: step.start.atMs, toMs: toMs + PROMPT_MS }
  if (policy.uses !== 'strong' || to?.type !== 'group.committed' || !history.isSteady(group.name, period))
    return []
  const reactions = history.reactionsIn({ ...step, toMs: period.toMs })
  const isRejected = reactions.some(({ behaviour, phase }) => behaviour === 'reject' && phase === 'change')
  const undone = history
    .ofType('rollout.undone')
    .find(one => one.group === group.name && one.revision === revision)
  const isInterrupted = history.jobs.some(({ atMs }) => atMs >= toMs && atMs <= period.toMs)
  const isUndone = undone !== undefined && undone.atMs <= period.toMs
  if (!isRejected || isInterrupted || isUndone === (policy.with.onApplyFailure !== 'hold')) return []
  if (isUndone && (history.isRequested(undone) || history.groupsOf({ id: to.job }).length > 1)) return []
  return [
    `${stepName(step)} was rejected after its commit, and was ${isUndone ? '' : 'not '}rolled back ${timeOf(period.toMs)}`,
  ]
}
