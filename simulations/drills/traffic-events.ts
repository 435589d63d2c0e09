// What happens to the traffic of a whole group, while every user is served. The sizes are model-labelled assumptions,
// which `simulations/bench/README.md` states.

import type { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import type { Load, LoadEffect } from '../cluster/varied-traffic.ts'
import type { Fleet } from './fleet.ts'
import type { OrdinaryEvents } from './ordinary-events.ts'

export type Range = readonly [from: number, to: number]

interface TrafficEvent {
  readonly minutes: Range
  readonly size: Range
  readonly effect: (load: Load, size: number) => Partial<Load>
}

const MINUTE_MS = 60_000
const INTERVAL_MINUTES: Range = [10, 30]

const addRefusals: TrafficEvent['effect'] = ({ perSecond, refusalsPerSecond }, size) => ({
  refusalsPerSecond: refusalsPerSecond + size * perSecond,
})

const scaleUsers: TrafficEvent['effect'] = (load, size) => ({
  perSecond: size * load.perSecond,
  refusalsPerSecond: size * load.refusalsPerSecond,
  workPerSecond: size * load.workPerSecond,
})

export const TRAFFIC_EVENTS = {
  scanner: { minutes: [3, 10], size: [2, 10], effect: addRefusals },
  crawler: {
    minutes: [15, 25],
    size: [10, 30],
    effect: (load, size) => ({ ...addRefusals(load, size), perSecond: 2 * load.perSecond }),
  },
  'expired-sessions': {
    minutes: [2, 6],
    size: [1, 3],
    effect: (load, size) => ({ ...addRefusals(load, size), perSecond: 0.85 * load.perSecond }),
  },
  'traffic-peak': {
    minutes: [5, 15],
    size: [2, 5],
    effect: (load, size) => ({ ...scaleUsers(load, size), medianMs: 1.5 * load.medianMs }),
  },
  'traffic-lull': { minutes: [5, 15], size: [0.1, 0.3], effect: scaleUsers },
  'slow-dependency': {
    minutes: [4, 10],
    size: [2.5, 5],
    effect: ({ medianMs }, size) => ({ medianMs: size * medianMs }),
  },
  'idle-mailer': { minutes: [4, 15], size: [0, 0], effect: () => ({ workPerSecond: 0 }) },
} as const satisfies Readonly<Record<string, TrafficEvent>>

export type TrafficEventName = keyof typeof TRAFFIC_EVENTS
export const TRAFFIC_EVENT_NAMES = Object.keys(TRAFFIC_EVENTS) as readonly TrafficEventName[]

export function between(random: SeededRandom, [from, to]: Range): number {
  return from + (to - from) * random.fraction()
}

/** Changes the traffic of a fleet, including its later nodes. Returns a function that ends the effect. */
export function affectLoad({ cluster, group }: Fleet, effect: LoadEffect): () => void {
  const own: LoadEffect = (load, target) =>
    target.snapshot.group === group ? effect(load, target) : undefined
  cluster.loadEffects.add(own)
  return () => void cluster.loadEffects.delete(own)
}

/** Resolves when the event has ended. `speed` divides its duration. */
export async function playTrafficEvent(
  fleet: Fleet,
  name: TrafficEventName,
  random: SeededRandom,
  speed = 1,
): Promise<void> {
  const { world, admin } = fleet.cluster
  const event: TrafficEvent = TRAFFIC_EVENTS[name]
  const size = between(random, event.size)
  world.record(fleet.group, `${name} of size ${size.toFixed(1)}`, 'turn')
  const end = affectLoad(fleet, load => event.effect(load, size))
  await admin.wait((between(random, event.minutes) * MINUTE_MS) / speed)
  end()
  world.record(fleet.group, `${name} ended`, 'turn')
}

/** Plays random traffic events one after the other, until the fleet's ordinary events stop. */
export async function repeatTrafficEvents(events: OrdinaryEvents): Promise<void> {
  const { fleet, speed } = events
  const random = fleet.cluster.world.random(`traffic in ${fleet.group}`)
  for (;;) {
    await fleet.cluster.admin.wait((between(random, INTERVAL_MINUTES) * MINUTE_MS) / speed)
    if (events.isStopped) return
    await playTrafficEvent(fleet, random.pick(TRAFFIC_EVENT_NAMES), random, speed)
  }
}
