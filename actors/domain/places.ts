// A change can kill its host, so a member that goes offline keeps its place in the wave. These types record who may
// take that place, and whether the rollout must wait for it.

import type { CountedNode } from './counts.ts'

/**
 * - `left`: the node left gracefully. The place becomes vacant when its group stops waiting for a restart.
 * - `vacant`: any node may take the place. The rollout does not wait for one.
 * - `lost`: only a node that joined after the rollout began may take the place.
 * - `joining`: the node has returned or has taken the place, and does not run the candidate yet.
 * - `filled`: that node has responded to the candidate.
 * - `replaced`: another node has the place. This node never gets a second one.
 */
export type PlaceState = 'left' | 'vacant' | 'lost' | 'joining' | 'filled' | 'replaced'

/** Why a place was free: it was vacant, it was lost, or its node had finished the bake. */
export type RefillKind = 'vacant' | 'lost' | 'baked'

/** A place in a wave. Only places whose node has gone offline at least once are recorded. */
export interface Place {
  /** The node's name. It may be a `retiredName`. */
  readonly node: string
  readonly state: PlaceState
  /** The node had finished its bake, so its departure is no loss. */
  readonly isBaked: boolean
  /** A process ran in this place. A node without one is then no evidence. */
  readonly needsProcess: boolean
  /** The processes that vacated the place while their agent stayed. A successor must run them. */
  readonly processes?: readonly string[]
  /** While the place is open: whether they stopped before or after their bake. `rollout resume` clears it. */
  readonly exit?: 'early' | 'late'
  readonly refills: readonly RefillKind[]
  /** The node that had the place before. It may be a `retiredName`. Since fold version 36. */
  readonly predecessor?: string
  /** While a successor is `joining`: when it took the place, whether during a pause or freeze, and the place before. */
  readonly taken?: { readonly seq: number; readonly isHeld: boolean; readonly from: Place }
}

/** How often new nodes may take one lost place. */
export const LOST_REFILLS_MAX = 2

/**
 * - `clear`: the policy may advance.
 * - `refilling`: a node is restarting or taking a place.
 * - `lost`: the rollout needs a lost node, a new node or `rollout resume`.
 * - `held`: the two previous rollouts lost their first wave, so this one has not started.
 * - `offline`: every node whose values the candidate changes is offline, so no wave can test it.
 */
export type LossStatus = 'clear' | 'refilling' | 'lost' | 'held' | 'offline'

/** What a policy run knows about its rollout's places. */
export interface Losses {
  readonly status: LossStatus
  /** The number of lost nodes. */
  readonly lost: number
  /** The number of nodes that left before the end of their bake, and may be restarting. */
  readonly left: number
  /** Two thirds of the wave's nodes have stayed online, so its bake need not start again. */
  readonly isMinor?: true
  /** Increases when the processes of most earlier waves have stopped. The current wave must then outlive them. */
  readonly lateExits?: number
}

/** How a node went offline. */
export interface Departure {
  readonly isGraceful: boolean
  /** The node has had no link since this record, so it cannot have received a later offer. */
  readonly unlinkedSeq?: number
}

/** Returns whether a node has just joined its group. It is not the removed node that may have had its name. */
export function isFirstJoin(before: CountedNode | null, after: CountedNode | null): boolean {
  return before === null && after !== null && after.active === null && after.progress === null
}

/** Returns the entry that a removed node keeps once a new node has its name. */
export function retiredName(node: string, seq: number): string {
  return `${node}#${seq}`
}

export function nameOf({ node }: Pick<Place, 'node'>): string {
  return node.replace(/#\d+$/, '')
}

/** Returns whether the place has no online node. */
export function isOpen({ state }: Place): boolean {
  return state === 'left' || state === 'vacant' || state === 'lost'
}
