import type { GossipConfig } from '../../runtime/network/gossip/core/config.ts'
import { type Traffic, World } from './world.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { type MemberlistConfig } from './memberlist/memberlist-config.ts'
import type { MemberlistMessage } from './memberlist/memberlist-message.ts'
import { MemberlistParticipant } from './memberlist/memberlist-participant.ts'
import { Network, type NetworkOptions } from './network.ts'
import { idOf, type OurMessage, OurParticipant, sharedBase, simulatedSeal } from './our-participant.ts'
import type { TableBase } from '../../runtime/network/gossip/core/member-table.ts'

/** A change in one member's view of another. */
export type ViewChange = 'alive' | 'suspect' | 'dead' | 'updated'

export interface ClusterOptions {
  readonly members: number
  readonly seed: string
  readonly network?: NetworkOptions
  readonly onViewChange: (observer: number, viewChange: ViewChange, subject: number, nowMs: number) => void
}

/** A common interface to both protocols, so that one experiment runs on either. */
export interface Cluster {
  readonly network: Network
  readonly traffic: Traffic
  readonly nowMs: number
  runUntil(untilMs: number, isDone?: () => boolean): void
  at(atMs: number, call: () => void): void
  crash(number: number): void
  pause(number: number): void
  resume(number: number): void
  /** Changes the member's metadata, which must then reach all others. */
  update(number: number): void
}

/** A protocol and its configuration. */
export type Protocol =
  | { readonly kind: 'ours'; readonly name: string; readonly config: GossipConfig }
  | { readonly kind: 'memberlist'; readonly name: string; readonly config: MemberlistConfig }

export function createCluster(protocol: Protocol, options: ClusterOptions): Cluster {
  return protocol.kind === 'ours'
    ? createOurs(protocol.config, options)
    : createMemberlist(protocol.config, options)
}

/** Member table bases by cluster size, shared across runs. */
const bases = new Map<number, TableBase>()

function baseOf(members: number): TableBase {
  let base = bases.get(members)
  if (base === undefined) {
    base = sharedBase(members)
    bases.set(members, base)
  }
  return base
}

function createOurs(config: GossipConfig, options: ClusterOptions): Cluster {
  const { members, onViewChange, seed } = options
  const random = new SeededRandom(seed)
  const network = new Network(random.fork('network'), options.network)
  const world = new World<OurMessage>(network)
  const base = baseOf(members)
  const participants: OurParticipant[] = []
  const numberOf = new Map(base.records.map(({ id }, number) => [id, number]))
  for (let number = 0; number < members; number++) {
    const knownHashes = new Map<number, string | undefined>()
    world.add(wire => {
      const participant = new OurParticipant(wire, number, {
        config,
        base,
        nowMs: 0,
        seal: simulatedSeal,
        random: random.fork(`member ${number}`),
        onEvent: (observer, event, nowMs) => {
          if (!('member' in event)) return
          const subject = numberOf.get(event.member.id) ?? -1
          const viewChange = VIEW_CHANGES[event.type]
          if (viewChange !== undefined) onViewChange(observer, viewChange, subject, nowMs)
          // New metadata can also arrive with the refutation of a suspicion, which is no `MEMBER_UPDATED`.
          const { metaHash } = event.member
          if (metaHash === knownHashes.get(subject)) return
          knownHashes.set(subject, metaHash)
          onViewChange(observer, 'updated', subject, nowMs)
        },
      })
      participants.push(participant)
      return participant
    })
  }
  return asCluster(world, network, number => {
    const participant = participants[number]
    participant?.submit(world.nowMs, { kind: 'describe', metaHash: idOf(world.nowMs).slice(0, 16) })
  })
}

const VIEW_CHANGES: Readonly<Record<string, ViewChange | undefined>> = {
  MEMBER_ALIVE: 'alive',
  MEMBER_SUSPECT: 'suspect',
  MEMBER_DEAD: 'dead',
}

function createMemberlist(config: MemberlistConfig, options: ClusterOptions): Cluster {
  const { members, onViewChange, seed } = options
  const random = new SeededRandom(seed)
  const network = new Network(random.fork('network'), options.network)
  const world = new World<MemberlistMessage>(network)
  const participants: MemberlistParticipant[] = []
  for (let number = 0; number < members; number++) {
    world.add(wire => {
      const own = random.fork(`member ${number}`)
      const participant = new MemberlistParticipant(wire, number, {
        config,
        random: own,
        members,
        nowMs: 0,
        onEvent: onViewChange,
      })
      participants.push(participant)
      return participant
    })
  }
  return asCluster(world, network, number => participants[number]?.update(world.nowMs))
}

function asCluster<M>(world: World<M>, network: Network, update: (number: number) => void): Cluster {
  return {
    network,
    traffic: world.traffic,
    get nowMs() {
      return world.nowMs
    },
    runUntil: (untilMs, isDone) => world.runUntil(untilMs, isDone),
    at: (atMs, call) => world.at(atMs, call),
    crash: number => world.crash(number),
    pause: number => world.pause(number),
    resume: number => world.resume(number),
    update: number => world.runOnProcess(number, () => update(number)),
  }
}
