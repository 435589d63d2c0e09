// Keeps the ConfigMap, the Secret and the templates of one upgrade together. README.md describes the annotations.

import { isDeepStrictEqual } from 'node:util'
import { digestOf, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import { withoutKeys } from '../run/entries-as-environment.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import { DIRECT, HELD, markersOf, templateOf } from './canary-template.ts'
import { type Binding, type Copy, dataOf, refusal, type Source } from './copies.ts'
import { type FollowState, FollowStore, upgradeInProgress } from './follow-state.ts'
import { HeldDeployment } from './held-deployment.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { type Notice, notify } from './original-events.ts'
import {
  editionsOf,
  type OtherSecrets,
  trackOtherSecrets,
  whyNotHeld,
  withoutEndedUpgrade,
} from './other-secrets.ts'
import { idOf, uses } from './references.ts'
import {
  changedKeys,
  decide,
  type Decision,
  type Digests,
  digestsOf,
  isOutdated,
  type Observation,
  type Release,
  releaseOf,
  type ReleaseRecord,
} from './release-record.ts'
import { ReleasedSecret } from './released-secret.ts'

/** Helm writes the Secret, the ConfigMap and the workloads in turn, and a pass can fall between them. */
const QUIET_MS = 2_500
/** An upgrade that cannot be held waits this long for its revision, which saves a second rolling update. */
const RELEASE_WAIT_MS = 10_000

/** What the admission parameter stores between two passes. */
export interface HoldRecord extends ReleaseRecord {
  readonly others?: OtherSecrets | undefined
}

/** What one pass knows about the upgrade. */
export interface Upgrade extends Decision, Pick<Observation, 'present' | 'result' | 'deploys' | 'isQuiet'> {
  readonly record: HoldRecord
  /** The original had an unreleased edit when this pass began. */
  readonly isEdited: boolean
  readonly original: Source
  readonly originalSecret: Source | undefined
  /** The Secret that belongs to the values. */
  readonly secret: Source | undefined
  /** The workloads that use an original, as the cluster has them. */
  readonly workloads: readonly KubeObject[]
  /** The IDs of the Deployments for which this binding's hold ends. */
  readonly releases: readonly string[]
  /** The IDs of the workloads that get the pending edit at once, because it came with a change of another Secret. */
  readonly unheld: readonly string[]
  /** The IDs of the workloads that get the revision without a canary, for the same reason. */
  readonly untestable: readonly string[]
  /** Explains `unheld` and `untestable` to users. It names the Secrets, which `record` drops at the commit. */
  readonly whyNotHeld: string
  /** Identifies the templates and the Secret that wait for the edit. Undefined if none does. */
  readonly waiting: string | undefined
  /**
   * A released upgrade has not committed. A new edit would replace its job, and so return the pods to the release
   * before it. False if the original has the data of that release.
   */
  readonly defersEdits: boolean
}

/** A notice whose message is `text` after the names of the workloads. */
interface WorkloadNotice extends Omit<Notice, 'message'> {
  readonly ids: readonly string[]
  readonly text: string
}

function resultOf({ data, binaryData }: Source, state: FollowState | undefined): Observation['result'] {
  if (state?.digest !== digestOf({ ...data, ...binaryData })) return 'pending'
  return state.result === 'committed' && state.isReplaced === true ? 'replaced' : state.result
}

function cameWithOtherSecret({ others }: HoldRecord, workload: KubeObject): boolean {
  return others?.upgrade?.workloads.includes(idOf(workload)) === true
}

/** The hold of one followed binding. The admission policy starts it, and this class ends it. */
export class UpgradeHold {
  readonly #binding: Binding
  readonly #namespace: NamespaceApi
  readonly #ports: SyncPorts
  readonly #secrets: ReleasedSecret
  readonly #id: string
  #lastChange: { readonly id: string; readonly atMs: number } | undefined
  /** Changes from the time before this process started can be hours apart. */
  #hasWatched = false
  /** The last notice of each reason. */
  readonly #reported = new Map<string, string>()

  constructor(binding: Binding, namespace: NamespaceApi, ports: SyncPorts) {
    this.#binding = binding
    this.#namespace = namespace
    this.#ports = ports
    this.#secrets = new ReleasedSecret(binding.configMap, namespace, ports.api)
    this.#id = digestOfBytes(Buffer.from(binding.configMap)).slice(0, 10)
  }

  /**
   * Changes nothing. Call it after listing the workloads: an upgrade writes in the opposite order, so no template is
   * seen without its edit. Returns undefined while the original is missing. Throws `KONOR_KUBE_REFUSED` for
   * the edit of an upgrade that a later one has replaced before its release.
   */
  async read(
    {
      snapshot,
      committedRevision,
      isMitigation,
    }: { snapshot: Snapshot; committedRevision?: number | undefined; isMitigation?: boolean | undefined },
    whole: HoldRecord | undefined,
    all: readonly KubeObject[],
    held: ReadonlyMap<string, HeldDeployment>,
  ): Promise<Upgrade | undefined> {
    const { api } = this.#ports
    const { configMap, secret: secretName } = this.#binding
    const originalSecret =
      secretName === undefined ? undefined : await api('GET', this.#namespace.path('Secret', secretName))
    const original = await api('GET', this.#namespace.path('ConfigMap', configMap))
    if (original === undefined) return undefined
    const present = releaseOf(original, originalSecret)
    const stored = whole && { ...whole, others: undefined }
    const workloads = all.filter(
      one =>
        uses(one, { kind: 'ConfigMap', original: configMap }) ||
        uses(one, { kind: 'Secret', original: secretName ?? '' }) ||
        this.#has(one, HELD),
    )
    const hasDeploy = (one: KubeObject): boolean =>
      this.#has(one, HELD) ? held.get(idOf(one))?.hasDeploy === true : this.#has(one, DIRECT)
    const isEdited = stored !== undefined && changedKeys(stored.digests, present.digests).length > 0
    const secrets = await this.#readSecrets(whole, present, workloads, held, isEdited)
    const { isQuiet, isLate, others, unheld } = secrets
    const values = digestsOf(dataOf(this.#binding, snapshot).plain)
    const isCommitted = snapshot.revision === committedRevision
    const isCandidate = !isCommitted && isMitigation !== true
    const state =
      isEdited || isCandidate ? await new FollowStore(configMap, this.#namespace, api).read() : undefined
    if (isCandidate) this.#refuseOutdated(values, state, stored, present)
    const seen = {
      present,
      deploys: workloads.filter(one => hasDeploy(one) || unheld.includes(one)).map(idOf),
      result: isEdited ? resultOf(original, state) : ('pending' as const),
    }
    const decision = decide(stored, {
      ...seen,
      values,
      isCommitted,
      isMitigation,
      isQuiet,
    })
    const { record, isPending } = decision
    const id = record.secret?.id
    const isReplaced = originalSecret !== undefined && id !== undefined && id !== present.secret?.id
    const secret = (isReplaced ? await this.#secrets.read(originalSecret, id) : undefined) ?? originalSecret
    // After a rejection, the hold only keeps the deploy tool from reporting success.
    const releases = workloads
      .filter(one => this.#has(one, HELD) && !isPending && (record.rejected === undefined || hasDeploy(one)))
      .map(idOf)
    const templates = seen.deploys.flatMap(one => held.get(one)?.digest ?? [])
    const isWaiting = isPending && isEdited && (templates.length > 0 || isReplaced)
    const waiting = isWaiting ? digestOf([present.secret?.id ?? '', ...templates]).slice(0, 16) : undefined
    const { before = present, deploys = [] } = record.uncommitted ?? {}
    const defersEdits = deploys.length > 0 && changedKeys(before.digests, present.digests).length > 0
    // An earlier template must not restart with the edit before the deploy tool has written the new one.
    const due = unheld.filter(one => this.#has(one, HELD) || this.#isBypassed(one))
    return {
      ...decision,
      ...seen,
      record: { ...record, others: withoutEndedUpgrade(others, decision) },
      unheld: isPending ? due.filter(one => isLate || this.#isBypassed(one)).map(idOf) : [],
      untestable: isEdited && !isPending ? due.map(idOf) : [],
      whyNotHeld: whyNotHeld(others),
      isEdited,
      isQuiet,
      waiting,
      defersEdits,
      original,
      originalSecret,
      secret,
      workloads,
      releases,
    }
  }

  async #readSecrets(
    stored: HoldRecord | undefined,
    present: Release,
    workloads: readonly KubeObject[],
    held: ReadonlyMap<string, HeldDeployment>,
    isEdited: boolean,
  ): Promise<{ isQuiet: boolean; isLate: boolean; others: OtherSecrets; unheld: readonly KubeObject[] }> {
    const { api, clock } = this.#ports
    const users = workloads
      .map(one => held.get(idOf(one))?.serving ?? one)
      .filter(one => uses(one, { kind: 'ConfigMap', original: this.#binding.configMap }))
    const editions = {
      configMap: present.edition,
      templates: digestOf(users.map(one => held.get(idOf(one))?.digest ?? '')).slice(0, 10),
      secrets: await editionsOf(this.#binding, users, api),
    }
    const id = JSON.stringify([present.secret?.id, editions])
    if (this.#lastChange?.id !== id) this.#lastChange = { id, atMs: clock.monotonicMs() }
    const quietMs = clock.monotonicMs() - this.#lastChange.atMs
    const isQuiet = quietMs >= QUIET_MS
    const others = trackOtherSecrets(stored?.others, editions, users, {
      isEdited: isEdited && this.#hasWatched,
      isQuiet,
    })
    this.#hasWatched ||= isDeepStrictEqual(others.settled, editions)
    const { upgrade } = others
    // Pods that read the originals get every later edit too, so holding those would protect nothing.
    const unheld = workloads.filter(
      one =>
        upgrade?.workloads.includes(idOf(one)) === true &&
        (upgrade.edition === present.edition || this.#has(one, DIRECT)),
    )
    return { isQuiet, isLate: quietMs >= RELEASE_WAIT_MS, others, unheld }
  }

  #refuseOutdated(
    values: Digests,
    state: FollowState | undefined,
    stored: Release | undefined,
    present: Release,
  ): void {
    const { namespace, configMap } = this.#binding
    const submitted = state && upgradeInProgress(state)
    if (stored && submitted && isOutdated(values, submitted, stored, present))
      throw refusal(`a later upgrade of ConfigMap ${namespace}/${configMap} has replaced this one`)
  }

  /** Whether the Deployment runs its new template after this pass. */
  frees({ releases }: Upgrade, deployment: KubeObject): boolean {
    return releases.includes(idOf(deployment)) && !this.#isHeldByOthers(deployment)
  }

  /** Makes the writes that must precede the record. A repetition after a crash does no harm. */
  async prepare(upgrade: Upgrade, stored: ReleaseRecord | undefined, copies: readonly Copy[]): Promise<void> {
    const { originalSecret, present, record, rolledBack, workloads } = upgrade
    // The pass that releases an edit can be the only one that sees it.
    await this.#report(upgrade, [this.#notHeld(upgrade)])
    const ids = [stored, record].flatMap(one =>
      [one, one?.uncommitted?.before].flatMap((release?: Release) => release?.secret?.id ?? []),
    )
    if (originalSecret && present.secret) await this.#secrets.write(originalSecret, present.secret.id, ids)
    for (const workload of workloads.filter(one => rolledBack.includes(idOf(one)))) {
      const canHold = this.#canHold(workload) && !cameWithOtherSecret(record, workload)
      const marker = (canHold ? HELD : DIRECT) + this.#id
      const value = { ...templateOf(workload).metadata.annotations, [marker]: 'true' }
      await this.#namespace.patchSpec(workload, [
        { op: 'add', path: '/spec/template/metadata/annotations', value },
      ])
      if (!canHold) continue
      const replicaSets = await this.#namespace.selectedBy('ReplicaSet', [workload])
      await new HeldDeployment(workload, replicaSets).restoreTemplate(copies, this.#namespace)
    }
  }

  /**
   * Ends the holds that are over, and updates what the policy compares the originals with. Call it while the policy has
   * the current copies, because the same write then moves the references. Returns whether a template was due to change.
   */
  async apply(upgrade: Upgrade): Promise<boolean> {
    const released: string[] = []
    let isChanging = false
    for (const workload of upgrade.workloads) {
      const before = templateOf(workload).metadata.annotations ?? {}
      const after = this.#withMarkers(upgrade, workload)
      const isMarked = !isDeepStrictEqual(before, after)
      const key = `konorkestra/released-${this.#id}`
      const text = this.#releasedText(upgrade, workload)
      const { annotations } = workload.metadata
      const isFreed = this.frees(upgrade, workload)
      const operations = [
        ...(isMarked ? [{ op: 'add', path: '/spec/template/metadata/annotations', value: after }] : []),
        ...(annotations?.[key] === text
          ? []
          : [{ op: 'add', path: '/metadata/annotations', value: { ...annotations, [key]: text } }]),
      ]
      isChanging ||= isMarked
      const patched = operations.length === 0 ? undefined : await this.#namespace.patch(workload, operations)
      if (isFreed && patched !== undefined) released.push(idOf(workload))
    }
    const text = 'continues with its current template'
    await this.#report(upgrade, [this.#held(upgrade), { ids: released, reason: 'Released', text }])
    return isChanging
  }

  /** Returns the annotations that the workload's template should have. */
  #withMarkers(
    { releases, unheld, isPending, record, present }: Upgrade,
    workload: KubeObject,
  ): Readonly<Record<string, string>> {
    const { annotations = {} } = templateOf(workload).metadata
    const [held, direct] = [HELD + this.#id, DIRECT + this.#id]
    if (unheld.includes(idOf(workload))) return { ...withoutKeys(annotations, [held]), [direct]: 'true' }
    const isCopied = !isPending && record.secret?.id === present.secret?.id
    return withoutKeys(annotations, [
      ...(releases.includes(idOf(workload)) ? [held] : []),
      ...(isCopied ? [direct] : []),
    ])
  }

  #releasedText({ record, present, unheld }: Upgrade, workload: KubeObject): string {
    // A later write must not hold a Deployment that a user has released.
    const isBypassed = this.#has(workload, DIRECT) && !this.#has(workload, HELD)
    const { edition } = isBypassed ? present : record
    const holds = this.#canHold(workload) && !unheld.includes(idOf(workload))
    return [edition, record.secret?.edition ?? '', holds ? 'hold' : 'direct'].join()
  }

  async #report({ present, original }: Upgrade, notices: readonly WorkloadNotice[]): Promise<void> {
    for (const { ids, text, ...rest } of notices.filter(one => one.ids.length > 0)) {
      const message = `${listText(ids)} ${text}`
      const id = `${present.edition} ${message}`
      if (this.#reported.get(rest.reason) !== id) await notify(this.#ports, original, { ...rest, message })
      this.#reported.set(rest.reason, id)
    }
  }

  #held({ workloads, isPending, result, unheld, record, present }: Upgrade): WorkloadNotice {
    const isWaiting = isPending && changedKeys(record.digests, present.digests).length > 0
    const marked = workloads.filter(one => isWaiting && this.#has(one, HELD))
    const ids = marked.map(idOf).filter(id => !unheld.includes(id))
    const { namespace } = this.#binding
    const resume = `To release it untested, run kubectl --namespace ${namespace} annotate --overwrite ${ids.join(' ')} konorkestra/release=$(date +%s)`
    const hasFailed = result === 'failed' || result === 'replaced'
    const wait = hasFailed
      ? `keeps its earlier release, because the edit failed. Roll the upgrade back, or correct it`
      : 'keeps its earlier release until the edit has passed its canary'
    return { ids, reason: 'Held', text: `${wait}. ${resume}`, isWarning: hasFailed }
  }

  #notHeld({ workloads, isEdited, unheld, untestable, whyNotHeld: why }: Upgrade): WorkloadNotice {
    const direct = workloads.filter(one => isEdited && this.#has(one, DIRECT) && !this.#has(one, HELD))
    const ids = [...new Set([...direct.map(idOf), ...unheld, ...untestable])]
    const cause = unheld.length + untestable.length === 0 ? '' : `: ${why}`
    const text = `gets the edit with its new template, and no canary has tested them${cause}. Only a rollback with your deploy tool reverts them`
    return { ids, reason: 'NotHeld', text, isWarning: true }
  }

  /** Any other update would stop pods before admission could refuse it. */
  #canHold({ spec }: KubeObject): boolean {
    return Object(spec?.['strategy']).type === 'RollingUpdate' && this.#binding.canary !== undefined
  }

  #isBypassed(workload: KubeObject): boolean {
    return this.#has(workload, DIRECT) || !this.#canHold(workload)
  }

  #has(workload: KubeObject, prefix: string): boolean {
    return markersOf(workload).includes(prefix + this.#id)
  }

  #isHeldByOthers(workload: KubeObject): boolean {
    return markersOf(workload).some(key => key.startsWith(HELD) && key !== HELD + this.#id)
  }
}
