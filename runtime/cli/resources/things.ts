import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { ActorAtView, ActorDetailView, ActorView } from '../../core/contract/actor-views.ts'
import type { AlertView, VitalsView } from '../../core/contract/analytics-views.ts'
import type { DeploymentOutcome } from '../../core/contract/deployment-views.ts'
import type { AuditView, EventView, JobView, NodeView, Page, TokenView } from '../../core/contract/views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { processColumns } from '../../core/kinds/group/columns.ts'
import type { Kind } from '../../core/kinds/kind.ts'
import { tableOf } from '../../core/kinds/part.ts'
import type { Client } from '../client/client.ts'
import {
  actorColumns,
  auditColumns,
  jobColumns,
  nodeColumns,
  stepColumns,
  tokenColumns,
} from '../output/columns.ts'
import { alertColumns, nodeHealthColumns } from '../output/health-text.ts'
import { listOf, type Printable } from '../output/print.ts'
import { apps } from './apps.ts'
import { configSets } from './config-sets.ts'
import { dependencies, quotas } from './dependencies.ts'
import { catalog, deployments } from './deployments.ts'
import { description, NEWEST } from './describe-view.ts'
import { type Thing, thing, type ThingVerb } from './thing.ts'

const nodeShape = {
  singular: 'node',
  plural: 'nodes',
  columns: nodeColumns,
  nameOf: (node: NodeView) => node.name,
}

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
    cell: ({ isBound }) => (isBound ? 'join token (matched by selectors)' : 'agent (ignored by selectors)'),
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

const nodes: Thing = {
  ...thing(
    {
      ...nodeShape,
      parts: [
        tableOf('Labels', labelsOf, labelColumns),
        tableOf('Groups', (node: NodeView) => node.groups, nodeGroupColumns),
        tableOf('Processes', (node: NodeView) => node.processes ?? [], nodeProcessColumns),
      ],
    },
    ['get', 'describe', 'delete', 'wait'],
  ),
  async list(client, isWide = false) {
    const views = await client.list<NodeView>('/api/v1/nodes')
    if (!isWide) return listOf(views, nodeColumns, node => `node/${node.name}`)
    const vitals = await client.list<VitalsView>('/api/v1/analytics/nodes')
    const byName = new Map(vitals.map(health => [health.name, health]))
    const rows = views.map(view => ({ ...view, health: byName.get(view.name) }))
    return listOf(rows, nodeHealthColumns, node => `node/${node.name}`)
  },
}

const outcomeColumns: readonly Column<JobView['groups'][number]>[] = [
  { title: 'GROUP', cell: outcome => outcome.group },
  { title: 'REVISION', cell: ({ revision, undone }) => undone ?? revision },
  { title: 'OUTCOME', cell: outcome => outcome.outcome },
  { title: 'REASON', cell: outcome => outcome.reason },
]

const orderColumns: readonly Column<DeploymentOutcome>[] = [
  { title: 'PATH', cell: ({ path }) => path },
  { title: 'OUTCOME', cell: ({ outcome }) => outcome },
  { title: 'ROLLOUT', cell: ({ rollout }) => rollout },
  { title: 'REASON', cell: ({ reason }) => reason },
]

const jobs = thing(
  {
    singular: 'job',
    plural: 'jobs',
    columns: jobColumns,
    nameOf: (job: JobView) => job.id,
    parts: [
      tableOf('Steps', (job: JobView) => job.plan.steps, stepColumns),
      tableOf('Groups', (job: JobView) => job.groups, outcomeColumns),
      tableOf('Deployments', (job: JobView) => job.deployments ?? [], orderColumns),
    ],
  },
  ['get', 'describe', 'wait'],
)

const alerts: Thing = {
  ...thing(
    { singular: 'alert', plural: 'alerts', columns: alertColumns, nameOf: (alert: AlertView) => alert.id },
    ['get'],
  ),
  async one(client, id) {
    const found = (await client.list<AlertView>('/api/v1/alerts')).filter(alert => alert.id === id)
    const [alert] = found
    if (alert === undefined)
      throw new KonorError(
        'KONOR_ENGINE_NOT_FOUND',
        `alert ${id} not found; list alerts with: konor get alerts`,
      )
    return { ...listOf(found, alertColumns, one => `alert/${one.id}`), data: alert }
  },
}

const tokens = thing(
  { singular: 'token', plural: 'tokens', columns: tokenColumns, nameOf: (token: TokenView) => token.id },
  ['delete'],
)

/** Everything that verbs can name: what is declared, in the order of its kinds, then what came of it. */
export function thingsOf(kinds: readonly Kind[]): readonly Thing[] {
  const declared = kinds.map(
    kind =>
      [configSets, deployments].find(({ singular }) => singular === kind.singular) ??
      thing(kind, ['get', 'describe', 'delete', 'wait']),
  )
  return [...declared, catalog, dependencies, quotas, nodes, apps, jobs, actors, alerts, audit, tokens]
}

/** The things that a verb takes. */
export function takenBy(verb: ThingVerb, things: readonly Thing[]): readonly Thing[] {
  return things.filter(({ verbs }) => verbs.includes(verb))
}

/** One of `things` by its singular or plural name. */
export function thingNamed(name: string, things: readonly Thing[]): Thing {
  const found = things.find(({ singular, plural }) => singular === name || plural === name)
  if (found !== undefined) return found
  const expected = things.map(({ singular }) => singular).join(', ')
  throw new KonorError(
    'KONOR_CLI_USAGE',
    `this command does not support the kind ${JSON.stringify(name)}; expected ${expected}`,
  )
}

const actorShape = {
  singular: 'actor',
  plural: 'actors',
  columns: actorColumns,
  nameOf: (actor: ActorView | ActorDetailView) => actor.address,
}

/** What the journal made: the one kind of thing that can be asked back. */
export const actors: Thing = {
  ...thing(actorShape, ['get', 'describe']),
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
    const text = (isWide: boolean, isCovered: boolean): string =>
      renderActor(actor) + history.text(isWide, isCovered)
    return { data: { ...actor, events }, names, text }
  },
}

const eventColumns: readonly Column<EventView>[] = [
  { title: 'ID', cell: event => event.id },
  { title: 'EVENT', cell: event => event.type },
  { title: 'DATA', cell: event => JSON.stringify(event.data) },
  { title: 'TIME', age: 'AGE', cell: event => event.at },
]

/** Entries that are listed at once; older ones are asked for by time. */
const AUDIT_LISTED_MAX = 100

const auditShape = {
  singular: 'audit',
  plural: 'audit',
  columns: auditColumns,
  nameOf: (entry: AuditView) => entry.id,
}

/** Who did what: the newest entries, which filters narrow. */
export const audit: Thing = {
  ...thing(auditShape, ['get']),
  filters: ['actor', 'resource', 'action', 'from', 'to'],
  list: (client, _isWide, filter = {}) => newestEntries(client, filter),
}

/** An old journal is read in stretches, so a page may be empty and still have a next one. */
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
  return listOf(found, auditColumns, ({ id }) => `audit/${id}`)
}
