// A failure is evidence against a change only if the workload worked before it, and nothing else has changed since.

import { isDeepStrictEqual } from 'node:util'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { notReadyReason } from '../engines/kubernetes/readiness.ts'
import { originalName } from './copies.ts'
import type { CopyLineage } from './copy-lineage.ts'
import { containersOf, isReady } from './pod-failures.ts'
import { sourcesOf } from './references.ts'

/** A pod spec, apart from the group's values. */
interface Shape {
  readonly containers?: readonly { readonly image?: string }[]
}

/** The ConfigMaps and Secrets that a group supplies in one namespace, by name. */
export type Originals = ReadonlyMap<string, CopyLineage>

const CHANGED = "its pod template, a chart's values or the values of another group changed too"
/** With such an annotation, a chart replaces the pods after it has edited a ConfigMap or Secret. */
const CHECKSUM = /checksum|hash/i

/** Remembers the last template with which one workload worked. */
export class Blame {
  readonly #originals: Originals
  #worked: { readonly shape: Shape; readonly values: string } | undefined
  #isFailing = false
  /** The state before the current change. Undefined if this process started after the change had begun. */
  #before: { readonly shape: Shape | undefined; readonly wasFailing: boolean } | undefined

  constructor(originals: Originals) {
    this.#originals = originals
  }

  observe(workload: KubeObject, pods: readonly KubeObject[], wasReady: (pod: KubeObject) => boolean): void {
    const spec = this.#podSpecOf(workload)
    const isAvailable = notReadyReason(workload, []) === undefined && workload.spec?.['paused'] !== true
    if (pods.some(pod => isReady(pod) && (isAvailable || contains(this.#specOf(pod), spec))))
      this.#worked = { shape: this.#shapeOf(spec), values: this.#valuesOf(spec) }
    this.#isFailing = pods
      .filter(pod => !isReady(pod) && !this.#hasUntriedValues(pod))
      .some(pod => wasReady(pod) || containersOf(pod).some(({ restartCount }) => restartCount > 0))
  }

  /** Makes the last observation the state that later failures are compared with. */
  markBaseline(wasDown = false): void {
    this.#before = { shape: this.#worked?.shape, wasFailing: this.#isFailing || wasDown }
  }

  /** Whether a pod fails with values that have worked. */
  get isFailing(): boolean {
    return this.#isFailing
  }

  /** Whether a pod has other values than those with which the workload last worked. */
  #hasUntriedValues(pod: KubeObject): boolean {
    return this.#worked !== undefined && this.#valuesOf(pod.spec) !== this.#worked.values
  }

  otherCause(workload: KubeObject, pods: readonly KubeObject[], pod?: KubeObject): string | undefined {
    if (this.#before === undefined) return pod && this.#differsFromReadyPods(pod, pods) ? CHANGED : undefined
    const { shape, wasFailing } = this.#before
    if (shape === undefined || wasFailing) return 'the workload did not work before the change'
    const now = this.#shapeOf(this.#podSpecOf(workload))
    if (pod === undefined) return isDeepStrictEqual(now, shape) ? undefined : CHANGED
    const own = this.#shapeOf(this.#specOf(pod))
    if (!isDeepStrictEqual(now, shape))
      return contains(own, shape) && !contains(own, now) ? undefined : CHANGED
    // The pod may be left over from another change that was just rolled back.
    return !contains(own, shape) && this.#differsFromReadyPods(pod, pods) ? CHANGED : undefined
  }

  /** Admission gives each pod fields of its own, so only images and sources can be compared. */
  #differsFromReadyPods(pod: KubeObject, pods: readonly KubeObject[]): boolean {
    const inputsOf = ({ spec }: KubeObject): string => {
      const shape = this.#shapeOf(spec)
      return JSON.stringify([
        shape.containers?.map(({ image }) => image),
        sourcesOf(spec)
          .map(name => this.#editionOf(name))
          .sort(),
      ])
    }
    const [own, ready] = [inputsOf(pod), pods.filter(isReady)]
    return ready.length > 0 && ready.every(one => inputsOf(one) !== own)
  }

  #podSpecOf({ spec }: KubeObject): unknown {
    return this.#specOf(Object(spec?.['template']))
  }

  /** Each edit of a followed ConfigMap changes the chart's checksum, so only that of a Secret shows another cause. */
  #specOf({ metadata, spec }: Partial<KubeObject>): unknown {
    const isFollowed = sourcesOf(spec).some(name => this.#originals.get(originalName(name))?.isFollowed)
    const checksums = Object.entries(metadata?.annotations ?? {}).filter(
      ([name]) => CHECKSUM.test(name) && (!isFollowed || /secret/i.test(name)),
    )
    return { ...spec, checksums: Object.fromEntries(checksums) }
  }

  #shapeOf(spec: unknown): Shape {
    return JSON.parse(JSON.stringify(spec ?? {}), (_, value: unknown) =>
      typeof value === 'string' ? this.#editionOf(value) : value,
    ) as Shape
  }

  #editionOf(name: string): string {
    const lineage = this.#originals.get(originalName(name))
    return lineage === undefined ? name : originalName(name) + (lineage.editionOf(name) ?? '')
  }

  #valuesOf(spec: unknown): string {
    return sourcesOf(spec)
      .filter(name => this.#originals.has(originalName(name)))
      .join()
  }
}

/** A pod has every field of its template, and also those that controllers and admission add. */
function contains(whole: unknown, part: unknown): boolean {
  if (Array.isArray(part))
    return Array.isArray(whole) && part.every(item => whole.some(one => contains(one, item)))
  if (typeof part !== 'object' || part === null) return whole === part
  return Object.entries(part).every(([field, value]) => contains(Object(whole)[field], value))
}
