import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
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
import { type KubeApi, MANAGER } from './kube-api.ts'
import {
  type Blocker,
  blockerOf,
  type Container,
  containersOf,
  isPodOf,
  isReady,
  labelOf,
  progressOf,
  referencesIn,
  whyIdle,
} from './workloads.ts'

const MANAGED_BY = 'app.kubernetes.io/managed-by'
/** Names the ConfigMap of the binding that created a copy. */
const BINDING = 'konorkestra/binding'
/** On a baseline: the name of the copy that the original equalled, or empty. */
const BASELINE = 'konorkestra/baseline'
/** On a baseline, so that the original may be deleted. */
const BINARY_KEYS = 'konorkestra/binary-keys'
const PRUNE_EVERY_MS = 30_000
/** A workload that is reset this often within the window has a controller that undoes each patch. */
const RESETS = { max: 3, windowMs: 5 * 60_000 }

export interface SyncResult {
  readonly blockers: readonly Blocker[]
  /** Whether a workload starts pods with these values. */
  readonly hasEvidence: boolean
  /** Facts that users should see although they block nothing. */
  readonly notes: readonly string[]
  /** The containers that run these values. */
  readonly containers: readonly Container[]
}

export interface SyncPorts {
  /** Within one pass, the bindings share the response to each read. */
  readonly api: KubeApi
  readonly clock: Clock
  readonly print: (line: string) => void
}

/** Moves the workloads of one binding toward a revision. Every write can be repeated. */
export class BindingSync {
  readonly #binding: Binding
  readonly #ports: SyncPorts
  /** The UIDs of the pods that have been ready. */
  #readyPods = new Set<string | undefined>()
  #pruneAtMs = 0
  /** The workloads that have already referred to the copies in `#names`, and when each was reset afterwards. */
  #resetsMs = new Map<string, readonly number[]>()
  #names = ''
  /** When each workload reached its current state. */
  #progressAtMs = new Map<string, number>()

  constructor(binding: Binding, ports: SyncPorts) {
    this.#binding = binding
    this.#ports = ports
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
    const { namespace, configMap } = this.#binding
    const all = await this.#list(['Deployment', 'StatefulSet', 'DaemonSet'])
    const stored = (await this.#list(['ConfigMap'], `?labelSelector=${MANAGED_BY}%3D${MANAGER}`)).filter(
      ({ metadata }) =>
        metadata.annotations?.[BINDING] === configMap && originalName(metadata.name) !== metadata.name,
    )
    const { copies, notes } = await this.#copiesOf(snapshot, stored, all)
    const workloads = all.filter(
      one => !one.metadata.deletionTimestamp && copies.some(copy => uses(one, copy)),
    )
    const pods = (await this.#list(['Pod'])).filter(isLive)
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

    const targets = await this.#store(copies, stored, workloads, blockers.length > 0)
    blockers.unshift(...(await this.#pointAtCopies(workloads, copies, targets)))
    if (blockers.length === 0) await this.#prune(stored, copies, all)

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

  async #copiesOf(
    snapshot: Snapshot,
    stored: readonly KubeObject[],
    workloads: readonly KubeObject[],
  ): Promise<{ copies: readonly Copy[]; notes: string[] }> {
    const { namespace, configMap, secret, env } = this.#binding
    const { plain, sealed } = dataOf(this.#binding, snapshot)
    const original: Source | undefined = await this.#ports.api('GET', this.#path('ConfigMap', configMap))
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
      secret === undefined ? undefined : await this.#ports.api('GET', this.#path('Secret', secret))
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
      (await this.#ports.api('POST', this.#path('ConfigMap'), { metadata }))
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
  async #store(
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
      const owner = ownerOf(copy) ?? (await api('POST', this.#path('ConfigMap'), map))
      if (owner === undefined) throw refusal(`the ConfigMap ${namespace}/${name} exists, but is not our copy`)
      // The Role cannot read a copy of a Secret, so create it whenever a pod may be waiting for it.
      if (kind !== 'Secret' || (!isUpdating && ownerOf(copy) !== undefined)) continue
      const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.metadata.uid }]
      await api('POST', this.#path(kind), { ...map, ...content, metadata: { ...metadata, ownerReferences } })
    }
    return needed
  }

  /** Points the pod templates at the copies. Returns a blocker for each workload that another tool keeps resetting. */
  async #pointAtCopies(
    workloads: readonly KubeObject[],
    copies: readonly Copy[],
    stored: readonly Copy[],
  ): Promise<Blocker[]> {
    const { clock, print } = this.#ports
    const names = copies.map(({ name, equalsOriginal }) => `${name} ${equalsOriginal}`).join()
    if (names !== this.#names) this.#resetsMs = new Map()
    this.#names = names
    const blockers: Blocker[] = []
    for (const workload of workloads) {
      const label = labelOf(workload)
      const nowMs = clock.monotonicMs()
      const resetsMs = this.#resetsMs.get(label)?.filter(atMs => nowMs - atMs < RESETS.windowMs)
      const operations = outdatedIn(workload, copies).map(({ path, copy }) => ({
        op: 'replace',
        path,
        value: stored.includes(copy) ? copy.name : copy.original,
      }))
      const patched = operations.length > 0 ? await this.#patch(workload, operations) : undefined
      if (patched !== undefined) {
        this.#resetsMs.set(label, resetsMs === undefined ? [] : [...resetsMs, nowMs])
        const targets = listText([...new Set(operations.map(({ value }) => value))])
        print(`pointed ${label} at ${targets}${resetsMs ? ' again, because another tool reset it' : ''}`)
      }
      await this.#releaseFields(patched ?? workload)
      if ((resetsMs?.length ?? 0) >= RESETS.max)
        blockers.push({ why: `${label}: another tool keeps resetting its references`, isFinal: false })
    }
    return blockers
  }

  /** Server-side apply, which Helm 4 uses, fails if another manager owns a field. */
  async #releaseFields(workload: KubeObject): Promise<void> {
    const { managedFields = [] } = workload.metadata
    const value = managedFields.filter(({ manager }) => manager !== MANAGER)
    if (value.length > 0 && value.length < managedFields.length)
      await this.#patch(workload, [{ op: 'replace', path: '/metadata/managedFields', value }])
  }

  /** Changes nothing if the workload has changed since it was read. The next pass tries again. */
  async #patch(
    { kind, metadata }: KubeObject,
    operations: readonly object[],
  ): Promise<KubeObject | undefined> {
    const precondition = { op: 'replace', path: '/metadata/resourceVersion', value: metadata.resourceVersion }
    return this.#ports.api('PATCH', this.#path(kind, metadata.name), [precondition, ...operations])
  }

  /** Deletes the copies that no workload, earlier revision of a workload, or pod refers to. */
  async #prune(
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
      const used = namesIn([...workloads, ...(await this.#list(['ReplicaSet', 'ControllerRevision', 'Pod']))])
      for (const { name, uid } of old.map(({ metadata }) => metadata))
        if (!used.has(name)) await api('DELETE', this.#path('ConfigMap', name), { preconditions: { uid } })
    } catch (thrown) {
      print(`cannot remove old copies: ${(thrown as Error).message}`)
    }
  }

  async #list(kinds: readonly string[], query = ''): Promise<readonly KubeObject[]> {
    const lists = kinds.map(async kind => {
      const list = await this.#ports.api('GET', this.#path(kind) + query)
      if (list === undefined)
        throw new KonorError('KONOR_KUBE_UNAVAILABLE', `the API does not serve ${kind}s`)
      return (list.items ?? []).map(item => ({ ...item, kind, apiVersion: list.apiVersion }))
    })
    return (await Promise.all(lists)).flat()
  }

  #path(kind: string, name?: string): string {
    const root = ['ConfigMap', 'Secret', 'Pod'].includes(kind) ? '/api/v1' : '/apis/apps/v1'
    return `${root}/namespaces/${this.#binding.namespace}/${kind.toLowerCase()}s${name ? `/${name}` : ''}`
  }
}

function uses(object: KubeObject, copy: Copy): boolean {
  return referencesIn(object).some(
    ({ kind, name }) => kind === copy.kind && originalName(name) === copy.original,
  )
}

/** Returns the references to an original or to an earlier copy that has other values. */
function outdatedIn(object: KubeObject, copies: readonly Copy[]): readonly { path: string; copy: Copy }[] {
  return referencesIn(object).flatMap(({ kind, name, path }) => {
    const copy = copies.find(one => one.kind === kind && one.original === originalName(name))
    if (copy === undefined || name === copy.name) return []
    return name === copy.original && copy.equalsOriginal ? [] : [{ path, copy }]
  })
}

function namesIn(objects: readonly KubeObject[]): ReadonlySet<string> {
  return new Set(referencesIn(objects).map(({ name }) => name))
}

function isLive({ metadata, status }: KubeObject): boolean {
  return !metadata.deletionTimestamp && status?.['phase'] !== 'Failed' && status?.['phase'] !== 'Succeeded'
}
