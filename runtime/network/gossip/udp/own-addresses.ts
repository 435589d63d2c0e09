import { readFileSync } from 'node:fs'
import { BlockList } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'

const ROUTE_IS_UP = 1

/** The machine's interfaces and routing table. */
export interface OwnNetwork {
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>
  /** The contents of `/proc/net/route` on Linux. Empty elsewhere. */
  readonly routes: string
}

export function ownNetwork(): OwnNetwork {
  try {
    return { interfaces: networkInterfaces(), routes: readRoutes() }
  } catch {
    // A sandbox may forbid listing the interfaces. The callers then keep the address that they have.
    return { interfaces: {}, routes: '' }
  }
}

/**
 * Returns the addresses at which other machines may reach this one, one per interface, preferring IPv4. If an
 * interface has the default route, returns only its address, which excludes container bridges.
 */
export function ownAddresses({ interfaces, routes }: OwnNetwork): readonly string[] {
  const defaultRouteAddresses = interfaces[defaultInterface(routes) ?? '']
  const [address] = routableAddresses(defaultRouteAddresses ?? [])
  if (address !== undefined) return [address]
  return Object.values(interfaces).flatMap(found => routableAddresses(found ?? []).slice(0, 1))
}

/**
 * Returns `host` if the machine still has that address. Otherwise returns its successor, which is an address in the
 * same subnet or else that of the default route. Never selects another interface, because a container bridge may be
 * the only one that is up while the machine boots.
 */
export function currentHost(host: string, { interfaces, routes }: OwnNetwork): string {
  const all = Object.values(interfaces).flatMap(found => found ?? [])
  const isOwn = ({ address, internal, cidr }: NetworkInterfaceInfo): boolean =>
    address === host.split('%')[0] || (internal && isInSubnet(host, cidr))
  if (all.some(isOwn)) return host
  const [neighbor] = routableAddresses(all.filter(({ cidr }) => isInSubnet(host, cidr)))
  const defaultRouteAddresses = routableAddresses(interfaces[defaultInterface(routes) ?? ''] ?? [])
  return neighbor ?? defaultRouteAddresses.find(address => familyOf(address) === familyOf(host)) ?? host
}

function isInSubnet(host: string, cidr: string | null): boolean {
  const [network, prefix] = cidr?.split('/') ?? []
  if (network === undefined || familyOf(network) !== familyOf(host)) return false
  const subnet = new BlockList()
  subnet.addSubnet(network, Number(prefix), familyOf(network))
  return subnet.check(host, familyOf(host))
}

function familyOf(host: string): 'ipv4' | 'ipv6' {
  return host.includes(':') ? 'ipv6' : 'ipv4'
}

function routableAddresses(found: readonly NetworkInterfaceInfo[]): string[] {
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
