import type { CborValue } from '../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../actors/vocabulary/errors/konor-error.ts'
import type { ResolvedPolicy } from '../actors/vocabulary/group-plan.ts'
import { builtInPolicies } from './built-in.ts'
import { bakeDefaultsOf } from './kit/bake-options.ts'
import { type PolicyMachine, ownChartName } from './kit/policy-chart.ts'
import { chartNameOf, type PolicyDefinition } from './vocabulary/policy-definition.ts'

/** A declared policy: a name for a built-in one with options, or for a machine of the author's own. */
export interface DeclaredPolicy {
  readonly name: string
  /** `machine` where it brings its own. */
  readonly uses: string
  readonly with: Readonly<Record<string, CborValue>>
  readonly machine?: PolicyMachine | undefined
}

/** Other policies, which option `then` may name: as they were declared, or resolved already. */
export type PolicyNamed = (name: string) => DeclaredPolicy | ResolvedPolicy | undefined

/** Policies that may follow one another in one rollout. */
export const POLICIES_IN_A_ROW_MAX = 8

/**
 * A policy as a rollout uses it: every option filled in, with a digest over chart and options, and the policy that
 * follows it. Undefined when `uses` names no built-in policy. The options were checked against the policy's schema when
 * they were declared. Throws `KONOR_PLAN_POLICY_UNKNOWN` for a `then` that does not exist or leads back.
 */
export function resolvePolicy(
  declared: DeclaredPolicy,
  named: PolicyNamed = () => undefined,
  before: readonly string[] = [],
): ResolvedPolicy | undefined {
  const { name, machine } = declared
  const builtIn = builtInPolicies.get(declared.uses)
  if (builtIn === undefined && machine === undefined) return undefined
  const chart = machine === undefined ? chartNameOf(builtIn ?? missing(name)) : ownChartName(machine)
  const options = {
    ...(machine === undefined ? builtIn?.defaults : bakeDefaultsOf(machine)),
    ...declared.with,
  }
  const next = options['then']
  const then = next === undefined ? undefined : following(declared, next, named, [...before, name])
  const agreed =
    machine === undefined ? agreedOf(builtIn ?? missing(name), declared.with) : { chart, options }
  const digest = digestOf({ ...agreed, ...(then === undefined ? {} : { then: then.digest }) })
  return { name, chart, options, digest, ...(then === undefined ? {} : { then }) }
}

function agreedOf(policy: PolicyDefinition, given: DeclaredPolicy['with']) {
  const { name, defaults, agreedAs } = policy
  const known = Object.entries(defaults).filter(([option]) => agreedAs?.without?.includes(option) !== true)
  return {
    chart: chartNameOf({ name, version: (agreedAs ?? policy).version }),
    options: { ...Object.fromEntries(known), ...agreedAs?.defaults, ...given },
  }
}

/** The policies that options name, to be looked up before they are resolved. */
export function namedBy(options: DeclaredPolicy['with']): readonly string[] {
  const next = options['then']
  if (typeof next === 'string') return [next]
  const described = next as Pick<DeclaredPolicy, 'with'> | undefined
  return described?.with === undefined ? [] : namedBy(described.with)
}

function following(
  { name }: DeclaredPolicy,
  next: CborValue,
  named: PolicyNamed,
  before: readonly string[],
): ResolvedPolicy {
  const refuse = (why: string): never => {
    const message = `policy ${name} continues with ${typeof next === 'string' ? next : 'another policy'}, ${why}`
    throw new KonorError('KONOR_PLAN_POLICY_UNKNOWN', message, { details: { policy: name } })
  }
  if (typeof next === 'string' && before.includes(next)) return refuse('which forms a cycle')
  if (before.length >= POLICIES_IN_A_ROW_MAX)
    return refuse(`but a chain can have at most ${POLICIES_IN_A_ROW_MAX} policies`)
  const found =
    typeof next === 'string'
      ? (named(next) ?? { name: next, uses: next, with: {} })
      : { with: {}, ...(next as unknown as Pick<DeclaredPolicy, 'uses'>), name: `${name}, then` }
  const resolved = 'chart' in found ? found : resolvePolicy(found, named, before)
  return resolved ?? refuse('which does not exist')
}

function missing(name: string): never {
  throw new TypeError(`${name} has neither a built-in policy nor a machine`)
}
