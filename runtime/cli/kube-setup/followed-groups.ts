import { RECOMMENDED_POLICY } from '../../../actors/domain/policy-presets.ts'
import type { ManifestSource } from '../../core/manifest/manifest-document.ts'
import { groupRoute } from '../client/routes.ts'
import { declaredIn, manifestOf } from './apply-manifests.ts'
import type { SetupPorts } from './keep-secret.ts'
import { unlessRefused } from './refusals.ts'
import type { SetupPlan } from './setup-plan.ts'

/** Returns a manifest for each group whose bindings all have `follow`, unless `sources` or central has that group. */
export async function missingGroups(
  { client }: SetupPorts,
  { bindings, cluster }: SetupPlan,
  sources: readonly ManifestSource[],
): Promise<readonly ManifestSource[]> {
  // Only the setup's own token is known to have that label.
  if (cluster === undefined) return []
  const declared = declaredIn(sources, 'Group', 'name')
  const missing: ManifestSource[] = []
  for (const [name, own] of Map.groupBy(bindings, ({ group }) => group)) {
    const sets = own.map(({ follow }) => follow)
    if (sets.includes(undefined) || declared.includes(name)) continue
    if (await unlessRefused('KONOR_ENGINE_NOT_FOUND', client.get(groupRoute(name)))) continue
    const spec = { sets, policy: RECOMMENDED_POLICY, nodes: { cluster }, processes: ['kube-sync'] }
    missing.push(manifestOf(`the binding of ${name}`, 'Group', { name }, spec))
  }
  return missing
}
