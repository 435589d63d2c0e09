import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { type Binding } from './copies.ts'
import {
  type Blocker,
  blockerOf,
  type Container,
  containersOf,
  isPodOf,
  isReady,
  labelOf,
  progressOf,
  whyIdle,
} from './workloads.ts'
import { NamespaceApi, type SyncPorts } from './namespace-api.ts'
import { outdatedIn, uses } from './references.ts'
import { StoredCopies } from './stored-copies.ts'
import { WorkloadUpdates } from './workload-updates.ts'

export interface SyncResult {
  readonly blockers: readonly Blocker[]
  /** Whether a workload starts pods with these values. */
  readonly hasEvidence: boolean
  /** Facts that users should see although they block nothing. */
  readonly notes: readonly string[]
  /** The containers that run these values. */
  readonly containers: readonly Container[]
}

/** Moves the workloads of one binding toward a revision. Every write can be repeated. */
export class BindingSync {
  readonly #binding: Binding
  readonly #ports: SyncPorts
  readonly #namespace: NamespaceApi
  readonly #copies: StoredCopies
  readonly #updates: WorkloadUpdates
  /** The UIDs of the pods that have been ready. */
  #readyPods = new Set<string | undefined>()
  /** When each workload reached its current state. */
  #progressAtMs = new Map<string, number>()

  constructor(binding: Binding, ports: SyncPorts) {
    this.#binding = binding
    this.#ports = ports
    this.#namespace = new NamespaceApi(binding.namespace, ports.api)
    this.#copies = new StoredCopies(binding, this.#namespace, ports)
    this.#updates = new WorkloadUpdates(this.#namespace, ports)
  }

  /** Makes one pass. Never throws. */
  async pass(snapshot: Snapshot): Promise<SyncResult> {
    try {
      return await this.#pass(snapshot)
    } catch (thrown) {
      const isFinal = isKonorError(thrown) && !thrown.spec.retryable
      const why = `${isFinal ? '' : 'Kubernetes: '}${(thrown as Error).message}`
      return { blockers: [{ why, isFinal }], hasEvidence: false, notes: [], containers: [] }
    }
  }

  async #pass(snapshot: Snapshot): Promise<SyncResult> {
    const { namespace } = this.#binding
    const all = await this.#namespace.list(['Deployment', 'StatefulSet', 'DaemonSet'])
    const stored = await this.#copies.list()
    const { copies, notes } = await this.#copies.copiesOf(snapshot, stored, all)
    const workloads = all.filter(
      one => !one.metadata.deletionTimestamp && copies.some(copy => uses(one, copy)),
    )
    const pods = (await this.#namespace.list(['Pod'])).filter(isLive)
    const isCurrent = (object: KubeObject): boolean => outdatedIn(object, copies).length === 0
    const podsOf = (workload: KubeObject): KubeObject[] => pods.filter(pod => isPodOf(workload, pod))
    const active = workloads.filter(one => whyIdle(one) === undefined)
    const stalledMs = this.#measureStalls(workloads, snapshot)
    const wasReady = (pod: KubeObject): boolean => isReady(pod) || this.#readyPods.has(pod.metadata.uid)
    this.#readyPods = new Set(pods.filter(wasReady).map(({ metadata }) => metadata.uid))
    const blockers = workloads.flatMap((one): Blocker | [] => {
      if (!isCurrent(one)) return { why: `${labelOf(one)}: its update is starting`, isFinal: false }
      return (active.includes(one) && blockerOf(one, podsOf(one), isCurrent, stalledMs(one), wasReady)) || []
    })

    const targets = await this.#copies.store(copies, stored, workloads, blockers.length > 0)
    blockers.unshift(...(await this.#updates.pointAtCopies(workloads, copies, targets)))
    if (blockers.length === 0) await this.#copies.prune(stored, copies, all)

    notes.unshift(...workloads.flatMap(one => whyIdle(one) ?? []))
    for (const copy of copies.filter(one => !workloads.some(workload => uses(workload, one)))) {
      const why = `${copy.kind} ${namespace}/${copy.original}: no workload uses it`
      if (copy.equalsOriginal) notes.push(why)
      else blockers.push({ why, isFinal: false })
    }
    const behind = pods.filter(pod => !isCurrent(pod)).map(({ metadata }) => metadata.name)
    if (blockers.length === 0 && behind.length > 0) notes.push(`pods with other values: ${listText(behind)}`)
    const containers = active.flatMap(podsOf).filter(isCurrent).flatMap(containersOf)
    // A workload that only shares the Secret is no evidence for the ConfigMap, and the other way round.
    const changed = copies.filter(({ equalsOriginal }) => !equalsOriginal)
    const hasEvidence = active.length > 0 && changed.every(copy => active.some(one => uses(one, copy)))
    return { blockers, hasEvidence, notes, containers }
  }

  #measureStalls(workloads: readonly KubeObject[], { activation }: Snapshot): (one: KubeObject) => number {
    const nowMs = this.#ports.clock.monotonicMs()
    const keyOf = (one: KubeObject): string => `${activation} ${labelOf(one)} ${progressOf(one)}`
    const sinceMs = (one: KubeObject): number => this.#progressAtMs.get(keyOf(one)) ?? nowMs
    this.#progressAtMs = new Map(workloads.map(one => [keyOf(one), sinceMs(one)]))
    return one => nowMs - sinceMs(one)
  }
}

function isLive({ metadata, status }: KubeObject): boolean {
  return !metadata.deletionTimestamp && status?.['phase'] !== 'Failed' && status?.['phase'] !== 'Succeeded'
}
