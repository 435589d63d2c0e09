import type { PolicyOptions } from '../../../actors/domain/policy-options.ts'
import type { Behaviour, SimulatedProcess } from '../../cluster/simulated-process.ts'
import type { GroupPlan, PolicyPlan } from '../../cluster/topology.ts'
import type { Fleet } from '../fleet.ts'

/** The zones of a drill's nodes, in order. The first node is also the primary, and the others are replicas. */
export const NODE_ZONES = ['b', 'a', 'a', 'a', 'c', 'c']

/** What the scripts of a drill act on. */
export interface Stage {
  readonly fleet: Fleet
  /** The service of each initial node. */
  readonly services: readonly SimulatedProcess[]
  readonly wait: (seconds: number) => Promise<void>
  /** Writes another value to the drill's key. */
  readonly write: () => Promise<void>
  readonly retryIgnoringRequests: () => Promise<void>
}

/** What a documented rule promises for a write. */
export interface Expectation {
  /** A write that `waits` has done none of the others when its time ends. */
  readonly outcome: 'commits' | 'rolls back' | 'pauses' | 'stops' | 'is refused' | 'waits'
  /** The earliest and the latest time of the outcome, in seconds after the write. */
  readonly withinS: readonly [number, number]
  /** How many further nodes load the value in each wave or refill. */
  readonly batches?: readonly number[]
}

/** One write to its own group, exactly at a limit or one step beyond it. */
export interface Boundary extends Expectation {
  readonly title: string
  /** The seed picks one. Defaults to `gradual` and `guarded`. */
  readonly uses?: readonly PolicyPlan['uses'][]
  readonly options: PolicyOptions
  /** Defaults to 3. */
  readonly nodes?: number
  /** Drills share their machines, unless they take some down. */
  readonly machines?: 'hosts' | 'pods'
  readonly group?: Pick<GroupPlan, 'processes'>
  /** The first so many nodes also run a worker. */
  readonly workers?: number
  /** The service starts without requests. */
  readonly isIdle?: true
  /** The write changes an override for this zone. */
  readonly overriddenZone?: string
  /** Adds a downstream group with this soak. The outcome is that of the downstream group. */
  readonly soak?: string
  /** How the first so many nodes react to the value. */
  readonly harm?: readonly [Behaviour, number]
  readonly isUrgent?: true
  /** Keeps watching the group after the outcome. Times are in seconds after the write. */
  readonly afterwards?: {
    readonly untilS: number
    /** The earliest time at which `failing-group` names the write. Without it, there must be no such alert. */
    readonly alertsFromS?: number
    /** How many changes commit, including the write. Defaults to 1. */
    readonly commits?: number
  }
  readonly before?: (stage: Stage) => Promise<unknown>
  /** Runs when the service of a node first loads the value. `rank` counts those nodes from 0. */
  readonly onLoad?: (stage: Stage, service: SimulatedProcess, rank: number) => Promise<unknown>
}

/** A drill's write, as the nodes saw it. */
export interface BoundaryRun {
  readonly id: string
  readonly boundary: Boundary
  readonly writtenMs: number
  /** When each node first loaded the value, until the drill ended. */
  readonly loadsMs: readonly number[]
}

export function downstreamOf(group: string): string {
  return `${group}-next`
}

export function expect(
  outcome: Expectation['outcome'],
  fromS: number,
  toS: number,
  batches?: readonly number[],
): Expectation {
  return { outcome, withinS: [fromS, toS], ...(batches && { batches }) }
}

/** Acts on the first `count` services that load the value, at each of these times after the load. */
export function onFirst(
  count: number,
  timesS: readonly number[],
  act: (service: SimulatedProcess, stage: Stage) => unknown,
): NonNullable<Boundary['onLoad']> {
  return (stage, service, rank) =>
    Promise.all((rank < count ? timesS : []).map(atS => stage.wait(atS).then(() => act(service, stage))))
}
