import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import type { RehearsalLimits } from './rehearsal-limits.ts'
import { type RehearsalIdentity, type RehearsalReport, rehearsedScopeOf } from './rehearsal-report.ts'
import type { PolicyShape, RehearsalSpec } from './rehearsal-spec.ts'
import { injectedFaultText } from './injected-faults.ts'
import type { Tally } from './tally.ts'

interface ReportInput {
  readonly spec: RehearsalSpec
  readonly seeds: readonly number[]
  readonly version: string
  readonly limits: RehearsalLimits
  readonly notes: readonly string[]
}

/** Builds the report for the seeds completed so far. */
export function buildRehearsalReport(tally: Tally, rehearsed: ReportInput): RehearsalReport {
  const { spec, seeds, version, limits, notes } = rehearsed
  const { schema, identity, ...totals } = tally.report(identityOf(spec, seeds, version), limits)
  return { schema, identity, scene: rehearsedScopeOf(spec), notes, wanted: seeds.length, ...totals }
}

/** Identifies a rehearsal by all of its inputs. */
function identityOf(spec: RehearsalSpec, seeds: readonly number[], version: string): RehearsalIdentity {
  const { topology, change, faults, strikes: injectedFaults = [], rejectShare, slowP99Ms } = spec
  return {
    version,
    seeds: [seeds[0] ?? 0, seeds.at(-1) ?? 0],
    nodes: topology.nodes.length,
    groups: topology.groups.length,
    faults,
    ...(injectedFaults.length === 0 ? {} : { strikes: injectedFaults.map(injectedFaultText) }),
    rejectShare,
    slowP99Ms,
    digest: digestOf({ topology, change } as unknown as CborValue),
  }
}

/** Lists the assumptions about what a rehearsal cannot simulate: requests, the calendar and manual promotions. */
export function assumptionNotes({
  topology,
  change,
}: Pick<RehearsalSpec, 'topology' | 'change'>): readonly string[] {
  const policies = [...topology.policies, ...change.policies].flatMap(policyChain)
  const usesCalendar = policies.some(({ uses }) => uses === 'constrained')
  const needsManualPromotion = policies.some(({ with: options }) => options.promote === 'manual')
  const declared = new Set([...topology.policies, ...change.policies].map(({ name }) => name))
  const builtIn = [
    ...[...topology.groups, ...change.groups].map(({ policy }) => policy),
    ...policies.map(one => one.with.then),
  ].flatMap((name): Described[] =>
    typeof name === 'string' && !declared.has(name) ? [{ uses: name, with: {} }] : [],
  )
  const watchesRequests = [...policies, ...builtIn].some(
    ({ uses, with: options }) =>
      (options.watchRequests ?? builtInPolicies.get(uses)?.defaults.watchRequests) === true,
  )
  return [
    ...(watchesRequests ? ['the rehearsal assumes that no request fails'] : []),
    ...(usesCalendar ? ['the rehearsal assumes that the calendar is open'] : []),
    ...(needsManualPromotion ? ['the rehearsal assumes that manual promotions happen immediately'] : []),
  ]
}

type Described = Pick<PolicyShape, 'uses' | 'with'>

/** Returns a policy and the inline policies in its `then` chain. Policies referenced by name have their own shapes. */
function policyChain(policy: Described): readonly Described[] {
  const { then } = policy.with
  const next = typeof then === 'object' ? (then as unknown as Partial<Described>) : undefined
  return next?.uses === undefined
    ? [policy]
    : [policy, ...policyChain({ uses: next.uses, with: next.with ?? {} })]
}
