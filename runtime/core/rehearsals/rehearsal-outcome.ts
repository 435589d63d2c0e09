import type { RehearsalSpec } from './rehearsal-spec.ts'

/** How a rehearsed change ended. `failed` means that central rejected it or that it did not end in time. */
export const REHEARSAL_ENDS = ['committed', 'paused', 'rolled-back', 'failed'] as const
export type RehearsalEnd = (typeof REHEARSAL_ENDS)[number]

/** Maximum number of trace lines per run. The start and the end are retained. */
export const TRACE_LINES_MAX = 200

/** The number of a group's nodes that rejected a change. They stay on their previous revision. */
export interface Rejection {
  readonly group: string
  readonly nodes: number
  /** Total number of nodes in the group. */
  readonly of: number
}

/** The result of one seed. The same spec and seed always produce an identical outcome. */
export interface RehearsalOutcome {
  readonly seed: number
  readonly end: RehearsalEnd
  /** The policy's reason for not committing, or null if it committed. */
  readonly reason: string | null
  /** Describes the nodes that it waited for or tolerated, or that rejected the change. Null if none stood out. */
  readonly because: string | null
  /** Time from the change until all of its groups committed, or null if they never did. */
  readonly commitMs: number | null
  /** Time from the change until any outcome. */
  readonly endMs: number
  /** The largest share of a group's nodes that ran the candidate before a rollback or pause. Otherwise 0. */
  readonly blastRadius: number
  /** The group with the highest share of rejections, even if it committed. Null if no node rejected. */
  readonly rejected: Rejection | null
  /** Number of faults in this run. */
  readonly faults: number
  /** The lines of the trace. */
  readonly story: readonly string[]
}

/** Returns the share of the group's nodes that rejected the change, from 0 to 1. */
export function shareRejected({ rejected }: Pick<RehearsalOutcome, 'rejected'>): number {
  return rejected === null ? 0 : rejected.nodes / Math.max(1, rejected.of)
}

export interface RehearserRunOptions {
  /** Stops early. Completed seeds have already been reported. */
  readonly signal: AbortSignal
  /** Called for each completed seed, in any order. */
  onOutcome(outcome: RehearsalOutcome): void
}

/**
 * Runs a spec for each seed, off the calling thread. Resolves when all seeds are done or the signal aborts. Rejects
 * with `KONOR_REHEARSAL_WORKER` if a seed cannot be run.
 */
export interface Rehearser {
  run(spec: RehearsalSpec, seeds: readonly number[], options: RehearserRunOptions): Promise<void>
}
