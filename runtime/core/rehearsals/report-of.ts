import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import type { RehearsalLimits } from './rehearsal-limits.ts'
import { type RehearsalIdentity, type RehearsalReport, sceneOf } from './rehearsal-report.ts'
import type { PolicyShape, RehearsalSpec } from './rehearsal-spec.ts'
import { strikeText } from './strike.ts'
import type { Tally } from './tally.ts'

interface Rehearsed {
  readonly spec: RehearsalSpec
  readonly seeds: readonly number[]
  readonly version: string
  readonly limits: RehearsalLimits
  readonly notes: readonly string[]
}

/** The report of what was played so far. */
export function reportOf(tally: Tally, rehearsed: Rehearsed): RehearsalReport {
  const { spec, seeds, version, limits, notes } = rehearsed
  const { schema, identity, ...told } = tally.report(identityOf(spec, seeds, version), limits)
  return { schema, identity, scene: sceneOf(spec), notes, wanted: seeds.length, ...told }
}

/** Names a rehearsal by all that it depends on. */
function identityOf(spec: RehearsalSpec, seeds: readonly number[], version: string): RehearsalIdentity {
  const { topology, change, faults, strikes = [], rejectShare, slowP99Ms } = spec
  return {
    version,
    seeds: [seeds[0] ?? 0, seeds.at(-1) ?? 0],
    nodes: topology.nodes.length,
    groups: topology.groups.length,
    faults,
    ...(strikes.length === 0 ? {} : { strikes: strikes.map(strikeText) }),
    rejectShare,
    slowP99Ms,
    digest: digestOf({ topology, change } as unknown as CborValue),
  }
}

/** What a rehearsal takes to be well, for it cannot play it: the calendar, and the people that policies wait for. */
export function takenAsGiven({
  topology,
  change,
}: Pick<RehearsalSpec, 'topology' | 'change'>): readonly string[] {
  const policies = [...topology.policies, ...change.policies].flatMap(inTurn)
  const asksCalendar = policies.some(({ uses }) => uses === 'constrained')
  const asksPeople = policies.some(({ with: options }) => options['promote'] === 'manual')
  return [
    ...(asksCalendar ? ['the rehearsal assumes that the calendar is open'] : []),
    ...(asksPeople ? ['the rehearsal assumes that manual promotions happen immediately'] : []),
  ]
}

type Described = Pick<PolicyShape, 'uses' | 'with'>

/** A policy and those that it describes in its `then`; those that it names are shapes of their own. */
export function inTurn(policy: Described): readonly Described[] {
  const { then } = policy.with
  const next = typeof then === 'object' ? (then as unknown as Partial<Described>) : undefined
  return next?.uses === undefined ? [policy] : [policy, ...inTurn({ uses: next.uses, with: next.with ?? {} })]
}
