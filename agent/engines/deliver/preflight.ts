// Checks that Argo CD omits: it overwrites an object that no Application tracks, and drops unknown fields.

import type { PlanNote } from '../../../actors/domain/engine-plan.ts'
import { unknownFieldsIn } from '../kubernetes/api-errors.ts'
import { type Cluster, parseObjects, commandFailure } from '../kubernetes/cluster.ts'
import type { Owner } from '../kubernetes/compare.ts'
import { addressOf, failure, groupOf, idOf, type KubeObject, listText } from '../kubernetes/objects.ts'
import { hasSyncOption } from './hooks.ts'

export interface Readable {
  /** The objects that exist and that the runner may read. */
  readonly found: readonly KubeObject[]
  /** The objects that the runner may not read. */
  readonly denied: readonly KubeObject[]
}

/** Reads objects with the runner's limited permissions. Throws for any error other than a denial. */
export async function readPermitted(cluster: Cluster, objects: readonly KubeObject[]): Promise<Readable> {
  const refs = await cluster.served(objects)
  if (refs.length === 0) return { found: [], denied: [] }
  const ran = await cluster.exec(['get', '--ignore-not-found', '--output=json'], refs)
  const errors = ran.stderr.match(/^(error|unable)\b.*/gim) ?? []
  if (ran.code !== 0 && (errors.length === 0 || errors.some(line => !line.includes('(Forbidden)'))))
    throw commandFailure('kubectl get', ran)
  const found = parseObjects(ran)
  const ids = new Set(found.map(idOf))
  const denied = refs.filter(
    one => !ids.has(idOf(one)) && ran.stderr.includes(`"${one.metadata.name}" is forbidden`),
  )
  return { found, denied }
}

export function uncheckedNotes(objects: readonly KubeObject[], home: string): readonly PlanNote[] {
  const names = listText(objects.map(one => addressOf(one, home)))
  const text = `The runner cannot read ${names}. If such an object already exists, Argo CD overwrites it.`
  return objects.length === 0 ? [] : [{ kind: 'warning', text }]
}

/** Other errors of the dry run prove nothing, because Argo CD has other permissions and applies in its own order. */
export async function refuseUnknownFields(
  cluster: Cluster,
  { manager, home }: Owner,
  objects: readonly KubeObject[],
): Promise<void> {
  const served = new Set((await cluster.served(objects)).map(idOf))
  // The sync may add the field to the definition first.
  const redefined = new Set(
    objects.filter(one => one.kind === 'CustomResourceDefinition').map(one => one.spec?.['group']),
  )
  const checked = objects.filter(
    one => served.has(idOf(one)) && !redefined.has(groupOf(one)) && !hasSyncOption(one, 'Validate=false'),
  )
  const unknownIn = async (some: readonly KubeObject[]): Promise<readonly string[]> =>
    unknownFieldsIn((await cluster.dryRun(some, manager, true)).stderr)
  if (checked.length === 0 || (await unknownIn(checked)).length === 0) return
  for (const one of checked) {
    const fields = await unknownIn([one])
    if (fields.length > 0)
      throw failure({ address: addressOf(one, home), summary: `unknown field ${listText(fields)}` })
  }
}
