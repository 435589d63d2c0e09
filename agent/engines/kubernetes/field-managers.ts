import { type Cluster, parseObjects, commandFailure } from './cluster.ts'
import { conflictsOf, type Owner } from './compare.ts'
import { addressOf, type FieldSet, type KubeObject, type ManagedFields } from './objects.ts'
import type { Conflict } from './api-errors.ts'

/** An object with fields that both the deployment and another field manager set. */
export interface ContestedObject {
  readonly object: KubeObject
  /** The object as the previous operation applied it. */
  readonly previous?: KubeObject | undefined
  /** The fields that the plan overwrites regardless of their value. */
  readonly forced: readonly string[]
}

/**
 * Returns the conflicts that would overwrite another manager's change. Excludes fields that still have the previous
 * operation's value, even if another manager wrote it.
 */
export async function blockingConflicts(
  cluster: Cluster,
  owner: Owner,
  { previous, forced }: ContestedObject,
  conflicts: readonly Conflict[],
): Promise<readonly Conflict[]> {
  const unchanged = previous && conflicts.length > 0 ? await unchangedFields(cluster, owner, previous) : []
  const free = new Set([...forced, ...unchanged])
  return conflicts
    .map(({ manager, fields }) => ({ manager, fields: fields.filter(field => !free.has(field)) }))
    .filter(({ fields }) => fields.length > 0)
}

/** Lets the server compare the values, because only it knows their defaults and canonical form. */
async function unchangedFields(cluster: Cluster, owner: Owner, previous: KubeObject): Promise<string[]> {
  const plain = await cluster.dryRun([previous], owner.manager)
  const changed = new Set(conflictsOf(owner, plain).flatMap(({ fields }) => fields))
  const ran = plain.code === 0 ? plain : await cluster.dryRun([previous], owner.manager, true)
  const [result] = ran.code === 0 ? parseObjects(ran) : []
  return result === undefined ? [] : appliedFields(result, owner).filter(field => !changed.has(field))
}

/**
 * Removes `fields` from the other managers of an object, so that the next apply does not conflict. No value changes.
 * Unlike `--force-conflicts`, this affects only the listed fields and works with every Helm version.
 */
export async function releaseFields(
  cluster: Cluster,
  owner: Owner,
  live: KubeObject,
  fields: readonly string[],
  isAffected: (entry: ManagedFields) => boolean = () => true,
): Promise<void> {
  const released = new Set(fields)
  const patch = (live.metadata.managedFields ?? []).flatMap((entry, index) => {
    const { manager, fieldsV1 = {} } = entry
    if (manager === owner.manager || !isAffected(entry)) return []
    if (!fieldPaths(fieldsV1).some(field => released.has(field))) return []
    const path = `/metadata/managedFields/${index}/fieldsV1`
    return [
      { op: 'test', path, value: fieldsV1 },
      { op: 'replace', path, value: withoutFields(fieldsV1, released) },
    ]
  })
  if (patch.length === 0) return
  const ran = await cluster.patch(live, patch)
  if (ran.code !== 0) throw commandFailure('kubectl patch', ran, addressOf(live, owner.home))
}

/**
 * Makes the owner the only manager of the fields that it shares with a manual edit. Otherwise, such a field would
 * remain after it is removed from the offer, and would conflict with a later manual `helm upgrade`.
 */
export function claimSharedFields(cluster: Cluster, owner: Owner, live: KubeObject): Promise<void> {
  // Autoscalers and other server-side appliers share fields on purpose.
  const isManual = ({ manager, operation }: ManagedFields): boolean =>
    operation === 'Update' ? manager !== 'kube-controller-manager' : manager === 'kubectl'
  return releaseFields(cluster, owner, live, appliedFields(live, owner), isManual)
}

function appliedFields({ metadata }: KubeObject, owner: Owner): readonly string[] {
  return (metadata.managedFields ?? [])
    .filter(({ manager, operation }) => manager === owner.manager && operation === 'Apply')
    .flatMap(({ fieldsV1 = {} }) => fieldPaths(fieldsV1))
}

/** Lists the members of a field set in the notation that the API server uses in conflicts. */
export function fieldPaths(set: FieldSet, parent = ''): readonly string[] {
  return Object.entries(set).flatMap(([key, children]) => {
    const path = parent + pathElement(key)
    return Object.keys(children).length === 0 ? [path] : fieldPaths(children, path)
  })
}

export function withoutFields(set: FieldSet, fields: ReadonlySet<string>, parent = ''): FieldSet {
  const entries = Object.entries(set).flatMap(([key, children]): [string, FieldSet][] => {
    const path = parent + pathElement(key)
    if (Object.keys(children).length === 0) return fields.has(path) ? [] : [[key, children]]
    const rest = withoutFields(children, fields, path)
    return Object.keys(rest).length === 0 ? [] : [[key, rest]]
  })
  return Object.fromEntries(entries)
}

/** A key is `f:NAME`, `k:{KEYS}`, `v:VALUE`, `i:INDEX`, or `.` for the parent itself. */
function pathElement(key: string): string {
  const text = key.slice(2)
  if (key.startsWith('f:')) return `.${text}`
  if (key.startsWith('v:')) return `[=${text}]`
  if (key.startsWith('i:')) return `[${text}]`
  if (!key.startsWith('k:')) return ''
  const keys = Object.entries(JSON.parse(text) as object)
  return `[${keys.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}]`
}
