// Works out which keys each container receives, as a variable or as a file.

import { join } from 'node:path/posix'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { type Binding, originalName, type SourceKind } from './copies.ts'
import { labelOf } from './workloads.ts'

/** The keys in the ConfigMap and in the Secret of a binding. */
export type Keys = Readonly<Record<SourceKind, ReadonlySet<string>>>

interface SourceReference {
  readonly name?: string
  readonly secretName?: string
  readonly optional?: boolean
  readonly key?: string
  readonly items?: readonly { readonly key: string; readonly path: string }[]
}

type References<Suffix extends string> = Partial<
  Record<`${'configMap' | 'secret'}${Suffix}`, SourceReference>
>

interface ContainerSpec {
  readonly name: string
  readonly envFrom?: readonly (References<'Ref'> & { readonly prefix?: string })[]
  readonly env?: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: References<'KeyRef'>
  }[]
  readonly volumeMounts?: readonly {
    readonly name: string
    readonly mountPath: string
    readonly subPath?: string
  }[]
}

interface PodSpec {
  readonly containers?: readonly ContainerSpec[]
  readonly initContainers?: readonly ContainerSpec[]
  readonly volumes?: readonly (References<''> & {
    readonly name: string
    readonly projected?: { readonly sources?: readonly References<''>[] }
  })[]
}

export interface KeyUse {
  readonly kind: SourceKind
  readonly key: string
  /** Without the key, the container does not start, or finds a folder instead of its file. */
  readonly isRequired: boolean
}

/** Returns the key behind each variable and file, by texts like `the variable A in container b of Deployment c/d`. */
export function keyUses(
  binding: Binding,
  workloads: readonly KubeObject[],
  keys: Keys,
): ReadonlyMap<string, KeyUse> {
  const read: ReadSource = (configMap, secret) => {
    const { secretName = '', name = secretName, optional, key, items = [] } = configMap ?? secret ?? {}
    const kind = configMap ? 'ConfigMap' : 'Secret'
    if (originalName(name) !== (configMap ? binding.configMap : binding.secret)) return undefined
    const named = key === undefined ? items : [{ key, path: key }]
    const isRequired = named.length > 0 && optional !== true
    return (named.length > 0 ? named : [...keys[kind]].map(one => ({ key: one, path: one })))
      .filter(one => keys[kind].has(one.key))
      .map(one => [one.path, { kind, key: one.key, isRequired }])
  }
  const uses = new Map<string, KeyUse>()
  for (const workload of workloads) {
    const { jobTemplate, template = jobTemplate?.spec?.template } = Object(workload.spec)
    const pod: PodSpec = template?.spec ?? {}
    for (const container of [...(pod.containers ?? []), ...(pod.initContainers ?? [])]) {
      const where = `in container ${container.name} of ${labelOf(workload)}`
      for (const [name, use] of variablesOf(container, read)) uses.set(`the variable ${name} ${where}`, use)
      for (const [path, use] of filesOf(container, pod, read)) uses.set(`the file ${path} ${where}`, use)
    }
  }
  return uses
}

/** Returns the keys that a reference selects, each with its name in the pod. Undefined if its object is not bound. */
type ReadSource = (configMap?: SourceReference, secret?: SourceReference) => [string, KeyUse][] | undefined

/** As in the kubelet, a later source hides an earlier one, and `env` hides `envFrom`. */
function variablesOf({ envFrom = [], env = [] }: ContainerSpec, read: ReadSource): Map<string, KeyUse> {
  const variables = new Map<string, KeyUse>()
  for (const { configMapRef, secretRef, prefix = '' } of envFrom)
    for (const [key, use] of read(configMapRef, secretRef) ?? []) variables.set(prefix + key, use)
  for (const { name, value, valueFrom: { configMapKeyRef, secretKeyRef } = {} } of env) {
    const use = read(configMapKeyRef, secretKeyRef)?.[0]?.[1]
    const keepsEarlier = (configMapKeyRef ?? secretKeyRef)?.optional ?? value?.includes(`$(${name})`)
    if (use !== undefined) variables.set(name, use)
    else if (keepsEarlier !== true) variables.delete(name)
  }
  return variables
}

function filesOf({ volumeMounts = [] }: ContainerSpec, pod: PodSpec, read: ReadSource): Map<string, KeyUse> {
  const files = new Map<string, KeyUse>()
  for (const { name, mountPath, subPath = '' } of volumeMounts) {
    const volume = pod.volumes?.find(one => one.name === name)
    const root = join('/', subPath, '/')
    for (const source of volume?.projected?.sources ?? [volume])
      for (const [path, use] of read(source?.configMap, source?.secret) ?? []) {
        const file = join('/', path)
        if (`${file}/` === root) files.set(mountPath, { ...use, isRequired: true })
        else if (file.startsWith(root)) files.set(join(mountPath, file.slice(root.length)), use)
      }
  }
  return files
}

/**
 * Describes each variable or file that a change takes away by accident. `homeOf` returns the object that holds the
 * group's value after the change. A removed key has none, and may disappear where it is not required.
 */
export function lossesBetween(
  before: ReadonlyMap<string, KeyUse>,
  after: ReadonlyMap<string, KeyUse>,
  homeOf: (key: string) => SourceKind | undefined,
): string[] {
  return [...before].flatMap(([place, { kind, key, isRequired }]) => {
    const [now, home] = [after.get(place), homeOf(key)]
    if (home === undefined)
      return isRequired && now === undefined
        ? `removing ${key} breaks ${place}: remove that reference first`
        : []
    if (home === kind || now?.kind === home) return []
    return `${home === 'Secret' ? 'sealing' : 'unsealing'} ${key} takes its value from ${place}: let the container read it from the ${home} too, and make references to the key optional`
  })
}
