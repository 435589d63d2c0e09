import { isRepeating } from '../../actors/domain/cohort.ts'
import { customGroups } from '../cluster/topology.ts'
import { durationMs } from '../../actors/domain/duration.ts'
import { groupsBefore, policyChain } from '../cluster/topology.ts'
import { type JournalEvent, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { isLastWave } from './policy-terms.ts'
import { RolloutHistory } from './rollout-history.ts'
import { violatedRules, type Rules } from './rules.ts'

/** `earlier` has the events of the same group before this one. */
type RulesOf = (history: RolloutHistory, event: JournalEvent, earlier: readonly JournalEvent[]) => Rules

const RULES: Readonly<Record<string, RulesOf>> = {
  'input.faulted': () => ({ 'never occurs': false }),
  'rollout.started': startRules,
  'rollout.wave': waveRules,
  'rollout.paused': pauseRules,
  'rollout.resumed': pauseRules,
  'rollout.waiting': waitingRules,
  'rollout.soaking': soakRules,
  'group.committed': (history, event, earlier) =>
    (['apply', 'retry'].includes(String(event.data['kind'])) ? commitRules : restoreRules)(
      history,
      event,
      earlier,
    ),
}

/** Guarantee 21: the events of a group are complete and in order, and agree with its declaration. */
export function orderedEvents(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  const byGroup = new Map<string, JournalEvent[]>()
  const problems = history.events.flatMap(event => {
    const { type, group, atMs } = event
    const earlier = byGroup.get(group) ?? []
    const rules = RULES[type]?.(history, event, earlier) ?? {}
    earlier.push(event)
    byGroup.set(group, earlier)
    return violatedRules(`${type} of ${group || 'central'} ${timeOf(atMs)}`, rules)
  })
  return asViolations(21, problems)
}

function lastOf(events: readonly JournalEvent[], ...types: readonly string[]): JournalEvent | undefined {
  return events.findLast(({ type }) => types.includes(type))
}

/** Returns the start of the rollout that has neither committed nor ended. */
function openRollout(events: readonly JournalEvent[]): JournalEvent | undefined {
  const last = lastOf(events, 'rollout.started', 'group.committed', 'rollout.undone', 'group.deleted')
  return last?.type === 'rollout.started' ? last : undefined
}

function newRevisionRules({ revision }: JournalEvent, earlier: readonly JournalEvent[]): Rules {
  return {
    'has the next revision number':
      revision === (lastOf(earlier, 'rollout.started', 'group.committed')?.revision ?? 0) + 1,
    'follows the end of the previous rollout': openRollout(earlier) === undefined,
  }
}

function startRules(history: RolloutHistory, event: JournalEvent, earlier: readonly JournalEvent[]): Rules {
  const { group, seq, data } = event
  const job = history.jobs.find(({ id }) => id === event.job)
  const own = earlier.filter(one => one.job === event.job)
  const undone = lastOf(own, 'rollout.undone')
  // A resume that rolls back at once appears after that rollback, in the same record.
  const wasPaused =
    undone !== undefined &&
    !earlier.some(one => one.type === 'rollout.resumed' && one.seq === undone.seq) &&
    lastOf(earlier.slice(0, earlier.indexOf(undone)), 'rollout.started', 'rollout.paused', 'rollout.resumed')
      ?.type === 'rollout.paused'
  const isPaused = history.ofType('rollout.paused').some(one => one.group === group && one.seq === seq)
  const isOver = history
    .eventsOf({ id: event.job }, 'group.committed')
    .some(one => one.group === group && one.seq === seq)
  // After a rollback, a correction may skip the policy if it commits the content that the group already has.
  const isCorrection =
    history.ofType('rollout.undone').some(one => one.seq <= seq) &&
    history
      .ofType('group.committed')
      .filter(one => one.group === group && one.revision === event.revision)
      .every(one => one.data['digest'] === lastOf(earlier, 'group.committed')?.data['digest'])
  return {
    ...newRevisionRules(event, earlier),
    'belongs to an unfinished job': job !== undefined && job.seq <= seq && seq <= job.endSeq,
    "uses the group's policy":
      job?.operation === undefined ||
      !job.isEdit ||
      history.immediate.has(job.id) ||
      (isCorrection && data['policy'] === 'eventual') ||
      data['policy'] === `p-${group}`,
    'is paused again if and only if a job interrupted its pause':
      undone === undefined || isOver || isPaused === wasPaused,
  }
}

function waveRules(history: RolloutHistory, event: JournalEvent, earlier: readonly JournalEvent[]): Rules {
  const before = lastOf(earlier, 'rollout.started', 'rollout.handed-over', 'rollout.wave')
  const { policy } = history.steps.find(({ from }) => from === event) ?? {}
  const waves = policy?.with.waves
  return {
    'belongs to the rollout in progress': openRollout(earlier)?.revision === event.revision,
    'has the next wave number': event.data['wave'] === Number(before?.data['wave'] ?? 0) + 1,
    "is one of its policy's waves":
      // Central does not know how many waves a custom statechart has.
      (Number(event.data['wave']) <= Number(event.data['of']) ||
        customGroups(history.evidence.topology).includes(event.group)) &&
      (waves !== undefined && !waves.some(isRepeating)
        ? event.data['of'] === waves.length ||
          (!waves.includes('100%') && event.data['of'] === waves.length + 1)
        : policy?.uses !== 'canary' || event.data['of'] === 1),
  }
}

function pauseRules(history: RolloutHistory, event: JournalEvent, earlier: readonly JournalEvent[]): Rules {
  const wasPaused =
    lastOf(earlier, 'rollout.started', 'rollout.paused', 'rollout.resumed')?.type === 'rollout.paused'
  const isResume = event.type === 'rollout.resumed'
  // A rollout that ends as it resumes may announce its end first.
  const isOpen =
    openRollout(
      isResume ? earlier.filter(({ seq, type }) => seq < event.seq || type === 'rollout.started') : earlier,
    ) !== undefined
  return {
    'changes the state of a rollout in progress': isOpen && wasPaused === isResume,
    'follows a request, or a change of nodes after a timeout':
      !isResume || history.isRequested(event) || followsNodeChange(history, event, earlier),
  }
}

/** A rollout that timed out while it waited for a node continues when that node returns or is replaced. */
function followsNodeChange(
  history: RolloutHistory,
  { group, seq, atMs }: JournalEvent,
  earlier: readonly JournalEvent[],
): boolean {
  const step = history.stepAt(group, seq - 1)
  const mayBeVacated =
    step !== undefined &&
    history.reactionsIn(step).some(({ node }) => history.mayHaveVacated(step, node, atMs))
  const [start, pause] = [lastOf(earlier, 'rollout.started'), lastOf(earlier, 'rollout.paused')]
  return (
    pause?.data['reason'] === 'progress-timeout' &&
    (mayBeVacated ||
      history
        .ofType('node.liveness', 'subscription.left')
        .some(one => one.seq > (start?.seq ?? 0) && one.seq <= seq))
  )
}

function waitingRules({ evidence }: RolloutHistory, { group, data }: JournalEvent): Rules {
  const upstream = groupsBefore(evidence.topology, group)
  return {
    'names only upstream groups': (data['after'] as readonly string[]).every(one => upstream.includes(one)),
  }
}

function soakRules(
  { evidence }: RolloutHistory,
  { group, job, data }: JournalEvent,
  earlier: readonly JournalEvent[],
): Rules {
  const { after } = evidence.topology.groups.find(({ name }) => name === group) ?? {}
  return {
    'follows rollout.waiting': earlier.findLast(one => one.job === job)?.type === 'rollout.waiting',
    'has the declared soak time': data['soakMs'] !== 0 && data['soakMs'] === durationMs(after?.soak ?? '0s'),
  }
}

function commitRules(history: RolloutHistory, event: JournalEvent, earlier: readonly JournalEvent[]): Rules {
  const start = openRollout(earlier)
  const step = history.steps.find(({ to }) => to === event)
  const isOwn = start?.data['policy'] === `p-${event.group}` && !history.immediate.has(event.job)
  const { policy } = history.evidence.topology.groups.find(({ name }) => name === event.group) ?? {}
  const handOvers = earlier.filter(
    one => one.type === 'rollout.handed-over' && one.revision === event.revision,
  )
  return {
    'ends the rollout in progress': start?.revision === event.revision && start.job === event.job,
    'follows every policy of the chain':
      !isOwn || policy === undefined || handOvers.length >= policyChain(policy).length - 1,
    'follows the last wave': step?.policy.with.waves === undefined || isLastWave(step),
  }
}

function restoreRules(history: RolloutHistory, event: JournalEvent, earlier: readonly JournalEvent[]): Rules {
  const { seq, job, data } = event
  const isAsked =
    history.immediate.has(job) ||
    history.isAtomicAt(job, seq) ||
    history.eventsOf({ id: job }, 'job.accepted')[0]?.data['kind'] === 'rollback'
  const undone = earlier.findLast(one => one.type === 'rollout.undone' && one.seq === seq)
  const step = undone && history.steps.find(({ to }) => to === undone)
  return {
    ...newRevisionRules(event, earlier),
    'is a rollback only at the request of a user':
      data['kind'] !== 'rollback' || isAsked || undone !== undefined,
    'restores nothing after a candidate that was only staged':
      step?.group.policy.uses !== 'strong' || data['kind'] === 'rollback' || history.isRequested(event),
  }
}
