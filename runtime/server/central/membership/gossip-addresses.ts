import { lookup } from 'node:dns/promises'
import { isIP, isIPv6 } from 'node:net'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import {
  formatGossipAddress,
  isWildcard,
  parseGossipAddress,
} from '../../../network/gossip/udp/gossip-address.ts'
import { ownAddresses, ownNetwork } from '../../../network/gossip/udp/own-addresses.ts'
import { parseLinkAddress } from '../../../network/links/link.ts'
import { isLoopback } from '../../../core/contract/rest-terms.ts'

/** The member's bind address and advertised address. `advertise` defaults to the bound address. */
export interface GossipAddresses {
  readonly bind: string
  readonly advertise?: string
}

/** Access to the machine's network. Tests inject a fake. */
export interface HostNetwork {
  /** Resolves a name, to IPv4 only for family 4. Rejects if the name has no address. */
  resolve(name: string, family: 0 | 4): Promise<string>
  /** Returns the addresses at which other machines may reach this one. */
  addresses(): readonly string[]
}

const thisMachine: HostNetwork = {
  resolve: async (name, family) => (await lookup(name, { family })).address,
  addresses: () => ownAddresses(ownNetwork()),
}

/**
 * Members cannot send to a wildcard address, so a wildcard is advertised as the `--advertise` host with the gossip
 * port. Datagrams need an IP address, so a name is resolved once, here. Throws `KONOR_GOSSIP_ADDRESS`.
 */
export async function gossipAddresses(
  bind: string,
  advertised: string | undefined,
  machine: HostNetwork = thisMachine,
): Promise<GossipAddresses> {
  const place = parseGossipAddress(bind)
  const { port } = place
  if (!isWildcard(place)) return { bind }
  if (advertised === undefined || port === 0)
    throw new KonorError(
      'KONOR_GOSSIP_ADDRESS',
      `agents cannot send gossip to ${bind}: set --advertise to a reachable address of this machine, and use a fixed gossip port`,
    )
  const name = parseLinkAddress(advertised).host
  const host = await addressOf(name, isIPv6(place.host) ? 0 : 4, machine)
  if (isIPv6(host) && !isIPv6(place.host))
    throw new KonorError(
      'KONOR_GOSSIP_ADDRESS',
      `${bind} is not reachable at ${host}: bind [::]:${port}, which also accepts IPv4, or advertise an IPv4 address`,
    )
  return { bind, advertise: formatGossipAddress({ host, port }) }
}

/** @param family 4 if only IPv4 is bound, or 0 for either. */
async function addressOf(name: string, family: 0 | 4, machine: HostNetwork): Promise<string> {
  if (isIP(name) !== 0) return name
  const address = await machine.resolve(name, family).catch((cause: unknown) => {
    throw new KonorError(
      'KONOR_GOSSIP_ADDRESS',
      `cannot resolve the --advertise host ${name}: fix its DNS record, or use an IP address`,
      { cause },
    )
  })
  return isLoopback(address) && !/(^|\.)localhost$/i.test(name)
    ? externalAddress(address, family, machine)
    : address
}

/**
 * Debian maps the hostname to 127.0.1.1 in `/etc/hosts`, which other machines cannot use. A machine with no other
 * address retains the loopback address, because all its agents must be local.
 */
function externalAddress(loopback: string, family: 0 | 4, machine: HostNetwork): string {
  return machine.addresses().find(own => family === 0 || isIP(own) === 4) ?? loopback
}
