import type { GroupView, JobView } from '../../runtime/core/contract/views.ts'
import type { ViewSample } from '../workload/on-call.ts'
import { timeOf } from './change-history.ts'
import { asViolations, type Evidence, type Violation } from './evidence.ts'
import { needsPromotion } from './policy-terms.ts'
import { isPausedAfter, RolloutHistory } from './rollout-history.ts'
import { violatedRules, type Rules } from './rules.ts'

/** The 15 s after which an urgent change names its silent nodes, less a margin for a fast clock. */
const SILENT_AFTER_MS = 13_000

/** Guarantee 21: the revisions, progress and waits that the API shows agree with each other and with the events. */
export function consistentViews(evidence: Evidence): Violation[] {
  const history = new RolloutHistory(evidence)
  if (history.events.length === 0) return []
  const problems = evidence.views.flatMap(sample =>
    [
      ...sample.groups.flatMap(group =>
        [revisionRules, progressRules, waitRules].flatMap(rulesOf =>
          violatedRules(group.name, rulesOf(history, sample, group)),
        ),
      ),
      ...sample.jobs.flatMap(job => violatedRules(`job ${job.id}`, jobRules(history, sample, job))),
    ].map(problem => `${problem}, ${timeOf(sample.atMs)}`),
  )
  return asViolations(21, problems.slice(0, 1))
}

function revisionRules(
  history: RolloutHistory,
  { seq }: ViewSample,
  { name, committed, previous }: GroupView,
): Rules {
  if (committed === null) return {}
  const events = history
    .ofType('group.committed', 'group.deleted', 'rollout.undone')
    .filter(one => one.group === name && one.seq <= seq)
  const own = events.slice(events.findLastIndex(({ type }) => type === 'group.deleted') + 1)
  const commits = own.filter(({ type }) => type === 'group.committed')
  const isUndone = (revision: number): boolean =>
    own.some(one => one.type === 'rollout.undone' && one.revision === revision)
  const { kind, digest, job = '', restores } = committed
  const isRestored = kind === 'restore' || kind === 'rollback'
  const { data } = commits.at(-1) ?? {}
  const target = isRestored
    ? commits.findLast(one => one.data['digest'] !== digest && !isUndone(one.revision))
    : commits.at(-2)
  const isRollback = history.eventsOf({ id: job }, 'job.accepted')[0]?.data['kind'] === 'rollback'
  return {
    'shows its last commit':
      data?.['digest'] === digest && data['kind'] === kind && data['job'] === job && job !== '',
    'has the values of the revision that it restores':
      restores === undefined ||
      commits.every(one => one.revision !== restores || one.data['digest'] === digest),
    'names the revision that a rollback restores':
      !isRollback || kind !== 'rollback' || restores !== undefined,
    'offers its last good values as the target of a rollback': previous?.digest === target?.data['digest'],
  }
}

function progressRules(
  history: RolloutHistory,
  { seq, atMs }: ViewSample,
  { name, state, rollout, reason }: GroupView,
): Rules {
  const step = history.stepAt(name, seq)
  if (rollout === undefined) return { 'shows its rollout': state === 'steady' || state === 'degraded' }
  if (step === undefined || history.isFrozenAt(seq)) return {}
  const { wave, waitsFor = '', phase, needsPerson = false, until, counts } = rollout
  const isPaused = isPausedAfter(step, seq)
  const [, done, required] = (/on (\S+) of (\S+) required/.exec(waitsFor) ?? []).map(Number)
  const lost = rollout.waitCause?.code === 'blocked' ? rollout.waitCause.lost : undefined
  // A policy learns of a removal with the next selection, which is a later record.
  const removals = history
    .ofType('node.removed', 'subscription.left')
    .filter(one => one.type === 'node.removed' || one.group === name)
    .filter(one => one.seq <= seq && one.atMs > atMs - 100)
  const justRemoved = new Set(removals.map(({ data }) => data['node'])).size
  const isWaitingForNodes = ['staging', 'applying', 'listening'].includes(phase) && wave?.nodes !== 0
  const awaitsSilentNodes =
    lost !== undefined && history.immediate.has(rollout.job) && atMs - step.start.atMs >= SILENT_AFTER_MS
  return {
    'shows the reason of its pause':
      !isPaused || reason === step.pauses.findLast(one => one.seq <= seq)?.data['reason'],
    'needs a person while it is paused': !isPaused || needsPerson,
    'names only nodes as lost that went away': (lost ?? []).every(
      node => awaitsSilentNodes || history.hasDeparted(node, seq) || history.mayHaveVacated(step, node, atMs),
    ),
    'needs a person only for lost nodes, or if its policy asks for one':
      !needsPerson ||
      lost !== undefined ||
      isPaused ||
      // The nodes of later waves may have gone offline only after this view.
      needsPromotion({ ...step, skipsRest: false }) ||
      step.policy.with.checks !== undefined,
    'has a deadline while it waits for nodes': !isWaitingForNodes || awaitsSilentNodes || until !== undefined,
    'explains what it waits for':
      waitsFor !== '' ||
      !(needsPerson ? !isPaused : isWaitingForNodes && counts['has'] === 0 && counts['staged'] === 0),
    'requires no more nodes than it has':
      required === undefined ||
      (Number(done) >= 0 &&
        required - justRemoved <= Math.max(1, (step.wave > 0 ? wave?.nodes : counts['nodes']) ?? 0)),
    'counts only the acknowledgements of processes':
      rollout.by === 'agents' || Number(counts['applied']) <= Number(counts['programs']),
    'bakes only what a node has received':
      !/^(?:baking|watching|guarding)/.test(phase) ||
      wave?.has !== 0 ||
      wave.failed > 0 ||
      !history.isSteady(name, { fromMs: step.start.atMs, toMs: atMs }),
    'has no negative count': Object.values(counts).every(count => count >= 0),
  }
}

function waitRules(history: RolloutHistory, { seq }: ViewSample, { name, waiting }: GroupView): Rules {
  if (waiting === undefined) return {}
  const has = (type: string): boolean =>
    history.eventsOf({ id: waiting.job }, type).some(one => one.group === name && one.seq <= seq)
  return {
    'has announced its soak': waiting.until === undefined || has('rollout.soaking'),
    'has announced that its wait needs a person': waiting.needsPerson !== true || has('rollout.stalled'),
  }
}

function jobRules(history: RolloutHistory, { seq, groups }: ViewSample, job: JobView): Rules {
  const end = history.eventsOf(job, 'job.ended').find(one => one.seq <= seq)
  const isOwn = job.supersededBy === undefined
  const reached = history.eventsOf(job, 'rollout.started', 'rollout.waiting').filter(one => one.seq <= seq)
  const isCanceledNow = history
    .ofType('audit')
    .some(
      ({ seq: own, data }) =>
        own === seq &&
        data['action'] === 'job.cancel' &&
        data['outcome'] === 'accepted' &&
        data['resource'] === `job/${job.id}`,
    )
  const isSettling = ({ group, revision }: JobView['groups'][number]): boolean =>
    groups.some(({ name, rollout }) => name === group && rollout?.revision === revision)
  return {
    'has an end time if and only if it has ended': (job.finishedAt === undefined) === (end === undefined),
    'shows the state in which it ended': end === undefined || job.state === end.data['state'],
    'lists each group that it has reached':
      !isOwn || reached.every(one => job.groups.some(({ group }) => group === one.group)),
    'has no pending group after its end':
      end === undefined || job.groups.every(({ outcome }) => outcome !== 'pending'),
    'ends only after its revisions have settled': !isOwn || end === undefined || !job.groups.some(isSettling),
    'stops waiting when it is canceled':
      !isCanceledNow ||
      history.isAtomicAt(job.id, seq) ||
      groups.every(({ waiting }) => waiting?.job !== job.id),
    'is canceled only by a request or a later job':
      job.state !== 'cancelled' || !isOwn || (end !== undefined && history.isRequested(end)),
  }
}
