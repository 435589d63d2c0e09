// A workload that receives no changed key stays on the original or on an earlier copy, so its pods do not restart.

import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { type Binding, type Copy, type KeyDigests } from './copies.ts'
import { keyUses } from './key-use.ts'
import { isLive } from './pod-failures.ts'
import { idOf, outdatedIn, referencesTo } from './references.ts'
import { isPodOf } from './workloads.ts'

const DIGESTS = 'konorkestra/digests'
/** Each pass lists the annotations of all copies. */
const DIGESTS_LENGTH_MAX = 30_000
/** `envFrom` and volume drivers read every key. */
const READS_ALL = /\/(configMap|secret)Ref\/name$/

export interface BoundObjects {
  readonly workloads: readonly KubeObject[]
  readonly pods: readonly KubeObject[]
  /** The copies in the cluster. */
  readonly stored: readonly KubeObject[]
}

/** The Role cannot read a copy of a Secret, so an annotation describes the content of each copy and baseline. */
export function digestsAnnotation(digests: KeyDigests = new Map()): Readonly<Record<string, string>> {
  const text = [...digests].map(entry => entry.join('=')).join()
  return text.length > DIGESTS_LENGTH_MAX ? {} : { [DIGESTS]: text }
}

export function withKeptSources(
  binding: Binding,
  copy: Copy,
  { workloads, pods, stored }: BoundObjects,
): Copy {
  const kept = new Map<string, string>()
  for (const workload of workloads) {
    const references = referencesTo(copy, workload)
    if (outdatedIn(workload, [copy]).length === 0 || references.some(({ path }) => READS_ALL.test(path)))
      continue
    const own = pods.filter(pod => isPodOf(workload, pod))
    // A rollback returns to the source of the pods that the update has not replaced.
    const names = new Set(referencesTo(copy, [workload, ...own.filter(isLive)]).map(({ name }) => name))
    // An injected sidecar can mount a volume of the template, and only the pods show that.
    const readers = [workload, ...own.filter(isLive).map(pod => ({ ...pod, spec: { template: pod } }))]
    const name = [...names].find(one =>
      contentsOf(one, copy, stored).every(digests => digests && readsSame(binding, readers, copy, digests)),
    )
    if (name !== undefined && name !== copy.name)
      for (const one of [workload, ...own]) kept.set(idOf(one), name)
  }
  return { ...copy, kept }
}

/** Running pods may have an original's first content, and new pods get its present content. */
function contentsOf(
  name: string,
  copy: Copy,
  stored: readonly KubeObject[],
): readonly (KeyDigests | undefined)[] {
  const isOriginal = name === copy.original
  const holder = isOriginal ? copy.baseline : stored.find(({ metadata }) => metadata.name === name)
  const text = holder?.metadata.annotations?.[DIGESTS]
  const entries = text?.split(',').filter(Boolean)
  const recorded = entries && new Map(entries.map(entry => entry.split('=') as [string, string]))
  return isOriginal ? [recorded, copy.digests?.original] : [recorded]
}

function readsSame(
  binding: Binding,
  readers: readonly KubeObject[],
  { kind, digests }: Copy,
  other: KeyDigests,
): boolean {
  if (digests === undefined) return false
  const none = new Set<string>()
  const keys = { ConfigMap: none, Secret: none, [kind]: new Set([...digests.own.keys(), ...other.keys()]) }
  return [...keyUses(binding, readers, keys).values()].every(
    ({ key }) => digests.own.get(key) === other.get(key),
  )
}
