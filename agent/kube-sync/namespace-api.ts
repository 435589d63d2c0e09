import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type KubeObject } from '../engines/kubernetes/objects.ts'
import { type KubeApi } from './kube-api.ts'

export interface SyncPorts {
  /** Within one pass, the bindings share the response to each read. */
  readonly api: KubeApi
  readonly clock: Clock
  readonly print: (line: string) => void
}

/** Lists and patches the objects of one namespace. */
export class NamespaceApi {
  readonly #name: string
  readonly #api: KubeApi

  constructor(name: string, api: KubeApi) {
    this.#name = name
    this.#api = api
  }

  /** Changes nothing if the workload has changed since it was read. The next pass tries again. */
  async patch(
    { kind, metadata }: KubeObject,
    operations: readonly object[],
  ): Promise<KubeObject | undefined> {
    const precondition = { op: 'replace', path: '/metadata/resourceVersion', value: metadata.resourceVersion }
    return this.#api('PATCH', this.path(kind, metadata.name), [precondition, ...operations])
  }

  async list(kinds: readonly string[], query = ''): Promise<readonly KubeObject[]> {
    const lists = kinds.map(async kind => {
      const list = await this.#api('GET', this.path(kind) + query)
      if (list === undefined)
        throw new KonorError('KONOR_KUBE_UNAVAILABLE', `the API does not serve ${kind}s`)
      return (list.items ?? []).map(item => ({ ...item, kind, apiVersion: list.apiVersion }))
    })
    return (await Promise.all(lists)).flat()
  }

  path(kind: string, name?: string): string {
    const root = ['ConfigMap', 'Secret', 'Pod', 'Event'].includes(kind) ? '/api/v1' : '/apis/apps/v1'
    return `${root}/namespaces/${this.#name}/${kind.toLowerCase()}s${name ? `/${name}` : ''}`
  }
}
