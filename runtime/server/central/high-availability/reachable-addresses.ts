import { formatLinkAddress, parseLinkAddress } from '../../../network/links/link.ts'
import { isWildcard } from '../../../network/gossip/udp/gossip-address.ts'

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

/**
 * Where other centrals reach the link port of this one when agents are told a name that it shares with them: what was
 * bound, or for a wildcard the host of its REST.
 */
export function reachableLink(url: string, bound: string): string {
  const { host, port } = parseLinkAddress(bound)
  if (!isWildcard({ host, port })) return bound
  return formatLinkAddress({ host: new URL(url).hostname.replace(/^\[|\]$/g, ''), port })
}
