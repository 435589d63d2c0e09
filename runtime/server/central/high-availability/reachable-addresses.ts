import { formatLinkAddress, parseLinkAddress } from '../../../network/links/link.ts'
import { isWildcard } from '../../../network/gossip/udp/gossip-address.ts'

const WILDCARDS = new Set(['0.0.0.0', '::'])

/**
 * Returns the REST URL for other centrals: the bound address, or the advertised host if `http` is a wildcard. For a
 * wildcard the server reports 127.0.0.1, which other centrals cannot use.
 */
export function reachableUrl(httpUrl: string, http: string, advertise: string | undefined): string {
  const url = new URL(httpUrl)
  if (!WILDCARDS.has(parseLinkAddress(http).host) || advertise === undefined) return url.origin
  const { host } = parseLinkAddress(advertise)
  return `${url.protocol}//${host.includes(':') ? `[${host}]` : host}:${url.port}`
}

/**
 * Returns this central's direct link address, for when several centrals advertise one name. It is the bound address,
 * or the REST host for a wildcard.
 */
export function reachableLink(url: string, bound: string): string {
  const { host, port } = parseLinkAddress(bound)
  if (!isWildcard({ host, port })) return bound
  return formatLinkAddress({ host: new URL(url).hostname.replace(/^\[|\]$/g, ''), port })
}
