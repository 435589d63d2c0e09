import { isIP } from 'node:net'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'

/** An IP address and port. Host names are not allowed, so that no gossip message can trigger a DNS lookup. */
export interface GossipAddress {
  readonly host: string
  readonly port: number
}

const PORT_MAX = 65_535

/** Parses `IP:PORT`, with an IPv6 address in brackets. Returns undefined for anything else. */
export function readGossipAddress(text: string): GossipAddress | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text)
  const host = match?.[1] ?? match?.[2] ?? ''
  const port = Number(match?.[3])
  const family = isIP(host)
  if (family === 0 || port > PORT_MAX || (family === 6) !== (match?.[1] !== undefined)) return undefined
  return { host, port }
}

/** Like `readGossipAddress`, but throws `KONOR_GOSSIP_ADDRESS`. */
export function parseGossipAddress(text: string): GossipAddress {
  const address = readGossipAddress(text)
  if (address !== undefined) return address
  throw new KonorError(
    'KONOR_GOSSIP_ADDRESS',
    `${JSON.stringify(text)} is not a valid gossip address: expected IP:PORT`,
  )
}

export function formatGossipAddress({ host, port }: GossipAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** Whether the host is a wildcard address in any notation. A wildcard is not a valid destination. */
export function isWildcard({ host }: GossipAddress): boolean {
  return /^[0:.]+$/.test(host)
}
