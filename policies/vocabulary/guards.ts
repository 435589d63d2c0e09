import { appliedOf, type Counts, denominatorOf, failedOf, held } from '../../actors/vocabulary/counts.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { NamedRef } from '../../actors/vocabulary/chart.ts'
import type { PolicyContext, ChecksVerdict } from './context.ts'

/** The guards a policy may name. All decide on the options and on what the policy was told last. */
export const policyGuards = {
  /** Every subscribed node, offline ones too, holds the candidate and nobody rejected it. */
  'every-node-staged': ({ counts }: PolicyContext) => held(counts) - counts.rejected === counts.nodes,
  /** At least one node rejected the candidate. */
  'any-rejected': ({ counts }: PolicyContext) => counts.rejected > 0,
  /** A connected process has the candidate and has not acknowledged it. */
  'any-unacknowledged': ({ counts }: PolicyContext) => (counts.unacknowledged ?? 0) > 0,
  /** Every node that is not offline has applied it. */
  'every-live-node-applied': ({ counts }: PolicyContext) =>
    appliedOf(counts) >= counts.nodes - counts.offline,
  /** Every node that is not offline has applied or rejected it. */
  'every-live-node-answered': ({ counts }: PolicyContext) =>
    appliedOf(counts) + counts.rejected - counts.rejectedOffline >= counts.nodes - counts.offline,
  /** The quorum of options `quorum` and `floor` has applied it. */
  'quorum-applied': (context: PolicyContext) => appliedOf(decidingOf(context)) >= quorumOf(context),
  /** So many rejected it that the quorum cannot be reached any more. */
  'quorum-out-of-reach': (context: PolicyContext) => {
    const counts = decidingOf(context)
    return counts.rejected > 0 && denominatorOf(counts) - counts.rejected < quorumOf(context)
  },
  /** The group has no nodes: nobody is there to ask. */
  'no-nodes': ({ counts }: PolicyContext) => counts.nodes === 0,
  /** All nodes that were offered it have applied it, but for those that failed. */
  'offered-applied': (context: PolicyContext) => context.counts.nodes === 0 || isOfferApplied(context),
  /** As `offered-applied`, and the agents report that each process has been up on it for the whole `bake`. */
  'offered-baked': (context: PolicyContext) =>
    context.counts.nodes === 0 || (isOfferApplied(context) && isOfferBaked(context)),
  /** More nodes than option `failureBudget` allows rejected it. */
  'too-many-failed': (context: PolicyContext) => {
    const offered = offeredOf(context)
    return (
      offered !== undefined &&
      failuresOf(context, offered) > budgetOf(offered, context.options['failureBudget'] ?? 0)
    )
  },
  /** The policy has made as many offers as option `of` lists. */
  'last-wave': ({ options, wave = 0 }: PolicyContext, _: unknown, { of }: { readonly of: string }) => {
    const waves = options[of]
    return !Array.isArray(waves) || wave >= waves.length
  },
  /** The policy has made one offer, and no second. */
  'first-wave': ({ wave }: PolicyContext) => wave === 1,
  /** Nodes have got further since the last `mark-progress`. */
  'made-progress': madeProgress,
  /** @deprecated Use `made-progress`. */
  'heard-news': madeProgress,
  /** The last `check` came to this verdict. */
  'verdict-is': ({ verdict }: PolicyContext, _: unknown, { is }: { readonly is: ChecksVerdict }) =>
    verdict === is,
  /** The calendar was looked at, and a rollout may begin now. */
  'calendar-open': ({ calendar }: PolicyContext) => calendar?.open === true,
  'calendar-closed': ({ calendar }: PolicyContext) => calendar?.open === false,
  /** The rollout is paused for this reason. */
  'paused-for': ({ pauseReason }: PolicyContext, _: unknown, { reason }: { readonly reason: string }) =>
    pauseReason === reason,
  /** Option `name` has the value `is`. */
  'option-is': (
    { options }: PolicyContext,
    _: unknown,
    { name, is }: { readonly name: string; readonly is: CborValue },
  ) => options[name] === is,
  /** Option `name` is there, and is no empty list. */
  'option-given': ({ options }: PolicyContext, _: unknown, { name }: { readonly name: string }) =>
    Object.hasOwn(options, name) && [options[name] ?? []].flat().length > 0,
  and: (context: PolicyContext, event: unknown, { guards }: Operands): boolean =>
    guards.every(guard => guardHolds(guard, context, event)),
  or: (context: PolicyContext, event: unknown, { guards }: Operands): boolean =>
    guards.some(guard => guardHolds(guard, context, event)),
  not: (context: PolicyContext, event: unknown, { guard }: { readonly guard: NamedRef }): boolean =>
    !guardHolds(guard, context, event),
} as const

type Operands = { readonly guards: readonly NamedRef[] }
type Guard = (context: PolicyContext, event: never, params: never) => boolean

/** Evaluates a guard as a checked machine names it. */
export function guardHolds(ref: NamedRef, context: PolicyContext, event: unknown): boolean {
  const { type, params = {} } = typeof ref === 'string' ? { type: ref } : ref
  const guard: Guard = policyGuards[type as keyof typeof policyGuards]
  return guard(context, event as never, params as never)
}

function madeProgress({ counts, heard }: PolicyContext): boolean {
  return heard !== undefined && stepsOf(counts) > heard
}

function quorumOf(context: PolicyContext): number {
  const { quorum = 'majority', floor = 'third' } = context.options
  return neededOf(decidingOf(context), quorum, floor)
}

/**
 * How many must have applied: `quorum` of the denominator (`majority`, a percentage rounded up, or a number), and at
 * least `floor` of all that are subscribed (`third`, rounded up, or a number), but never more than are subscribed.
 */
export function neededOf(counts: Counts, quorum: CborValue, floor: CborValue): number {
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
 * How far those have come that may have the candidate: all nodes, unless the policy offers it to some of them first.
 * Undefined while they are being chosen: until then nothing can be said of them.
 */
function offeredOf({ counts, offered }: PolicyContext): Counts | undefined {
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
function isOfferApplied(context: PolicyContext): boolean {
  const offered = offeredOf(context)
  if (offered === undefined || !hasAnswered(offered)) return false
  const { programs, offeredPrograms = programs, options } = context
  if (programs === undefined) return true
  if ((offeredPrograms?.known ?? 0) > 0 && appliedOf(offeredPrograms ?? offered) === 0) return false
  const budget = options['failureBudget']
  return budget === undefined || failedOf(offered) <= budgetOf(offered, budget)
}

/** All nodes count, because an earlier policy may have offered the candidate to others. */
function isOfferBaked({ counts }: PolicyContext): boolean {
  return (counts.baking ?? 0) === 0
}

/** Nodes that count against the failure budget: those that said no. Before fold version 6 those away did, too. */
function failuresOf({ programs }: PolicyContext, offered: Counts): number {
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

/** What a guard asks of nodes before it lets a rollout go on. */
export interface Need {
  readonly phase: 'staged' | 'applied'
  /** So many nodes must have come so far. */
  readonly nodes: number
  readonly done: number
  /** How many nodes can do it if none that is away returns. */
  readonly able: number
}

/** What a guard of the vocabulary waits for; undefined for one that does not wait for a number of nodes. */
export function needOf(guard: string, context: PolicyContext): Need | undefined {
  const { counts, options } = context
  const live = counts.nodes - counts.offline
  switch (guard) {
    case 'every-node-staged':
      return {
        phase: 'staged',
        nodes: counts.nodes,
        done: held(counts) - counts.rejected,
        able: held(counts) - counts.rejected + live - heldLive(counts),
      }
    case 'every-live-node-applied':
      return { phase: 'applied', nodes: live, done: appliedOf(counts), able: ableOf(counts) }
    case 'quorum-applied': {
      const deciding = decidingOf(context)
      return {
        phase: 'applied',
        nodes: neededOf(deciding, options['quorum'] ?? 'majority', options['floor'] ?? 'third'),
        done: appliedOf(deciding),
        able: ableOf(deciding),
      }
    }
    case 'offered-baked':
    case 'offered-applied': {
      const offered = offeredOf(context)
      if (offered === undefined) return undefined
      // As many as may fail are not waited for.
      const spared = Math.min(failedOf(offered), budgetOf(offered, options['failureBudget'] ?? offered.nodes))
      const nodes = Math.max(1, denominatorOf(offered) - spared)
      return { phase: 'applied', nodes, done: appliedOf(offered), able: nodes }
    }
    default:
      return undefined
  }
}

/** Live nodes that may still apply it, or have. */
function ableOf(counts: Counts): number {
  return counts.nodes - counts.offline - counts.rejected + counts.rejectedOffline - (counts.missing ?? 0)
}

function heldLive(counts: Counts): number {
  const { stagedOffline, activatedOffline, appliedOffline, rejectedOffline } = counts
  return held(counts) - stagedOffline - activatedOffline - appliedOffline - rejectedOffline
}
