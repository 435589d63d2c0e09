import type { PlanNote } from '../../../actors/domain/engine-plan.ts'
import type { Planning } from './cluster-engine.ts'
import type { Owner } from './compare.ts'
import { HOOK_ANNOTATION, type Release } from './helm-release.ts'
import { addressOf, parseDocuments, groupOf, idOf, type KubeObject, objectsIn } from './objects.ts'
import { planNote } from './plan-steps.ts'

/** Helm can delete and recreate a hook of these kinds without losing data. */
const STATELESS_KINDS = new Set([
  'Job',
  'Pod',
  'ConfigMap',
  'ServiceAccount',
  'Role',
  'RoleBinding',
  'ClusterRole',
  'ClusterRoleBinding',
  'NetworkPolicy',
  // Helm never deletes a hook of this kind.
  'CustomResourceDefinition',
])

export type Operation = 'install' | 'upgrade' | 'delete'

/** Returns the objects of a release's hooks. An object with only a `generateName` is named `PREFIX*`. */
export function hooksOf({ hooks }: Release): readonly KubeObject[] {
  return (hooks ?? [])
    .flatMap(({ manifest = '' }) => parseDocuments(manifest, 'a hook of the chart'))
    .flatMap(document => {
      const { metadata = {} } = Object(document)
      const name: unknown = metadata.name ?? `${metadata.generateName}*`
      return objectsIn({ ...Object(document), metadata: { ...metadata, name } }, 'a hook of the chart')
    })
}

/** Returns the events of `operation` that trigger the hook. */
export function eventsOf({ metadata }: KubeObject, operation: Operation): readonly string[] {
  const events = (metadata.annotations?.[HOOK_ANNOTATION] ?? '').split(',')
  return events.map(event => event.trim().toLowerCase()).filter(event => event.endsWith(`-${operation}`))
}

/** Returns a note for each hook that the operation runs, and for each hook object that an uninstall leaves behind. */
export async function hookNotes(
  { cluster, recordSecretsOf, isDestroy }: Planning,
  { home }: Owner,
  release: Release,
  operation: Operation,
): Promise<readonly PlanNote[]> {
  const hooks: KubeObject[] = []
  for (const hook of hooksOf(release)) {
    const isNamespaced = (await cluster.kindOf(hook.kind, groupOf(hook)))?.isNamespaced ?? true
    const namespace = isNamespaced ? hook.metadata.namespace || home : undefined
    if (isDestroy || eventsOf(hook, operation).length > 0)
      hooks.push({ ...hook, metadata: { ...hook.metadata, namespace } })
  }
  recordSecretsOf(hooks)
  const live = await cluster.get(
    hooks.filter(({ kind, metadata }) => !STATELESS_KINDS.has(kind) && !metadata.name.endsWith('*')),
  )
  recordSecretsOf(live.values())
  return hooks.flatMap((hook): PlanNote[] => {
    const [address, events] = [addressOf(hook, home), eventsOf(hook, operation)]
    const exists = live.has(idOf(hook))
    if (events.length === 0)
      return exists ? [planNote('forget', address, 'is kept: Helm does not delete hook objects')] : []
    const text = `Helm runs the hook ${address} (${events.join(', ')})`
    if (!exists) return [{ kind: 'hook', address, text }]
    const loss = `${text}, which can delete the existing object and its data`
    return [{ kind: 'hook', address, text: loss, needsApproval: true }]
  })
}
