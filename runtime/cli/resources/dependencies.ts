import type {
  DependenciesView,
  DependencyNode,
  QuotaView,
  Touched,
} from '../../core/contract/platform-views.ts'
import type { Column } from '../../core/kinds/column.ts'
import type { Client } from '../client/client.ts'
import { block } from '../output/deployment-text.ts'
import { type Printable, renderTable, paragraphs } from '../output/print.ts'
import { type ResourceType, defineResourceType } from './resource-type.ts'
import { checkedPath } from '../arguments.ts'

/** The dependency graph of deployments. With a path, it also shows the impact of a change to that deployment. */
export const dependencies: ResourceType = {
  ...defineResourceType({ singular: 'dependencies', plural: 'dependencies', columns: [], nameOf: String }, [
    'get',
  ]),
  list: client => dependenciesOf(client),
  getOne: dependenciesOf,
}

async function dependenciesOf(client: Client, path?: string): Promise<Printable> {
  const view = await client.get<DependenciesView>('/api/v1/dependencies', { path })
  const { nodes, touches, unconnected } = view
  const text = (isWide: boolean): string =>
    paragraphs([
      renderTable(nodes, columnsOf(view), isWide),
      touches === undefined
        ? ''
        : block(`Impact of a change to the outputs of ${path}`, affectedLines(touches)),
      path !== undefined || unconnected === 0
        ? ''
        : `Not listed: ${unconnected} with no dependencies or dependents\n`,
    ])
  const svg = async (): Promise<string> => {
    const [{ drawDependencies }, { layOutGraph }, { svgFile }] = await Promise.all([
      import('../../core/drawing/dependency-picture.ts'),
      import('../../core/drawing/lay-out-in-process.ts'),
      import('../../core/drawing/shapes.ts'),
    ])
    const picture = drawDependencies(view, path)
    return svgFile(picture.shapes(layOutGraph(picture.graph)))
  }
  return { data: view, names: nodes.map(node => `deployment${node.path}`), text, svg }
}

function columnsOf({ edges }: DependenciesView): readonly Column<DependencyNode>[] {
  const needs = new Map<string, readonly string[]>()
  for (const { from, to, outputs } of edges)
    needs.set(from, [...(needs.get(from) ?? []), ...outputs.map(output => `${to}#${output}`)])
  return [
    { title: 'STEP', cell: ({ step }) => step },
    { title: 'PATH', cell: ({ path }) => path },
    { title: 'STATE', cell: ({ state, held }) => (held ? `${state} (held)` : state) },
    { title: 'OFFER', cell: ({ uses }) => uses },
    { title: 'GROUPS', cell: node => node.for.join(','), wide: true },
    {
      title: 'DEPENDS-ON',
      cell: ({ path, needsOthers }) =>
        [...(needs.get(path) ?? []), ...(needsOthers ? ['(not shared with you)'] : [])].join(',') ||
        undefined,
    },
  ]
}

function affectedLines({ deployments, groups, hasOthers }: Touched): readonly string[] {
  const lines = [
    ...deployments.map(path => `may be planned again: ${path}`),
    ...groups.map(group => `may roll out to group: ${group}`),
    ...(hasOthers ? ['may affect other resources that you cannot read'] : []),
  ]
  return lines.length > 0 ? lines : ['no other deployment or group is affected']
}

type Limit = QuotaView['limits'][number] & Pick<QuotaView, 'path'>

const limitColumns: readonly Column<Limit>[] = [
  { title: 'NAMESPACE', cell: ({ path }) => path },
  { title: 'RESOURCE', cell: ({ of }) => of },
  { title: 'USED', cell: ({ used }) => used },
  { title: 'MAX', cell: ({ max }) => max },
  { title: 'REMAINING', cell: ({ used, max }) => Math.max(0, max - used) },
]

/** Namespace quotas and their usage. With a path, it shows all quotas that apply there. */
export const quotas: ResourceType = {
  ...defineResourceType({ singular: 'quota', plural: 'quotas', columns: [], nameOf: String }, ['get']),
  list: async client => quotasOf(await client.list<QuotaView>('/api/v1/quotas')),
  async getOne(client, path) {
    checkedPath(path, '/shop/staging')
    const all = await client.list<QuotaView>('/api/v1/quotas')
    return quotasOf(all.filter(quota => `${path}/`.startsWith(`${quota.path}/`)))
  },
}

function quotasOf(views: readonly QuotaView[]): Printable {
  const rows = views.flatMap(({ path, limits }) => limits.map(limit => ({ path, ...limit })))
  return {
    data: views,
    names: views.map(({ path }) => `quota${path}`),
    text: isWide => renderTable(rows, limitColumns, isWide),
  }
}
