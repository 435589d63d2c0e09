import { appliedOf, type Counts, denominatorOf, failedOf } from '../../actors/vocabulary/counts.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { PolicyContext } from './context.ts'

/**
 * How far those have come that may have the candidate: all nodes, unless the policy offers it to some of them first.
 * Undefined while they are being chosen: until then nothing can be said of them.
 */
export function offeredOf({ counts, offered }: PolicyContext): Counts | undefined {
  return offered === undefined ? counts : (offered ?? undefined)
}

/** How many nodes may fail before a rollout goes back: a number, or a share of those that were offered it. */
export function budgetOf(offered: Counts, budget: CborValue): number {
  if (typeof budget !== 'string') return Number(budget)
  return Math.floor((offered.nodes * Number.parseInt(budget, 10)) / 100)
}

/**
 * The nodes that decide when enough have applied it: those where programs read the group, and those that have not told
 * yet. Where no program reads it anywhere, the agents' word is all there is, and every node decides.
 */
export function decidingOf({ counts, programs }: Pick<PolicyContext, 'counts' | 'programs'>): Counts {
  return (programs?.known ?? 0) > 0 && programs !== undefined ? programs : counts
}

/**
 * Every node that was offered the candidate has answered, and one runs it. Nodes that are away and never had it do not
 * count.
 */
export function hasAnswered(offered: Counts): boolean {
  return appliedOf(offered) > 0 && appliedOf(offered) + failedOf(offered) >= denominatorOf(offered)
}

/**
 * The same, and no more nodes are away than may fail: a node that was restarted, or whose program is gone, has refused
 * nothing, and is waited for. Where the candidate went to programs, one of them runs it.
 */
export function isOfferApplied(context: PolicyContext): boolean {
  const offered = offeredOf(context)
  if (offered === undefined || !hasAnswered(offered)) return false
  const { programs, offeredPrograms = programs, options } = context
  if (programs === undefined) return true
  if ((offeredPrograms?.known ?? 0) > 0 && appliedOf(offeredPrograms ?? offered) === 0) return false
  const budget = options['failureBudget']
  return budget === undefined || failedOf(offered) <= budgetOf(offered, budget)
}

/** Nodes that count against the failure budget: those that said no. Before fold version 6 those away did, too. */
export function failuresOf({ programs }: PolicyContext, offered: Counts): number {
  return programs === undefined ? failedOf(offered) : offered.rejected
}

/**
 * The steps that all nodes have made with the candidate, added up. Going offline, or losing a program, takes no step
 * back and coming back makes none: nodes that flap are no news.
 */
export function stepsOf({ staged, activated, applied, rejected, missing = 0 }: Counts): number {
  // A node whose program is missing has applied it, and is counted as activated meanwhile.
  return staged + 2 * activated + 3 * (applied + rejected) + missing
}
