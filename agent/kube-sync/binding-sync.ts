import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { Admission } from './admission.ts'
import type { StagedCopies } from './canary.ts'
import { hasCanary, leftoverWarnings } from './canary-template.ts'
import type { Binding, Copy } from './copies.ts'
import { HeldDeployment, isHeld } from './held-deployment.ts'
import { type BoundObjects, withKeptSources } from './kept-sources.ts'
import { type Blocker, isPodOf, reachOf, whyIdle } from './workloads.ts'
import { CopyLineage } from './copy-lineage.ts'
import { crashCountsOf } from './missed-crashes.ts'
import { NamespaceApi, type SyncPorts } from './namespace-api.ts'
import { isLive, isReady } from './pod-failures.ts'
import type { ServingPod } from './pod-requests.ts'
import { idOf, outdatedIn, referencesTo, uses } from './references.ts'
import type { Digests } from './release-record.ts'
import { RolloutCheckpoint } from './rollout-checkpoint.ts'
import { StoredCopies } from './stored-copies.ts'
import { type Upgrade, UpgradeHold } from './upgrade-hold.ts'
import { LAGGING, WorkloadUpdates } from './workload-updates.ts'
import { WorkloadVerdicts } from './workload-verdicts.ts'
import type { FormerKey } from '../../runtime/network/links/former-keys.ts'

const NO_POLICY =
  'no admission policy: deploys and Jobs start pods with the original values (see sync.admission)'

export interface SyncResult {
  readonly blockers: readonly Blocker[]
  /** Whether a workload starts pods with these values. */
  readonly hasEvidence: boolean
  /** The workloads that keep pods with other values. Absent if the pass failed. */
  readonly held?: readonly KubeObject[]
  /** Whether a workload has no pod, and starts none. */
  readonly hasEmptyWorkload?: boolean
  /** Facts that users should see although they block nothing. */
  readonly notes: readonly string[]
  /** Values that reach no pod. The writer of a change sees these too. */
  readonly warnings?: readonly string[]
  /** The crashes since the last pass that are evidence against these values. */
  readonly crashes: readonly string[]
  /** Such crashes from the part of a bake during which kube-sync was down. */
  readonly missed?: readonly string[]
  /** The active workloads that needed an update. */
  readonly outdated?: readonly KubeObject[]
  /** Absent if the pass failed. */
  readonly serving?: readonly ServingPod[]
}

export interface Delivery {
  readonly snapshot: Snapshot
  readonly committedRevision?: number | undefined
  readonly formerKeys?: readonly FormerKey[] | undefined
  readonly isMitigation?: boolean | undefined
  /** A canary may need a copy to which no pod refers yet. */
  readonly keepsCopies?: boolean
}

interface Reading extends BoundObjects {
  /** Every workload of the namespace. */
  readonly all: readonly KubeObject[]
  readonly copies: readonly Copy[]
  readonly warnings: readonly string[]
  readonly upgrade: Upgrade | undefined
  /** By ID. For each of them, `workloads` has the template that gets the values. */
  readonly onHold: ReadonlyMap<string, HeldDeployment>
}

export function blockerFrom(thrown: unknown): Blocker {
  const isFinal = isKonorError(thrown) && !thrown.spec.retryable
  return {
    why: `${isFinal ? '' : 'Kubernetes: '}${(thrown as Error).message}`,
    isFinal,
    isExternal: !isFinal,
    isHarmless: true,
  }
}

/** With a hold, pods must not read the Secret of an upgrade before its ConfigMap. */
function followed(copy: Copy, upgrade: Upgrade | undefined): Copy {
  if (upgrade === undefined || copy.kind !== 'Secret') return copy
  const { isPending, secret, originalSecret, workloads } = upgrade
  const isAhead = isPending && secret !== originalSecret && workloads.some(one => uses(one, copy))
  return { ...copy, isFollowed: true, equalsOriginal: copy.equalsOriginal && !isAhead }
}

/** Moves the workloads of one binding toward a revision. Every write can be repeated. */
export class BindingSync {
  readonly binding: Binding
  /** Whether the last pass that could check found no admission policy. */
  lacksPolicy = false
  /** `Upgrade.waiting` of the last pass. */
  heldUpgrade: string | undefined
  /** `Upgrade.defersEdits` of the last pass. */
  defersEdits = false
  /** The ConfigMap's released values in the last pass. */
  released: Digests | undefined
  /** The workloads and Jobs that used the ConfigMap or the Secret in the last pass that could check. */
  users: readonly KubeObject[] | undefined
  readonly #namespace: NamespaceApi
  readonly #ports: SyncPorts
  readonly #hold: UpgradeHold | undefined
  readonly #copies: StoredCopies
  readonly #admission: Admission
  readonly #updates: WorkloadUpdates
  readonly #verdicts: WorkloadVerdicts
  /** A pass that fails after its verdict must not lose them. */
  readonly #crashes: string[] = []
  readonly #lineage: CopyLineage
  readonly #checkpoint: RolloutCheckpoint
  #hasResumed = false

  /** @param originals Shared by the group's bindings in this namespace. Each adds its own. */
  constructor(binding: Binding, ports: SyncPorts, originals = new Map<string, CopyLineage>()) {
    this.binding = binding
    this.#lineage = new CopyLineage(binding.follow !== undefined)
    this.#namespace = new NamespaceApi(binding.namespace, ports.api)
    this.#ports = ports
    if (binding.follow !== undefined) this.#hold = new UpgradeHold(binding, this.#namespace, ports)
    this.#copies = new StoredCopies(binding, this.#namespace, ports)
    this.#checkpoint = new RolloutCheckpoint(binding.configMap, this.#namespace, this.#copies, ports)
    for (const name of [binding.configMap, binding.secret ?? []].flat()) originals.set(name, this.#lineage)
    this.#verdicts = new WorkloadVerdicts(originals, this.#namespace, ports)
    this.#admission = new Admission(binding, this.#namespace, ports)
    this.#updates = new WorkloadUpdates(this.#namespace, ports)
  }

  /** Makes one pass. Never throws. */
  async pass(delivery: Delivery): Promise<SyncResult> {
    try {
      return await this.#pass(delivery)
    } catch (thrown) {
      return {
        blockers: [blockerFrom(thrown)],
        hasEvidence: false,
        notes: [],
        crashes: this.#crashes.splice(0),
      }
    }
  }

  /** Whether the workloads of a followed ConfigMap already run the values of a revision. */
  async runsAlready(delivery: Delivery): Promise<boolean> {
    if (this.binding.follow === undefined) return false
    const { copies, workloads } = await this.#read(delivery)
    // A group that was created again finds the workloads on a copy of its predecessor.
    const hasOtherCopy = copies.some(copy =>
      referencesTo(copy, workloads).some(({ name }) => name !== copy.name && name !== copy.original),
    )
    return !hasOtherCopy && this.#copies.keepsFirstData(delivery.snapshot, await this.#copies.list())
  }

  /** Creates the copies of a revision. It changes no workload, and not the admission parameter. */
  async stage(delivery: Delivery): Promise<StagedCopies> {
    const { copies, stored, workloads, onHold, upgrade } = await this.#read(delivery, true)
    const held = workloads
      .filter(one => onHold.has(idOf(one)))
      .map(deployment => ({ deployment, isUpgrade: upgrade?.releases.includes(idOf(deployment)) === true }))
    const untestable = upgrade?.untestable.map(id => [id, upgrade.whyNotHeld] as const) ?? []
    const isChanging = upgrade?.isQuiet === false
    return {
      copies,
      held,
      untestable,
      isChanging,
      targets: await this.#copies.store(copies, stored, workloads, true),
    }
  }

  async #read(delivery: Delivery, isStaging = false): Promise<Reading> {
    const { snapshot, committedRevision, formerKeys } = delivery
    await this.#admission.read(snapshot.activation, isStaging && this.#hold !== undefined)
    this.lacksPolicy = this.#admission.state === 'absent'
    const all = await this.#namespace.list(['Deployment', 'StatefulSet', 'DaemonSet'])
    const stored = await this.#copies.list()
    const held = all.filter(isHeld)
    const replicaSets = await this.#namespace.selectedBy('ReplicaSet', held)
    const onHold = new Map(held.map(one => [idOf(one), new HeldDeployment(one, replicaSets)]))
    const hold = this.lacksPolicy ? undefined : this.#hold
    const upgrade = await hold?.read(delivery, this.#admission.record, all, onHold)
    const views = all.map(one => {
      const isFreed = upgrade !== undefined && hold?.frees(upgrade, one) === true
      return onHold.get(idOf(one))?.[isFreed ? 'released' : 'serving'] ?? one
    })
    const consumers = [...views, ...this.#admission.jobs]
    const derived = await this.#copies.copiesOf(
      snapshot,
      stored,
      consumers,
      committedRevision,
      formerKeys,
      upgrade?.secret,
    )
    const workloads = views.filter(
      one => !one.metadata.deletionTimestamp && derived.copies.some(copy => uses(one, copy)),
    )
    const cluster = { workloads, stored, pods: await this.#namespace.selectedBy('Pod', workloads) }
    const copies = derived.copies.map(copy => withKeptSources(this.binding, followed(copy, upgrade), cluster))
    return { ...cluster, all, copies, upgrade, onHold, warnings: derived.warnings }
  }

  /** Moves the workloads to the copies, after the parameter has their names. */
  async #move(
    { workloads, pods, copies, upgrade, onHold }: Reading,
    targets: readonly Copy[],
  ): Promise<Blocker[]> {
    const { state } = this.#admission
    const isChanging =
      state === 'active' && upgrade !== undefined && (await this.#hold?.apply(upgrade)) === true
    if (isChanging || (upgrade?.rolledBack.length ?? 0) > 0)
      return [{ why: 'the workloads: their update is starting', isFinal: false }]
    const free = workloads.filter(one => !onHold.has(idOf(one)))
    const hasOnlyHeld = free.length === 0 && workloads.length > 0
    const blockers = hasOnlyHeld ? [] : await this.#updates.pointAtCopies(free, copies, targets, state)
    for (const id of workloads.map(idOf)) {
      const blocker =
        upgrade?.releases.includes(id) === true
          ? LAGGING
          : await onHold.get(id)?.update({ copies, targets, pods }, this.#namespace, this.#ports)
      if (blocker !== undefined) blockers.push(blocker)
    }
    return blockers
  }

  async #pass(delivery: Delivery): Promise<SyncResult> {
    const { snapshot, committedRevision, isMitigation, keepsCopies = false } = delivery
    const { namespace } = this.binding
    const admission = this.#admission
    const reading = await this.#read(delivery)
    const { all, stored, workloads, pods, copies, upgrade } = reading
    this.heldUpgrade = upgrade?.waiting
    this.defersEdits = upgrade?.defersEdits === true
    this.released = upgrade?.record.digests
    const checkpoint = await this.#checkpoint.read()
    if (this.#lineage.steps.length === 0) this.#lineage.steps = checkpoint?.steps ?? []
    this.#lineage.observe(snapshot.digest, copies)
    const isCurrent = (object: KubeObject): boolean => outdatedIn(object, copies).length === 0
    const reaches = new Map(workloads.map(one => [one, reachOf(one, pods, isCurrent)]))
    const having = (reach: string): KubeObject[] => workloads.filter(one => reaches.get(one) === reach)
    const [active, held, empty] = [having('running'), having('held'), having('empty')]
    const outdated = active.filter(one => !isCurrent(one))
    const state = { workloads, stored, pods, isCurrent, isMitigation, activation: snapshot.activation }
    const verdicts = await this.#verdicts.judge({ ...state, isFollowed: this.binding.follow !== undefined })
    this.#crashes.push(...verdicts.flatMap(({ crash }) => crash ?? []))
    let blockers = verdicts.flatMap(({ blocker }) => blocker ?? [])

    const users = [...workloads, ...admission.jobs.filter(job => copies.some(copy => uses(job, copy)))]
    this.users = users
    const hasPolicy = admission.state !== 'absent'
    const isUnpublished = hasPolicy && copies.some(one => !one.equalsOriginal && !admission.names(one.name))
    const targets = await this.#copies.store(copies, stored, users, blockers.length > 0 || isUnpublished)
    // The policy's cache may still have the names from before this pass.
    const unnamed = stored.filter(({ metadata }) => !admission.names(metadata.name))
    if (upgrade !== undefined) await this.#hold?.prepare(upgrade, admission.record, copies)
    await admission.publish({
      revision: snapshot.revision,
      committedRevision,
      copies,
      targets,
      workloads,
      upgrade,
    })
    // No update can start until the policy has the new names, so that wait is no evidence against the values.
    if (admission.state === 'lagging' && !workloads.every(isCurrent))
      blockers = blockers.filter(({ isFinal }) => isFinal)
    blockers.unshift(...(await this.#move(reading, targets)))
    if (blockers.length === 0 && admission.state !== 'lagging' && !keepsCopies)
      await this.#copies.prune(unnamed, copies, all)

    const { revision } = snapshot
    const isCandidate = revision !== committedRevision
    const { counts, at = '' } = isCandidate && checkpoint?.revision === revision ? checkpoint : {}
    const missed = counts && !this.#hasResumed ? await this.#verdicts.missedSince({ counts, at }, state) : []
    this.#hasResumed = true
    const isBaking = counts !== undefined || blockers.length === 0
    const next = { revision, steps: this.#lineage.steps, counts: isBaking ? crashCountsOf(pods) : undefined }
    await this.#checkpoint.write(isCandidate ? next : undefined, missed.length + this.#crashes.length > 0)

    const notes: string[] = []
    const unused = copies.filter(copy => !workloads.some(one => uses(one, copy)))
    const forJobs = unused.filter(copy => users.some(one => uses(one, copy)))
    for (const copy of unused) {
      const label = `${copy.kind} ${namespace}/${copy.original}`
      const why = `${label}: no workload uses it`
      if (forJobs.includes(copy)) notes.push(`${label}: only Jobs use it, so no pod tests a change`)
      else if (copy.equalsOriginal) notes.push(why)
      else blockers.push({ why, isFinal: false, isHarmless: true })
    }
    const behind = pods.filter(pod => isLive(pod) && !isCurrent(pod)).map(({ metadata }) => metadata.name)
    if (blockers.length === 0 && behind.length > 0) notes.push(`pods with other values: ${listText(behind)}`)
    const warnings = [
      ...empty.map(one => `${whyIdle(one)}, so it tests no change`),
      ...held.map(one => `${whyIdle(one)}, so its pods keep other values`),
      ...reading.warnings,
      ...leftoverWarnings(this.binding, pods),
    ]
    if (admission.state === 'lagging') warnings.push(LAGGING.why)
    // The original values do harm only after the group has replaced some.
    const findings = copies.every(({ equalsOriginal }) => equalsOriginal) ? notes : warnings
    if (!hasPolicy) findings.push(NO_POLICY)
    // A workload that only shares the Secret is no evidence for the ConfigMap, and the other way round.
    const changed = copies.filter(copy => !copy.equalsOriginal && !forJobs.includes(copy))
    const isUsed = workloads.length > 0 ? active.length > 0 : forJobs.length > 0
    const hasEvidence = isUsed && changed.every(copy => active.some(one => uses(one, copy)))
    const tested = workloads.find(one => hasCanary(this.binding, one))
    const serving = pods
      .filter(pod => tested !== undefined && isPodOf(tested, pod) && isLive(pod) && isReady(pod))
      .map(pod => ({ pod, isCurrent: isCurrent(pod) }))
    const crashes = this.#crashes.splice(0)
    const hasEmptyWorkload = empty.length > 0
    return {
      blockers,
      hasEvidence,
      held,
      hasEmptyWorkload,
      notes,
      warnings,
      missed,
      crashes,
      outdated,
      serving,
    }
  }
}
