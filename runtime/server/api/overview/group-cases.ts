import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { AlertView } from '../../../core/contract/analytics-views.ts'
import type { CaseView } from '../../../core/contract/overview-views.ts'
import type { StateReads, Pause } from '../../../core/contract/reads.ts'
import type { GroupNodeView, GroupView, RolloutView } from '../../../core/contract/views.ts'
import { waveText } from '../../../core/contract/wave-text.ts'
import type { NeedKind } from '../../../core/contract/need-kinds.ts'
import { revisionProgressOf } from '../../../core/kinds/group/revision-progress.ts'
import { firstLineOf } from '../../../core/contract/change-message.ts'
import {
  type Cause,
  hasLostNodes,
  isCausedByRequests,
  isUserRollback,
  rejectingNodes,
} from '../../../core/contract/cause.ts'
import { type GroupAction, statusOf } from '../../../core/contract/group-status.ts'
import { hasHarmedRequests } from '../../../core/contract/evidence-basis.ts'
import { readInSteps } from '../read-in-steps.ts'

/** A problem that needs attention. Cases with the same kind and cause form one item. */
export interface Case {
  readonly kind: NeedKind
  readonly cause: string
  readonly view: CaseView
}

export const ALL = { limit: Number.MAX_SAFE_INTEGER }
/** Maximum nodes named in a reason. The rest are counted. */
const NAMED_MAX = 3

/** Cached groups take under a millisecond per step, and others about five. */
const STEP_GROUPS = 20

/** Describes every group, with pauses. `describe` runs in the state that its group was read from. */
export async function describeGroups<Description>(
  reads: StateReads,
  pause: Pause | undefined,
  describe: (group: GroupView) => Description,
): Promise<readonly Description[]> {
  const { items } = await readInSteps(ALL, { stepItems: STEP_GROUPS, pause }, step => {
    const page = reads.groups(step)
    return { ...page, items: page.items.map(describe) }
  })
  return items
}

/** Returns a group's most urgent case, if any. A group has at most one. */
export function groupCase(reads: StateReads, group: GroupView): Case | undefined {
  const { name, state, rollout, candidate, committed, rolledBack } = group
  const one = caseMaker(group)
  const heldStatus = statusOf(group, 'held')
  if (state === 'degraded') {
    const failure = statusOf(group, 'failure')
    const suspect = failure?.actions.includes('undo') === true ? failure.job : undefined
    const job = suspect ?? heldStatus?.job ?? undoableJob(group) ?? rolledBack?.job
    return one('group-degraded', {
      reason: group.failure?.summary ?? group.reason ?? '',
      nodes: nodesOf(group.cause),
      ...actionFields([...new Set([failure, heldStatus].flatMap(status => status?.actions ?? []))]),
      ...(job && { job }),
    })
  }
  if (rollout !== undefined && candidate !== undefined) return rolloutCase(reads, group, rollout)
  const undoing = rollbackCase(group)
  if (undoing !== undefined) return undoing
  const paused = group.statuses?.find(({ subject, needsPerson }) => subject === 'pending' && needsPerson)
  if (paused?.job !== undefined)
    return one('rollout-waits', {
      job: paused.job,
      reason: `the change is ${paused.reason}`,
      actions: paused.actions,
    })
  if (state !== 'steady') return undefined
  const held = group.held.filter(({ job }) => job === undefined)
  if (held.length > 0) {
    const { job, revision, reason = '', cause, outcome } = heldStatus ?? {}
    const isAutomatic = (outcome === 'rolled-back' || outcome === 'failed') && !isUserRollback(cause)
    return one(isAutomatic ? 'went-back' : 'group-held', {
      reason: isAutomatic ? reason : '',
      nodes: nodesOf(cause),
      ...actionFields(heldStatus?.actions),
      held,
      ...(job !== undefined && { job }),
      ...(revision !== undefined && { revision }),
    })
  }
  if (committed === null || group.counts.has >= group.counts.live) return undefined
  const drift = listNodeFindings(reads, name, driftOf(committed.revision))
  return drift === undefined ? undefined : one('group-drifted', drift)
}

function caseMaker({ name, committed }: GroupView): (kind: NeedKind, view: Omit<CaseView, 'name'>) => Case {
  return (kind, view) => ({
    kind,
    cause: view.job ?? name,
    view: { name, ...(committed && { committed: committed.revision }), ...view },
  })
}

function rolloutCase(reads: StateReads, group: GroupView, rollout: RolloutView): Case | undefined {
  const { name, state } = group
  const one = caseMaker(group)
  const { revision, job, startedAt: at, waitsFor } = rollout
  const { needsPerson, actions = [] } = statusOf(group, 'rollout') ?? {}
  const refusing =
    (rollout.counts['rejected'] ?? 0) > 0 ? listNodeFindings(reads, name, refusalOf(revision)) : undefined
  const decisions = actions.filter(action => action !== 'pause' && (needsPerson || action !== 'promote'))
  const about = { revision, job, at, ...actionFields(decisions) }
  const isLost = hasLostNodes(rollout.waitCause)
  const harm = hasHarmedRequests(rollout.evidence) ? (rollout.requestFinding ?? '') : undefined
  // A freeze is reported once, not for each group that it blocks.
  if (!needsPerson) {
    if (refusing !== undefined) return one('rollout-refused', { ...about, ...refusing })
    return harm === undefined ? undefined : one('rollout-harmed', { ...about, reason: harm })
  }
  const why = state === 'paused' && !isLost ? (group.reason ?? rollout.reason ?? waitsFor) : waitsFor
  const waits = `${progressText(group)}; ${why ?? 'waiting for a manual resume or promotion'}`
  return refusing === undefined
    ? one('rollout-waits', { ...about, reason: harm && !waits.includes(harm) ? `${harm}. ${waits}` : waits })
    : one('rollout-refused', { ...about, ...refusing, waits })
}

/** Keeps the item of a harmed rollout until its rollback ends. */
function rollbackCase(group: GroupView): Case | undefined {
  const { phase, job, revision, reason = '', cause } = statusOf(group, 'rollout') ?? {}
  if (phase !== 'rolling-back' || job === undefined || revision === undefined) return undefined
  const nodes = nodesOf(cause)
  if (nodes.length === 0 && !isCausedByRequests(cause)) return undefined
  const kind = nodes.length === 0 ? 'rollout-harmed' : 'rollout-refused'
  return caseMaker(group)(kind, { job, revision, reason, nodes, waits: 'The change is rolling back.' })
}

const VERBS = ['abort', 'retry', 'keep', 'resume', 'promote'] as const

function actionFields(actions: readonly GroupAction[] = []): Pick<CaseView, 'actions' | 'verbs'> {
  return { actions, verbs: VERBS.filter(verb => actions.includes(verb)) }
}

/** A failure on committed values is a case of its own, because a later rollout may need a user at the same time. */
export function failingCase(group: GroupView, alerts: readonly AlertView[]): Case | undefined {
  const { name, state, failure } = group
  if (failure === undefined) return undefined
  // The failure of a degraded group describes only its rejections.
  const reason =
    state === 'degraded'
      ? alerts
          .find(({ kind, subject }) => kind === 'failing-group' && subject === `group/${name}`)
          ?.summary.replace(`${name} is failing: `, '')
      : failure.summary
  if (reason === undefined) return undefined
  const job = undoableJob(group)
  return {
    kind: 'group-failing',
    cause: job ?? name,
    view: {
      name,
      reason,
      actions: statusOf(group, 'failure')?.actions ?? [],
      ...(job && { job }),
    },
  }
}

/** The overview offers to undo the job of a case. */
function undoableJob({ failure }: GroupView): string | undefined {
  return failure?.undo === undefined ? undefined : failure.job
}

/** Describes the rollout's progress, for a user who decides whether to continue it. */
function progressText(group: GroupView): string {
  const { done, of, words } = revisionProgressOf(group)
  const wave = group.rollout?.wave
  const nodes = `${of.toLocaleString('en')} ${of === 1 ? 'node' : 'nodes'}`
  const reach = `${words === 'applied' ? 'applied on' : 'delivered to'} ${done.toLocaleString('en')} of ${nodes}`
  return wave === undefined ? reach : `${waveText(wave)}, ${reach}`
}

type Finding = (node: GroupNodeView) => string | undefined

function refusalOf(revision: number): Finding {
  return ({ progress }) =>
    progress?.revision === revision && progress.phase === 'rejected'
      ? (progress.reason ?? 'no reason given')
      : undefined
}

/** A node that is unreachable, draining or still fetching the revision has not diverged. */
function driftOf(revision: number): Finding {
  return ({ liveness, draining, active, progress, fallback }) => {
    if (liveness !== 'alive' || draining === true || active === null || active === revision) return undefined
    const isInProgress = progress?.revision === revision && progress.phase !== 'rejected'
    if (isInProgress && fallback === undefined) return undefined
    const why = fallback?.reason ?? progress?.reason
    return `serves revision ${active} instead of ${revision}${why === undefined ? '' : ` (${why})`}`
  }
}

/** Lists the first few nodes with a finding, each as `NODE: WHAT`. */
function listNodeFindings(
  reads: StateReads,
  group: string,
  finding: Finding,
): Pick<CaseView, 'reason' | 'nodes'> | undefined {
  const found = reads.divergedNodes(group).flatMap(one => {
    const what = finding(one)
    return what === undefined ? [] : [{ node: one.node, text: `${one.node}: ${what}` }]
  })
  if (found.length === 0) return undefined
  const more = found.length > NAMED_MAX ? [`and ${found.length - NAMED_MAX} more`] : []
  const first = found.slice(0, NAMED_MAX)
  return {
    reason: [...first.map(({ text }) => text), ...more].join('; '),
    nodes: first.map(({ node }) => node),
  }
}

function nodesOf(cause: Cause | undefined): readonly string[] {
  return rejectingNodes(cause).map(({ node }) => node)
}

/** Adds the author and message, and drops nodes that left. Each costs a lookup, so call it only for shown cases. */
export function withDetails(reads: StateReads, view: CaseView): CaseView {
  const { job: id, nodes: listed, ...rest } = view
  const job = id === undefined ? undefined : orUndefined(() => reads.job(id))
  const nodes = [...new Set(listed)].filter(node =>
    orUndefined(() => reads.node(node))?.groups.some(({ group }) => group === view.name),
  )
  return {
    ...(job && { job: job.id, by: job.by, at: job.finishedAt ?? job.createdAt }),
    ...(job?.message !== undefined && { message: firstLineOf(job.message) }),
    ...(job?.request && { request: job.request }),
    ...rest,
    ...(nodes.length > 0 && { nodes }),
  }
}

function orUndefined<View>(read: () => View): View | undefined {
  try {
    return read()
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_ENGINE_NOT_FOUND')) return undefined
    throw thrown
  }
}
