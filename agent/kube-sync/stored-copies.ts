import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import { reservedKeys, withoutKeys } from '../run/entries-as-environment.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import {
  baselineName,
  type Binding,
  configMapCopy,
  type Copy,
  dataOf,
  followedCopy,
  originalName,
  refusal,
  secretCopy,
  type Source,
  type SourceKind,
} from './copies.ts'
import { CopyHolders } from './copy-holders.ts'
import { withRequiredLabels } from './copy-labels.ts'
import { digestsAnnotation } from './kept-sources.ts'
import { type History, KeyHistory, recordsAmong } from './key-history.ts'
import { KeyPlan } from './key-plan.ts'
import { MANAGER } from './kube-api.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { namesIn, uses } from './references.ts'
import type { FormerKey } from '../../runtime/network/links/former-keys.ts'

export const MANAGED_BY = 'app.kubernetes.io/managed-by'
/** Names the ConfigMap of the binding that created a copy. */
const BINDING = 'konorkestra/binding'
/** On a baseline: the name of the copy that the original equalled, or empty. It also prevents pruning. */
const BASELINE = 'konorkestra/baseline'
/** On a baseline, so that the original may be deleted. */
const BINARY_KEYS = 'konorkestra/binary-keys'
const PRUNE_EVERY_MS = 30_000

/** Derives, creates and prunes the copies of one binding. */
export class StoredCopies {
  readonly #binding: Binding
  readonly #namespace: NamespaceApi
  readonly #ports: SyncPorts
  readonly #holders: CopyHolders
  readonly #history: KeyHistory
  /** The labels of the originals. */
  #labels: Partial<Record<SourceKind, KubeObject['metadata']['labels']>> = {}
  /** The last revision that was not refused, and the one before it. */
  #accepted: { revision: number; plan: KeyPlan; previous: KeyPlan | undefined } | undefined
  #pruneAtMs = 0

  constructor(binding: Binding, namespace: NamespaceApi, ports: SyncPorts) {
    this.#binding = binding
    this.#namespace = namespace
    this.#ports = ports
    this.#history = new KeyHistory(binding.configMap, namespace, ports.api)
    this.#holders = new CopyHolders(namespace)
  }

  async list(): Promise<readonly KubeObject[]> {
    const { configMap } = this.#binding
    return (await this.#namespace.list(['ConfigMap'], `?labelSelector=${MANAGED_BY}%3D${MANAGER}`)).filter(
      ({ metadata }) =>
        metadata.annotations?.[BINDING] === configMap && originalName(metadata.name) !== metadata.name,
    )
  }

  /** Throws if the revision would take a key from a container. Only a committed revision enters the key history. */
  async copiesOf(
    snapshot: Snapshot,
    stored: readonly KubeObject[],
    workloads: readonly KubeObject[],
    committedRevision?: number,
    formerKeys: readonly FormerKey[] = [],
    releasedSecret?: Source,
  ): Promise<{ copies: readonly Copy[]; warnings: readonly string[] }> {
    const { configMap, env, follow } = this.#binding
    const { plain, sealed } = dataOf(this.#binding, snapshot)
    const [original, presentSecret] = await this.#originals(stored)
    const originalSecret = releasedSecret ?? presentSecret
    const history = await this.#history.read(stored)
    const baseline = stored.find(({ metadata }) => metadata.name === baselineName('ConfigMap', configMap))
    const { data, binaryData, binaryKeys } = this.#passable(original, history, baseline)

    const consumers = workloads.filter(one => !one.metadata.deletionTimestamp)
    const hasSealed = Object.keys(sealed).length > 0
    if (hasSealed) this.#assertUsed(originalSecret, consumers)

    const { revision } = snapshot
    const isUpgrade = history === undefined && baseline !== undefined
    const lastChecked = isUpgrade ? (committedRevision ?? 0) : (history?.checkedRevision ?? 0)
    // A group that was created again can restart its numbers.
    const checked = lastChecked > revision ? 0 : lastChecked
    const plan = new KeyPlan(this.#binding, { plain, sealed }, { data, binaryData }, originalSecret, {
      revision,
      formerKeys: formerKeys.filter(one => one.undoneTo !== undefined || one.revision > checked),
    })
    const isNew = this.#accepted?.revision !== snapshot.revision
    const previous = isNew ? this.#accepted?.plan : this.#accepted?.previous
    const recorded = isUpgrade ? plan.assumedHistory() : new Map(history?.keys)
    // A queued change can start between two passes, and so hide the commit of its predecessor.
    const before =
      isNew && previous && this.#accepted?.revision === committedRevision
        ? previous.after(recorded)
        : recorded
    const after = plan.after(before)
    // The template of a Job is immutable, so it causes only a warning.
    const editable = consumers.filter(({ kind }) => kind !== 'Job')
    const [loss] = plan.losses(before, after, editable)
    const known = snapshot.revision === committedRevision && loss === undefined ? after : before
    const checkedRevision = Math.max(checked, ...(known === after ? formerKeys.map(one => one.revision) : []))
    // With `follow`, an undo of the first job needs the earlier values, and the original no longer has them.
    const owned = [...known].flatMap(([key, { isRemoved, wasSealed }]) =>
      follow === undefined || (isRemoved ?? wasSealed) ? key : [],
    )
    const rest = { data: withoutKeys(data, owned), binaryData: withoutKeys(binaryData, owned) }
    // The history precedes the baseline, because a baseline alone marks an installation of 0.4.0.
    await this.#history.write(
      { keys: [...known], rest, binaryKeys, checkedRevision },
      stored,
      (name, annotations, content) =>
        this.create('ConfigMap', this.#metadataFor(name, { ...annotations, [BASELINE]: '' }), content),
    )
    if (loss !== undefined) throw refusal(loss)
    this.#accepted = { revision: snapshot.revision, plan, previous }

    const passed = withoutKeys({ ...data, ...binaryData }, [...after.keys()])
    const map =
      follow !== undefined
        ? followedCopy(this.#binding, { ...passed, ...plain }, binaryKeys)
        : await this.#withBaseline(
            {
              ...configMapCopy(this.#binding, { ...passed, ...plain }, original, binaryKeys),
              withheld: plan.withheld('ConfigMap', after),
              passed: { keys: Object.keys(passed), version: original?.metadata.resourceVersion },
            },
            stored,
            // A chart's own keys are no reason to leave the original.
            configMapCopy(this.#binding, plain, original, binaryKeys).name,
          )
    const warnings = [...plan.warnings(after, consumers, previous)]
    const reserved = env === true ? reservedKeys(snapshot.values) : []
    if (reserved.length > 0)
      warnings.push(`the system reserves the variable of ${listText(reserved)}: rename the key`)
    if (originalSecret === undefined) return { copies: [map], warnings }
    const copy = secretCopy(this.#binding, sealed, originalSecret, plan.withheld('Secret', after))
    return { copies: [map, hasSealed ? await this.#withBaseline(copy, stored) : copy], warnings }
  }

  /** Whether a revision leaves the data as the original had it when following started. */
  async keepsFirstData(snapshot: Snapshot, stored: readonly KubeObject[]): Promise<boolean> {
    const { plain, sealed } = dataOf(this.#binding, snapshot)
    const { data, binaryData } = (await this.#history.read(stored))?.rest ?? {}
    if (data === undefined || Object.keys(sealed).length > 0) return false
    const first = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: '' },
      data: { ...data, ...binaryData },
    }
    return configMapCopy(this.#binding, { ...first.data, ...plain }, first, []).equalsOriginal
  }

  /** Returns the data that may pass through. With `follow`, that is the original's data at the start of following. */
  #passable(
    original: Source | undefined,
    history: History | undefined,
    baseline: KubeObject | undefined,
  ): Required<History['rest']> & Pick<History, 'binaryKeys'> {
    const { namespace, configMap, follow } = this.#binding
    const frozen = follow === undefined ? undefined : history
    const binaryKeys = original
      ? [...new Set([...(frozen?.binaryKeys ?? []), ...Object.keys(original.binaryData ?? {})])]
      : (history?.binaryKeys ?? baseline?.metadata.annotations?.[BINARY_KEYS]?.split(','))
    if (binaryKeys === undefined) throw refusal(`the ConfigMap ${namespace}/${configMap} does not exist`)
    const { data = {}, binaryData = {} } = frozen?.rest ?? original ?? history?.rest ?? {}
    return { data, binaryData, binaryKeys }
  }

  #assertUsed(original: Source | undefined, workloads: readonly KubeObject[]): void {
    const { namespace, secret = '' } = this.#binding
    if (original && workloads.some(one => uses(one, { kind: 'Secret', original: secret }))) return
    throw refusal(
      `sealed values go to the Secret ${namespace}/${secret}, which ${original ? 'no workload uses' : 'does not exist'}`,
    )
  }

  async #originals(stored: readonly KubeObject[]): Promise<readonly (Source | undefined)[]> {
    const read = (kind: SourceKind, name?: string) =>
      name === undefined ? undefined : this.#ports.api('GET', this.#namespace.path(kind, name))
    const map = await read('ConfigMap', this.#binding.configMap)
    const secret = await read('Secret', this.#binding.secret)
    this.#labels = {
      ConfigMap: (map ?? recordsAmong(stored)[0])?.metadata.labels,
      Secret: secret?.metadata.labels,
    }
    return [map, secret]
  }

  /** Creates an object with the labels of its original that the cluster requires. */
  create(
    kind: SourceKind,
    metadata: KubeObject['metadata'],
    content: object = {},
  ): Promise<KubeObject | undefined> {
    return withRequiredLabels(this.#labels[kind] ?? {}, labels =>
      this.#ports.api('POST', this.#namespace.path(kind), {
        ...content,
        metadata: { ...metadata, labels: { ...labels, ...metadata.labels } },
      }),
    )
  }

  /**
   * Pods read their variables only at the start. An original that was edited later therefore does not show what they
   * run, and only its first content can replace a copy.
   */
  async #withBaseline(copy: Copy, stored: readonly KubeObject[], identity = copy.name): Promise<Copy> {
    const name = baselineName(copy.kind, copy.original)
    const metadata = this.#metadataFor(name, {
      [BASELINE]: copy.equalsOriginal ? identity : '',
      [BINARY_KEYS]: Object.keys(copy.content.binaryData ?? {}).join(),
      ...digestsAnnotation(copy.digests?.original),
    })
    const baseline =
      stored.find(one => one.metadata.name === name) ?? (await this.create('ConfigMap', metadata))
    const equalsOriginal = copy.equalsOriginal && baseline?.metadata.annotations?.[BASELINE] === identity
    return { ...copy, equalsOriginal, baseline }
  }

  #metadataFor(name: string, annotations: Readonly<Record<string, string>> = {}): KubeObject['metadata'] {
    return {
      name,
      labels: { [MANAGED_BY]: MANAGER },
      annotations: { [BINDING]: this.#binding.configMap, ...annotations },
    }
  }

  /** Creates the copies that are needed. Returns those that workloads can refer to. */
  async store(
    copies: readonly Copy[],
    stored: readonly KubeObject[],
    workloads: readonly KubeObject[],
    isUpdating: boolean,
  ): Promise<readonly Copy[]> {
    const { namespace } = this.#binding
    const used = namesIn(workloads)
    const ownerOf = ({ name }: Copy): KubeObject | undefined => stored.find(one => one.metadata.name === name)
    const needed = copies.filter(
      one => !one.equalsOriginal || one.isFollowed === true || used.has(one.name) || ownerOf(one),
    )
    for (const copy of needed) {
      const { kind, name, content } = copy
      const metadata = this.#metadataFor(name, digestsAnnotation(copy.digests?.own))
      const map = { immutable: true, ...(kind === 'ConfigMap' && content) }
      const owner = ownerOf(copy) ?? (await this.create('ConfigMap', metadata, map))
      if (owner === undefined) throw refusal(`the ConfigMap ${namespace}/${name} exists, but is not our copy`)
      // The Role cannot read a copy of a Secret, so create it whenever a pod may be waiting for it.
      if (kind !== 'Secret' || (!isUpdating && ownerOf(copy) !== undefined)) continue
      const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.metadata.uid }]
      await this.create(kind, { ...metadata, ownerReferences }, { ...map, ...content })
    }
    return needed
  }

  /** Deletes the copies that no workload, earlier revision of a workload, or pod refers to. */
  async prune(
    stored: readonly KubeObject[],
    copies: readonly Copy[],
    workloads: readonly KubeObject[],
  ): Promise<void> {
    const { api, clock, print } = this.#ports
    const old = stored.filter(
      ({ metadata }) =>
        metadata.annotations?.[BASELINE] === undefined && !copies.some(({ name }) => name === metadata.name),
    )
    if (old.length === 0 || clock.monotonicMs() < this.#pruneAtMs) return
    this.#pruneAtMs = clock.monotonicMs() + PRUNE_EVERY_MS
    try {
      const bound = workloads.filter(one => copies.some(copy => uses(one, copy)))
      const used = namesIn(workloads)
      const names = old.map(({ metadata }) => metadata.name).filter(name => !used.has(name))
      const unused = await this.#holders.unusedAmong(names, bound)
      for (const { name, uid } of old.map(({ metadata }) => metadata))
        if (unused.has(name))
          await api('DELETE', this.#namespace.path('ConfigMap', name), { preconditions: { uid } })
    } catch (thrown) {
      print(`cannot remove old copies: ${(thrown as Error).message}`)
    }
  }
}
