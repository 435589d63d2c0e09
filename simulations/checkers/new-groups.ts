import { durationMs } from '../../actors/domain/duration.ts'
import type { GroupPlan } from '../cluster/topology.ts'
import { type JournalEvent, nameOf, timeOf, type Write } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { CLOCK_TOLERANCE, SoakHistory } from './soak-history.ts'

/**
 * Guarantee 16: a group that is created while a change soaks in its upstream group does not get that change before the
 * soak time has passed. It has the change when the job succeeds.
 */
export function newGroups(evidence: Evidence): Violation[] {
  const history = new SoakHistory(evidence)
  const problems = evidence.topology.groups.flatMap(group =>
    creationsOf(history, group).flatMap(created =>
      history.writes
        .filter(write => group.sets.includes(write.path) && isSoaking(history, write, group, created))
        .flatMap(write => [
          ...receivedTooEarly(history, write, group, created),
          ...missedChange(history, write, group),
        ]),
    ),
  )
  return asViolations(16, problems)
}

function creationsOf(history: SoakHistory, { name }: GroupPlan): JournalEvent[] {
  return history
    .ofType('group.declared', 'group.deleted')
    .filter(({ group }) => group === name)
    .filter(({ type }, index, all) => type === 'group.declared' && all[index - 1]?.type !== type)
}

/** Returns whether another group with the same upstream groups was waiting for the write's soak. */
function isSoaking(history: SoakHistory, write: Write, { name, after }: GroupPlan, { seq }: JournalEvent) {
  const peers = history.evidence.topology.groups.filter(
    one => one.name !== name && after !== undefined && one.after?.groups.join() === after.groups.join(),
  )
  const events = history.eventsOf(write, 'rollout.soaking', 'rollout.started', 'rollout.stopped')
  const lastEventTypeIn = (group: string) =>
    events.findLast(one => one.group === group && one.seq < seq)?.type
  return write.endSeq > seq && peers.some(one => lastEventTypeIn(one.name) === 'rollout.soaking')
}

function receivedTooEarly(
  history: SoakHistory,
  write: Write,
  group: GroupPlan,
  created: JournalEvent,
): string[] {
  const commit = history
    .eventsOf(write, 'group.committed')
    .find(one => group.after?.groups.includes(one.group))
  const dueMs = (commit?.atMs ?? 0) + durationMs(group.after?.soak ?? '0s') * CLOCK_TOLERANCE
  const isSkipped = history.evidence.answers.some(({ operation }) => operation.kind === 'skip-wait')
  const run = history
    .runsIn(group.name)
    .filter(({ fromMs }) => fromMs >= created.atMs && fromMs < dueMs)
    .find(({ snapshot }) => write.keys.some(key => snapshot.values[key] === write.value))
  if (run === undefined || isSkipped) return []
  return [
    `${run.lifetime.name} of the new group ${group.name} saw ${nameOf(write)} ${timeOf(run.fromMs)}, during its soak`,
  ]
}

function missedChange(history: SoakHistory, write: Write, { name }: GroupPlan): string[] {
  const isLast = !history.jobs.some(
    ({ seq, operation }) => seq > write.seq && seq <= write.endSeq && operation?.kind !== 'declare-group',
  )
  const commit = history.commitBefore(name, write.endSeq + 1)
  if (write.state !== 'succeeded' || !isLast) return []
  return write.keys
    .filter(key => history.has(commit, write, key) === false)
    .map(
      key => `${nameOf(write)} succeeded ${timeOf(write.endMs)}, but the new group ${name} lacks its ${key}`,
    )
}
