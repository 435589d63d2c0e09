import type { StartGossipHost } from '../../agent/membership/gossip-host.ts'
import { CentralMember } from '../../runtime/server/central/membership/central-member.ts'
import type { MemberBoot } from '../../runtime/server/central/compose-options.ts'
import type { MemberEvent } from '../../runtime/network/gossip/core/step.ts'
import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import { UdpHost } from '../../runtime/network/gossip/udp/udp-host.ts'
import {
  createMemberIdentity,
  type MemberIdentity,
} from '../../runtime/network/gossip/wire/member-identity.ts'
import type { Network } from '../world/network.ts'
import type { Program } from '../world/program.ts'
import { createSimulatedSockets } from '../world/simulated-gossip.ts'
import type { GossipLog } from './gossip-log.ts'

const GOSSIP_PORT = 7602

/** Starts an agent's gossip host on the simulated network and logs its member's events. */
export function agentGossip(network: Network, program: Program, log: GossipLog): StartGossipHost {
  return async options => {
    let recordEvent = (_event: MemberEvent): void => {}
    const host = await UdpHost.start({
      ...options,
      identity: network.proofs.remember(options.identity),
      sockets: createSimulatedSockets(network, program),
      onEvent: event => {
        recordEvent(event)
        options.onEvent(event)
      },
    })
    recordEvent = log.register(program, host)
    return host
  }
}

/** Starts central's gossip member on the simulated network and logs its events. */
export async function centralGossip(
  network: Network,
  program: Program,
  log: GossipLog,
  boot: MemberBoot & { readonly preset: PresetName },
): Promise<CentralMember> {
  const addresses = { bind: `${network.ipOf(program.machine)}:${GOSSIP_PORT}` }
  const sockets = createSimulatedSockets(network, program)
  const identityOf = (secretKey: Uint8Array): MemberIdentity =>
    network.proofs.remember(createMemberIdentity(secretKey))
  const member = await CentralMember.start({ ...boot, addresses, sockets, identityOf })
  member.onEvent(log.register(program, member.host))
  return member
}
