import process from 'node:process'
import { proxyFor } from './proxy-rules.ts'

/**
 * `fetch` for requests that leave the cluster. It uses the proxy that the environment names. Node's own `fetch` does
 * that only in newer versions, only on request, and then also for traffic between centrals.
 */
export async function outboundFetch(url: URL | string, init: object): Promise<Response> {
  const proxy = proxyFor(new URL(url), process.env)
  if (proxy === undefined) return fetch(url, init)
  // undici installs its global dispatcher where none exists. This loads Node's first, so direct requests keep it.
  void new Headers()
  const { fetchThrough } = await import('./proxied-fetch.ts')
  return fetchThrough(proxy, url, init)
}
