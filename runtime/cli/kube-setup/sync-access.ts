import type { WhoView } from '../../core/contract/request-views.ts'
import type { GroupView } from '../../core/contract/views.ts'
import type { Client } from '../client/client.ts'
import { groupRoute } from '../client/routes.ts'
import { applyManifests, manifestOf } from './apply-manifests.ts'
import { unlessRefused } from './refusals.ts'
import type { SetupPorts } from './keep-secret.ts'
import { invalidSetup, type SetupPlan } from './setup-plan.ts'

/** Warns about each bound group that the token of `kube-sync` does not join. */
export async function checkBindings(
  { client, print }: SetupPorts,
  { bindings, cluster }: SetupPlan,
): Promise<void> {
  if (cluster === undefined) return
  for (const name of new Set(bindings.map(({ group }) => group))) {
    const group = await unlessRefused('KONOR_ENGINE_NOT_FOUND', client.get<GroupView>(groupRoute(name)))
    if (group?.selector?.labels['cluster'] !== cluster)
      print(`warning: kube-sync cannot join ${name}: declare that Group with nodes: { cluster: ${cluster} }`)
  }
}

/**
 * Makes the key of `kube-sync` an editor of each followed path, with a Namespace that changes nothing else. Outside
 * every Namespace, that is possible only in a strict cluster, because exempt keys would lose the path.
 */
export async function grantFollowedPaths(
  ports: SetupPorts,
  { bindings, team }: SetupPlan,
  { roles, elsewhere }: WhoView,
): Promise<void> {
  if (elsewhere !== 'none')
    ports.print(
      'warning: the key of kube-sync may change every path outside a Namespace. Declare a Namespace for each followed path, and then delete its Secret to get a key with only the roles that it needs.',
    )
  const { strictAccess } = await ports.client.get<WhoView>('/api/v1/whoami')
  for (const { follow: path } of bindings) {
    if (path === undefined) continue
    const nearest = await nearestNamespace(ports, path)
    const role = nearest === undefined ? elsewhere : roles.find(one => one.path === nearest)?.role
    if (role === 'editor' || role === 'publisher' || role === 'admin') continue
    // A Namespace below would inherit the role, and lose its approvals.
    const declared = await ports.client.list<{ readonly path: string }>('/api/v1/namespaces')
    const hasHeirs = declared.some(one => one.path.startsWith(`${path}/`))
    if (nearest === path || hasHeirs || (nearest === undefined && strictAccess !== true))
      throw invalidSetup(
        `the key of kube-sync may not change ${path}`,
        `In setup.manifests, declare a Namespace at ${path} with roles: { editor: [${team}] }.`,
      )
    ports.print(`declaring the Namespace ${path}, in which the team ${team} is an editor`)
    await applyManifests(ports, [
      manifestOf(
        'sync.bindings',
        'Namespace',
        { path },
        {
          ...(nearest === undefined && { approvals: 0 }),
          roles: { editor: [team] },
        },
      ),
    ])
  }
}

/** `kube-sync` reads a followed group to check its layers, and to report why a change rolled back. */
export async function checkFollowedGroups(
  { client }: SetupPorts,
  { bindings, team }: SetupPlan,
  asSync: Client,
): Promise<void> {
  for (const { group: name } of bindings.filter(({ follow }) => follow !== undefined)) {
    const readWith = (reader: Client) =>
      unlessRefused('KONOR_ENGINE_NOT_FOUND', reader.get<GroupView>(groupRoute(name)))
    const group = await readWith(client)
    if (group === undefined || (await readWith(asSync)) !== undefined) continue
    const place = group.namespace
      ? `add to the Namespace ${group.namespace}`
      : 'give the Group a metadata.namespace, and add to that Namespace'
    throw invalidSetup(
      `the key of kube-sync may not view the group ${name}`,
      `In setup.manifests, ${place} roles: { viewer: [${team}] }.`,
    )
  }
}

async function nearestNamespace({ client }: SetupPorts, path: string): Promise<string | undefined> {
  for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/')))
    if (
      await unlessRefused(
        'KONOR_ENGINE_NOT_FOUND',
        client.get(`/api/v1/namespaces/${encodeURIComponent(at)}`),
      )
    )
      return at
  return undefined
}
