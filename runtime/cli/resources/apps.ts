import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { AppView } from '../../core/contract/fleet-views.ts'
import type { Column } from '../../core/kinds/column.ts'
import { tableOf } from '../../core/kinds/part.ts'
import { appColumns } from '../output/columns.ts'
import { oneOf } from '../output/print.ts'
import { describeView } from './describe-view.ts'
import { type ResourceType, defineResourceType } from './resource-type.ts'

const nameOf = ({ node, name }: AppView): string => `${node}/${name}`

/** Returns the route of the application `NODE/APP`. */
export function appRoute(name: string): string {
  const [node, app, more] = name.split('/')
  if (node && app && more === undefined)
    return `/api/v1/apps/${encodeURIComponent(node)}/${encodeURIComponent(app)}`
  throw new KonorError('KONOR_CLI_USAGE', `expected NODE/APP as listed by konor get apps, got ${name}`)
}

const serviceColumns: readonly Column<AppView['services'][number]>[] = [
  { title: 'SERVICE', cell: service => service.name },
  { title: 'HEALTH', cell: service => service.health },
]

/** Applications deployed from Git. Each is named `NODE/APP`. */
export const apps: ResourceType = {
  ...defineResourceType({ singular: 'app', plural: 'apps', columns: appColumns, nameOf }, [
    'get',
    'describe',
  ]),
  route: appRoute,
  one: async (client, name) => oneOf(await client.get<AppView>(appRoute(name)), appColumns, `app/${name}`),
  describe: (client, name) =>
    describeView(client, {
      name: `app/${name}`,
      route: appRoute(name),
      columns: appColumns,
      parts: [tableOf('Services', (app: AppView) => app.services, serviceColumns)],
    }),
}
