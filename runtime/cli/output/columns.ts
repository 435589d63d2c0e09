import { restartKeysOf } from '../../core/contract/process-view.ts'
import { labelsText } from '../../../actors/domain/node-labels.ts'
import { explainKind } from '../../../actors/domain/address.ts'
import type { ApiKeyView } from '../../core/contract/access-views.ts'
import { accessText } from '../../core/contract/key-text.ts'
import type { ActorDetailView, ActorView } from '../../core/contract/actor-views.ts'
import type { DeploymentOutcome } from '../../core/contract/deployment-views.ts'
import type { AppView, CentralView, GossipMemberView } from '../../core/contract/fleet-views.ts'
import type {
  AuditView,
  GroupOutcome,
  JobView,
  NodeView,
  StepView,
  TokenView,
} from '../../core/contract/views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { isLikelySecret } from '../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../lib/sealing/sealed-value.ts'
import { displayName } from '../../core/contract/display-name.ts'
import { relevanceRank } from '../../core/contract/job-stages.ts'
import { firstLineOf } from '../../core/contract/change-message.ts'
import type { RequestView } from '../../core/contract/request-views.ts'

/** Columns for resources that have no manifest. The name comes first and the time last. */

export const nodeColumns: readonly Column<NodeView>[] = [
  { title: 'NAME', cell: node => node.name },
  { title: 'LIFECYCLE', cell: node => node.lifecycle },
  { title: 'LIVENESS', cell: node => node.liveness },
  { title: 'LINK', cell: node => node.linkFault, sparse: true },
  { title: 'GROUPS', cell: node => node.groups.map(({ group }) => group).join(',') },
  {
    title: 'VERSION',
    cell: ({ version, versionSkew }) => (versionSkew === undefined ? version : `${version} (${versionSkew})`),
  },
  { title: 'LABELS', cell: node => pairs(node.labels), wide: true },
  { title: 'PLATFORM', cell: ({ platform }) => platformText(platform), wide: true },
  { title: 'SINCE', age: 'SINCE', cell: node => node.since },
  { title: 'TOKEN-LABELS', cell: ({ bound }) => bound && labelsText(bound), minor: true },
  { title: 'IGNORED-NAME', cell: node => node.refusedName, sparse: true },
  {
    title: 'RESTART-REQUIRED',
    cell: node => restartKeysOf(node.processes).join(',') || undefined,
    sparse: true,
    lengthMax: 60,
  },
]

export const gossipMemberColumns: readonly Column<GossipMemberView>[] = [
  { title: 'NODE', cell: ({ node }) => node ?? '(unknown)' },
  { title: 'STATUS', cell: ({ status }) => status },
  { title: 'ADDRESS', cell: ({ address }) => address },
  { title: 'RTT', cell: ({ roundTripMs }) => roundTripMs && `${roundTripMs.toFixed(1)} ms` },
  { title: 'MEMBER', cell: ({ member }) => member, wide: true },
]

export const centralColumns: readonly Column<CentralView>[] = [
  { title: 'NAME', cell: ({ name }) => name },
  { title: 'ROLE', cell: ({ role }) => displayName(role) },
  { title: 'EPOCH', cell: ({ epoch }) => epoch },
  { title: 'LAG', cell: ({ behind }) => behind },
  { title: 'URL', cell: ({ url }) => url },
  { title: 'SINCE', age: 'SINCE', cell: ({ since }) => since },
]

export const appColumns: readonly Column<AppView>[] = [
  { title: 'NODE', cell: ({ node }) => node },
  { title: 'LIVENESS', cell: ({ liveness }) => liveness },
  { title: 'APP', cell: ({ name }) => name },
  { title: 'STATE', cell: ({ state }) => state },
  { title: 'CURRENT', cell: ({ applied }) => applied?.slice(0, 12) },
  { title: 'DESIRED', cell: ({ wanted }) => wanted?.slice(0, 12) },
  { title: 'REASON', cell: ({ reason }) => reason },
  {
    title: 'SERVICES',
    cell: ({ services }) => services.map(one => `${one.name}:${one.health}`).join(' '),
    wide: true,
  },
]

export const jobColumns: readonly Column<JobView>[] = [
  { title: 'ID', cell: job => job.id },
  { title: 'KIND', cell: job => markSkips(job.kind, job) },
  { title: 'STATE', cell: job => job.state },
  {
    title: 'GROUPS',
    cell: job => outcomesText(job.groups),
    brief: job => briefOutcomesText(job.groups),
    minor: true,
  },
  {
    title: 'DEPLOYMENTS',
    cell: ({ deployments }) => deployments && outcomesText(deployments),
    sparse: true,
    wide: true,
  },
  { title: 'CHANGE', cell: changeText, brief: jobTitle, lengthMax: 60 },
  { title: 'BY', cell: job => job.by },
  { title: 'CREATED', age: 'AGE', cell: job => job.createdAt },
  { title: 'REASON', cell: job => job.reason, wide: true },
  { title: 'TRACE', cell: job => job.traceId, wide: true },
  { title: 'MESSAGE', cell: job => firstLineOf(job.message ?? ''), wide: true },
  {
    title: 'RESTART-REQUIRED',
    cell: job => restartKeysOf(job.groups).join(',') || undefined,
    sparse: true,
    lengthMax: 60,
  },
]

export const requestColumns: readonly Column<RequestView>[] = [
  { title: 'ID', cell: ({ id }) => id },
  { title: 'STATE', cell: ({ state, undoneBy }) => (undoneBy === undefined ? state : `${state} (undone)`) },
  { title: 'APPROVALS', cell: ({ approvals, needed }) => `${approvals.length}/${needed}` },
  { title: 'CHANGES', cell: ({ base }) => Object.keys(base).join(','), minor: true },
  { title: 'AUTHOR', cell: ({ author }) => author },
  { title: 'TITLE', cell: ({ title }) => title },
  { title: 'CREATED', age: 'AGE', cell: ({ createdAt }) => createdAt },
]

export const stepColumns: readonly Column<StepView>[] = [
  { title: 'STEP', cell: step => step.id },
  { title: 'KIND', cell: step => step.kind },
  { title: 'TARGET', cell: step => step.target },
  { title: 'STATE', cell: step => step.state },
  { title: 'ATTEMPTS', cell: step => step.attempts },
  { title: 'ERROR', cell: step => step.error?.message },
]

export const tokenColumns: readonly Column<TokenView>[] = [
  { title: 'ID', cell: token => token.id },
  { title: 'GROUP', cell: token => token.group },
  { title: 'STATE', cell: token => token.state },
  { title: 'USED', cell: token => `${token.used}/${token.uses}${token.ephemeral ? ' at a time' : ''}` },
  { title: 'BY', cell: token => token.by, wide: true },
  { title: 'EXPIRES', age: 'EXPIRES', cell: token => token.expiresAt },
  { title: 'LABELS', cell: ({ binds }) => binds && labelsText(binds) },
  { title: 'REASON', cell: token => token.reason, sparse: true },
]

export const apiKeyColumns: readonly Column<ApiKeyView>[] = [
  { title: 'ID', cell: key => key.id },
  { title: 'STATE', cell: key => key.state },
  { title: 'ACCESS', cell: key => accessText(key) },
  { title: 'TEAMS', cell: key => key.teams.join(',') },
  { title: 'USER', cell: key => key.person, wide: true },
  { title: 'BY', cell: key => key.by, wide: true },
  { title: 'CREATED', cell: key => key.createdAt, wide: true },
  { title: 'EXPIRES', age: 'EXPIRES', cell: key => key.expiresAt ?? 'never' },
]

export const actorColumns: readonly Column<ActorView | ActorDetailView>[] = [
  { title: 'ADDRESS', cell: actor => actor.address },
  { title: 'STATE', cell: actor => actor.state },
  { title: 'MACHINE', cell: actor => explainKind(actor.machine) },
  { title: 'TIMERS', cell: ({ timers }) => (typeof timers === 'number' ? timers : timers.length) },
  { title: 'LAST-SEQ', cell: actor => actor.changedSeq },
]

export const auditColumns: readonly Column<AuditView>[] = [
  { title: 'ID', cell: record => record.id, minor: true },
  { title: 'ACTOR', cell: record => record.actor },
  { title: 'ACTION', cell: record => markSkips(record.action, record.detail) },
  { title: 'RESOURCE', cell: record => record.resource },
  { title: 'OUTCOME', cell: record => displayName(record.outcome) },
  { title: 'CODE', cell: record => record.code, wide: true },
  { title: 'DETAIL', cell: record => JSON.stringify(record.detail), wide: true },
  { title: 'TIME', age: 'AGE', cell: record => record.at },
  { title: 'MESSAGE', cell: record => firstLineOf(record.message ?? '') },
]

export interface EntryRow {
  readonly key: string
  readonly value: unknown
  readonly isRedacted?: boolean
}

export const entryColumns: readonly Column<EntryRow>[] = [
  { title: 'KEY', cell: entry => entry.key },
  {
    title: 'VALUE',
    cell: ({ value, isRedacted = false }) =>
      isRedacted ? 'redacted' : isSealed(value) ? 'sealed' : JSON.stringify(value),
  },
]

/** Redacts values that look like secrets, because others may see the terminal. */
export function redactedEntries<Row extends EntryRow>(entries: readonly Row[]): readonly Row[] {
  return entries.map(entry => ({ ...entry, isRedacted: isLikelySecret(entry.key, entry.value) }))
}

function markSkips(
  text: string,
  { urgent, ignoreRequests }: { readonly urgent?: unknown; readonly ignoreRequests?: unknown },
): string {
  if (ignoreRequests === true) return `${text} (ignores requests)`
  return urgent === true ? `${text} (urgent)` : text
}

/** Names a job by its message, or else by what it changed. */
export function jobTitle(job: JobView): string {
  const title = job.request?.title || firstLineOf(job.message ?? '')
  if (title === '') return changeText(job)
  return job.summary === 'no changes' ? `no changes: ${title}` : title
}

/** The response to a write has no summary. */
function changeText({ summary, kind, groups, deployments = [] }: JobView): string {
  if (summary !== undefined) return summary
  const [first = '', ...others] = [
    ...groups.map(({ group }) => group),
    ...deployments.map(({ path }) => path),
  ]
  return `${kind} ${first}${others.length === 0 ? '' : ` and ${others.length} more`}`.trimEnd()
}

function pairs(map: Readonly<Record<string, string>>): string {
  return Object.entries(map)
    .map(([key, value]) => `${key}=${value}`)
    .join(',')
}

/** Returns, for example, `linux/x64`. `-o json` and `konor node health` show the other platform details. */
function platformText({ os, arch }: Readonly<Record<string, string>>): string {
  return [os, arch].filter(part => part !== undefined).join('/')
}

/** Maximum number of groups in a job's cell. Otherwise one large job would widen every row of the table. */
const OUTCOMES_NAMED_MAX = 20

/** Without `-o wide`, a job with more groups than this names only the first. */
const BRIEF_OUTCOMES_MAX = 4

type Outcome = GroupOutcome | DeploymentOutcome

/** Failures have rank 0. */
const DEPLOYMENT_RANKS: Readonly<Record<string, number>> = { pending: 1, succeeded: 2 }

function briefOutcomesText(groups: readonly Outcome[]): string {
  return outcomesText(groups, groups.length > BRIEF_OUTCOMES_MAX ? 1 : BRIEF_OUTCOMES_MAX)
}

function positionText({ outcome, progress }: GroupOutcome): string {
  if (progress?.phase !== 'rolling' || progress.wave === undefined) return progress?.phase ?? outcome
  return `wave-${progress.wave.index}/${progress.wave.of}`
}

/** Formats outcomes as `web:committed,db:failed`. If the list is truncated, the worst outcomes come first. */
function outcomesText(groups: readonly Outcome[], namedMax = OUTCOMES_NAMED_MAX): string {
  const more = groups.length - namedMax
  const rank = (one: Outcome): number =>
    'group' in one ? relevanceRank(one) : (DEPLOYMENT_RANKS[one.outcome] ?? 0)
  const named = more <= 0 ? groups : groups.toSorted((a, b) => rank(a) - rank(b)).slice(0, namedMax)
  const text = named
    .map(one => ('group' in one ? `${one.group}:${positionText(one)}` : `${one.path}:${one.outcome}`))
    .join(',')
  return more <= 0 ? text : `${text},+${more}`
}
