import { parseLinkAddress } from '../../links/link.ts'

const WILDCARDS = new Set(['0.0.0.0', '::'])

/**
 * Where other centrals find REST: what was bound, or where `http` asked for a wildcard, the host that agents are
 * told. (The server says 127.0.0.1 of itself then, which each central would be to itself.)
 */
export function reachableUrl(httpUrl: string, http: string, advertise: string | undefined): string {
  const url = new URL(httpUrl)
  if (!WILDCARDS.has(parseLinkAddress(http).host) || advertise === undefined) return url.origin
  const { host } = parseLinkAddress(advertise)
  return `${url.protocol}//${host.includes(':') ? `[${host}]` : host}:${url.port}`
}
