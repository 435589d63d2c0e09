import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import type { Originals } from './blame.ts'
import { originalName } from './copies.ts'
import { type Counted, lostEvictions, missedCrashes } from './missed-crashes.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { containersOf, failureOf, isLive } from './pod-failures.ts'
import { referencesIn } from './references.ts'
import { stuckPodOf } from './stuck-pods.ts'
import { type KubeEvent, type Sighting, type WorkloadVerdict, WorkloadWatch } from './workload-watch.ts'
import { isPodOf } from './workloads.ts'

/** How long a refused deletion of a pod is not tried again. */
const REFUSAL_PAUSE_MS = 60_000

export interface PassState extends Pick<Sighting, 'pods' | 'isCurrent' | 'activation' | 'isMitigation'> {
  readonly workloads: readonly KubeObject[]
  /** The copies in the cluster. */
  readonly stored: readonly KubeObject[]
  /** With `follow`, a deploy can start a pod before the commit of a key that it needs. */
  readonly isFollowed?: boolean
}

/** Judges the workloads of one binding, and deletes the pods that keep a StatefulSet from recovering. */
export class WorkloadVerdicts {
  readonly #originals: Originals
  readonly #namespace: NamespaceApi
  readonly #ports: SyncPorts
  #watches: ReadonlyMap<string | undefined, WorkloadWatch> | undefined
  #mayDeleteAtMs = 0

  constructor(originals: Originals, namespace: NamespaceApi, ports: SyncPorts) {
    this.#originals = originals
    this.#namespace = namespace
    this.#ports = ports
  }

  async judge({ workloads, stored, isFollowed, ...pass }: PassState): Promise<readonly WorkloadVerdict[]> {
    const known = this.#watches
    const watched = workloads.map(workload => ({
      ...pass,
      workload,
      pods: pass.pods.filter(pod => isPodOf(workload, pod)),
      watch: known?.get(workload.metadata.uid) ?? new WorkloadWatch(this.#originals, known !== undefined),
    }))
    this.#watches = new Map(watched.map(({ workload, watch }) => [workload.metadata.uid, watch]))
    const hasLostPods = watched.some(
      ({ workload, watch, pods }) => workload.kind !== 'Deployment' && watch.hasLostPods(pods),
    )
    const evictions = hasLostPods ? await this.#events('reason=Evicted') : []
    const nowMs = this.#ports.clock.monotonicMs()
    const verdicts: WorkloadVerdict[] = []
    for (const { watch, ...one } of watched) {
      const stuck = stuckPodOf(
        one,
        pod =>
          (isFollowed === true && containersOf(pod).some(failureOf)) ||
          this.#isRolledBack(pod) ||
          hasNewerCopy(pod, one.workload, stored),
      )
      if (stuck !== undefined && this.#ports.keepStuckPods !== true && nowMs >= this.#mayDeleteAtMs)
        await this.#delete(stuck)
      verdicts.push(await this.#withCreationFailure(one, watch.judge({ ...one, evictions, nowMs })))
    }
    return verdicts
  }

  /** Returns the crashes since `counted` that are evidence against the values. Call it after `judge`. */
  async missedSince(
    counted: Counted,
    { workloads, isCurrent, ...pass }: PassState,
  ): Promise<readonly string[]> {
    const events = workloads.every(({ kind }) => kind === 'Deployment')
      ? []
      : await this.#events('reason=Evicted')
    if (events === undefined)
      throw new KonorError('KONOR_KUBE_UNAVAILABLE', 'cannot list the events of evictions')
    const suspects = workloads.flatMap(workload => {
      const pods = pass.pods.filter(pod => isPodOf(workload, pod))
      const live = pods.filter(isLive)
      const blame = this.#watches?.get(workload.metadata.uid)?.blame
      const own = pods.filter(pod => isCurrent(pod) && blame?.otherCause(workload, live, pod) === undefined)
      // An event does not show which values its pod had.
      const isUniform = live.every(pod => own.includes(pod))
      return [...own, ...(isUniform ? lostEvictions(workload, pods, events, counted) : [])]
    })
    return missedCrashes(suspects, counted)
  }

  #isRolledBack(pod: KubeObject): boolean {
    return referencesIn(pod).some(({ name }) => this.#originals.get(originalName(name))?.isRolledBack(name))
  }

  /** Only a Deployment has the refusal of a quota in its status. */
  async #withCreationFailure(
    { workload, pods }: Pick<Sighting, 'workload' | 'pods'>,
    verdict: WorkloadVerdict,
  ): Promise<WorkloadVerdict> {
    const { kind, metadata, spec, status } = workload
    const isShort = pods.length < Number(spec?.['replicas'] ?? status?.['desiredNumberScheduled'])
    if (kind === 'Deployment' || !isShort || verdict.blocker?.isExternal !== true) return verdict
    const message = (await this.#events(`reason=FailedCreate,involvedObject.uid=${metadata.uid}`))?.at(
      -1,
    )?.message
    return message === undefined
      ? verdict
      : { ...verdict, blocker: { ...verdict.blocker, why: `${verdict.blocker.why}: ${message}` } }
  }

  /** Undefined if a later attempt may succeed. A Role from an older chart may not list events. */
  #events(fields: string): Promise<readonly KubeEvent[] | undefined> {
    return this.#namespace
      .list(['Event'], `?fieldSelector=${encodeURIComponent(fields)}`)
      .catch((thrown: unknown) =>
        isKonorError(thrown) && thrown.details?.['status'] === 403 ? [] : undefined,
      )
  }

  async #delete({ metadata: { name, uid, resourceVersion } }: KubeObject): Promise<void> {
    const { api, clock, print } = this.#ports
    try {
      const deleted = await api('DELETE', this.#namespace.path('Pod', name), {
        preconditions: { uid, resourceVersion },
      })
      if (deleted !== undefined) print(`deleted pod ${name}, which was stuck with outdated values`)
    } catch (thrown) {
      const isRefused = isKonorError(thrown, 'KONOR_KUBE_REFUSED')
      if (isRefused) this.#mayDeleteAtMs = clock.monotonicMs() + REFUSAL_PAUSE_MS
      print(
        `cannot delete the stuck pod ${name}${isRefused ? ' without sync.replaceStuckPods' : ''}: ${(thrown as Error).message}`,
      )
    }
  }
}

/** A template that has returned to an older copy, or to the original, was rolled back. */
function hasNewerCopy(pod: KubeObject, workload: KubeObject, stored: readonly KubeObject[]): boolean {
  const createdAt = (name: string): string =>
    Object(stored.find(one => one.metadata.name === name)?.metadata).creationTimestamp ?? ''
  return referencesIn(pod).some(own =>
    referencesIn(workload).some(
      ({ kind, name }) =>
        kind === own.kind &&
        originalName(name) === originalName(own.name) &&
        createdAt(own.name) > createdAt(name),
    ),
  )
}
