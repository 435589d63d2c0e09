import type { OperationOf } from '../workload/admin-operation.ts'
import type { OrdinaryEvent } from './ordinary-events.ts'

/** The only group of a run with drills. */
export const DRILL_GROUP = 'web'

export const HARM_EFFECTS = ['kill', 'freeze', 'reboot', 'evict', 'cut-off'] as const

/**
 * What a value does to each run of a process that reads it. The machine and its agent stay up.
 * - `exit`: the process ends cleanly, so its supervisor does not restart it.
 * - `liveness-kill`: the supervisor stops the process cleanly, and restarts it after `downMs`.
 */
export type ProcessEffect = 'exit' | 'liveness-kill' | 'hang' | 'crash' | 'fail-requests'

/** The bake of a drill with ordinary events. It is twice the time that a stopped process has to return. */
export const CHURN_BAKE_MS = 40_000

/** What a value does to each node that reads it. */
export interface Harm {
  readonly effect: (typeof HARM_EFFECTS)[number] | ProcessEffect
  /** The name of the process that a `ProcessEffect` harms. */
  readonly process?: string
  /** With `stage`, the prepare listener already causes the harm. */
  readonly at: 'stage' | 'load'
  /** Time from the read to the harm. It is shorter than the bake. At 0, the agent has reported nothing. */
  readonly afterMs: number
  /** Time until a rebooted machine is up, or until a new machine replaces the harmed one. */
  readonly downMs: number
  readonly replacement?: 'new-name' | 'same-name'
  /** Number of harmful values that are written to the key, and the time between them. */
  readonly writes: number
  readonly gapMs: number
  /** The first write replaces a harmless value that is in its last wave. */
  readonly replacesHarmless?: true
  /** Time from the first write to a crash of the leader. */
  readonly failoverAfterMs?: number
}

/** Disturbances that need ephemeral nodes. */
export const POD_DISTURBANCES = [
  'deploy-new-first',
  'deploy-old-first',
  'deploy-same-names',
  'scale-to-zero',
  'scale-to-zero-and-back',
] as const
export const DISTURBANCES = [...POD_DISTURBANCES, 'spot-replacement', 'reboot', 'failover'] as const

/** An ordinary event in a fleet, which happens to coincide with a rollout. */
export interface Disturbance {
  readonly kind: (typeof DISTURBANCES)[number]
  /** It starts `afterMs` after a node of this wave has loaded the value. */
  readonly wave: 'first' | 'last'
  readonly afterMs: number
  /** Time between its steps, such as between the end of a pod and the start of the next. */
  readonly stepMs: number
}

/** A write that no person attends. Its value either harms nodes, or is harmless and meets a disturbance. */
export type Drill = OperationOf<'set-keys'> &
  (
    | { readonly harm: Harm; readonly events?: readonly OrdinaryEvent[] }
    | { readonly disturbance: Disturbance }
  )

/** Returns the write of a drill. Its value is its ID. */
export function drillWrite(id: string): OperationOf<'set-keys'> {
  return { id, atMs: 0, retryMode: 'retries', kind: 'set-keys', path: `/${DRILL_GROUP}`, keys: ['drill'] }
}

/** A value of a drill, as the nodes saw it. */
export interface DrillValue {
  readonly id: string
  readonly harm?: Harm
  /** The fleet's intended number of machines. */
  readonly fleetSize: number
  /** Number of machines that died before the write, and that others replace. */
  readonly deadCount: number
  /** The machines whose process read the value. On a new one, it started after the write. */
  readonly readers: { readonly node: string; readonly revision: number; readonly isNew: boolean }[]
  /** When a process that the value harms first loaded it. On a new machine, when the harm began. */
  exposedMs?: number
  /** What ordinary events did: the machines that they added, and the nodes whose services they stopped. */
  churn?: { readonly addedCount: number; readonly disturbed: readonly string[] }
  /** End of the time in which no person acted. */
  untilMs: number
}
