import { createHash } from 'node:crypto'
import { type GossipConfig, PRESETS } from '../../runtime/network/gossip/core/config.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { Invariants } from './invariants.test.kit.ts'
import { Network } from './network.ts'
import { addressOf, idOf, type OurMessage, OurParticipant, simulatedSeal } from './our-participant.ts'
import { World } from './world.ts'

export interface ChaosOptions {
  readonly seed: string
  readonly members?: number
  readonly sealed?: boolean
  readonly config?: GossipConfig
  /** Offset for the members' local clocks. */
  readonly originMs?: number
}

export interface ChaosResult {
  /** Hash of all members' events, in order. */
  readonly eventHash: string
  readonly steps: number
  /** Descriptions of the views that are still wrong after the quiet period. */
  readonly disagreements: readonly string[]
  readonly faults: number
}

/** The members through which the others join. */
const SEEDS: readonly number[] = [0, 1, 2]
const FAULTS = 14
const FAULT_EVERY_MS = 5_000
/** Final quiet period. It allows for suspicion timeouts, digest comparison and several healing attempts. */
const SETTLE_MS = 400_000

/**
 * Runs a few members under loss, duplication, reordering, stalls, crashes, restarts, graceful leaves and partitions,
 * followed by a quiet period.
 */
export function runChaos(options: ChaosOptions): ChaosResult {
  const { members = 7, sealed = true, seed } = options
  const random = new SeededRandom(seed)
  const faultRandom = random.fork('faults')
  const network = new Network(random.fork('network'), {
    loss: faultRandom.fraction() * 0.25,
    duplication: 0.1,
    jitterMs: faultRandom.fraction() * 60,
  })
  const world = new World<OurMessage>(network)
  const invariants = new Invariants(sealed)
  const hash = createHash('sha256')
  const participants: OurParticipant[] = []
  const epochs = Array.from<number>({ length: members }).fill(1)
  const gone = new Set<number>()

  const create = (number: number) => (wire: ConstructorParameters<typeof OurParticipant>[0]) => {
    const participant = new OurParticipant(wire, number, {
      config: options.config ?? PRESETS.lan,
      random: random.fork(`member ${number} ${epochs[number]}`),
      nowMs: world.nowMs,
      epoch: epochs[number] ?? 1,
      originMs: (options.originMs ?? 0) * (number + 1),
      ...(sealed ? { seal: simulatedSeal } : {}),
      onEvent: (observer, event, nowMs) => {
        const subject = 'member' in event ? event.member.id : ''
        hash.update(`${Math.round(nowMs * 1_000)} ${observer} ${event.type} ${subject}\n`)
      },
      onStep: (_, member, input, result) => invariants.check(member, input, result),
    })
    participants[number] = participant
    return participant
  }
  const join = (number: number, through: readonly number[] = SEEDS) =>
    world.runOnProcess(number, () =>
      participants[number]?.submit(world.nowMs, { kind: 'join', seeds: through.map(addressOf) }),
    )
  for (let number = 0; number < members; number++) {
    world.add(create(number))
    join(number)
  }
  const restart = (number: number) => {
    epochs[number] = (epochs[number] ?? 1) + 1
    world.restart(number, create(number))
    gone.delete(number)
    join(number)
  }

  let faults = 0
  world.runUntil(10_000)
  for (let fault = 0; fault < FAULTS; fault++) {
    const victim = faultRandom.integer(members)
    const kind = faultRandom.integer(6)
    const forMs = faultRandom.fraction() * 8_000
    if (gone.has(victim)) restart(victim)
    else if (kind === 0) {
      gone.add(victim)
      world.crash(victim)
    } else if (kind === 1) restart(victim)
    else if (kind === 2) {
      gone.add(victim)
      world.runOnProcess(victim, () => participants[victim]?.submit(world.nowMs, { kind: 'leave' }))
    } else if (kind === 3) {
      world.pause(victim)
      world.at(world.nowMs + forMs, () => world.resume(victim))
    } else if (kind === 4) {
      const split = faultRandom.integer(members)
      network.isCut = (from, to) => from <= split !== to <= split
      world.at(world.nowMs + 3 * forMs, () => {
        network.isCut = () => false
      })
    } else world.runOnProcess(victim, () => participants[victim]?.submit(world.nowMs, { kind: 'suspended' }))
    faults++
    world.runUntil(world.nowMs + FAULT_EVERY_MS)
  }
  world.runUntil(world.nowMs + 30_000)
  network.loss = 0
  network.isCut = () => false
  for (let number = 0; number < members; number++) world.resume(number)
  // A member that restarted after every seed had gone knows no live address, and needs new seeds.
  const living = participants.map((_, number) => number).filter(number => !gone.has(number))
  if (SEEDS.every(number => gone.has(number))) for (const number of living) join(number, living)
  world.runUntil(world.nowMs + SETTLE_MS)
  return {
    eventHash: hash.digest('hex'),
    steps: invariants.steps,
    disagreements: disagreements(participants, gone),
    faults,
  }
}

function disagreements(participants: readonly OurParticipant[], gone: ReadonlySet<number>): string[] {
  const found: string[] = []
  const living = participants.filter((_, number) => !gone.has(number))
  const hashes = new Set(living.map(({ member }) => member.viewHash))
  if (hashes.size > 1) found.push(`S12: ${hashes.size} different views`)
  for (const { member } of living) {
    for (let number = 0; number < participants.length; number++) {
      const status = member.get(idOf(number))?.status
      const isLive = status === 'alive' || status === 'suspect'
      if (isLive === gone.has(number))
        found.push(`S11: ${member.self.address} reports ${status} for ${number}, gone ${gone.has(number)}`)
    }
  }
  return found
}
