import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { type KubeObject } from '../engines/kubernetes/objects.ts'
import { type KubeApi } from './kube-api.ts'

const PAGE = { items: 100, countMax: 2_000 }
/** Keeps a URL below the limits of common proxies. */
const MERGED_SELECTORS_MAX = 20

interface Selector {
  readonly matchLabels?: Readonly<Record<string, string>>
  readonly matchExpressions?: readonly { key: string; operator: string; values?: readonly string[] }[]
}

export interface SyncPorts {
  /** Within one pass, the bindings share the response to each read. */
  readonly api: KubeApi
  readonly clock: Clock
  readonly print: (line: string) => void
  /** A canary needs the right to delete pods, which must not enable the deletion of stuck pods. */
  readonly keepStuckPods?: boolean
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

  /** Like `patch`, but a controller may have written the status meanwhile. Throws if the spec has changed. */
  async patchSpec({ kind, metadata }: KubeObject, operations: readonly object[]): Promise<void> {
    const precondition = { op: 'test', path: '/metadata/generation', value: metadata.generation }
    await this.#api('PATCH', this.path(kind, metadata.name), [precondition, ...operations]).catch(
      (cause: Error) => {
        // A failed test has the status of a refusal, which would reject the revision.
        throw new KonorError('KONOR_KUBE_UNAVAILABLE', cause.message, { cause })
      },
    )
  }

  async list(kinds: readonly string[], query = ''): Promise<readonly KubeObject[]> {
    const lists = kinds.map(async kind => {
      const pages = []
      for await (const page of this.pages(kind, query)) pages.push(page)
      return pages.flat()
    })
    return (await Promise.all(lists)).flat()
  }

  /** An expired token throws, so no caller acts on a partial list. The next pass starts at the first page. */
  async *pages(kind: string, query = ''): AsyncGenerator<readonly KubeObject[]> {
    const first = `${this.path(kind)}${query}${query ? '&' : '?'}limit=${PAGE.items}`
    let path = first
    for (let count = 0; count < PAGE.countMax; count++) {
      const list = await this.#api('GET', path)
      if (list === undefined)
        throw new KonorError('KONOR_KUBE_UNAVAILABLE', `the API does not serve ${kind}s`)
      yield (list.items ?? []).map(item => ({ ...item, kind, apiVersion: list.apiVersion }))
      const token = list.metadata?.continue
      if (!token) return
      path = `${first}&continue=${encodeURIComponent(token)}`
    }
    throw new KonorError('KONOR_KUBE_UNAVAILABLE', `the list of ${kind}s exceeds ${PAGE.countMax} pages`)
  }

  /** Reads at most one object, and needs only the permission to list. */
  named(kind: string, name: string): Promise<readonly KubeObject[]> {
    return this.list([kind], `?fieldSelector=metadata.name%3D${name}`)
  }

  /** Lists the objects that match the selector of a workload, in any phase. They may have another owner. */
  async selectedBy(kind: string, workloads: readonly KubeObject[]): Promise<readonly KubeObject[]> {
    const found = new Map<string, KubeObject>()
    for (const selector of selectorTexts(workloads.map(({ spec }) => Object(spec?.['selector']))))
      for (const one of await this.list([kind], `?labelSelector=${encodeURIComponent(selector)}`))
        found.set(one.metadata.name, one)
    return [...found.values()]
  }

  path(kind: string, name?: string): string {
    const root = ['ConfigMap', 'Secret', 'Pod', 'Event', 'Service', 'ServiceAccount'].includes(kind)
      ? '/api/v1'
      : `/apis/${kind.endsWith('Job') ? 'batch' : 'apps'}/v1`
    return `${root}/namespaces/${this.#name}/${kind.toLowerCase()}s${name ? `/${name}` : ''}`
  }
}

/** Selectors that differ in the value of only one label share a request, as in `app in (web,worker)`. */
function selectorTexts(selectors: readonly Selector[]): readonly string[] {
  const merged: { labels: Map<string, Set<string>>; expressions: string[] }[] = []
  for (const { matchLabels = {}, matchExpressions = [] } of selectors) {
    const expressions = matchExpressions.map(({ key, operator, values = [] }) => {
      if (operator === 'In' || operator === 'NotIn')
        return `${key} ${operator.toLowerCase()} (${values.join()})`
      return operator === 'Exists' ? key : `!${key}`
    })
    const own = Object.entries(matchLabels)
    const similar = merged.find(({ labels, expressions: others }) => {
      if (others.join() !== expressions.join() || labels.size !== own.length) return false
      if (!own.every(([key]) => (labels.get(key)?.size ?? Infinity) < MERGED_SELECTORS_MAX)) return false
      return own.filter(([key, value]) => [...(labels.get(key) ?? [])].join() !== value).length <= 1
    })
    if (similar) for (const [key, value] of own) similar.labels.get(key)?.add(value)
    else merged.push({ labels: new Map(own.map(([key, value]) => [key, new Set([value])])), expressions })
  }
  return merged.map(({ labels, expressions }) =>
    [...[...labels].map(([key, values]) => `${key} in (${[...values].join()})`), ...expressions].join(),
  )
}
