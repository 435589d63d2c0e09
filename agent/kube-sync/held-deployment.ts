// A held Deployment has the template of an untested upgrade, and admission refuses the ReplicaSet for that template.

import { isDeepStrictEqual } from 'node:util'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { HELD, markersOf, templateOf, whyNoExtraPod } from './canary-template.ts'
import { type Copy, originalName } from './copies.ts'
import { isUnschedulable } from './default-canary.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { isLive, isReady } from './pod-failures.ts'
import { outdatedIn, targetOf } from './references.ts'
import { type Blocker, countsOf, isPaused, isPodOf, labelOf } from './workloads.ts'

const HASH_LABEL = 'pod-template-hash'
const DESIRED_REPLICAS = 'deployment.kubernetes.io/desired-replicas'
/** On a ReplicaSet with an extra pod: the ConfigMap of the binding that added it. */
const SURGE = 'konorkestra/surge'
/** The default `maxUnavailable` of Kubernetes. */
const UNAVAILABLE_SHARE = 0.25
/** A chart changes such an annotation with each edit of its ConfigMap. */
const CONFIG_CHECKSUM = /^(?!.*secret).*(checksum|hash)/i

export function isHeld(workload: KubeObject): boolean {
  return markersOf(workload).some(key => key.startsWith(HELD))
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

  /** Those that Kubernetes scales during the hold. */
  get #active(): readonly KubeObject[] {
    const active = this.#replicaSets.filter(({ spec }) => spec?.['replicas'] !== 0)
    return active.length > 0 ? active : this.#replicaSets.slice(0, 1)
  }

  /** The Deployment as if the upgrade had not been made. */
  get serving(): KubeObject {
    // The refusal keeps Kubernetes from updating the Deployment's status.
    const sum = (field: string): number =>
      this.#replicaSets.reduce((total, one) => total + Number(one.status?.[field] ?? 0), 0)
    const counts = Object.fromEntries(
      ['replicas', 'readyReplicas', 'availableReplicas'].map(field => [field, sum(field)]),
    )
    const observedGeneration = this.#deployment.metadata.generation
    const { metadata, spec } = templateOf(this.#active[0] ?? this.#deployment)
    const { [HASH_LABEL]: _, ...labels } = metadata.labels ?? {}
    return {
      ...this.#withTemplate({ metadata: { ...metadata, labels }, spec }),
      status: { ...counts, updatedReplicas: sum('replicas'), observedGeneration },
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

  /** Identifies the held template, apart from its copies. */
  get digest(): string {
    return digestOf(JSON.stringify(essenceOf(this.#deployment)))
  }

  #withTemplate(template: object): KubeObject {
    return { ...this.#deployment, spec: { ...this.#deployment.spec, template } }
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

  /** Brings other values to the serving pods. Kubernetes replaces no pod of a held Deployment, so this deletes them. */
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
    // Kubernetes scales only a ReplicaSet that has replicas.
    const [newest] = this.#active
    const { replicas } = countsOf(deployment)
    if (!hasPatched && newest?.spec?.['replicas'] === 0 && replicas > 0)
      await namespace.patchSpec(newest, [
        { op: 'replace', path: '/spec/replicas', value: replicas },
        // With another number here, the controller would only ever scale this Deployment.
        {
          op: 'add',
          path: `/metadata/annotations/${DESIRED_REPLICAS.replace('/', '~1')}`,
          value: String(replicas),
        },
      ])
    if (isPaused(deployment)) return undefined
    // The controller must see the template before it replaces a pod.
    if (hasPatched) return blocker
    const live = pods.filter(pod => isPodOf(deployment, pod) && isLive(pod))
    const outdated = live.filter(pod => outdatedIn(pod, copies).length > 0)
    const hasSurge = await this.#surge(copies[0]?.original ?? '', outdated.length > 0, namespace)
    // A mitigation must not wait for room in the cluster.
    const isFull =
      live.some(isUnschedulable) ||
      newest?.status?.conditions?.some(({ type }) => type === 'ReplicaFailure') === true
    const unavailableMax = Math.max(hasSurge && !isFull ? 0 : 1, Math.floor(UNAVAILABLE_SHARE * replicas))
    const spare = live.filter(isReady).length - replicas + unavailableMax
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

  /** Adds or removes one extra pod, as a rolling update would. Returns false if the Deployment can have none. */
  async #surge(configMap: string, isNeeded: boolean, namespace: NamespaceApi): Promise<boolean> {
    const [only, ...others] = this.#active
    // An interrupted rolling update has its own extra pods.
    if (only === undefined || others.length > 0 || whyNoExtraPod(this.#deployment) !== undefined) return false
    const { replicas } = countsOf(this.#deployment)
    const { [SURGE]: owner, ...annotations } = only.metadata.annotations ?? {}
    if (replicas === 0) return false
    const isExact = only.spec?.['replicas'] === replicas
    const isScaling = annotations[DESIRED_REPLICAS] !== String(replicas)
    // After a scale-up by one, the controller finds nothing to scale. With the old number, it would never roll out.
    const isDue = isScaling || isNeeded ? isExact : owner === configMap
    const value = {
      ...annotations,
      [DESIRED_REPLICAS]: String(replicas),
      ...(isNeeded && { [SURGE]: configMap }),
    }
    if (isDue)
      await namespace.patchSpec(only, [
        { op: 'replace', path: '/spec/replicas', value: isNeeded ? replicas + 1 : replicas },
        { op: 'add', path: '/metadata/annotations', value },
      ])
    return true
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
