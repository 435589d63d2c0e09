import { lookup } from 'node:dns/promises'
import { isIP, isIPv6 } from 'node:net'
import { readFileSync } from 'node:fs'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import {
  formatGossipAddress,
  isWildcard,
  parseGossipAddress,
} from '../../../network/gossip/udp/gossip-address.ts'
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
    ? outwardAddress(address, family, machine)
    : address
}

/**
 * Debian maps the hostname to 127.0.1.1 in `/etc/hosts`, which other machines cannot use. A machine with no other
 * address retains the loopback address, because all its agents must be local.
 */
function outwardAddress(loopback: string, family: 0 | 4, machine: HostNetwork): string {
  return machine.addresses().find(own => family === 0 || isIP(own) === 4) ?? loopback
}

const ROUTE_IS_UP = 1

/** The machine's interfaces and routing table. */
export interface OwnNetwork {
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>
  /** The contents of `/proc/net/route` on Linux. Empty elsewhere. */
  readonly routes: string
}

function ownNetwork(): OwnNetwork {
  return { interfaces: networkInterfaces(), routes: readRoutes() }
}

/**
 * Returns the addresses at which other machines may reach this one, one per interface, preferring IPv4. If an
 * interface has the default route, returns only its address, which excludes container bridges.
 */
export function ownAddresses({ interfaces, routes }: OwnNetwork): readonly string[] {
  const outward = interfaces[defaultInterface(routes) ?? '']
  const [address] = reachable(outward ?? [])
  if (address !== undefined) return [address]
  return Object.values(interfaces).flatMap(found => reachable(found ?? []).slice(0, 1))
}

function reachable(found: readonly NetworkInterfaceInfo[]): string[] {
  const others = found.filter(({ internal, address }) => !internal && !/^(fe80:|169\.254\.)/i.test(address))
  const of = (family: string) => others.filter(one => one.family === family).map(({ address }) => address)
  return [...of('IPv4'), ...of('IPv6')]
}

/** Returns the interface of the default route with the lowest metric. */
function defaultInterface(routes: string): string | undefined {
  return routes
    .split('\n')
    .map(line => line.trim().split(/\s+/))
    .filter(
      ([, to, , flags, , , , mask]) =>
        /^0+$/.test(`${to}${mask}`) && (Number(`0x${flags}`) & ROUTE_IS_UP) > 0,
    )
    .toSorted((one, other) => Number(one[6]) - Number(other[6]))[0]?.[0]
}

function readRoutes(): string {
  try {
    return readFileSync('/proc/net/route', 'utf8')
  } catch {
    return ''
  }
}
