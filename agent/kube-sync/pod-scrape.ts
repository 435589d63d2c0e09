// Finds and reads the Prometheus endpoint of a pod.

import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { KubeObject } from '../engines/kubernetes/objects.ts'
import { failureText } from '../run/loopback-get.ts'
import { readBody, SCRAPE_TIMEOUT_MS } from '../run/request-scraper.ts'
import { ignoredPathPattern } from '../sdk/ignored-requests.ts'

const GUESSED_PORTS_MAX = 4

/** A probe may also use a real route, such as `/login`, whose requests must count. */
const HEALTH_PATH = /^[\w/-]*[/_-](?:health\w*|read(?:yz?|iness)|a?live(?:z|ness)?|status|ping|up)\/?$/i

/** Resolves with the body, or with the problem. */
export type Scrape = (url: URL) => Promise<Buffer | string>

interface Probe {
  readonly httpGet?: { readonly path?: string }
  readonly periodSeconds?: number
}

interface Container extends Partial<Record<`${'startup' | 'readiness' | 'liveness'}Probe`, Probe>> {
  readonly name: string
  readonly ports?: readonly { containerPort: number; name?: string; protocol?: string }[]
}

export function containersOf({ spec }: KubeObject): readonly Container[] {
  return Object(spec).containers ?? []
}

export function httpProbesOf(
  pod: KubeObject,
): readonly { path: string; periodMs: number; isStartup: boolean }[] {
  return containersOf(pod).flatMap(container =>
    (['startup', 'readiness', 'liveness'] as const).flatMap(kind => {
      const { httpGet, periodSeconds = 10 } = container[`${kind}Probe`] ?? {}
      const probe = {
        path: httpGet?.path ?? '/',
        periodMs: 1_000 * periodSeconds,
        isStartup: kind === 'startup',
      }
      return httpGet ? probe : []
    }),
  )
}

/** Accepts `PORT` and `PORT/PATH`. */
export function isEndpoint(text: string): boolean {
  return /^[1-9]\d{0,4}(\/[!-~]{0,255})?$/.test(text) && Number.parseInt(text, 10) < 2 ** 16
}

/** Returns the binding's endpoint, or else that of a pod's or template's annotations. It may be invalid. */
export function endpointOf(pod: KubeObject, configured?: string): string | undefined {
  if (configured !== undefined) return configured.includes('/') ? configured : `${configured}/metrics`
  const [scrape, port, path = 'metrics'] = ['scrape', 'port', 'path'].map(
    name => pod.metadata.annotations?.[`prometheus.io/${name}`],
  )
  if (scrape === 'false' || (scrape !== 'true' && port === undefined)) return undefined
  const [first] = containersOf(pod).flatMap(one => one.ports ?? [])
  return `${port ?? first?.containerPort}/${path.replace(/^\//, '')}`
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

/** Returns `/metrics` on each port named `metrics` or `http…`. Those for metrics are first. */
export function guessedEndpointsOf(pod: KubeObject): readonly { url: URL; isShared: boolean }[] {
  if (pod.metadata.annotations?.['prometheus.io/scrape'] === 'false') return []
  return containersOf(pod)
    .flatMap(one => one.ports ?? [])
    .flatMap(({ containerPort, name = '', protocol = 'TCP' }) => {
      const url = metricsUrlOf(pod, String(containerPort))
      if (typeof url === 'string' || protocol !== 'TCP' || !/^(?:metrics$|http)/.test(name)) return []
      const secure = new URL(`https://${url.hostname}:${containerPort}/metrics`)
      return { url: name.startsWith('https') ? secure : url, isShared: !name.includes('metrics') }
    })
    .sort((a, b) => Number(a.isShared) - Number(b.isShared))
    .slice(0, GUESSED_PORTS_MAX)
}

/** The kubelet's probes alone would let a canary pass that has served no client. */
export function ignoredPathsOf(pod: KubeObject, { pathname } = { pathname: '/' }): RegExp {
  const probed = httpProbesOf(pod).flatMap(({ path }) => (HEALTH_PATH.test(path) ? path : []))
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
