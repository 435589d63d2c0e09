import { type Counts, denominatorOf } from './counts.ts'

/** So many nodes, or a share of them (`10%`). */
export type Amount = number | string

/** How far an offer goes: an amount of nodes, those with these labels, or an amount for each value of a label. */
export type Reach =
  | Amount
  | { readonly where: Readonly<Record<string, string>> }
  | { readonly perLabel: string; readonly count: Amount }

/** What a policy asks of its rollout: which nodes may have the candidate next, beside those that may already. */
export interface Offer {
  /** Rises with each offer of a rollout: a counter that belongs to an older one is told by it. */
  readonly offer: number
  readonly to: Reach
  /** As many that certainly keep what they have, to compare with. */
  readonly control?: Reach
  /** With the names of the nodes it decides which come first. */
  readonly salt: string
  /** Which wave of how many it is, for people. */
  readonly wave: number
  readonly of: number
}

/** The nodes that may have a candidate while the others keep what they run. It only grows. */
export interface Cohort extends Offer {
  /** In the order of their names; null: every node, also one that joins later. */
  readonly members: readonly string[] | null
  readonly controls: readonly string[]
  /** How many nodes the offer is for. */
  readonly wanted: number
  /** How far the members have come; null until the nodes of this offer are chosen. */
  readonly counts: Counts | null
  /** The same of those alone where programs read the group. */
  readonly programs?: Counts
  /** The record in which the last choice was asked for; null once it is known. */
  readonly askedSeq: number | null
}

/** What the choice of nodes came to. */
export type Chosen = Pick<Cohort, 'members' | 'controls' | 'wanted' | 'counts' | 'programs'>

/** Whether a rollout may reach a node: without a cohort it goes to all. */
export function isOffered(cohort: Cohort | undefined, node: string): boolean {
  return cohort === undefined || cohort.members === null || hasName(cohort.members, node)
}

/** True when nodes are missing that a new or returning node could replace. */
export function isShort({ members, counts, wanted }: Cohort): boolean {
  return members !== null && counts !== null && denominatorOf(counts) < wanted
}

/** Names are in order, so that ten thousand of them are searched in fourteen steps. */
function hasName(names: readonly string[], name: string): boolean {
  let low = 0
  let high = names.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((names[middle] ?? '') < name) low = middle + 1
    else high = middle
  }
  return names[low] === name
}
