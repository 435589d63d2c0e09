// Compares the networks in Docker with the Compose file. Compose accepts a network that it did not create as it is.

import { SocketAddress, isIPv6 } from 'node:net'
import { runCommand } from '../lib/ports/node/run-command.ts'
import { type NetworkDefinition, outdatedNetworkProblem } from './attachments.ts'

export interface ObservedNetwork extends NetworkDefinition {
  /** The names of its running containers, by ID. */
  readonly members: Readonly<Record<string, string>>
}

/** A container of another project that prevents a change of a network. */
export interface NetworkUser {
  readonly network: string
  readonly id: string
  readonly name: string
}

interface Inspected {
  readonly Name: string
  readonly Driver: string
  readonly Internal: boolean
  readonly EnableIPv6: boolean
  readonly IPAM?: { readonly Config?: readonly { readonly Subnet?: string }[] | null }
  readonly Options?: Readonly<Record<string, string>> | null
  readonly Labels?: Readonly<Record<string, string>> | null
  readonly Containers?: Readonly<Record<string, { readonly Name: string }>> | null
}

/** Returns those of the networks that exist. */
export async function inspectNetworks(names: readonly string[]): Promise<readonly ObservedNetwork[]> {
  if (names.length === 0) return []
  const { stdout } = await runCommand('docker', ['network', 'inspect', '--', ...new Set(names)])
  return (JSON.parse(stdout.trim() || '[]') as readonly Inspected[]).map(one => ({
    name: one.Name,
    driver: one.Driver,
    internal: one.Internal,
    enable_ipv6: one.EnableIPv6,
    ipam: { config: (one.IPAM?.Config ?? []).map(({ Subnet = '' }) => ({ subnet: Subnet })) },
    driver_opts: one.Options ?? {},
    labels: one.Labels ?? {},
    members: Object.fromEntries(Object.entries(one.Containers ?? {}).map(([id, { Name }]) => [id, Name])),
  }))
}

/** Lists the settings that a network states. One that the Compose file omits may have any value. */
export function settingsOf({
  driver,
  internal,
  enable_ipv6: hasV6,
  ipam,
}: NetworkDefinition): readonly string[] {
  const subnets = (ipam?.config ?? []).flatMap(({ subnet }) => (subnet ? [subnet] : []))
  return [
    ...(internal === true ? ['internal: true'] : []),
    ...(hasV6 === true ? ['enable_ipv6: true'] : []),
    ...(driver && driver !== 'default' ? [`driver: ${driver.replace(/:latest$/, '')}`] : []),
    ...subnets.map(subnet => `subnet: ${subnet.replace(/^[^/]*/, canonicalAddress)}`),
  ]
}

/**
 * Warns about each differing network that Compose leaves as it is. Returns the foreign containers on those that it
 * would recreate, because Compose detaches the project's containers before it fails on them.
 */
export async function checkNetworks(
  networks: readonly NetworkDefinition[],
  project: { readonly name: string; readonly containers: readonly string[] },
  warn: (text: string) => void,
): Promise<readonly NetworkUser[]> {
  const declared = networks.filter(({ external }) => external !== true)
  const users: NetworkUser[] = []
  for (const existing of await inspectNetworks(declared.map(({ name }) => name))) {
    const { name: network, labels = {}, members } = existing
    const wanted = declared.find(({ name }) => name === network) ?? existing
    const missing = settingsOf(wanted).find(one => !settingsOf(existing).includes(one))
    if (labels['com.docker.compose.project'] !== project.name || !labels['com.docker.compose.config-hash']) {
      if (missing !== undefined) warn(outdatedNetworkProblem(network, missing))
      continue
    }
    const lacks = (field: 'driver_opts' | 'labels') =>
      Object.entries(wanted[field] ?? {}).some(([key, value]) => existing[field]?.[key] !== value)
    const opens = existing.internal === true && wanted.internal !== true
    if (missing === undefined && !opens && !lacks('driver_opts') && !lacks('labels')) continue
    // An overlay network also lists endpoints that are not containers.
    for (const [id, name] of Object.entries(members))
      if (/^[0-9a-f]{64}$/.test(id) && !project.containers.includes(id)) users.push({ network, id, name })
  }
  return users
}

export function networkInUseProblem({ network, name }: NetworkUser): string {
  return `network ${network} changed, and Docker cannot recreate it while ${name} uses it: give the network a new name, or restore its settings`
}

function canonicalAddress(address: string): string {
  return isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address
}
