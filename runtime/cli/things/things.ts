import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { AlertView, VitalsView } from '../../control/analytics-views.ts'
import type { JobView, NodeView, TokenView } from '../../control/views.ts'
import type { Column } from '../../kinds/column.ts'
import { processColumns } from '../../kinds/group/columns.ts'
import type { Kind } from '../../kinds/kind.ts'
import { tableOf } from '../../kinds/part.ts'
import { jobColumns, nodeColumns, stepColumns, tokenColumns } from '../output/columns.ts'
import { alertColumns, nodeHealthColumns } from '../output/health-text.ts'
import { listOf } from '../output/print.ts'
import { actors } from './actors.ts'
import { apps } from './apps.ts'
import { audit } from './audit.ts'
import { configSets } from './config-sets.ts'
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
]

const nodeProcessColumns: readonly Column<NodeView['processes'][number]>[] = [
  { title: 'GROUP', cell: ({ group }) => group },
  ...processColumns,
]

const nodes: Thing = {
  ...thing(
    {
      ...nodeShape,
      parts: [
        tableOf('Groups', (node: NodeView) => node.groups, nodeGroupColumns),
        tableOf('Programs', (node: NodeView) => node.processes ?? [], nodeProcessColumns),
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

const jobs = thing(
  {
    singular: 'job',
    plural: 'jobs',
    columns: jobColumns,
    nameOf: (job: JobView) => job.id,
    parts: [
      tableOf('Steps', (job: JobView) => job.plan.steps, stepColumns),
      tableOf('Groups', (job: JobView) => job.groups, outcomeColumns),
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
      throw new KonorError('KONOR_ENGINE_NOT_FOUND', `there is no alert ${id}: konor get alerts`)
    return { ...listOf(found, alertColumns, one => `alert/${one.id}`), data: alert }
  },
}

const tokens = thing(
  { singular: 'token', plural: 'tokens', columns: tokenColumns, nameOf: (token: TokenView) => token.id },
  ['delete'],
)

/** Everything that verbs can name: what is declared, in the order of its kinds, then what came of it. */
export function thingsOf(kinds: readonly Kind[]): readonly Thing[] {
  const declared = kinds.map(kind =>
    kind.singular === configSets.singular ? configSets : thing(kind, ['get', 'describe', 'delete', 'wait']),
  )
  return [...declared, nodes, apps, jobs, actors, alerts, audit, tokens]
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
    `there is no kind ${JSON.stringify(name)} here; expected ${expected}`,
  )
}
