import { pollUntil } from '../kit/poll-until.test.kit.ts'
import type { Pack } from './pack.ts'

/** Timings of one kill and one join, in milliseconds. */
export interface KillRound {
  /** From the kill to the first declaration of death. */
  readonly firstMs: number
  /** From the first declaration to the last. */
  readonly agreementMs: number
  /** From the start of a new member until all members see it. */
  readonly joinMs: number
}

/** Longer than any suspicion timeout, so reaching it indicates a bug. */
const TIMEOUT_MS = 180_000

export async function untilAgreed(pack: Pack, timeoutMs = TIMEOUT_MS): Promise<void> {
  await until(pack, 'every member sees every other', () => pack.sightings.agreed, timeoutMs)
}

/** Starts member processes and waits until all of them see each other. */
export async function fillPack(pack: Pack, members: number): Promise<void> {
  for (let index = 0; index < members; index++) await pack.add()
  await untilAgreed(pack)
}

/** Kills the oldest member, waits until all others declare it dead, and starts a new one with `replace`. */
export async function killOnce(pack: Pack, replace: (victim: string) => Promise<string>): Promise<KillRound> {
  const victim = pack.members[0] ?? ''
  const { sightings } = pack
  const killedAtMs = await pack.kill(victim)
  await until(pack, `everyone holds ${victim} dead`, () => sightings.isSeenByNone(victim))
  const deaths = sightings.deathTimesMs(victim)
  const [first = Number.NaN] = deaths
  const last = deaths.at(-1) ?? Number.NaN
  const name = await replace(victim)
  await until(pack, `everyone sees ${name}`, () => sightings.isSeenByAll(name))
  const seenAtMs = sightings.arrivalTimesMs(name).at(-1) ?? Number.NaN
  await untilAgreed(pack)
  return {
    firstMs: first - killedAtMs,
    agreementMs: last - first,
    joinMs: seenAtMs - sightings.beganAtMs(name),
  }
}

async function until(pack: Pack, what: string, holds: () => boolean, timeoutMs = TIMEOUT_MS): Promise<void> {
  await pollUntil(`${what}, of ${pack.name}`, () => pack.crashes.length > 0 || holds(), {
    timeoutMs,
    onTimeout: () => pack.describe(),
  })
  if (pack.crashes.length > 0)
    throw new Error(`A member exited without being killed: ${pack.crashes.join('\n')}`)
}
