// A held Deployment is paused with the template of an untested upgrade. Its ReplicaSets still have the one that serves.

import { isDeepStrictEqual } from 'node:util'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { HELD, markersOf, templateOf } from './canary-template.ts'
import { type Copy, originalName } from './copies.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { isLive, isReady } from './pod-failures.ts'
import { outdatedIn, targetOf } from './references.ts'
import { type Blocker, countsOf, isPaused, isPodOf, labelOf } from './workloads.ts'

const HASH_LABEL = 'pod-template-hash'
/** The default `maxUnavailable` of Kubernetes. */
const UNAVAILABLE_SHARE = 0.25
/** A chart changes such an annotation with each edit of its ConfigMap. */
const CONFIG_CHECKSUM = /^(?!.*secret).*(checksum|hash)/i

export function isHeld(workload: KubeObject): boolean {
  return isPaused(workload) && markersOf(workload).some(key => key.startsWith(HELD))
}

export class HeldDeployment {
  readonly #deployment: KubeObject
  /** The newest is first. */
  readonly #replicaSets: readonly KubeObject[]

  constructor(deployment: KubeObject, replicaSets: readonly KubeObject[]) {
    const revisionOf = ({ metadata }: KubeObject): number =>
      Number(metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0)
    this.#deployment = deployment
    this.#replicaSets = replicaSets
      .filter(({ metadata }) => metadata.ownerReferences?.[0]?.name === deployment.metadata.name)
      .sort((a, b) => revisionOf(b) - revisionOf(a))
  }

  /** Those that Kubernetes scales during the pause. */
  get #active(): readonly KubeObject[] {
    const active = this.#replicaSets.filter(({ spec }) => spec?.['replicas'] !== 0)
    return active.length > 0 ? active : this.#replicaSets.slice(0, 1)
  }

  /** The Deployment as if the upgrade had not been made. */
  get serving(): KubeObject {
    const { status = {} } = this.#deployment
    const conditions = status.conditions?.filter(({ type }) => type !== 'Progressing') ?? []
    const { metadata, spec } = templateOf(this.#active[0] ?? this.#deployment)
    const { [HASH_LABEL]: _, ...labels } = metadata.labels ?? {}
    return {
      ...this.#withTemplate({ metadata: { ...metadata, labels }, spec }),
      status: { ...status, updatedReplicas: status['replicas'], conditions },
    }
  }

  /** The Deployment as it will be after the release. */
  get released(): KubeObject {
    const { metadata, spec } = templateOf(this.#deployment)
    const markers = markersOf(this.#deployment)
    const annotations = Object.entries(metadata.annotations ?? {}).filter(([key]) => !markers.includes(key))
    return this.#withTemplate({
      metadata: { ...metadata, annotations: Object.fromEntries(annotations) },
      spec,
    })
  }

  /** Whether the upgrade changes more in the template than the checksum of the ConfigMap. */
  get hasDeploy(): boolean {
    return !isDeepStrictEqual(essenceOf(this.serving), essenceOf(this.released))
  }

  #withTemplate(template: object): KubeObject {
    return { ...this.#deployment, spec: { ...this.#deployment.spec, paused: false, template } }
  }

  /** Gives the active ReplicaSets the last template that had these copies. */
  async restoreTemplate(copies: readonly Copy[], namespace: NamespaceApi): Promise<void> {
    const earlier = this.#replicaSets.find(one => outdatedIn(one, copies).length === 0)
    if (earlier === undefined) return
    const { metadata, spec } = templateOf(earlier)
    for (const one of this.#active.filter(set => outdatedIn(set, copies).length > 0)) {
      const labels = { ...metadata.labels, [HASH_LABEL]: templateOf(one).metadata.labels?.[HASH_LABEL] }
      const value = { metadata: { ...metadata, labels }, spec }
      await namespace.patchSpec(one, [{ op: 'replace', path: '/spec/template', value }])
    }
  }

  /** Brings other values to the serving pods. Kubernetes replaces no pod of a paused Deployment, so this deletes them. */
  async update(
    {
      copies,
      targets,
      pods,
    }: Record<'copies' | 'targets', readonly Copy[]> & { pods: readonly KubeObject[] },
    namespace: NamespaceApi,
    { api, print }: SyncPorts,
  ): Promise<Blocker | undefined> {
    const deployment = this.#deployment
    const blocker = { why: `${labelOf(deployment)} is held, and its pods are being replaced`, isFinal: false }
    let hasPatched = false
    for (const one of this.#active) {
      const operations = outdatedIn(this.#withTemplate(templateOf(one)), copies).map(({ path, copy }) => ({
        op: 'replace',
        path,
        value: targetOf(deployment, copy, targets),
      }))
      if (operations.length === 0) continue
      await namespace.patchSpec(one, operations)
      hasPatched = true
    }
    // The controller must see the template before it replaces a pod.
    if (hasPatched) return blocker
    const live = pods.filter(pod => isPodOf(deployment, pod) && isLive(pod))
    const outdated = live.filter(pod => outdatedIn(pod, copies).length > 0)
    const { replicas } = countsOf(deployment)
    const unavailable = Math.max(0, replicas - live.filter(isReady).length)
    const spare = Math.max(1, Math.floor(UNAVAILABLE_SHARE * replicas)) - unavailable
    const replaced = [
      ...outdated.filter(pod => !isReady(pod)),
      ...outdated.filter(isReady).slice(0, Math.max(0, spare)),
    ]
    for (const { name, uid } of replaced.map(({ metadata }) => metadata)) {
      await api('DELETE', namespace.path('Pod', name), { preconditions: { uid } })
      print(`deleted pod ${name}, because its held Deployment has other values`)
    }
    return outdated.length > 0 ? blocker : undefined
  }
}

function essenceOf(deployment: KubeObject): unknown {
  const { metadata, spec } = templateOf(deployment)
  const markers = markersOf(deployment)
  const annotations = Object.entries(metadata.annotations ?? {}).filter(
    ([key]) => !CONFIG_CHECKSUM.test(key) && !markers.includes(key),
  )
  return JSON.parse(
    JSON.stringify([metadata.labels, Object.fromEntries(annotations), spec]),
    (_, value: unknown) => (typeof value === 'string' ? originalName(value) : value),
  )
}
