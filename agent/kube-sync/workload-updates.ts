import { isDeepStrictEqual } from 'node:util'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { type KubeObject, listText } from '../engines/kubernetes/objects.ts'
import type { PolicyState } from './admission.ts'
import { type Copy, originalName } from './copies.ts'
import { withRestoredOwners } from './field-owners.ts'
import { type Blocker, labelOf } from './workloads.ts'
import type { NamespaceApi, SyncPorts } from './namespace-api.ts'
import { outdatedIn, referencesIn, targetOf } from './references.ts'

/** A workload that is reset this often within the window has a controller that undoes each patch. */
const RESETS = { max: 3, windowMs: 5 * 60_000 }
export const LAGGING: Blocker = {
  why: 'Kubernetes: the admission policy is outdated. If that lasts, restart the API server',
  isFinal: false,
  isExternal: true,
  isHarmless: true,
}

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
    policy: PolicyState,
  ): Promise<Blocker[]> {
    // The policy would rewrite any patch to its outdated names. A rollback of an update that never started needs none.
    if (policy === 'lagging')
      return workloads.length > 0 && workloads.every(one => outdatedIn(one, copies).length === 0)
        ? []
        : [LAGGING]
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
        value: targetOf(workload, copy, stored),
      }))
      const isOutdated = (one: KubeObject): boolean => outdatedIn(one, copies).length > 0
      // An empty patch lets the policy change the references, and then their owner stays the same.
      let patched: KubeObject | undefined = workload
      for (const attempt of policy === 'active' ? [[], operations] : [operations])
        if (patched !== undefined && isOutdated(patched))
          patched = await this.#namespace.patch(patched, attempt)
      if (operations.length > 0 && patched !== undefined && !isOutdated(patched)) {
        this.#resetsMs.set(label, resetsMs === undefined ? [] : [...resetsMs, nowMs])
        const targets = listText([...new Set(operations.map(({ value }) => value))])
        print(`pointed ${label} at ${targets}${resetsMs ? ' again, because another tool reset it' : ''}`)
      }
      if (patched !== undefined) await this.#restoreOwners(patched, workload, copies)
      if ((resetsMs?.length ?? 0) >= RESETS.max)
        blockers.push({ why: `${label}: another tool keeps resetting its references`, isFinal: false })
    }
    return blockers
  }

  async #restoreOwners(workload: KubeObject, before: KubeObject, copies: readonly Copy[]): Promise<void> {
    const pointers = referencesIn(workload)
      .filter(({ kind, name }) =>
        copies.some(one => one.kind === kind && one.original === originalName(name)),
      )
      .map(({ path }) => path)
    const value = withRestoredOwners(workload, pointers, before.metadata.managedFields ?? [])
    if (value.length === 0 || isDeepStrictEqual(value, workload.metadata.managedFields)) return
    // The controller writes the status at this moment, so a precondition on the whole object would often fail.
    await this.#ports
      .api('PATCH', this.#namespace.path(workload.kind, workload.metadata.name), [
        { op: 'test', path: '/metadata/generation', value: workload.metadata.generation },
        { op: 'replace', path: '/metadata/managedFields', value },
      ])
      .catch((thrown: unknown) => {
        if (!isKonorError(thrown, 'KONOR_KUBE_REFUSED')) throw thrown
        this.#ports.print(`cannot return the references of ${labelOf(workload)} to their field manager yet`)
      })
  }
}
