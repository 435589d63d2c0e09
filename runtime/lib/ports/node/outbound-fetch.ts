import process from 'node:process'
import { proxyFor } from './proxy-rules.ts'

/**
 * `fetch` for requests that leave the cluster. It uses the proxy from the environment. Node's own `fetch` supports
 * that only as an opt-in in newer versions, and then also proxies traffic between centrals.
 */
export async function outboundFetch(url: URL | string, init: object): Promise<Response> {
  const proxy = proxyFor(new URL(url), process.env)
  if (proxy === undefined) return fetch(url, init)
  // undici installs its global dispatcher if none exists. Load Node's first, so that direct requests still use it.
  void new Headers()
  const { fetchThrough } = await import('./proxied-fetch.ts')
  return fetchThrough(proxy, url, init)
}
