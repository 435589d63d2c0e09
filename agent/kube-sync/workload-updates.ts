import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import { type Copy } from './copies.ts'
import { MANAGER } from './kube-api.ts'
import { type Blocker, labelOf } from './workloads.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { outdatedIn } from './references.ts'

/** A workload that is reset this often within the window has a controller that undoes each patch. */
const RESETS = { max: 3, windowMs: 5 * 60_000 }

/** Makes the workloads of one binding refer to its copies. */
export class WorkloadUpdates {
  readonly #namespace: NamespaceApi
  readonly #ports: SyncPorts
  /** The workloads that have already referred to the copies in `#names`, and when each was reset afterwards. */
  #resetsMs = new Map<string, readonly number[]>()
  #names = ''

  constructor(namespace: NamespaceApi, ports: SyncPorts) {
    this.#namespace = namespace
    this.#ports = ports
  }

  /** Points the pod templates at the copies. Returns a blocker for each workload that another tool keeps resetting. */
  async pointAtCopies(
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
      const patched = operations.length > 0 ? await this.#namespace.patch(workload, operations) : undefined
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
      await this.#namespace.patch(workload, [{ op: 'replace', path: '/metadata/managedFields', value }])
  }
}
