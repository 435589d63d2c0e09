import { ChangeHistory, type JournalEvent, nameOf, timeOf, type Write } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'

const MEMBERSHIP = [
  'subscription.joined',
  'subscription.returned',
  'subscription.absent',
  'subscription.left',
]

/**
 * Guarantee 2: if a change committed while all of a group's nodes were absent, and one of them is the first to see it,
 * that node gets it from a rollout that started after a node had returned. The other checkers hold that rollout to the
 * group's policy. Undos and urgent changes are exempt.
 */
export function returningNodes(evidence: Evidence): Violation[] {
  const history = new ChangeHistory(evidence)
  const problems = history.writes
    .filter(({ id }) => !history.immediate.has(id))
    .flatMap(write =>
      history.eventsOf(write, 'group.committed').flatMap(commit => skippedPolicy(history, write, commit)),
    )
  return asViolations(2, problems)
}

function skippedPolicy(history: ChangeHistory, write: Write, { group, seq, atMs }: JournalEvent): string[] {
  // Nodes had nothing else to run before a group's first revision.
  if (history.commitBefore(group, seq) === undefined) return []
  const membership = history.ofType(...MEMBERSHIP).filter(one => one.group === group)
  const before = new Map(membership.filter(one => one.seq <= seq).map(one => [one.data['node'], one.type]))
  const isEmpty = [...before.values()].every(type => /absent|left/.test(type))
  const next = membership.find(one => one.seq > seq)
  const first = history.evidence.observations.find(
    ({ snapshot }) =>
      snapshot.group === group && write.keys.some(key => snapshot.values[key] === write.value),
  )
  if (!isEmpty || first === undefined || before.get(first.node) !== 'subscription.absent') return []
  // The rule covers only a node that went silent, and not one whose agent was stopped.
  const liveness = history
    .ofType('node.liveness')
    .findLast(one => one.seq <= seq && one.data['node'] === first.node)
  if (liveness?.data['liveness'] === 'left') return []
  // The node got the value from this rollout, before it left.
  if (first.atMs < atMs) return []
  // A new node gets the committed revision, and may have run it without a process.
  if (next === undefined || membership.some(one => one.type === 'subscription.joined' && one.seq > seq))
    return []
  const isOvertaken = history.jobs.some(
    job => job.seq > seq && job.atMs <= first.atMs && history.immediate.has(job.id),
  )
  const start = history
    .ofType('rollout.started')
    .find(one => one.group === group && one.revision === first.snapshot.revision)
  if (isOvertaken || (start !== undefined && start.seq >= next.seq && start.data['policy'] !== '')) return []
  return [
    `${first.node} returned to ${group} and saw ${nameOf(write)} ${timeOf(first.atMs)} without a rollout, although no node had run it`,
  ]
}
