// Counts a pod's requests from its log. Only numbers leave this file, because a line may have a secret.

import { addToBucket, bucketOf } from '../../actors/domain/durations.ts'
import { successesOf, sumOfRequests } from '../../actors/domain/request-counts.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { type LoggedRequest, loggedCountOf } from '../run/access-log/log-entry.ts'
import { LINE_BYTES_MAX } from '../run/access-log/log-lines.ts'
import { LogParser } from '../run/access-log/log-parser.ts'
import type { RequestReading } from '../run/request-metrics.ts'
import { PROBE_USER_AGENT } from '../sdk/ignored-requests.ts'
import type { KubeApi } from './kube-api.ts'
import { NamespaceApi } from './namespace-api.ts'
import { containersOf, httpProbesOf, ignoredPathsOf } from './pod-scrape.ts'

/** The limits of one read. A faster log is sampled. */
const READ_LIMITS = { tailLines: '1000', limitBytes: String(2 ** 19) }
/** The kubelet's prefix, in the time zone of its node. */
const TIMESTAMP = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) /

/** Reads the successive parts of one pod's log. */
export class PodLog {
  /** Whether a line has described a request. Probes count here, because they show that the log is on. */
  hasRequests = false
  readonly #api: KubeApi
  readonly #parser = new LogParser()
  /** The time of the newest line so far, by the node's clock. It has nanoseconds, so texts sort by time. */
  #cursor = ''
  #readMs = -Infinity

  constructor(api: KubeApi) {
    this.#api = api
  }

  /**
   * Resolves with the requests since the last read, or with the problem.
   * @param scrapes How many requests kube-sync itself has sent since then.
   */
  async read(
    pod: KubeObject,
    nowMs: number,
    scrapes: number,
  ): Promise<(RequestReading & { readonly isFirst: boolean }) | string> {
    const { namespace = '', name } = pod.metadata
    const query = new URLSearchParams({ container: serverOf(pod), timestamps: 'true', ...READ_LIMITS })
    if (this.#cursor !== '') query.set('sinceTime', `${this.#cursor.slice(0, 19)}Z`)
    const path = `${new NamespaceApi(namespace, this.#api).path('Pod', name)}/log?${query}`
    const response = await this.#api('GET', path).catch(({ message }: Error) => message)
    if (typeof response !== 'object') return response ?? 'its log was not found'
    const requests = this.#parser
      .read(this.#newLines(response.log ?? ''), { revision: 1, atMs: nowMs })
      .filter(one => one.status !== undefined)
    this.hasRequests ||= requests.length > 0
    const isProbe = probeFilter(pod, nowMs - this.#readMs, scrapes)
    const isFirst = this.#readMs === -Infinity
    this.#readMs = nowMs
    const durations: number[] = []
    const counts = requests
      .filter(one => !isProbe(one))
      .map(({ status, durationMs = NaN }) => {
        const count = loggedCountOf(status)
        if (durationMs >= 0 && successesOf(count) > 0) addToBucket(durations, bucketOf(durationMs), 1)
        return count
      })
    return { metrics: [], count: sumOfRequests(counts), routes: [], durations, isFirst }
  }

  /** `sinceTime` has whole seconds, so each read repeats some lines. `limitBytes` may cut the last one. */
  #newLines(text: string): readonly string[] {
    const since = this.#cursor
    const complete = text.split('\n').slice(0, -1)
    return complete.flatMap(line => {
      const [prefix = '', second, fraction = '', zone] = TIMESTAMP.exec(line) ?? []
      const wallMs = Date.parse(`${second}${zone}`)
      if (prefix === '' || Number.isNaN(wallMs)) return []
      const time = `${new Date(wallMs).toISOString().slice(0, 19)}.${fraction.padEnd(9, '0')}`
      if (time > this.#cursor) this.#cursor = time
      return time > since && line.length <= LINE_BYTES_MAX ? line.slice(prefix.length) : []
    })
  }
}

/** Returns the name of the container that probably answers the requests. */
function serverOf(pod: KubeObject): string {
  const containers = containersOf(pod)
  const preferred = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container']
  const server =
    containers.find(({ name }) => name === preferred) ??
    containers.find(({ ports }) => ports?.some(({ name = '' }) => /^http(?!.*metrics)/.test(name))) ??
    containers[0]
  return server?.name ?? ''
}

/** Without a user agent, one line is subtracted for each probe. Ignoring their path would hide real requests. */
function probeFilter(pod: KubeObject, elapsedMs: number, scrapes: number): (one: LoggedRequest) => boolean {
  const ignored = ignoredPathsOf(pod)
  const probes = httpProbesOf(pod).map(({ path, periodMs, isStartup }) => ({
    path,
    awaited: isStartup && elapsedMs < Infinity ? 0 : Math.ceil(elapsedMs / periodMs),
  }))
  let awaitedScrapes = scrapes
  return ({ method = 'GET', path, status, userAgent }) => {
    if (ignored.test(path ?? '')) return true
    if (userAgent !== undefined) return PROBE_USER_AGENT.test(userAgent)
    if (method.toUpperCase() !== 'GET' || status >= 500) return false
    if (path === undefined && awaitedScrapes-- > 0) return true
    const probe = probes.find(one => status < 400 && one.awaited > 0 && one.path === (path ?? one.path))
    return probe !== undefined && probe.awaited-- > 0
  }
}
