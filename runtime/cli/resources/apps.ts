import type { AppView } from '../../core/contract/fleet-views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { tableSection } from '../../core/kinds/describe-section.ts'
import { appColumns } from '../output/columns.ts'
import { type ResourceType, defineResourceType } from './resource-type.ts'
import { usageError } from '../arguments.ts'

/** Returns the route of the application `NODE/APP`. */
export function appRoute(name: string): string {
  const [node, app, more] = name.split('/')
  if (node && app && more === undefined)
    return `/api/v1/apps/${encodeURIComponent(node)}/${encodeURIComponent(app)}`
  throw usageError(`expected NODE/APP as listed by konor get apps, got ${name}`)
}

const serviceColumns: readonly Column<AppView['services'][number]>[] = [
  { title: 'SERVICE', cell: service => service.name },
  { title: 'HEALTH', cell: service => service.health },
]

export const apps: ResourceType = defineResourceType(
  {
    singular: 'app',
    plural: 'apps',
    columns: appColumns,
    nameOf: ({ node, name }: AppView) => `${node}/${name}`,
    route: appRoute,
    parts: [tableSection('Services', (app: AppView) => app.services, serviceColumns)],
  },
  ['get', 'describe'],
)
