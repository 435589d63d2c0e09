// Server-side apply, which Helm 4 uses, needs the deploy tool to be the only owner of a reference to a copy.
// With another owner, the next deploy conflicts. With no owner, a deploy cannot remove or replace the reference.

import type { FieldSet, KubeObject, ManagedFields } from '../engines/kubernetes/objects.ts'
import { MANAGER } from './kube-api.ts'

/** Kubernetes tracks these as one field. */
const ATOMIC = /\/(envFrom|sources|\w+Ref)\/.*/

/**
 * Returns the managed fields in which each of the references at `pointers` has one owner. That is its owner in
 * `before`, or else the owner of its variable, volume or container.
 */
export function withRestoredOwners(
  workload: KubeObject,
  pointers: readonly string[],
  before: readonly ManagedFields[],
): readonly ManagedFields[] {
  const others = (entries: readonly ManagedFields[]) => entries.filter(({ manager }) => manager !== MANAGER)
  // Kubernetes drops a manager that has lost its last field.
  const live = others(workload.metadata.managedFields ?? [])
  let entries = [...live, ...others(before).filter(one => !live.some(entry => isSame(entry, one)))]
  for (const pointer of pointers) {
    const field = fieldOf(workload, pointer)
    const item = [...field.slice(0, field.findLastIndex(key => key.startsWith('k:')) + 1), 'f:name']
    // Kubernetes sorts the entries by operation, and then by time.
    const ownerOf = (path: readonly string[], among: readonly ManagedFields[]) => {
      const owners = others(among).filter(({ fieldsV1 }) => has(fieldsV1, path))
      return owners.findLast(({ operation }) => operation === 'Apply') ?? owners.at(-1)
    }
    const owner = ownerOf(field, before)
    const heir = owner === undefined || isKubectlReset(owner) ? (ownerOf(item, entries) ?? owner) : owner
    entries = entries.map(entry => ({
      ...entry,
      fieldsV1: withField(entry.fieldsV1 ?? {}, field, heir !== undefined && isSame(entry, heir)),
    }))
  }
  return entries.filter(({ fieldsV1 = {} }) => Object.keys(fieldsV1).length > 0)
}

/** `kubectl rollout undo` and `kubectl apply` take a reference only because it names another copy than they do. */
function isKubectlReset({ manager, operation }: ManagedFields): boolean {
  return operation === 'Update' && ['kubectl', 'kubectl-client-side-apply'].includes(manager)
}

function isSame(one: ManagedFields, other: ManagedFields): boolean {
  return (
    one.manager === other.manager &&
    one.operation === other.operation &&
    one.subresource === other.subresource
  )
}

/** Converts a JSON pointer to the keys of a field set. */
function fieldOf(workload: KubeObject, pointer: string): readonly string[] {
  let value: unknown = workload
  return pointer
    .replace(ATOMIC, '/$1')
    .split('/')
    .slice(1)
    .map(step => {
      const isItem = Array.isArray(value)
      value = Object(value)[step]
      return isItem ? `k:${JSON.stringify({ name: Object(value).name })}` : `f:${step}`
    })
}

function has(set: FieldSet | undefined, path: readonly string[]): boolean {
  return path.reduce((parent, key) => parent?.[key], set) !== undefined
}

function withField(set: FieldSet, path: readonly string[], isOwned: boolean): FieldSet {
  const [key, ...below] = path
  if (key === undefined || has(set, path) === isOwned) return set
  const { [key]: child, ...siblings } = set
  // An empty set means that its parent is owned. Beside other members, `.` means that.
  const members = child !== undefined && Object.keys(child).length === 0 ? { '.': {} } : (child ?? {})
  const next = below.length === 0 ? {} : withField(members, below, isOwned)
  return isOwned || Object.keys(next).length > 0 ? { ...siblings, [key]: next } : siblings
}
