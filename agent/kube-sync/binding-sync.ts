import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { type Binding } from './copies.ts'
import { type Blocker, whyIdle } from './workloads.ts'
import { NamespaceApi, type SyncPorts } from './namespace-api.ts'
import { isLive } from './pod-failures.ts'
import { outdatedIn, uses } from './references.ts'
import { StoredCopies } from './stored-copies.ts'
import { WorkloadUpdates } from './workload-updates.ts'
import { WorkloadVerdicts } from './workload-verdicts.ts'

export interface SyncResult {
  readonly blockers: readonly Blocker[]
  /** Whether a workload starts pods with these values. */
  readonly hasEvidence: boolean
  /** Facts that users should see although they block nothing. */
  readonly notes: readonly string[]
  /** Values that reach no pod. The writer of a change sees these too. */
  readonly warnings?: readonly string[]
  /** The crashes since the last pass that are evidence against these values. */
  readonly crashes: readonly string[]
}

/** Moves the workloads of one binding toward a revision. Every write can be repeated. */
export class BindingSync {
  readonly #binding: Binding
  readonly #namespace: NamespaceApi
  readonly #copies: StoredCopies
  readonly #updates: WorkloadUpdates
  readonly #verdicts: WorkloadVerdicts
  /** A pass that fails after its verdict must not lose them. */
  readonly #crashes: string[] = []

  /** @param siblings All bindings of the same group. */
  constructor(binding: Binding, ports: SyncPorts, siblings: readonly Binding[] = [binding]) {
    this.#binding = binding
    this.#namespace = new NamespaceApi(binding.namespace, ports.api)
    this.#copies = new StoredCopies(binding, this.#namespace, ports)
    const originals = siblings
      .filter(one => one.namespace === binding.namespace)
      .flatMap(one => [one.configMap, one.secret ?? []].flat())
    this.#verdicts = new WorkloadVerdicts(new Set(originals), this.#namespace, ports)
    this.#updates = new WorkloadUpdates(this.#namespace, ports)
  }

  /** Makes one pass. Never throws. */
  async pass(snapshot: Snapshot): Promise<SyncResult> {
    try {
      return await this.#pass(snapshot)
    } catch (thrown) {
      const isFinal = isKonorError(thrown) && !thrown.spec.retryable
      const why = `${isFinal ? '' : 'Kubernetes: '}${(thrown as Error).message}`
      return {
        blockers: [{ why, isFinal, isExternal: !isFinal }],
        hasEvidence: false,
        notes: [],
        crashes: this.#crashes.splice(0),
      }
    }
  }

  async #pass(snapshot: Snapshot): Promise<SyncResult> {
    const { namespace } = this.#binding
    const all = await this.#namespace.list(['Deployment', 'StatefulSet', 'DaemonSet'])
    const stored = await this.#copies.list()
    const { copies, warnings } = await this.#copies.copiesOf(snapshot, stored, all, snapshot.revision)
    const workloads = all.filter(
      one => !one.metadata.deletionTimestamp && copies.some(copy => uses(one, copy)),
    )
    const pods = await this.#namespace.selectedBy('Pod', workloads)
    const isCurrent = (object: KubeObject): boolean => outdatedIn(object, copies).length === 0
    const active = workloads.filter(one => whyIdle(one) === undefined)
    const verdicts = await this.#verdicts.judge({
      workloads,
      stored,
      pods,
      isCurrent,
      activation: snapshot.activation,
    })
    this.#crashes.push(...verdicts.flatMap(({ crash }) => crash ?? []))
    const blockers = verdicts.flatMap(({ blocker }) => blocker ?? [])

    const targets = await this.#copies.store(copies, stored, workloads, blockers.length > 0)
    blockers.unshift(...(await this.#updates.pointAtCopies(workloads, copies, targets)))
    if (blockers.length === 0) await this.#copies.prune(stored, copies, all)

    const notes = workloads.flatMap(one => whyIdle(one) ?? [])
    for (const copy of copies.filter(one => !workloads.some(workload => uses(workload, one)))) {
      const why = `${copy.kind} ${namespace}/${copy.original}: no workload uses it`
      if (copy.equalsOriginal) notes.push(why)
      else blockers.push({ why, isFinal: false })
    }
    const behind = pods.filter(pod => isLive(pod) && !isCurrent(pod)).map(({ metadata }) => metadata.name)
    if (blockers.length === 0 && behind.length > 0) notes.push(`pods with other values: ${listText(behind)}`)
    // A workload that only shares the Secret is no evidence for the ConfigMap, and the other way round.
    const changed = copies.filter(({ equalsOriginal }) => !equalsOriginal)
    const hasEvidence = active.length > 0 && changed.every(copy => active.some(one => uses(one, copy)))
    return { blockers, hasEvidence, notes, warnings, crashes: this.#crashes.splice(0) }
  }
}
