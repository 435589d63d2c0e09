import type { WhoView } from '../../core/contract/request-views.ts'
import { unlessMissing } from '../../client/remote-error.ts'
import type { Client } from '../client/client.ts'

/** Whether the Namespace `/NAME` exists, is declared by `konor init`, or neither. A new one may need its Team too. */
export type NamespaceUse = 'existing' | 'new' | 'new-with-team' | 'none'

/** An operator's command declares the Namespace, unless that would change the rights of another caller. */
export async function namespaceUse(client: Client, name: string): Promise<NamespaceUse> {
  const own = `/${name}`
  if ((await unlessMissing(client.get(`/api/v1/namespaces/${encodeURIComponent(own)}`))) !== undefined)
    return 'existing'
  const { strictAccess, elsewhere } = await client.get<WhoView>('/api/v1/whoami')
  // Every caller is in the team `everyone`.
  if (strictAccess !== true || elsewhere !== 'admin' || name === 'everyone') return 'none'
  // A Namespace below would inherit the role, and lose its approvals.
  const declared = await client.list<{ readonly path: string }>('/api/v1/namespaces')
  if (declared.some(({ path }) => path.startsWith(`${own}/`))) return 'none'
  // The first Namespace of an upgraded cluster takes rights from its exempt keys.
  const keys = await client.list<{ readonly exempt?: boolean }>('/api/v1/keys')
  if (keys.some(({ exempt }) => exempt === true)) return 'none'
  // Each apply would warn about a role for an unknown team.
  const team = await unlessMissing(client.get(`/api/v1/teams/${name}`))
  return team === undefined ? 'new-with-team' : 'new'
}
