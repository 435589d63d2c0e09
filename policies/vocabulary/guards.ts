import { optionNamed } from '../../actors/domain/policy-options.ts'
import {
  appliedOf,
  budgetOf,
  type Counts,
  denominatorOf,
  failedOf,
  countHavingRevision,
  offeredOffline,
} from '../../actors/domain/counts.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { NamedRef } from '../../actors/domain/statechart.ts'
import type { PolicyContext, ChecksVerdict } from './context.ts'

/** The guards available to policies. They depend only on the options and the latest facts. */
export const policyGuards = {
  /** Every subscribed node, including offline nodes, has staged the candidate, and none rejected it. */
  'every-node-staged': ({ counts }: PolicyContext) =>
    countHavingRevision(counts) - counts.rejected === counts.nodes,
  /** At least one node rejected the candidate. */
  'any-rejected': ({ counts }: PolicyContext) => counts.rejected > 0,
  /** A connected process has the candidate and has not acknowledged it. */
  'any-unacknowledged': ({ counts }: PolicyContext) => (counts.unacknowledged ?? 0) > 0,
  /** Every node that is not offline has applied the candidate. */
  'every-live-node-applied': ({ counts }: PolicyContext) =>
    appliedOf(counts) >= counts.nodes - counts.offline,
  /** Every node that is not offline has applied or rejected the candidate. */
  'every-live-node-answered': ({ counts }: PolicyContext) =>
    appliedOf(counts) + counts.rejected - counts.rejectedOffline >= counts.nodes - counts.offline,
  /** Enough nodes for `quorum` and `floor` have applied the candidate. */
  'quorum-applied': (context: PolicyContext) =>
    !(context.isUrgent && isBlocked(context)) && appliedOf(decidingCounts(context)) >= quorumOf(context),
  /** Too many nodes rejected the candidate to reach the quorum. */
  'quorum-out-of-reach': (context: PolicyContext) => {
    const counts = decidingCounts(context)
    if (context.isUrgent && context.trouble === 'fatal') return true
    return counts.rejected > 0 && denominatorOf(counts) - counts.rejected < quorumOf(context)
  },
  'no-nodes': ({ counts }: PolicyContext) => counts.nodes === 0,
  /** Every node that was offered the candidate has applied it or failed, except those that the budget tolerates. */
  'offered-applied': (context: PolicyContext) =>
    (context.losses?.status ?? 'clear') === 'clear' &&
    (context.counts.nodes === 0 || isOfferApplied(context)),
  /** Like `offered-applied`, and agents report that enough processes have been up for the whole `bake`. */
  'offered-baked': (context: PolicyContext) =>
    context.gate === undefined &&
    (context.counts.nodes === 0 || (isOfferApplied(context) && isOfferBaked(context))),
  /** More nodes rejected the candidate than `failureBudget` allows, or one process did on over half of its nodes. */
  'too-many-failed': (context: PolicyContext) => {
    const offered = offeredOf(context)
    return (
      offered !== undefined &&
      (context.trouble === 'fatal' ||
        failuresOf(context, offered) > budgetOf(offered, context.options['failureBudget'] ?? 0))
    )
  },
  /** The list option `of` has no further wave. */
  'last-wave': (context: PolicyContext, _: unknown, { of }: { readonly of: string }) => {
    const { plan, options } = context
    const waves = optionNamed(options, of)
    if (plan !== undefined) return plan !== null && (plan.next !== 'wave' || skipsRemainingWaves(context))
    return !Array.isArray(waves) || (context.wave ?? 0) >= waves.length || skipsRemainingWaves(context)
  },
  /** An online node still needs an offer. After a repeating wave, only the nodes that it will select count. */
  'nodes-remain': ({ plan, offered, counts }: PolicyContext) =>
    plan?.next !== 'none' && counts.nodes - counts.offline > (offered ? offered.nodes - offered.offline : 0),
  /** The current wave has the nodes that the list of waves omits. */
  'rest-wave': ({ plan }: PolicyContext) => plan?.kind === 'rest',
  /** The policy has made exactly one offer, apart from those that it skipped. */
  'first-wave': ({ wave, emptyFirstWaves = 0 }: PolicyContext) => wave === emptyFirstWaves + 1,
  /** The option `skipEmptyWaves` is set, and the last offer added no node. */
  'empty-wave': ({ reach, gate }: PolicyContext) => reach === 'empty' && gate === undefined,
  /** Nodes have made progress since the last `mark-progress`. */
  'made-progress': madeProgress,
  /** Only stored statecharts have this name. */
  'heard-news': madeProgress,
  /** The last `check` returned this verdict. */
  'verdict-is': ({ verdict }: PolicyContext, _: unknown, { is }: { readonly is: ChecksVerdict }) =>
    verdict === is,
  'requests-unclear': ({ requests }: PolicyContext) => requests?.status === 'unclear',
  'requests-suspect': ({ requests }: PolicyContext) => requests?.status === 'suspect',
  /** The last calendar check allows a rollout to start. */
  'calendar-open': ({ calendar }: PolicyContext) => calendar?.open === true,
  'calendar-closed': ({ calendar }: PolicyContext) => calendar?.open === false,
  /** The rollout is paused for this reason. */
  'paused-for': ({ pauseReason }: PolicyContext, _: unknown, { reason }: { readonly reason: string }) =>
    pauseReason === reason,
  /** Option `name` has the value `is`. While no node can test the candidate, `onTimeout` is `pause`. */
  'option-is': (
    { options, losses }: PolicyContext,
    _: unknown,
    { name, is }: { readonly name: string; readonly is: CborValue },
  ) => (name === 'onTimeout' && losses?.status === 'offline' ? 'pause' : optionNamed(options, name)) === is,
  /** Option `name` is set and is not an empty list. */
  'option-given': ({ options }: PolicyContext, _: unknown, { name }: { readonly name: string }) =>
    Object.hasOwn(options, name) && [optionNamed(options, name) ?? []].flat().length > 0,
  and: (context: PolicyContext, event: unknown, { guards }: Operands): boolean =>
    guards.every(guard => guardHolds(guard, context, event)),
  or: (context: PolicyContext, event: unknown, { guards }: Operands): boolean =>
    guards.some(guard => guardHolds(guard, context, event)),
  not: (context: PolicyContext, event: unknown, { guard }: { readonly guard: NamedRef }): boolean =>
    !guardHolds(guard, context, event),
} as const

type Operands = { readonly guards: readonly NamedRef[] }
type Guard = (context: PolicyContext, event: never, params: never) => boolean

/** Evaluates a guard reference from a validated statechart. */
export function guardHolds(ref: NamedRef, context: PolicyContext, event: unknown): boolean {
  const { type, params = {} } = typeof ref === 'string' ? { type: ref } : ref
  const guard: Guard = policyGuards[type as keyof typeof policyGuards]
  return guard(context, event as never, params as never)
}

/** Once every online node has the candidate, the remaining waves are empty. */
function skipsRemainingWaves({ reach, offered, counts }: PolicyContext): boolean {
  if (reach === undefined || !offered) return false
  return offered.nodes - offered.offline >= counts.nodes - counts.offline
}

function madeProgress({ counts, heard: markedSteps }: PolicyContext): boolean {
  return markedSteps !== undefined && progressSteps(counts) > markedSteps
}

/** An urgent change needs no more nodes than can answer. It may have a numeric `failureBudget` of its group's waves. */
function quorumOf(context: PolicyContext): number {
  const { quorum = 'majority', floor = 'third', failureBudget = 0 } = context.options
  const counts = decidingCounts(context)
  const required = requiredNodeCount(counts, quorum, floor)
  if (!context.isUrgent) return required
  const size = Math.max(counts.nodes, context.groupSize ?? 0)
  const isShare = typeof quorum === 'string' && quorum !== 'majority'
  const needed = isShare ? counts.nodes - (size - shareOf(size, quorum)) - Number(failureBudget) : required
  return Math.min(counts.nodes, requiredNodeCount(counts, Math.max(1, needed), floor))
}

/**
 * Returns how many nodes must apply the candidate. This is the larger of:
 * - `quorum` of the denominator: `majority`, a percentage (rounded up) or a number
 * - `floor`: `third` of the subscribed nodes (rounded up) or a number, capped at the subscribed nodes
 */
export function requiredNodeCount(counts: Counts, quorum: CborValue, floor: CborValue): number {
  const denominator = denominatorOf(counts)
  const least = floor === 'third' ? Math.ceil(counts.nodes / 3) : Number(floor)
  return Math.max(shareOf(denominator, quorum), Math.min(least, counts.nodes))
}

function shareOf(total: number, quorum: CborValue): number {
  if (quorum === 'majority') return total === 0 ? 0 : Math.floor(total / 2) + 1
  if (typeof quorum === 'string') return Math.ceil((total * Number.parseInt(quorum, 10)) / 100)
  return Number(quorum)
}

/**
 * Returns the counts of the nodes that may have the candidate: the cohort if there is one, otherwise all nodes.
 * Returns undefined during cohort selection.
 */
function offeredOf({ counts, offered }: PolicyContext): Counts | undefined {
  return offered === undefined ? counts : (offered ?? undefined)
}

/**
 * Returns the counts that decide the quorum: nodes on which processes read the group, and nodes that have not reported
 * yet. If no process reads the group anywhere, all nodes count, based on their agents' reports.
 */
export function decidingCounts({ counts, programs }: Pick<PolicyContext, 'counts' | 'programs'>): Counts {
  return (programs?.known ?? 0) > 0 && programs !== undefined ? programs : counts
}

/**
 * Returns whether every offered node has responded and at least one runs the candidate. Offline nodes that never
 * received it do not count.
 */
export function haveAllResponded(offered: Counts): boolean {
  return appliedOf(offered) > 0 && appliedOf(offered) + failedOf(offered) >= denominatorOf(offered)
}

/**
 * Like `hasAnswered`, but the unavailable nodes must also fit the failure budget. A restarted node, or one with a
 * missing process, has rejected nothing, so the policy waits for it. If the cohort has processes, at least one must
 * run the candidate.
 */
function isOfferApplied(context: PolicyContext): boolean {
  const offered = offeredOf(context)
  if (offered === undefined || isBlocked(context)) return false
  if (!(context.trouble === 'tolerated' ? appliedOf(offered) > 0 : haveAllResponded(offered))) return false
  const { programs, offeredPrograms = programs, options } = context
  if (programs === undefined) return true
  if ((offeredPrograms?.known ?? 0) > 0 && appliedOf(offeredPrograms ?? offered) === 0) return false
  const budget = options['failureBudget']
  return budget === undefined || unavailableOf(context, offered) <= budgetOf(offered, budget)
}

function isBlocked({ trouble }: PolicyContext): boolean {
  return trouble === 'blocking' || trouble === 'fatal'
}

/** Like `failedOf`, but an offline node counts only if the rollout waits for it. */
export function unavailableOf({ losses }: Pick<PolicyContext, 'losses'>, offered: Counts): number {
  return failedOf(offered) + (losses === undefined ? 0 : losses.lost + losses.left - offeredOffline(offered))
}

/** All nodes count, because an earlier policy may have offered the candidate to others. */
function isOfferBaked({ counts }: PolicyContext): boolean {
  return (counts.baking ?? 0) === 0
}

/** Counts rejections against the failure budget. Before fold version 6, offline nodes counted too. */
function failuresOf({ programs }: PolicyContext, offered: Counts): number {
  return programs === undefined ? failedOf(offered) : offered.rejected
}

/**
 * Sums the progress steps of all nodes. Disconnects, reconnects and lost processes do not change the sum, so flapping
 * is not progress.
 */
export function progressSteps({ staged, activated, applied, rejected, missing = 0 }: Counts): number {
  // A node with a missing process has applied the candidate but counts as activated.
  return staged + 2 * activated + 3 * (applied + rejected) + missing
}

/** The node progress that a guard requires before a rollout can advance. */
export interface NodeRequirement {
  readonly phase: 'staged' | 'applied'
  /** The number of nodes that must reach `phase`. */
  readonly nodes: number
  readonly done: number
  /** The number of nodes that can reach `phase` if no offline node reconnects. */
  readonly able: number
}

/** Returns what a guard waits for, or undefined if it does not wait for a number of nodes. */
export function requirementOf(guard: string, context: PolicyContext): NodeRequirement | undefined {
  const { counts, options } = context
  const live = counts.nodes - counts.offline
  switch (guard) {
    case 'every-node-staged':
      return {
        phase: 'staged',
        nodes: counts.nodes,
        done: countHavingRevision(counts) - counts.rejected,
        able: countHavingRevision(counts) - counts.rejected + live - liveNodesReached(counts),
      }
    case 'every-live-node-applied':
      return { phase: 'applied', nodes: live, done: appliedOf(counts), able: capableNodeCount(counts) }
    case 'quorum-applied': {
      const deciding = decidingCounts(context)
      return {
        phase: 'applied',
        nodes: quorumOf(context),
        done: appliedOf(deciding),
        able: capableNodeCount(deciding),
      }
    }
    case 'offered-baked':
    case 'offered-applied': {
      const offered = offeredOf(context)
      if (offered === undefined) return undefined
      // The guard does not wait for failed nodes within the budget.
      const unavailable = unavailableOf(context, offered)
      const tolerated = Math.min(unavailable, budgetOf(offered, options['failureBudget'] ?? offered.nodes))
      const nodes = Math.max(1, denominatorOf(offered) - failedOf(offered) + unavailable - tolerated)
      return { phase: 'applied', nodes, done: appliedOf(offered), able: nodes }
    }
    default:
      return undefined
  }
}

/** Counts live nodes that have applied the candidate or still can. */
function capableNodeCount(counts: Counts): number {
  return counts.nodes - counts.offline - counts.rejected + counts.rejectedOffline - (counts.missing ?? 0)
}

function liveNodesReached(counts: Counts): number {
  const { stagedOffline, activatedOffline, appliedOffline, rejectedOffline } = counts
  return countHavingRevision(counts) - stagedOffline - activatedOffline - appliedOffline - rejectedOffline
}
