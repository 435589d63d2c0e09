import type { KubeObject } from '../engines/kubernetes/objects.ts'
import type { NamespaceApi } from './namespace-api.ts'
import { namesIn } from './references.ts'

/** Finds out which old copies are still in use. It reads the whole namespace only before a deletion. */
export class CopyHolders {
  readonly #namespace: NamespaceApi
  /** For each copy, one object outside the bound workloads that refers to it, such as the pod of a Job. */
  #holders = new Map<string, { readonly kind: string; readonly name: string }>()

  constructor(namespace: NamespaceApi) {
    this.#namespace = namespace
  }

  /** Returns the names that no pod and no revision of a workload refers to. */
  async unusedAmong(names: readonly string[], bound: readonly KubeObject[]): Promise<ReadonlySet<string>> {
    const unused = new Set(names)
    const keep = (objects: readonly KubeObject[]): void =>
      namesIn(objects).forEach(name => unused.delete(name))
    const deployments = bound.filter(({ kind }) => kind === 'Deployment')
    const others = bound.filter(({ kind }) => kind !== 'Deployment')
    keep(await this.#namespace.selectedBy('ReplicaSet', deployments))
    keep(await this.#namespace.selectedBy('ControllerRevision', others))
    this.#holders = new Map([...this.#holders].filter(([copy]) => unused.has(copy)))
    for (const { kind, name } of this.#holders.values()) keep(await this.#namespace.named(kind, name))
    for (const kind of ['ReplicaSet', 'ControllerRevision', 'Pod']) {
      if (unused.size === 0) break
      for await (const page of this.#namespace.pages(kind)) {
        for (const object of page)
          for (const copy of namesIn([object]))
            if (unused.delete(copy)) this.#holders.set(copy, { kind, name: object.metadata.name })
        if (unused.size === 0) break
      }
    }
    return unused
  }
}
