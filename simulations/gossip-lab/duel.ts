import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import type { TeardownContext } from '../kit/teardown-context.test.kit.ts'
import { fillPack, type KillRound, killOnce } from './kill-rounds.ts'
import { findNamespaces } from './namespaces.ts'
import { OurPack } from './our-pack.ts'
import type { Pack } from './pack.ts'
import { SerfPack } from './serf-pack.ts'
import { type Rate, rateBetween, readUsage } from './usage.ts'

export interface DuelOptions {
  readonly members: number
  readonly kills: number
  readonly idleMs: number
  readonly preset: PresetName
}

/** Results of one implementation in a comparison. */
export interface DuelSide {
  readonly name: string
  readonly rounds: readonly KillRound[]
  /** Idle usage per member and second. Undefined without a dedicated network namespace. */
  readonly idle: Rate | undefined
  readonly falseDeaths: number
  readonly minutes: number
}

export interface Duel {
  readonly ours: DuelSide
  /** Undefined if serf is not installed. */
  readonly serf: DuelSide | undefined
}

/** Time after convergence for the remaining join gossip to drain. */
const DRAIN_MS = 15_000

/**
 * Compares our gossip with serf, using the same number of processes and a separate loopback for each. Both idle at the
 * same time, then each round kills one member of each simultaneously, so that noise on the machine affects both
 * equally.
 */
export async function duel(
  t: TeardownContext,
  options: DuelOptions,
  print: (line: string) => void,
): Promise<Duel> {
  const namespaces = await findNamespaces()
  if (namespaces.missing !== undefined) print(namespaces.missing)
  const place = async (): Promise<{ namespace?: string }> =>
    namespaces.make === undefined ? {} : { namespace: await namespaces.make(t) }
  const serf = await needSystemProgram('serf')
  if (serf.missing !== undefined) print(serf.missing)
  const ours = new OurPack(t, { preset: options.preset, ...(await place()) })
  const packs: Pack[] = [ours]
  if (serf.path !== undefined) packs.push(new SerfPack(t, serf.path, (await place()).namespace))
  for (const pack of packs) await fillPack(pack, options.members)
  await sleep(DRAIN_MS)
  const beganMs = performance.now()
  const idle = await idleRates(packs, options)
  const rounds = packs.map((): KillRound[] => [])
  for (let round = 0; round < options.kills; round++) {
    const found = await Promise.all(packs.map(pack => killOnce(pack, () => pack.add())))
    found.forEach((one, index) => rounds[index]?.push(one))
    print(`${options.members}: ${found.map(({ firstMs }) => (firstMs / 1_000).toFixed(1)).join(' s, ')} s`)
  }
  for (const { by, of } of ours.sightings.falseDeaths)
    print(`${by} declared ${of} dead, whose longest stall was ${ours.longestStallMs(of)} ms`)
  const minutes = (performance.now() - beganMs) / 60_000
  const [our, their] = packs.map((pack, index): DuelSide => {
    const { falseDeaths } = pack.sightings
    const rate = namespaces.make === undefined ? undefined : idle[index]
    return {
      name: pack.name,
      rounds: rounds[index] ?? [],
      idle: rate,
      falseDeaths: falseDeaths.length,
      minutes,
    }
  })
  if (our === undefined) throw new Error('A comparison needs at least one side.')
  return { ours: our, serf: their }
}

async function idleRates(packs: readonly Pack[], { idleMs, members }: DuelOptions): Promise<Rate[]> {
  const before = await Promise.all(packs.map(readUsage))
  await sleep(idleMs)
  const after = await Promise.all(packs.map(readUsage))
  return before.flatMap((usage, index) => {
    const later = after[index]
    return later === undefined ? [] : [rateBetween(usage, later, members)]
  })
}

/** Sleeps for a fixed time, for idle periods and for faults that must last. */
export function sleep(ms: number): Promise<void> {
  return new Promise(resume => setTimeout(resume, ms))
}
