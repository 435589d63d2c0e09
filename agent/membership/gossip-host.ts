// The node's gossip member: where it is bound, how it is started, and how its keys follow central's.

import { createMember, type Member } from '../../runtime/network/gossip/core/member.ts'
import type { UdpHost, UdpHostOptions } from '../../runtime/network/gossip/udp/udp-host.ts'
import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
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

type Parts = 'address' | 'keyring' | 'stats' | 'join' | 'leave' | 'describe' | 'request' | 'serve' | 'close'
type ParcelParts = 'keepParcels' | 'askForParcel'

/** What a node needs of its gossip member, on real sockets or others. */
export interface GossipHost extends Pick<UdpHost<Member>, Parts | ParcelParts> {
  readonly member: Pick<Member, 'self' | 'get' | 'records' | 'liveCount'>
}

/** Binds a member and brings it to life, alone. Throws `KONOR_GOSSIP_BIND`, `KONOR_GOSSIP_ADDRESS`. */
export type StartGossipHost = (options: UdpHostOptions<Member>) => Promise<GossipHost>

export interface MemberPlan {
  readonly startHost: StartGossipHost
  readonly clusterId: string
  readonly identity: MemberIdentity
  readonly epoch: number
  readonly invitation: GossipInvitation
  readonly metaHash: string
  readonly heartbeat: Uint8Array | undefined
  /** Where it may be bound, the best place first. */
  readonly bindings: readonly Binding[]
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly onEvent: (event: MemberEvent) => void
}

/**
 * Starts the member of a node at the first place that can be bound. Throws `KONOR_GOSSIP_BIND` when none can,
 * `KONOR_GOSSIP_KEY_INVALID` when the invitation has no key.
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

/** The port of gossip where it is free. */
export const GOSSIP_PORT = 7602

export interface Binding {
  /** `IP:PORT`; port 0 for any. */
  readonly bind: string
  /** What others are told where that differs. Port 0 is the port that was bound. */
  readonly advertise?: string
}

export interface BindingHints {
  /** What the operator chose (`--gossip`). */
  readonly chosen: string | undefined
  /** Where others reached this member last. */
  readonly last: string | null
  /** This machine's address on the way to central; undefined before there was a link. */
  readonly localHost: string | undefined
}

/**
 * Where a member may be bound, the best place first; empty while nothing is known. Without a choice of the operator it
 * is where central reaches this machine, at the port that others know already, or the usual one, or any: an address of
 * this machine that leads to central leads to the other members too. Throws `KONOR_GOSSIP_ADDRESS` for a bad choice.
 */
export function whereToBind({ chosen, last, localHost }: BindingHints): readonly Binding[] {
  const former = last === null ? undefined : readGossipAddress(last)
  const host = localHost ?? former?.host
  if (chosen !== undefined) {
    const place = parseGossipAddress(chosen)
    if (!isWildcard(place)) return [{ bind: chosen }]
    if (host === undefined) return []
    return [{ bind: chosen, advertise: formatGossipAddress({ host, port: place.port }) }]
  }
  if (host === undefined) return []
  const ports = new Set([...(former?.host === host ? [former.port] : []), GOSSIP_PORT, 0])
  return [...ports].map(port => ({ bind: formatGossipAddress({ host, port }) }))
}

/** The host of an address if it is one that datagrams go to; an IPv4 address in IPv6 clothes is taken out of them. */
export function hostOf(address: string): string | undefined {
  const host = readGossipAddress(address)?.host
  return host?.replace(/^::ffff:(?=\d+\.)/i, '')
}

/**
 * Brings the keyring to exactly the keys that central named, the first of them in use. It happens in one turn, so that
 * no packet meets a keyring that is half of each. Throws `KONOR_GOSSIP_KEY_INVALID` for what is no key.
 */
export function followKeys(keyring: Keyring, keys: readonly [Uint8Array, ...Uint8Array[]]): void {
  const [first, ...rest] = keys
  const { primary, keyIds } = keyring.state
  // All but the key in use go first and those still named come again: there is room for each, however many moved on.
  for (const keyId of keyIds) if (keyId !== primary) keyring.remove(keyId)
  const next = keyring.install(first)
  keyring.use(next)
  if (primary !== next) keyring.remove(primary)
  for (const key of rest) keyring.install(key)
}
