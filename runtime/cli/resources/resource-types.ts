import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { ActorAtView, ActorDetailView, ActorView } from '../../core/contract/actor-views.ts'
import type { AlertView, VitalsView } from '../../core/contract/analytics-views.ts'
import type { DeploymentOutcome } from '../../core/contract/deployment-views.ts'
import type { AuditView, EventView, JobView, NodeView, Page, TokenView } from '../../core/contract/views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { processColumns } from '../../core/kinds/group/columns.ts'
import type { Kind } from '../../core/kinds/kind.ts'
import { tableSection } from '../../core/kinds/describe-section.ts'
import type { Client } from '../client/client.ts'
import {
  actorColumns,
  auditColumns,
  jobColumns,
  jobTitle,
  nodeColumns,
  requestColumns,
  stepColumns,
  tokenColumns,
} from '../output/columns.ts'
import { alertColumns, nodeHealthColumns } from '../output/health-text.ts'
import { printableList, type Printable } from '../output/print.ts'
import { apps } from './apps.ts'
import { configSets } from './config-sets.ts'
import { dependencies, quotas } from './dependencies.ts'
import { catalog, deployments } from './deployments.ts'
import { description, NEWEST } from './describe-view.ts'
import { type ResourceType, defineResourceType, type ResourceCommand } from './resource-type.ts'
import { invalidValue, usageError } from '../arguments.ts'
import { parseTime, TIME_FORMATS } from '../../core/contract/parse-time.ts'
import type { RequestView } from '../../core/contract/request-views.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { stagesOf } from '../../core/contract/job-stages.ts'
import { futureTime } from '../output/job-progress.ts'
import { listJobs, NEWEST_JOBS } from './list-jobs.ts'

const nodeGroupColumns: readonly Column<NodeView['groups'][number]>[] = [
  { title: 'GROUP', cell: group => group.group },
  { title: 'STAGED', cell: group => group.staged },
  { title: 'ACTIVE', cell: group => group.active },
  { title: 'STALE', cell: group => group.stale },
  { title: 'DIGEST', cell: group => group.digest, wide: true },
  { title: 'JOINED-VIA', cell: group => group.via },
]

const labelColumns: readonly Column<ReturnType<typeof labelsOf>[number]>[] = [
  { title: 'LABEL', cell: ({ label }) => label },
  {
    title: 'SOURCE',
    cell: ({ isBound }) =>
      isBound ? 'join token (matched by group selectors)' : 'agent (ignored by group selectors)',
  },
]

function labelsOf({ labels, bound }: NodeView) {
  return Object.entries(labels).map(([key, value]) => ({
    label: `${key}=${value}`,
    isBound: bound?.labels[key] === value,
  }))
}

const nodeProcessColumns: readonly Column<NodeView['processes'][number]>[] = [
  { title: 'GROUP', cell: ({ group }) => group },
  ...processColumns,
]

const nodes: ResourceType = {
  ...defineResourceType(
    {
      singular: 'node',
      plural: 'nodes',
      columns: nodeColumns,
      nameOf: (node: NodeView) => node.name,
      parts: [
        tableSection('Labels', labelsOf, labelColumns),
        tableSection('Groups', (node: NodeView) => node.groups, nodeGroupColumns),
        tableSection('Processes', (node: NodeView) => node.processes ?? [], nodeProcessColumns),
      ],
    },
    ['get', 'describe', 'delete', 'wait'],
  ),
  async list(client, isWide = false) {
    const views = await client.list<NodeView>('/api/v1/nodes')
    if (!isWide) return printableList(views, nodeColumns, node => `node/${node.name}`)
    const statistics = await client.list<VitalsView>('/api/v1/analytics/nodes')
    const byName = new Map(statistics.map(health => [health.name, health]))
    const rows = views.map(view => ({ ...view, health: byName.get(view.name) }))
    return printableList(rows, nodeHealthColumns, node => `node/${node.name}`)
  },
}

const outcomeColumns: readonly Column<JobView['groups'][number]>[] = [
  { title: 'GROUP', cell: outcome => outcome.group },
  { title: 'REVISION', cell: ({ revision, undone }) => undone ?? revision },
  { title: 'OUTCOME', cell: ({ outcome, progress }) => progress?.phase ?? outcome },
  {
    title: 'WAVE',
    cell: ({ progress }) => progress?.wave && `${progress.wave.index}/${progress.wave.of}`,
    sparse: true,
  },
  {
    title: 'NODES',
    cell: ({ progress }) => progress?.nodes && `${progress.nodes.delivered}/${progress.nodes.total}`,
    sparse: true,
  },
  { title: 'EARLIEST-FINISH', cell: ({ progress }) => futureTime(progress?.earliestEndAt), sparse: true },
  { title: 'REASON', cell: ({ reason, progress }) => progress?.waitsFor ?? reason },
  { title: 'RESTART-REQUIRED', cell: outcome => outcome.restartRequired?.join(', '), sparse: true },
  {
    title: 'BROKEN-ROUTES',
    cell: outcome => outcome.brokenRoutes?.map(({ route }) => route).join(', '),
    sparse: true,
  },
  { title: 'UNTESTED', cell: outcome => outcome.untested?.join(', '), sparse: true },
]

const deploymentOutcomeColumns: readonly Column<DeploymentOutcome>[] = [
  { title: 'PATH', cell: ({ path }) => path },
  { title: 'OUTCOME', cell: ({ outcome }) => outcome },
  { title: 'ROLLOUT', cell: ({ rollout }) => rollout },
  { title: 'REASON', cell: ({ reason }) => reason },
]

const jobs: ResourceType = {
  ...defineResourceType(
    {
      singular: 'job',
      plural: 'jobs',
      columns: jobColumns,
      nameOf: (job: JobView) => job.id,
      parts: [
        tableSection(
          'Change',
          (job: JobView) => (job.summary === undefined || jobTitle(job).startsWith(job.summary) ? [] : [job]),
          [{ title: 'SUMMARY', cell: job => job.summary }],
        ),
        tableSection('Note', (job: JobView) => (job.note === undefined ? [] : [job]), [
          { title: 'TEXT', cell: job => job.note },
        ]),
        tableSection('Request', (job: JobView) => (job.request === undefined ? [] : [job.request]), [
          { title: 'ID', cell: ({ id }) => id },
          { title: 'AUTHORS', cell: ({ authors }) => authors.join(',') },
          { title: 'APPROVERS', cell: ({ approvers }) => approvers.join(',') },
          { title: 'TITLE', cell: ({ title }) => title },
        ]),
        tableSection('Steps', (job: JobView) => job.plan.steps, stepColumns),
        tableSection('Groups', (job: JobView) => stagesOf(job).flat(), outcomeColumns),
        tableSection('Deployments', (job: JobView) => job.deployments ?? [], deploymentOutcomeColumns),
      ],
    },
    ['get', 'describe', 'wait'],
  ),
  filters: ['group', 'path', 'since'],
  list: (client, _isWide, filter = {}, isNamesOnly = false) => listJobs(client, filter, { isNamesOnly }),
  // `--since` is the user's own bound.
  listNewest: (client, filter) =>
    listJobs(client, filter, filter['since'] === undefined ? { countMax: NEWEST_JOBS } : {}),
}

const requests: ResourceType = {
  ...defineResourceType(
    { singular: 'request', plural: 'requests', columns: requestColumns, nameOf: ({ id }) => id },
    ['get', 'wait'],
  ),
  filters: ['state'],
  list: async (client, _isWide, filter) =>
    printableList(
      await client.list<RequestView>('/api/v1/requests', filter),
      requestColumns,
      ({ id }) => `request/${id}`,
    ),
}

const alerts: ResourceType = {
  ...defineResourceType(
    { singular: 'alert', plural: 'alerts', columns: alertColumns, nameOf: (alert: AlertView) => alert.id },
    ['get'],
  ),
  async getOne(client, id) {
    const found = (await client.list<AlertView>('/api/v1/alerts')).filter(alert => alert.id === id)
    const [alert] = found
    if (alert === undefined)
      throw new KonorError(
        'KONOR_ENGINE_NOT_FOUND',
        `alert ${id} not found; list alerts with: konor get alerts`,
      )
    return { ...printableList(found, alertColumns, one => `alert/${one.id}`), data: alert }
  },
}

const tokens = defineResourceType(
  { singular: 'token', plural: 'tokens', columns: tokenColumns, nameOf: (token: TokenView) => token.id },
  ['delete'],
)

/** Returns all resource types: the manifest kinds in order, then the derived types. */
export function resourceTypesOf(kinds: readonly Kind[]): readonly ResourceType[] {
  const declared = kinds.map(
    kind =>
      [configSets, deployments].find(({ singular }) => singular === kind.singular) ??
      defineResourceType(kind, ['get', 'describe', 'delete', 'wait']),
  )
  return [
    ...declared,
    catalog,
    dependencies,
    quotas,
    nodes,
    apps,
    jobs,
    requests,
    actors,
    alerts,
    audit,
    tokens,
  ]
}

/** Returns the resource types that a command supports. */
export function supportedBy(
  command: ResourceCommand,
  resources: readonly ResourceType[],
): readonly ResourceType[] {
  return resources.filter(({ commands: verbs }) => verbs.includes(command))
}

/** Finds a resource type by its singular or plural name. */
export function resourceTypeNamed(name: string, resources: readonly ResourceType[]): ResourceType {
  const found = resources.find(({ singular, plural }) => singular === name || plural === name)
  if (found !== undefined) return found
  const expected = resources.map(({ singular }) => singular).join(', ')
  throw usageError(`this command does not support the kind ${JSON.stringify(name)}; expected ${expected}`)
}

const actorShape = {
  singular: 'actor',
  plural: 'actors',
  columns: actorColumns,
  nameOf: (actor: ActorView | ActorDetailView) => actor.address,
}

/** Actors are derived from the journal. They are the only resources that can be queried at a past record. */
export const actors: ResourceType = {
  ...defineResourceType(actorShape, ['get', 'describe']),
  async describe(client, address, atSeq) {
    const route = `/api/v1/actors/${encodeURIComponent(address)}`
    const names = [`actor/${address}`]
    const { renderActor } = await import('../output/render-state.ts')
    if (atSeq !== undefined) {
      const actor = await client.get<ActorAtView>(route, { at: atSeq })
      return { data: actor, names, text: () => renderActor(actor) }
    }
    const [actor, { items: events }] = await Promise.all([
      client.get<ActorAtView>(route),
      client.get<{ items: EventView[] }>(`${route}/events`, { limit: NEWEST }),
    ])
    const history = await description('', null, [
      { title: '\nHistory', content: events, columns: eventColumns },
    ])
    const text = (isWide: boolean, isRedacted: boolean): string =>
      renderActor(actor) +
      (actor.waitsFor === undefined ? '' : `\nWaiting: ${actor.waitsFor}\n`) +
      history.text(isWide, isRedacted)
    return { data: { ...actor, events }, names, text }
  },
}

const eventColumns: readonly Column<EventView>[] = [
  { title: 'ID', cell: event => event.id },
  { title: 'EVENT', cell: event => event.type },
  { title: 'DATA', cell: event => JSON.stringify(event.data) },
  { title: 'TIME', age: 'AGE', cell: event => event.at },
]

/** Maximum number of entries listed. Use a time filter for older ones. */
const AUDIT_LISTED_MAX = 100

const auditShape = {
  singular: 'audit',
  plural: 'audit',
  columns: auditColumns,
  nameOf: (entry: AuditView) => entry.id,
}

/** The newest audit log entries that match the filters. */
export const audit: ResourceType = {
  ...defineResourceType(auditShape, ['get']),
  filters: ['actor', 'resource', 'action', 'from', 'to'],
  list: (client, _isWide, { from, to, ...filter } = {}) =>
    newestEntries(client, { ...filter, from: timestampOf('--from', from), to: timestampOf('--to', to) }),
}

function timestampOf(flag: string, text: string | undefined): string | undefined {
  if (text === undefined) return undefined
  const wallMs = parseTime(text, nodeClock.wallMs())
  if (wallMs === undefined) throw invalidValue(flag, TIME_FORMATS, text)
  return new Date(wallMs).toISOString()
}

/** Central scans an old journal in chunks, so an empty page may still have a successor. */
async function newestEntries(
  client: Client,
  filter: Readonly<Record<string, string | undefined>>,
): Promise<Printable> {
  const found: AuditView[] = []
  let cursor: string | undefined
  do {
    const limit = AUDIT_LISTED_MAX - found.length
    const page = await client.get<Page<AuditView>>('/api/v1/audit', { ...filter, limit, cursor })
    found.push(...page.items)
    cursor = page.next ?? undefined
  } while (cursor !== undefined && found.length < AUDIT_LISTED_MAX)
  const note = `showing the newest ${AUDIT_LISTED_MAX} entries; for older ones, add --to ${found.at(-1)?.at}`
  return {
    ...printableList(found, auditColumns, ({ id }) => `audit/${id}`),
    ...(cursor !== undefined && { note }),
  }
}
