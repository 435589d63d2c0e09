import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { type GossipConfig, PRESETS } from '../../runtime/network/gossip/core/config.ts'
import { Network } from './network.ts'
import { addressOf, type OurMessage, OurParticipant, simulatedSeal } from './our-participant.ts'
import { World } from './world.ts'

export interface Assembled {
  readonly network: Network
  readonly world: World<OurMessage>
  /** Indexed by member number. A restart replaces the entry. */
  readonly participants: readonly OurParticipant[]
  /** Restarts a member with a new epoch and rejoins it. */
  restart(number: number): void
}

/** Creates members that know only three seeds and have just started to join. */
export function assemble(members: number, seed: string, config: GossipConfig = PRESETS.lan): Assembled {
  const random = new SeededRandom(seed)
  const network = new Network(random.fork('network'))
  const world = new World<OurMessage>(network)
  const participants: OurParticipant[] = []
  const seeds = [addressOf(0), addressOf(1), addressOf(2)]
  const create =
    (number: number, epoch: number) => (wire: ConstructorParameters<typeof OurParticipant>[0]) => {
      const participant = new OurParticipant(wire, number, {
        config,
        random: random.fork(`${number}/${epoch}`),
        nowMs: world.nowMs,
        epoch,
        seal: simulatedSeal,
        onEvent: () => undefined,
      })
      participants[number] = participant
      return participant
    }
  const join = (number: number) =>
    world.runOnProcess(number, () => participants[number]?.submit(world.nowMs, { kind: 'join', seeds }))
  for (let number = 0; number < members; number++) {
    world.add(create(number, 1))
    join(number)
  }
  const restart = (number: number) => {
    world.restart(number, create(number, 2))
    join(number)
  }
  return { network, participants, restart, world }
}

/** Returns whether all members know each other and have the same view. */
export function isConverged(participants: readonly OurParticipant[]): boolean {
  const [first] = participants
  return participants.every(
    ({ member }) => member.liveCount === participants.length && member.viewHash === first?.member.viewHash,
  )
}
