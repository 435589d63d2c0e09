import { isDeepStrictEqual } from 'node:util'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { originalName } from './copies.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { namesIn } from './references.ts'
import { labelOf } from './workloads.ts'

/**
 * Deletes the unused revisions of a workload that differ from its template only in their copies. The admission policy
 * would turn `kubectl rollout undo` to such a revision into a no-op, which keeps a bad image.
 */
export class UndoHistory {
  readonly #namespace: NamespaceApi
  readonly #ports: SyncPorts
  /** The generations of workloads that need no further check. */
  #done = new Set<string>()

  constructor(namespace: NamespaceApi, ports: SyncPorts) {
    this.#namespace = namespace
    this.#ports = ports
  }

  /** Never throws. */
  async trim(workloads: readonly KubeObject[], pods: readonly KubeObject[]): Promise<void> {
    const done = new Set<string>()
    for (const workload of workloads) {
      const key = `${workload.metadata.uid} ${workload.metadata.generation}`
      if (workload.status?.['observedGeneration'] !== workload.metadata.generation) continue
      try {
        if (this.#done.has(key) || (await this.#trim(workload, pods))) done.add(key)
      } catch (thrown) {
        this.#ports.print(`cannot remove old revisions of ${labelOf(workload)}: ${(thrown as Error).message}`)
      }
    }
    this.#done = done
  }

  /** Returns whether no such revision was left. */
  async #trim(workload: KubeObject, pods: readonly KubeObject[]): Promise<boolean> {
    const kind = workload.kind === 'Deployment' ? 'ReplicaSet' : 'ControllerRevision'
    const redundant = (await this.#namespace.selectedBy(kind, [workload])).filter(
      one =>
        one.metadata.ownerReferences?.some(
          owner => owner.kind === workload.kind && owner.name === workload.metadata.name,
        ) &&
        !isDeepStrictEqual(namesIn([one]), namesIn([workload])) &&
        isDeepStrictEqual(templateOf(one), templateOf(workload)),
    )
    const hashes = pods.flatMap(
      ({ metadata: { labels = {} } }) =>
        labels['pod-template-hash'] ?? labels['controller-revision-hash'] ?? [],
    )
    for (const { metadata, spec } of redundant) {
      const { name, resourceVersion } = metadata
      const isUsed = name === workload.status?.['currentRevision'] || hashes.some(hash => name.endsWith(hash))
      if (isUsed || (spec?.['replicas'] ?? 0) !== 0) continue
      await this.#ports.api('DELETE', this.#namespace.path(kind, name), {
        preconditions: { resourceVersion },
      })
    }
    return redundant.length === 0
  }
}

/** Returns the pod template with the names of the originals, and without the fields that a controller adds. */
function templateOf({ spec, data }: KubeObject): unknown {
  return JSON.parse(
    JSON.stringify(Object(spec ?? data?.['spec']).template ?? null),
    (key, value: unknown) => {
      if (['pod-template-hash', '$patch', 'creationTimestamp'].includes(key)) return undefined
      return typeof value === 'string' ? originalName(value) : value
    },
  )
}
