// Reads and prepares Crossplane's composite resources and claims.
import { withoutValues } from './api-errors.ts'
import { type Cluster, commandFailure, parseObjects } from './cluster.ts'
import { groupOf, type KubeObject } from './objects.ts'

/** Maximum nesting depth of composite resources to follow. */
const COMPOSITE_DEPTH_MAX = 5

/** Returns the composed resources of a composite or a claim. A nested composite comes before its own resources. */
export async function composedResourcesOf(
  cluster: Cluster,
  { spec = {}, metadata }: KubeObject,
  depth = 1,
): Promise<readonly KubeObject[]> {
  // Crossplane 2 stores the references under `crossplane`, and Crossplane 1 directly in `spec`. A claim has a single
  // reference.
  const named: unknown =
    Object(spec['crossplane']).resourceRefs ?? spec['resourceRefs'] ?? spec['resourceRef']
  const refs: KubeObject[] = []
  for (const { apiVersion, kind, name, namespace = metadata.namespace } of [named ?? []].flat().map(Object)) {
    const known = apiVersion && name ? await cluster.kindOf(kind, groupOf({ apiVersion })) : undefined
    if (known !== undefined)
      refs.push({
        apiVersion,
        kind,
        metadata: { name, namespace: known.isNamespaced ? namespace : undefined },
      })
  }
  const parts = []
  for (const part of (await cluster.get(refs)).values())
    parts.push(
      part,
      ...(depth < COMPOSITE_DEPTH_MAX ? await composedResourcesOf(cluster, part, depth + 1) : []),
    )
  return parts
}

/**
 * Returns the API server's newest rejection of a composed resource. Crossplane reports that only in an event. Returns
 * undefined if there is none, or if the runner may not list events.
 */
export async function lastRejectionOf(
  cluster: Cluster,
  { metadata }: KubeObject,
): Promise<string | undefined> {
  const ran = await cluster.exec([
    'get',
    'events',
    `--namespace=${metadata.namespace ?? 'default'}`,
    `--field-selector=involvedObject.uid=${metadata.uid},type=Warning`,
    '--sort-by=.lastTimestamp',
    '--output=json',
  ])
  const messages = (ran.code === 0 ? parseObjects(ran) : []).map(one => String(Object(one).message))
  const rejection = messages.findLast(message => message.includes(' is invalid: '))
  // The value may come from a Secret that is not known to the redactor.
  return rejection && withoutValues(rejection)
}

/** By default, a deleted claim disappears at once, while its composite and the composed resources still exist. */
export async function makeClaimsOutliveResources(
  cluster: Cluster,
  objects: readonly KubeObject[],
): Promise<void> {
  for (const claim of objects.filter(({ spec }) => spec?.['compositeDeletePolicy'] === 'Background')) {
    const ran = await cluster.patch(claim, [
      { op: 'replace', path: '/spec/compositeDeletePolicy', value: 'Foreground' },
    ])
    if (ran.code !== 0 && !ran.stderr.includes('(NotFound)')) throw commandFailure('kubectl patch', ran)
  }
}
