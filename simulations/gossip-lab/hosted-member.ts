import type { MemberEvent } from '../../runtime/network/gossip/core/step.ts'
import { createMember, type Member } from '../../runtime/network/gossip/core/member.ts'
import type { GossipConfig } from '../../runtime/network/gossip/core/config.ts'
import { UdpHost } from '../../runtime/network/gossip/udp/udp-host.ts'
import { createKeyring } from '../../runtime/network/gossip/wire/keyring.ts'
import { createMemberIdentity } from '../../runtime/network/gossip/wire/member-identity.ts'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../runtime/lib/ports/node/node-random.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { INITIAL_KEY, type Report, type ObservedStatus, type SelfEvent } from './member-protocol.ts'

const CLUSTER_ID = 'c-gossip-lab'

const OBSERVED_STATUSES: Partial<Record<MemberEvent['type'], ObservedStatus>> = {
  MEMBER_JOINED: 'up',
  MEMBER_ALIVE: 'up',
  MEMBER_SUSPECT: 'suspect',
  MEMBER_DEAD: 'down',
  MEMBER_LEFT: 'left',
}
export interface HostedMemberOptions {
  readonly name: string
  readonly bind: string
  readonly advertise?: string
  readonly config: GossipConfig
  readonly emit: (report: Report) => void
}

/** Derives a key from a name. The lab's keys protect no secrets. */
export function labKey(name: string): Uint8Array {
  return new SeededRandom(`gossip lab key ${name}`).bytes(32)
}

/** Starts a production gossip member on real sockets and reports its events. */
export async function startHostedMember(options: HostedMemberOptions): Promise<UdpHost<Member>> {
  const { name, bind, advertise, config, emit } = options
  const identity = createMemberIdentity(new SeededRandom(`gossip lab ${name}`).bytes(32))
  return UdpHost.start({
    bind,
    ...(advertise === undefined ? {} : { advertise }),
    clusterId: CLUSTER_ID,
    identity,
    keyring: createKeyring([labKey(INITIAL_KEY)]),
    clock: nodeClock,
    random: nodeRandom,
    createMember: ({ id, address, nowMs, seal }) =>
      createMember({ config, self: { id, epoch: 1, address }, random: nodeRandom, nowMs, seal }),
    onEvent: event => {
      const sight = OBSERVED_STATUSES[event.type]
      if (sight !== undefined && 'member' in event)
        emit({ type: 'SEEN', by: name, sight, of: event.member.id })
      const what = selfEventOf(event)
      const lag = event.type === 'SELF_STALLED' ? { lagMs: event.lagMs } : {}
      if (what !== undefined) emit({ type: 'TOLD', by: name, what, ...lag })
    },
  })
}

function selfEventOf(event: MemberEvent): SelfEvent | undefined {
  switch (event.type) {
    case 'MEMBER_CONFLICT':
    case 'SELF_WELCOMED':
    case 'SELF_REFUTED':
    case 'SELF_STALLED':
    case 'SELF_LEFT':
      return event.type
    case 'PROBE_ENDED':
      if (event.reached === 'directly') return undefined
      if (event.reached === 'through-helper') return 'PROBE_THROUGH_HELPER'
      return event.reached === 'by-stream' ? 'PROBE_BY_STREAM' : 'PROBE_FAILED'
    default:
      return undefined
  }
}
