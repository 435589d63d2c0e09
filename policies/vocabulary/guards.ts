import { appliedOf, denominatorOf, held } from '../../actors/vocabulary/counts.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { NamedRef } from '../../actors/vocabulary/chart.ts'
import type { PolicyContext, Verdict } from './context.ts'
import { budgetOf, decidingOf, failuresOf, isOfferApplied, offeredOf, stepsOf } from './offered.ts'
import { neededOf } from './quorum.ts'

/** The guards a policy may name. All decide on the options and on what the policy was told last. */
export const policyGuards = {
  /** Every subscribed node, offline ones too, holds the candidate and nobody rejected it. */
  'every-node-staged': ({ counts }: PolicyContext) => held(counts) - counts.rejected === counts.nodes,
  /** At least one node rejected the candidate. */
  'any-rejected': ({ counts }: PolicyContext) => counts.rejected > 0,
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
  /** Nodes have got further since the last `listen`. */
  'heard-news': ({ counts, heard }: PolicyContext) => heard !== undefined && stepsOf(counts) > heard,
  /** The last `check` came to this verdict. */
  'verdict-is': ({ verdict }: PolicyContext, _: unknown, { is }: { readonly is: Verdict }) => verdict === is,
  /** The calendar was looked at, and a rollout may begin now. */
  'calendar-open': ({ calendar }: PolicyContext) => calendar?.open === true,
  'calendar-closed': ({ calendar }: PolicyContext) => calendar?.open === false,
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
function guardHolds(ref: NamedRef, context: PolicyContext, event: unknown): boolean {
  const { type, params = {} } = typeof ref === 'string' ? { type: ref } : ref
  const guard: Guard = policyGuards[type as keyof typeof policyGuards]
  return guard(context, event as never, params as never)
}

function quorumOf(context: PolicyContext): number {
  const { quorum = 'majority', floor = 'third' } = context.options
  return neededOf(decidingOf(context), quorum, floor)
}
