// Binds and starts the node's gossip member, and syncs its keys with central's.

import { createMember, type Member } from '../../runtime/network/gossip/core/member.ts'
import type { UdpHost, UdpHostOptions } from '../../runtime/network/gossip/udp/udp-host.ts'
import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import { PRESETS } from '../../runtime/network/gossip/core/config.ts'
import type { MemberEvent } from '../../runtime/network/gossip/core/step.ts'
import type { MemberIdentity } from '../../runtime/network/gossip/wire/member-identity.ts'
import { createKeyring, type Keyring } from '../../runtime/network/gossip/wire/keyring.ts'
import type { GossipInvitation } from '../../runtime/network/links/protocol.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import {
  formatGossipAddress,
  isWildcard,
  parseGossipAddress,
  readGossipAddress,
} from '../../runtime/network/gossip/udp/gossip-address.ts'
import { currentHost, type OwnNetwork } from '../../runtime/network/gossip/udp/own-addresses.ts'

type Parts = 'address' | 'keyring' | 'stats' | 'join' | 'leave' | 'describe' | 'request' | 'serve' | 'close'
type EnvelopeParts = 'serveEnvelopes' | 'requestEnvelope'

/** The interface of a gossip member, over real or simulated sockets. */
export interface GossipHost extends Pick<UdpHost<Member>, Parts | EnvelopeParts> {
  readonly member: Pick<Member, 'self' | 'get' | 'records' | 'liveCount'>
}

/** Binds and starts a member without joining any others. Throws `KONOR_GOSSIP_BIND` or `KONOR_GOSSIP_ADDRESS`. */
export type StartGossipHost = (options: UdpHostOptions<Member>) => Promise<GossipHost>

export interface MemberPlan {
  readonly startHost: StartGossipHost
  readonly clusterId: string
  readonly identity: MemberIdentity
  readonly epoch: number
  readonly invitation: GossipInvitation
  readonly metaHash: string
  readonly heartbeat: Uint8Array | undefined
  /** Bind addresses in order of preference. */
  readonly bindings: readonly Binding[]
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly onEvent: (event: MemberEvent) => void
}

/**
 * Starts the node's member on the first address that can be bound. Throws `KONOR_GOSSIP_BIND` if none can, and
 * `KONOR_GOSSIP_KEY_INVALID` if the invitation has no key.
 */
export async function startMember(plan: MemberPlan): Promise<GossipHost> {
  const { bindings, clusterId, identity, clock, random, logger, onEvent, invitation, epoch } = plan
  const [first, ...others] = invitation.keys
  if (first === undefined)
    throw new KonorError('KONOR_GOSSIP_KEY_INVALID', 'central sent no gossip key: check its log')
  const described = {
    epoch,
    metaHash: plan.metaHash,
    ...(plan.heartbeat === undefined ? {} : { heartbeat: plan.heartbeat }),
  }
  let refusal: unknown = new KonorError('KONOR_GOSSIP_BIND', 'no bind address is known yet')
  for (const binding of bindings) {
    try {
      return await plan.startHost({
        ...binding,
        clusterId,
        identity,
        keyring: createKeyring([first, ...others]),
        clock,
        random,
        logger,
        onEvent,
        createMember: ({ id, address, nowMs, seal }) =>
          createMember({
            config: PRESETS[invitation.preset],
            self: { id, address, ...described },
            random,
            nowMs,
            seal,
          }),
      })
    } catch (error) {
      if (!isKonorError(error, 'KONOR_GOSSIP_BIND')) throw error
      logger.debug({ err: error, bind: binding.bind }, 'gossip address is in use')
      refusal = error
    }
  }
  throw refusal
}

/** The default gossip port, used if it is free. */
export const GOSSIP_PORT = 7602

export interface Binding {
  /** `IP:PORT`. Port 0 selects a free port. */
  readonly bind: string
  /** The address to advertise, if it differs. Port 0 means the bound port. */
  readonly advertise?: string
}

export interface BindingHints {
  /** The value of `--gossip`. */
  readonly chosen: string | undefined
  /** The last advertised address of this member. */
  readonly last: string | null
  /** The local address of the link to central. Undefined before the first link. */
  readonly localHost: string | undefined
  /** The machine's current interfaces. If omitted, the known address is assumed to be current. */
  readonly network?: OwnNetwork | undefined
}

/**
 * Returns bind addresses in order of preference, or none while the host is unknown. Without `--gossip` it uses the
 * local address of the link, because an interface that reaches central also reaches the other members. It tries the
 * previous port, then the default, then any. Throws `KONOR_GOSSIP_ADDRESS` for an invalid `--gossip`.
 */
export function bindCandidates({ chosen, last, localHost, network }: BindingHints): readonly Binding[] {
  const former = last === null ? undefined : readGossipAddress(last)
  const known = localHost ?? former?.host
  // The machine's address can change while no link to central reveals the new one.
  const host = known === undefined || network === undefined ? known : currentHost(known, network)
  if (chosen !== undefined) {
    const parsedAddress = parseGossipAddress(chosen)
    if (!isWildcard(parsedAddress)) return [{ bind: chosen }]
    if (host === undefined) return []
    return [{ bind: chosen, advertise: formatGossipAddress({ host, port: parsedAddress.port }) }]
  }
  if (host === undefined) return []
  const ports = new Set([...(former?.host === host ? [former.port] : []), GOSSIP_PORT, 0])
  return [...ports].map(port => ({ bind: formatGossipAddress({ host, port }) }))
}

/** Returns the host of a valid gossip address. An IPv4-mapped IPv6 address is converted to IPv4. */
export function hostOf(address: string): string | undefined {
  const host = readGossipAddress(address)?.host
  return host?.replace(/^::ffff:(?=\d+\.)/i, '')
}

/**
 * Sets the keyring to exactly `keys`, with the first as primary. It runs synchronously, so no packet sees a partly
 * updated keyring. Throws `KONOR_GOSSIP_KEY_INVALID` for an invalid key.
 */
export function syncKeyring(keyring: Keyring, keys: readonly [Uint8Array, ...Uint8Array[]]): void {
  const [first, ...rest] = keys
  const { primary, keyIds } = keyring.state
  // Remove all but the primary key first, so that the new keys fit however many have changed.
  for (const keyId of keyIds) if (keyId !== primary) keyring.remove(keyId)
  const next = keyring.install(first)
  keyring.use(next)
  if (primary !== next) keyring.remove(primary)
  for (const key of rest) keyring.install(key)
}
