import { reasonExcerpt } from '../../../../actors/domain/reason-excerpt.ts'
import type { AlertView } from '../../../core/contract/analytics-views.ts'
import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import type { NeedsView, NeedView } from '../../../core/contract/overview-views.ts'
import type { StateReads, Pause } from '../../../core/contract/reads.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import type { SourceView } from '../../../core/contract/source-views.ts'
import type { UpgradeView } from '../../../core/contract/upgrade-views.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import type { DeploymentState } from '../../../core/contract/deployment-states.ts'
import { NEED_TONES, type NeedKind } from '../../../core/contract/need-kinds.ts'
import { type Case, describeGroups, failingCase, groupCase, withDetails } from './group-cases.ts'

/** Maximum items per kind. The last item collects all further causes. */
export const ITEMS_OF_KIND_MAX = 4
/** Maximum cases listed per item. The rest are counted. */
export const CASES_MAX = 5
/** Maximum deployments per state that are grouped by cause. The rest are counted. */
const DEPLOYMENTS_MAX = 100
const REASON_LENGTH_MAX = 700

/** The inputs, already filtered by the reader's permissions. */
export interface NeedsInput {
  readonly reads: StateReads
  /** Open change requests, with the reader's blockers for each step. */
  readonly requests: readonly RequestView[]
  /** Upgrades that the reader may control. */
  readonly upgrades: readonly UpgradeView[]
  /** Data that exists only for the present. Omitted for a past state. */
  readonly now?: {
    readonly isFrozen: boolean
    readonly alerts: readonly AlertView[]
    readonly sources: readonly SourceView[]
  }
}

/**
 * Returns everything that is stalled or failed and needs manual action, most severe first. The result's size is
 * bounded.
 */
export async function collectNeeds(
  { reads, requests, upgrades, now }: NeedsInput,
  pause?: Pause,
): Promise<NeedsView> {
  const described = await describeGroups(reads, pause, group => ({ group, found: groupCase(reads, group) }))
  const groups = described.map(({ group }) => group)
  await pause?.()
  const { cases: deployments, uncompared } = await deploymentCases(reads)
  const own = [
    ...described.flatMap(({ found }) => found ?? []),
    ...groups.flatMap(group => failingCase(group, now?.alerts ?? []) ?? []),
    ...deployments,
    ...(now?.isFrozen === true ? [] : upgrades.flatMap(upgradeCases)),
    ...requests.flatMap(requestCases),
    ...(now?.sources.flatMap(sourceCases) ?? []),
    ...(now?.isFrozen === true ? [frozenCase(groups)] : []),
  ]
  const items = fold(
    [...mergeHeldGroups(own), ...alertCases(now?.alerts ?? [], own, groups)],
    uncompared,
  ).map(item => ({
    ...item,
    cases: item.cases.map(one =>
      withDetails(reads, { ...one, reason: reasonExcerpt(one.reason, REASON_LENGTH_MAX) }),
    ),
  }))
  if (now === undefined)
    return { items, unseen: ['Alerts, sources and the freeze status are not available for past times.'] }
  const unknown = now.sources.filter(({ status }) => status.state === 'unknown').length
  const sources = unknown === 1 ? '1 source' : `${unknown} sources`
  return { items, unseen: unknown === 0 ? [] : [`This central has not polled ${sources}.`] }
}

const REJECTION_KINDS: readonly NeedKind[] = ['went-back', 'group-degraded', 'rollout-refused']

/** If staging rejects a job, production holds it too. That is a detail of the rejection, and no item of its own. */
function mergeHeldGroups(cases: readonly Case[]): readonly Case[] {
  const isRejection = ({ kind, view }: Case): boolean =>
    REJECTION_KINDS.includes(kind) && view.job !== undefined
  const rejected = new Set(cases.filter(isRejection).map(({ cause }) => cause))
  const isResult = ({ kind, cause }: Case): boolean => kind === 'group-held' && rejected.has(cause)
  const results = Map.groupBy(cases.filter(isResult), ({ cause }) => cause)
  return cases
    .filter(one => !isResult(one))
    .map(one => {
      const held = isRejection(one) ? results.get(one.cause) : undefined
      if (held === undefined) return one
      const groups = held.slice(0, CASES_MAX).map(({ view }) => view.name)
      return { ...one, view: { ...one.view, alsoHeld: { count: held.length, groups } } }
    })
}

type Uncompared = Partial<Record<NeedKind, number>>

/** Groups cases into one item per cause. `uncompared` counts further cases of a kind whose causes were not examined. */
export function fold(cases: readonly Case[], uncompared: Uncompared = {}): readonly NeedView[] {
  return (Object.keys(NEED_TONES) as NeedKind[]).flatMap(kind => {
    const byCause = new Map<string, Case[]>()
    for (const one of cases) {
      if (one.kind !== kind) continue
      const alike = byCause.get(one.cause) ?? []
      alike.push(one)
      byCause.set(one.cause, alike)
    }
    const itemOf = (some: readonly Case[], more = 0): NeedView => ({
      kind,
      count: some.length + more,
      cases: some.slice(0, CASES_MAX).map(({ view }) => view),
    })
    const causes = [...byCause.values()].sort((one, other) => other.length - one.length)
    const more = uncompared[kind] ?? 0
    if (more === 0 && causes.length <= ITEMS_OF_KIND_MAX) return causes.map(some => itemOf(some))
    const single = more > 0 ? 0 : ITEMS_OF_KIND_MAX - 1
    return [
      ...causes.slice(0, single).map(some => itemOf(some)),
      { ...itemOf(causes.slice(single).flat(), more), isRemainder: true as const },
    ]
  })
}

const DEPLOYMENT_NEEDS = [
  ['unknown', 'deployment-unknown'],
  ['failed', 'deployment-failed'],
  ['conflict', 'deployment-conflict'],
  ['paused', 'deployment-waits'],
  ['drifted', 'deployment-drifted'],
  ['ready', 'deployment-held'],
] as const satisfies readonly (readonly [DeploymentState, NeedKind])[]

async function deploymentCases(reads: StateReads): Promise<{ cases: Case[]; uncompared: Uncompared }> {
  // Usually all deployments are healthy, which one scan confirms.
  const { counts, held } = await reads.deployments({ limit: 1 })
  const cases: Case[] = []
  const uncompared: Uncompared = {}
  for (const [state, kind] of DEPLOYMENT_NEEDS) {
    const count = state === 'ready' ? held : counts[state]
    if (count === 0) continue
    const page = { limit: Math.min(count, DEPLOYMENTS_MAX) }
    const { items } = await reads.deployments(page, {
      state: state === 'ready' ? [state, 'committed'] : [state],
      sort: 'trouble',
    })
    cases.push(...items.map(one => deploymentCase(kind, one)))
    uncompared[kind] = count - page.limit
  }
  return { cases, uncompared }
}

function deploymentCase(
  kind: NeedKind,
  { path, waitsFor, held, heldIn, actions, job }: DeploymentView,
): Case {
  const reason = waitsFor === undefined ? (held ?? '') : `waiting for ${waitsFor}`
  // Held outputs need a retry of their groups, and not of the deployment.
  const verbs = (['abort', 'retry', 'promote'] as const).filter(verb => !heldIn && actions.includes(verb))
  return { kind, cause: job === '' ? path : job, view: { name: path, reason, verbs, job } }
}

/**
 * Skips an upgrade that only waits at deployment gates and needs no decision from its owner. Those deployments are
 * reported instead.
 */
function upgradeCases({ offer, state, needsPerson, actions, reason }: UpgradeView): Case[] {
  const isForOwner = state === 'pending' || actions.includes('promote') || actions.includes('resume')
  return needsPerson && isForOwner
    ? [{ kind: 'upgrade-waits', cause: offer, view: { name: offer, reason } }]
    : []
}

function requestCases({ id, state, title, base, author, changedAt, unless }: RequestView): Case[] {
  const step = state === 'approved' ? 'publish' : 'approve'
  if (unless?.[step] !== undefined) return []
  const reason = title === '' ? Object.keys(base).join(', ') : title
  const kind = step === 'publish' ? 'request-to-publish' : 'request-to-review'
  return [{ kind, cause: id, view: { name: id, reason, by: author, at: changedAt } }]
}

function sourceCases({ name, status: { failure, problems, kept } }: SourceView): Case[] {
  const [first, ...others] = [
    ...(failure === undefined ? [] : [failure]),
    ...problems.map(({ file, line, message }) => `${file}:${line}: ${message}`),
    ...kept.map(({ address, reason }) => `${address} was not pruned: ${reason}`),
  ]
  if (first === undefined) return []
  const reason = others.length === 0 ? first : `${first}; and ${others.length} more`
  return [{ kind: 'source-behind', cause: name, view: { name, reason } }]
}

function frozenCase(groups: readonly GroupView[]): Case {
  const held = groups.filter(({ frozen }) => frozen !== undefined).map(({ name }) => name)
  const more = held.length > CASES_MAX ? ` and ${held.length - CASES_MAX} more` : ''
  const which = held.length === 0 ? '' : `. Blocked groups: ${held.slice(0, CASES_MAX).join(', ')}${more}`
  const reason = `rollouts are paused until the cluster is thawed${which}`
  return { kind: 'frozen', cause: '', view: { name: 'cluster', reason } }
}

/** Skips alerts that duplicate the state of a group, deployment or source. */
function alertCases(
  alerts: readonly AlertView[],
  own: readonly Case[],
  groups: readonly GroupView[],
): Case[] {
  const reported = new Set([
    ...own.map(({ kind, view }) => (kind === 'source-behind' ? `source/${view.name}` : view.name)),
    ...groups.filter(({ state }) => state !== 'steady').map(({ name }) => name),
  ])
  const isReported = ({ kind, subject, evidence: { group } }: AlertView): boolean => {
    if (kind === 'failed-rollout') return typeof group === 'string' && reported.has(group)
    return (
      kind === 'waiting-rollout' ||
      kind === 'degraded-group' ||
      kind === 'failing-group' ||
      kind === 'waiting-deployment' ||
      kind === 'failed-deployment' ||
      kind === 'drifted-deployment' ||
      kind === 'conflicting-deployment' ||
      (kind === 'source-behind' && reported.has(subject))
    )
  }
  return alerts
    .filter(alert => !isReported(alert))
    .map(({ kind, severity, subject, summary, raisedAt }) => ({
      kind: severity === 'critical' ? 'critical-alert' : 'alert',
      cause: kind,
      view: { name: subject, reason: summary, at: raisedAt },
    }))
}
