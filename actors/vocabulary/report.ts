import type { Digest } from './canonical/digest.ts'
import type { Revision } from './revision.ts'

/**
 * What an agent says of one group it serves: its whole state, latest wins. Sent at link-up and at every
 * change with a per-agent sequence, resent until central answers that it is recorded, and deduplicated in the
 * fold.
 */
export interface GroupReport {
  readonly group: string
  /** The revision that processes are served now, null before the first. */
  readonly active: Revision | null
  readonly digest: Digest | null
  /** Rises by one at every activation on this node, also at a local fallback: order on a node is by it. */
  readonly activation: number
  /** How far the newest wanted revision has come on this node. */
  readonly progress: Progress | null
  /** Set when the node went back to an older generation by itself. */
  readonly fallback: { readonly from: Revision; readonly reason: string } | null
  /** Registered processes of the group. */
  readonly processes: number
  /**
   * What is known of each program that reads the group on this node, those first that are not well. Agents of before
   * leave it out.
   */
  readonly programs?: readonly ProgramReport[]
}

/**
 * `running`: it is connected, with the revision that it said last. `gone`: it was there, or is expected, and is not.
 * `refused`: it said no to what it should run. `stale`: it cannot hear of changes, and runs with what it started with.
 */
export type ProgramState = 'running' | 'gone' | 'refused' | 'stale'

/** One instance of a program, as its node knows it. */
export interface ProgramReport {
  readonly process: string
  /** Empty for a program that is expected and never came. */
  readonly instance: string
  /** The revision that it said it runs with; null while it has said nothing. */
  readonly revision: Revision | null
  readonly state: ProgramState
  /** Wall clock of the node: since when it is in that state. */
  readonly sinceMs: number
  /** Why it refused, or the last lines that it wrote before it ended. */
  readonly said?: string
  /** Set while the process has not yet run the candidate for a whole bake without interruption. */
  readonly baking?: boolean
  /** How often the process restarted on the candidate. Left out when it did not. */
  readonly restarts?: number
  /** How often the process crashed on the candidate. Left out when it did not. */
  readonly crashes?: number
}

/**
 * `staged`: the generation is fsynced and every preparing process said ok. `activated`: processes were told
 * and owe an acknowledgement. `applied`: every pinned registration acknowledged, or none existed. `rejected`:
 * with its reason.
 */
export type ProgressPhase = 'staging' | 'staged' | 'activated' | 'applied' | 'rejected'

export interface Progress {
  readonly revision: Revision
  readonly phase: ProgressPhase
  readonly reason?: string
}

/** One message of facts from an agent: `seq` rises over the life of the agent's key, across restarts. */
export interface NodeReport {
  readonly seq: number
  readonly groups: readonly GroupReport[]
}
