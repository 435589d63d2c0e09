import { parseCause } from '../../runtime/core/leader/parse-cause.ts'
import type { JobOutcome } from '../../actors/job/context.ts'
import { groupsBefore } from '../cluster/topology.ts'
import { type JournalEvent, timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { RolloutHistory } from './rollout-history.ts'
import { violatedRules, type Rules } from './rules.ts'
import { CLOCK_TOLERANCE } from './soak-history.ts'

/** A reason names at most this many rejections. */
const NAMED_MAX = 3
/** Nodes have at least this long to apply restored values. */
const SETTLE_MS = 60_000
/** A missing value, or a count of nothing. */
const MALFORMED = /\b(?:undefined|null|NaN|0 nodes|[01] times)\b|\[object |: $/

/** Guarantee 21: the reason of each pause, rollback, stop and failed job describes something that happened. */
export function accurateReasons(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  const stops = history.ofType('rollout.undone', 'rollout.paused', 'rollout.stopped').flatMap(event => {
    const reason = String(event.data['reason'])
    return violatedRules(`the reason "${reason}" of ${event.type} in ${event.group} ${timeOf(event.atMs)}`, {
      'is complete': reason !== '' && !MALFORMED.test(reason),
      ...causeRules(history, event, reason),
    })
  })
  const ends = history.ofType('job.ended').flatMap(end => {
    const subject = `job ${end.job}, which ended ${timeOf(end.atMs)},`
    const reason = String(end.data['reason'])
    const outcomes = end.data['groups'] as unknown as readonly JobOutcome[]
    const isOwn = evidence.jobs.some(({ id, supersededBy }) => id === end.job && supersededBy === undefined)
    return [
      ...violatedRules(subject, {
        'has a complete reason': !MALFORMED.test(reason) && (end.data['state'] !== 'failed' || reason !== ''),
        // A deletion keeps the reason for which it waited at a freeze.
        'has no reason after a success':
          end.data['kind'] === 'delete-group' || !isOwn || end.data['state'] !== 'succeeded' || reason === '',
      }),
      ...(isOwn ? outcomes : []).flatMap(one =>
        violatedRules(`in ${one.group}, ${subject}`, outcomeRules(history, end, one)),
      ),
    ]
  })
  return asViolations(21, [...stops, ...ends])
}

function causeRules(history: RolloutHistory, event: JournalEvent, reason: string): Rules {
  const cause = parseCause(reason)
  switch (cause?.code) {
    case 'aborted':
    case 'cancelled':
      return { 'follows a request': history.isRequested(event) }
    case 'superseded':
    case 'interrupted':
      return {
        'names another job': history.jobs.some(
          ({ id, seq }) => id === cause.job && id !== event.job && seq <= event.seq,
        ),
      }
    case 'sibling-failed':
      return { 'occurs only under rollback-all': history.isAtomicAt(event.job, event.seq) }
    case 'overtaken':
      return { 'occurs only after the restore of a backup': false }
    case 'group-deleted':
      return {
        'follows a deletion': history
          .ofType('group.deleted')
          .some(one => one.group === event.group && one.seq <= event.seq),
      }
    case 'check-failed':
    case 'inconclusive':
      return { 'has a finding': reason !== cause.code }
    case 'rejected':
    case 'apply-failure':
      return rejectionRules(history, event, reason)
    case 'upstream-failed':
      return upstreamRules(history, event, reason)
    case undefined:
      return { 'has a cause code': event.type === 'rollout.stopped' }
    default:
      return {}
  }
}

function rejectionRules(
  history: RolloutHistory,
  { group, revision, seq }: JournalEvent,
  reason: string,
): Rules {
  const rejections = history
    .ofType('subscription.rejected')
    .filter(one => one.group === group && one.revision === revision && one.seq <= seq)
  const isNamed = ({ data }: JournalEvent): boolean =>
    reason.includes(`${String(data['node'])}: ${String(data['reason'])}`)
  const step = history.stepAt(group, seq - 1)
  const excusable = step ? history.excusableNodes(step) : []
  const earlier = rejections.filter(one => one.seq < seq).slice(0, NAMED_MAX)
  const named = history.evidence.topology.nodes.filter(({ name }) => reason.includes(` ${name}: `))
  return {
    'quotes the first rejections':
      rejections.some(isNamed) &&
      earlier.every(one => isNamed(one) || excusable.includes(String(one.data['node']))),
    'names only nodes that rejected, and at most three':
      named.length <= NAMED_MAX &&
      named.every(({ name }) => rejections.some(({ data }) => data['node'] === name)),
  }
}

function upstreamRules(history: RolloutHistory, { group, job, seq }: JournalEvent, reason: string): Rules {
  const [, upstream = '', claim = ''] = /upstream group (\S+) ?(.*)/.exec(reason) ?? []
  const events = history.events.filter(one => one.group === upstream && one.seq <= seq)
  const has = (type: string): boolean => events.some(one => one.type === type)
  const undone = events.findLast(one => one.type === 'rollout.undone' && one.job === job)
  const commit = events.find(
    one => one.type === 'group.committed' && one.job === job && one.data['kind'] === 'apply',
  )
  const shown = history.evidence.views
    .find(one => one.seq === seq)
    ?.groups.find(({ name }) => name === upstream)
  const isReverted = (shown?.committed?.restores ?? Infinity) < (commit?.revision ?? 0)
  return {
    'names an upstream group': groupsBefore(history.evidence.topology, group).includes(upstream),
    'follows a deletion': claim !== 'was deleted' || has('group.deleted'),
    'follows a rejection': claim !== 'is degraded' || has('subscription.rejected') || has('rollout.undone'),
    'follows a rollback':
      !claim.startsWith('rolled back') ||
      has('rollout.undone') ||
      events.some(({ data }) => data['kind'] === 'rollback' || data['kind'] === 'restore'),
    'mentions a rollback of the commit': !claim.startsWith('does not run') || !isReverted,
    'mentions the rollback':
      !claim.startsWith('did not commit') || !String(undone?.data['reason']).startsWith('rejected'),
  }
}

function outcomeRules(
  history: RolloutHistory,
  end: JournalEvent,
  { group, revision, outcome, reason }: JobOutcome,
): Rules {
  const own = (...types: string[]): JournalEvent[] =>
    history.eventsOf({ id: end.job }, ...types).filter(one => one.group === group && one.seq <= end.seq)
  const stop = own('rollout.undone', 'rollout.stopped').findLast(({ data }) => data['reason'] === reason)
  const isAborted = stop?.type === 'rollout.stopped' || reason === 'aborted' || reason === 'cancelled'
  const isFine = outcome === 'committed' || outcome === 'unchanged'
  const isAtomic = history.isAtomicAt(end.job, end.seq)
  const hasCommitted = own('group.committed').some(({ data }) => data['kind'] !== 'restore')
  const isRejected = history
    .ofType('subscription.rejected')
    .some(one => one.group === group && one.revision === revision && one.seq <= end.seq)
  // A user rolled back the batch that carried the job, before the job learned of its commit.
  const isReverted =
    reason === 'rolled-back' &&
    history
      .ofType('group.committed')
      .some(one => one.group === group && one.data['kind'] === 'rollback' && one.revision <= (revision ?? 0))
  return {
    'has the reason of an event':
      isFine || isReverted || outcome === 'failed' || stop !== undefined || (isAtomic && reason === null),
    'distinguishes an abort from a rollback':
      stop === undefined || outcome === (isAborted ? 'aborted' : 'rolled-back'),
    'is unchanged only without a commit': outcome !== 'unchanged' || !hasCommitted,
    'blames no group that succeeded':
      !isFine || !`, ${String(end.data['reason'])}`.includes(`, ${group} ${outcome}`),
    'keeps nothing after a failure under rollback-all':
      !isAtomic || end.data['state'] !== 'failed' || outcome !== 'committed' || reason !== null,
    'gives nodes time to apply restored values':
      reason?.endsWith('restored values in time') !== true ||
      history.hasFaults(0, end.atMs) ||
      own('group.committed').some(({ atMs }) => end.atMs - atMs >= SETTLE_MS * CLOCK_TOLERANCE),
    'reports only rejections that occurred':
      reason?.endsWith('rejected the restored values') !== true || isRejected,
  }
}
