/*
 * Counts the requests of the Deployments that have a canary, so that central judges the bake after their update.
 * Clients that keep their connections reach a new value only then.
 *
 * A rolling update starts one pod after another, so short warm-ups would add up to a lasting failure:
 *
 *     a new pod's last scrape had     so
 *     no failure                      its requests count
 *     failures, within 30 s           they are held back, and the bake does not end
 *     failures, later                 they count
 */
import { REQUEST_SLOT_MS } from '../../actors/domain/request-counts.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { addReading, type RequestReading } from '../run/request-metrics.ts'
import type { CountGap, OpenRequestSource, RequestCounter } from '../sdk/request-counter.ts'
import type { Binding, CanarySettings } from './copies.ts'
import { type PodPorts, PodReader, type PodReading, sampleSizeOf } from './pod-reader.ts'

/** Counted from the first pass that finds the pod ready. */
const WARM_UP_MS = 30_000
/** Every fifth poll scrapes, even if it is a little early. */
const SCRAPE_AFTER_MS = REQUEST_SLOT_MS - 500

/** A ready pod of a binding's `canary.deployment`. */
export interface ServingPod {
  readonly pod: KubeObject
  /** It has the values of the pass's revision. */
  readonly isCurrent: boolean
}

interface WatchedPod {
  pod: KubeObject
  /** The last revision whose values it had. It has none after a deploy without the admission policy. */
  revision: Revision | undefined
  readonly warmMs: number
  /** Exists from its first scrape, while it is in the sample. */
  reader?: PodReader | undefined
  /** Set after its second successful scrape, which is the first with new requests. */
  isCounted?: boolean
  source?: PodReading['source']
  /** The last requests of its warm-up, if some of them failed. */
  held?: RequestReading | undefined
}

export class PodRequests {
  readonly #ports: PodPorts
  readonly #clock: Clock
  /** The pods of each canary's Deployment, by name, oldest first. */
  readonly #pods = new Map<CanarySettings, ReadonlyMap<string, WatchedPod>>()
  #dueMs = -Infinity
  #hasReadLog = false

  constructor(ports: PodPorts, clock: Clock) {
    this.#ports = ports
    this.#clock = clock
  }

  /** Records the pods that a pass has found. */
  observe({ canary }: Binding, revision: Revision, serving: readonly ServingPod[]): void {
    if (canary === undefined) return
    const known = this.#pods.get(canary)
    const warmMs = this.#clock.monotonicMs() + WARM_UP_MS
    const entries = serving.map(({ pod, isCurrent }) => {
      const watched = known?.get(pod.metadata.name) ?? { pod, revision: undefined, warmMs }
      watched.pod = pod
      if (isCurrent) watched.revision = revision
      return [pod.metadata.name, watched] as const
    })
    this.#pods.set(canary, new Map(entries.sort(([, a], [, b]) => a.warmMs - b.warmMs)))
  }

  readonly open: OpenRequestSource = counter => {
    for (const pods of this.#pods.values()) for (const one of pods.values()) one.reader = one.held = undefined
    return { collect: async () => this.#collect(counter), stop: () => undefined }
  }

  /** Answers at once, because a slow pod must not make kube-sync look hung. The next answer has the counts. */
  #collect(counter: RequestCounter): CountGap {
    const sample = [...this.#pods].flatMap(([settings, pods]) =>
      sampleOf([...pods.values()], settings).map(watched => ({ settings, watched })),
    )
    const nowMs = this.#clock.monotonicMs()
    if (nowMs >= this.#dueMs) {
      this.#dueMs = Infinity
      void Promise.all(sample.map(({ settings, watched }) => this.#read(watched, settings, counter))).then(
        () => (this.#dueMs = nowMs + SCRAPE_AFTER_MS),
      )
    }
    const current = sample.flatMap(({ watched }) => (watched.revision === counter.revision() ? watched : []))
    // A short bake could otherwise end before the first counts of the updated pods.
    const isEarly = current.length > 0 && current.every(one => !one.isCounted && nowMs < one.warmMs)
    const sources = new Set(sample.map(({ watched }) => watched.source))
    return {
      ...((isEarly || current.some(({ held }) => held)) && { deferred: true }),
      ...(this.#hasReadLog && !sources.has('counter') && { fromLog: true }),
    }
  }

  async #read(watched: WatchedPod, settings: CanarySettings, counter: RequestCounter): Promise<void> {
    const reader = (watched.reader ??= new PodReader(settings, this.#ports))
    const reading = await reader.read(watched.pod, this.#clock.monotonicMs())
    if (typeof reading !== 'string') watched.source = reading.source
    this.#hasReadLog ||= watched.source === 'log'
    // A first scrape has all requests since the pod's start.
    const hasCounts = typeof reading !== 'string' && !reading.isFirst
    watched.isCounted ||= hasCounts
    const last = hasCounts && reading.count?.total ? reading : watched.held
    if (last?.count === undefined) return
    watched.held = last.count.failed > 0 && this.#clock.monotonicMs() < watched.warmMs ? last : undefined
    if (watched.held === undefined) addReading(counter, last, watched.revision)
  }
}

/** Prefers the newest revision, and then the oldest pods, so that the sample rarely changes. */
function sampleOf(pods: readonly WatchedPod[], settings: CanarySettings): readonly WatchedPod[] {
  const ranked = pods
    .filter(({ revision }) => revision !== undefined)
    .sort((a, b) => (b.revision ?? 0) - (a.revision ?? 0))
  const size = sampleSizeOf(ranked[0]?.pod, settings)
  for (const one of ranked.slice(size)) one.reader = one.held = undefined
  return ranked.slice(0, size)
}
