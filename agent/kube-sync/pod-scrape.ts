// Finds and reads the Prometheus endpoint of a pod.

import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { failureText } from '../run/loopback-get.ts'
import { RequestMetrics, type RequestReading } from '../run/request-metrics.ts'
import { readBody, SCRAPE_TIMEOUT_MS } from '../run/request-scraper.ts'
import { ignoredPathPattern } from '../sdk/ignored-requests.ts'
import type { CanarySettings } from './copies.ts'

/** How many pods of one Deployment are scraped, beside its canary. */
export const SAMPLED_PODS_MAX = 10

/** A probe may also use a real route, such as `/login`, whose requests must count. */
const HEALTH_PATH = /^[\w/-]*[/_-](?:health\w*|read(?:yz?|iness)|a?live(?:z|ness)?|status|ping|up)\/?$/i

/** Resolves with the body, or with the problem. */
export type Scrape = (url: URL) => Promise<Buffer | string>

export type ScrapeSettings = Pick<CanarySettings, 'scrape' | 'metric'>

/** Reads the successive scrapes of one pod. */
export class PodReader {
  readonly #settings: ScrapeSettings
  readonly #scrape: Scrape
  #metrics: RequestMetrics | undefined

  constructor(settings: ScrapeSettings, scrape: Scrape) {
    this.#settings = settings
    this.#scrape = scrape
  }

  /** Resolves with the requests since the last scrape, or with the problem. */
  async read(pod: KubeObject): Promise<(RequestReading & { readonly isFirst: boolean }) | string> {
    const url = metricsUrlOf(pod, this.#settings.scrape)
    if (typeof url === 'string') return url
    const body = await this.#scrape(url)
    if (typeof body === 'string') return `${url.host}${url.pathname} ${body}`
    const isFirst = this.#metrics === undefined
    this.#metrics ??= new RequestMetrics(ignoredPathsOf(pod, url), this.#settings.metric)
    return { ...this.#metrics.read(body.toString()), isFirst }
  }
}

/** Accepts `PORT` and `PORT/PATH`. */
export function isEndpoint(text: string): boolean {
  return /^[1-9]\d{0,4}(\/[!-~]{0,255})?$/.test(text) && Number.parseInt(text, 10) < 2 ** 16
}

/** Returns the binding's endpoint, or else that of a pod's or template's annotations. It may be invalid. */
export function endpointOf({ metadata, spec }: KubeObject, configured?: string): string | undefined {
  if (configured !== undefined) return configured.includes('/') ? configured : `${configured}/metrics`
  const [scrape, port, path = 'metrics'] = ['scrape', 'port', 'path'].map(
    name => metadata.annotations?.[`prometheus.io/${name}`],
  )
  if (scrape === 'false' || (scrape !== 'true' && port === undefined)) return undefined
  const containers: readonly { ports?: { containerPort: number }[] }[] = Object(spec).containers ?? []
  return `${port ?? containers.flatMap(one => one.ports ?? [])[0]?.containerPort}/${path.replace(/^\//, '')}`
}

/** Returns a URL on the pod's own address, or the problem. */
export function metricsUrlOf(pod: KubeObject, configured?: string): URL | string {
  const [endpoint = '', ip] = [endpointOf(pod, configured), pod.status?.['podIP']]
  if (!isEndpoint(endpoint))
    return 'its prometheus.io annotations have no valid port and path: set canary.scrape'
  if (typeof ip !== 'string') return 'it has no address'
  const scheme = pod.metadata.annotations?.['prometheus.io/scheme'] === 'https' ? 'https' : 'http'
  const url = `${scheme}://${ip.includes(':') ? `[${ip}]` : ip}:${endpoint}`
  return URL.canParse(url) ? new URL(url) : 'it has no valid address'
}

/** The kubelet's probes alone would let a canary pass that has served no client. */
function ignoredPathsOf({ spec }: KubeObject, { pathname }: URL): RegExp {
  const containers: readonly Record<string, { httpGet?: { path?: string } }>[] = Object(spec).containers ?? []
  const probed = containers
    .flatMap(one =>
      ['startup', 'readiness', 'liveness'].flatMap(kind => one[`${kind}Probe`]?.httpGet?.path ?? []),
    )
    .filter(path => HEALTH_PATH.test(path))
  const { source } = ignoredPathPattern(pathname === '/' ? [] : [pathname])
  return new RegExp([source, ...probed.map(path => `^${path}$`)].join('|'))
}

export function scrapeWith(clock: Clock): Scrape {
  return async url => {
    const attempt = new AbortController()
    const cancel = clock.startTimer(SCRAPE_TIMEOUT_MS, () => attempt.abort())
    const result = await readBody(url, attempt.signal).catch(failureText)
    cancel()
    return attempt.signal.aborted ? 'timed out. A NetworkPolicy may block kube-sync' : result
  }
}
