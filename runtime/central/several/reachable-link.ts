import { isWildcard } from '../../gossip/udp/gossip-address.ts'
import { formatLinkAddress, parseLinkAddress } from '../../links/link.ts'

/**
 * Where other centrals reach the link port of this one when agents are told a name that it shares with them: what was
 * bound, or for a wildcard the host of its REST.
 */
export function reachableLink(url: string, bound: string): string {
  const { host, port } = parseLinkAddress(bound)
  if (!isWildcard({ host, port })) return bound
  return formatLinkAddress({ host: new URL(url).hostname.replace(/^\[|\]$/g, ''), port })
}
