// Finds the ConfigMaps and Secrets that pods and their templates refer to.

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { type Copy, originalName, type SourceKind } from './copies.ts'

/** The fields of `env`, `envFrom`, volumes and projected volumes that name a ConfigMap or Secret. */
const REFERENCE_FIELDS: ReadonlyMap<string, SourceKind> = new Map([
  ['configMap/name', 'ConfigMap'],
  ['configMapRef/name', 'ConfigMap'],
  ['configMapKeyRef/name', 'ConfigMap'],
  ['secret/name', 'Secret'],
  ['secret/secretName', 'Secret'],
  ['secretRef/name', 'Secret'],
  ['secretKeyRef/name', 'Secret'],
])

export interface Reference {
  readonly kind: SourceKind
  readonly name: string
  /** The JSON pointer of the name. */
  readonly path: string
}

/** Finds the references anywhere in a pod, a workload or a stored revision of one. */
export function referencesIn(value: unknown, path = '', parent = ''): readonly Reference[] {
  if (typeof value !== 'object' || value === null || parent === 'metadata' || parent === 'status') return []
  return Object.entries(value).flatMap(([field, member]) => {
    if (typeof member !== 'string') return referencesIn(member, `${path}/${field}`, field)
    const kind = REFERENCE_FIELDS.get(`${parent}/${field}`)
    return kind === undefined ? [] : [{ kind, name: member, path: `${path}/${field}` }]
  })
}

/** Returns the sorted names that a pod refers to, without an original that admission has added beside its copy. */
export function sourcesOf(spec: unknown): readonly string[] {
  const references = referencesIn(spec)
  const copied = new Set(
    references
      .filter(({ name }) => name !== originalName(name))
      .map(({ kind, name }) => kind + originalName(name)),
  )
  return [
    ...new Set(references.filter(({ kind, name }) => !copied.has(kind + name)).map(({ name }) => name)),
  ].sort()
}

export function uses(object: KubeObject, copy: Pick<Copy, 'kind' | 'original'>): boolean {
  return referencesTo(copy, object).length > 0
}

/** Returns the references to an original and to all its copies. */
export function referencesTo(copy: Pick<Copy, 'kind' | 'original'>, value: unknown): readonly Reference[] {
  return referencesIn(value).filter(
    ({ kind, name }) => kind === copy.kind && originalName(name) === copy.original,
  )
}

/** Returns the object that contains the name of a reference. */
export function holderAt(object: KubeObject, path: string): Record<string, unknown> {
  return path
    .split('/')
    .slice(1, -1)
    .reduce((parent, field) => parent[field], Object(object))
}

export function idOf({ kind, metadata }: KubeObject): string {
  return `${kind}/${metadata.name}`
}

/** Returns the name to which a workload should refer. `stored` has the copies that exist in the cluster. */
export function targetOf(workload: KubeObject, copy: Copy, stored: readonly Copy[]): string {
  return copy.kept?.get(idOf(workload)) ?? (stored.includes(copy) ? copy.name : copy.original)
}

/** Returns the references to an original or to an earlier copy that has other values. */
export function outdatedIn(
  object: KubeObject,
  copies: readonly Copy[],
): readonly { path: string; copy: Copy }[] {
  const references = referencesIn(object)
  const isPod = object.spec?.['containers'] !== undefined
  return references.flatMap(({ kind, name, path }) => {
    const copy = copies.find(one => one.kind === kind && one.original === originalName(name))
    if (copy === undefined || name === copy.name) return []
    const kept = copy.kept?.get(idOf(object))
    if (name === kept) return []
    // Admission lets a pod read a chart's new keys from the original, beside the copy.
    const hasCopy = isPod && references.some(one => one.name === copy.name || one.name === kept)
    return name === copy.original && (copy.equalsOriginal || hasCopy) ? [] : [{ path, copy }]
  })
}

export function namesIn(objects: readonly KubeObject[]): ReadonlySet<string> {
  return new Set(referencesIn(objects).map(({ name }) => name))
}
