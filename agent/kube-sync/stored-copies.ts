import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import { reservedKeys } from '../run/entries-as-environment.ts'
import type { Snapshot } from '../sdk/snapshot.ts'
import {
  baselineName,
  type Binding,
  configMapCopy,
  type Copy,
  dataOf,
  originalName,
  refusal,
  secretCopy,
  type Source,
} from './copies.ts'
import { CopyHolders } from './copy-holders.ts'
import { MANAGER } from './kube-api.ts'
import { labelOf } from './workloads.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { namesIn, uses } from './references.ts'

const MANAGED_BY = 'app.kubernetes.io/managed-by'
/** Names the ConfigMap of the binding that created a copy. */
const BINDING = 'konorkestra/binding'
/** On a baseline: the name of the copy that the original equalled, or empty. */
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
  #pruneAtMs = 0

  constructor(binding: Binding, namespace: NamespaceApi, ports: SyncPorts) {
    this.#binding = binding
    this.#namespace = namespace
    this.#ports = ports
    this.#holders = new CopyHolders(namespace)
  }

  async list(): Promise<readonly KubeObject[]> {
    const { configMap } = this.#binding
    return (await this.#namespace.list(['ConfigMap'], `?labelSelector=${MANAGED_BY}%3D${MANAGER}`)).filter(
      ({ metadata }) =>
        metadata.annotations?.[BINDING] === configMap && originalName(metadata.name) !== metadata.name,
    )
  }

  async copiesOf(
    snapshot: Snapshot,
    stored: readonly KubeObject[],
    workloads: readonly KubeObject[],
  ): Promise<{ copies: readonly Copy[]; notes: string[] }> {
    const { namespace, configMap, secret, env } = this.#binding
    const { plain, sealed } = dataOf(this.#binding, snapshot)
    const original: Source | undefined = await this.#ports.api(
      'GET',
      this.#namespace.path('ConfigMap', configMap),
    )
    const baseline = stored.find(({ metadata }) => metadata.name === baselineName('ConfigMap', configMap))
    const moved = Object.keys({ ...original?.data, ...original?.binaryData }).filter(
      key => !Object.hasOwn(plain, key),
    )
    const missingKeys = moved.filter(key => !Object.hasOwn(sealed, key))
    const problem = `the group lacks ${listText(missingKeys)} of the ConfigMap ${namespace}/${configMap}`
    if (baseline === undefined && missingKeys.length > 0) throw refusal(`${problem}: import every key first`)
    const notes = missingKeys.length > 0 ? [problem] : []
    const reserved = env === true ? reservedKeys(snapshot.values) : []
    if (reserved.length > 0)
      notes.push(`the system reserves the variable of ${listText(reserved)}: rename the key`)
    const binaryKeys = original
      ? Object.keys(original.binaryData ?? {})
      : baseline?.metadata.annotations?.[BINARY_KEYS]?.split(',')
    if (binaryKeys === undefined) throw refusal(`the ConfigMap ${namespace}/${configMap} does not exist`)
    const map = await this.#withBaseline(configMapCopy(this.#binding, plain, original, binaryKeys), stored)

    const found =
      secret === undefined ? undefined : await this.#ports.api('GET', this.#namespace.path('Secret', secret))
    const copy = found && secretCopy(this.#binding, sealed, found)
    const users = workloads.filter(one => copy !== undefined && uses(one, copy))
    if (Object.keys(sealed).length === 0) return { copies: copy ? [map, copy] : [map], notes }
    const need = `sealed values go to the Secret ${namespace}/${secret}`
    if (copy === undefined) throw refusal(`${need}, which does not exist`)
    if (users.length === 0) throw refusal(`${need}, which no workload uses`)
    const others = workloads.filter(one => uses(one, map) && !users.includes(one)).map(labelOf)
    const unused = `${need}, which ${listText(others)} does not use`
    // Sealing a key of the original ConfigMap would take it away from these workloads.
    if (others.length > 0 && moved.length > missingKeys.length) throw refusal(unused)
    if (others.length > 0) notes.push(unused)
    return { copies: [map, await this.#withBaseline(copy, stored)], notes }
  }

  /**
   * Pods read their variables only at the start. An original that was edited later therefore does not show what they
   * run, and only its first content can replace a copy.
   */
  async #withBaseline(copy: Copy, stored: readonly KubeObject[]): Promise<Copy> {
    const name = baselineName(copy.kind, copy.original)
    const metadata = this.#metadataFor(name, {
      [BASELINE]: copy.equalsOriginal ? copy.name : '',
      [BINARY_KEYS]: Object.keys(copy.content.binaryData ?? {}).join(),
    })
    const baseline =
      stored.find(one => one.metadata.name === name) ??
      (await this.#ports.api('POST', this.#namespace.path('ConfigMap'), { metadata }))
    return baseline?.metadata.annotations?.[BASELINE] === copy.name
      ? copy
      : { ...copy, equalsOriginal: false }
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
    const { api } = this.#ports
    const { namespace } = this.#binding
    const used = namesIn(workloads)
    const ownerOf = ({ name }: Copy): KubeObject | undefined => stored.find(one => one.metadata.name === name)
    const needed = copies.filter(one => !one.equalsOriginal || used.has(one.name) || ownerOf(one))
    for (const copy of workloads.length > 0 ? needed : []) {
      const { kind, name, content } = copy
      const metadata = this.#metadataFor(name)
      const map = { metadata, immutable: true, ...(kind === 'ConfigMap' && content) }
      const owner = ownerOf(copy) ?? (await api('POST', this.#namespace.path('ConfigMap'), map))
      if (owner === undefined) throw refusal(`the ConfigMap ${namespace}/${name} exists, but is not our copy`)
      // The Role cannot read a copy of a Secret, so create it whenever a pod may be waiting for it.
      if (kind !== 'Secret' || (!isUpdating && ownerOf(copy) !== undefined)) continue
      const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.metadata.uid }]
      await api('POST', this.#namespace.path(kind), {
        ...map,
        ...content,
        metadata: { ...metadata, ownerReferences },
      })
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
