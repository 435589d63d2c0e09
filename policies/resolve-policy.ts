import type { PolicyOptions } from '../actors/domain/policy-options.ts'
import type { CborValue } from '../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../actors/domain/canonical/digest.ts'
import { KonorError } from '../actors/domain/errors/konor-error.ts'
import type { ResolvedPolicy } from '../actors/domain/group-plan.ts'
import { isPreset } from '../actors/domain/policy-presets.ts'
import { builtInPolicies } from './built-in.ts'
import { bakeDefaultsOf } from './kit/bake-options.ts'
import { type PolicyMachine, customStatechartName } from './kit/policy-statechart.ts'
import { statechartNameOf, type PolicyDefinition } from './vocabulary/policy-definition.ts'

/** A declared policy: a name for a built-in policy with options, or for a custom statechart. */
export interface DeclaredPolicy {
  readonly name: string
  /** `machine` for a custom statechart. */
  readonly uses: string
  readonly with: PolicyOptions
  readonly machine?: PolicyMachine | undefined
}

/** Finds a policy that the `then` option names, in declared or resolved form. */
export type PolicyLookup = (name: string) => DeclaredPolicy | ResolvedPolicy | undefined

/** Maximum number of chained policies in one rollout. */
export const POLICY_CHAIN_MAX = 8

/** The policy that digests use for a default `then`, so that approvals stay valid. See `agreedAs`. */
const AGREED_THEN = 'eventual'

/**
 * Resolves a policy for a rollout: applies defaults, resolves `then`, and computes a digest of the statechart and
 * options. Returns undefined if `uses` names no built-in policy. The options were validated at declaration. Throws
 * `KONOR_PLAN_POLICY_UNKNOWN` if `then` is unknown or forms a cycle.
 */
export function resolvePolicy(
  declared: DeclaredPolicy,
  named: PolicyLookup = () => undefined,
  before: readonly string[] = [],
): ResolvedPolicy | undefined {
  const { name, machine } = declared
  const builtIn = builtInPolicies.get(declared.uses)
  if (builtIn === undefined && machine === undefined) return undefined
  const chart =
    machine === undefined ? statechartNameOf(builtIn ?? missing(name)) : customStatechartName(machine)
  const options = {
    ...(machine === undefined ? builtIn?.defaults : bakeDefaultsOf(machine)),
    ...declared.with,
  }
  const next = declared.with['then']
  const then =
    next === undefined
      ? resolveDefaultNext(options['then'])
      : resolveNext(declared, next, named, [...before, name])
  const agreed =
    machine === undefined ? digestInputOf(builtIn ?? missing(name), declared.with) : { chart, options }
  const digest = digestOf({ ...agreed, ...(then === undefined ? {} : { then: then.digest }) })
  return { name, chart, options, digest, ...(then === undefined ? {} : { then }) }
}

/**
 * For a run that has no requests: a scenario or an offer upgrade. Turns off `watchRequests`, unless the policy sets it
 * or uses a preset.
 */
export function withoutDefaultWatch(declared: DeclaredPolicy): DeclaredPolicy {
  const isDefault = !isPreset(declared.uses) && builtInPolicies.get(declared.uses)?.defaults.watchRequests
  return isDefault ? { ...declared, with: { watchRequests: false, ...declared.with } } : declared
}

/** Returns a policy whose first wave has every node. It keeps the bake, the calendar and a custom statechart. */
export function inOneWave(policy: ResolvedPolicy): ResolvedPolicy {
  const { chart, options, then } = policy
  const { waves, cohort } =
    [...builtInPolicies.values()].find(one => statechartNameOf(one) === chart)?.defaults ?? {}
  return {
    ...policy,
    options: {
      ...options,
      ...(waves && { waves: ['100%'] }),
      ...(cohort !== undefined && { cohort: '100%' }),
    },
    ...(then && { then: inOneWave(then) }),
  }
}

/** Returns a policy and those that follow it through `then`. */
export function chainOf(policy: ResolvedPolicy): readonly ResolvedPolicy[] {
  return policy.then === undefined ? [policy] : [policy, ...chainOf(policy.then)]
}

/** A default `then` means the built-in policy, even if a Policy has its name. */
function resolveDefaultNext(next: PolicyOptions['then']): ResolvedPolicy | undefined {
  if (typeof next !== 'string') return undefined
  const [resolved, agreed] = [next, AGREED_THEN].map(name => resolvePolicy({ name, uses: name, with: {} }))
  return resolved && agreed && { ...resolved, digest: agreed.digest }
}

function digestInputOf(policy: PolicyDefinition, given: DeclaredPolicy['with']) {
  const { name, defaults, agreedAs } = policy
  const known = Object.entries(defaults).filter(([option]) => agreedAs?.without?.includes(option) !== true)
  return {
    chart: statechartNameOf({ name, version: (agreedAs ?? policy).version }),
    options: {
      ...Object.fromEntries(known),
      ...(defaults.then !== undefined && { then: AGREED_THEN }),
      ...agreedAs?.defaults,
      ...given,
    },
  }
}

/** Returns the policy names that the options reference, so that they can be loaded before resolution. */
export function referencedPolicies(options: DeclaredPolicy['with']): readonly string[] {
  const next = options['then']
  if (typeof next === 'string') return [next]
  const described = next as Pick<DeclaredPolicy, 'with'> | undefined
  return described?.with === undefined ? [] : referencedPolicies(described.with)
}

function resolveNext(
  { name }: DeclaredPolicy,
  next: CborValue,
  named: PolicyLookup,
  before: readonly string[],
): ResolvedPolicy {
  const refuse = (why: string): never => {
    const message = `policy ${name} continues with ${typeof next === 'string' ? next : 'another policy'}, ${why}`
    throw new KonorError('KONOR_PLAN_POLICY_UNKNOWN', message, { details: { policy: name } })
  }
  if (typeof next === 'string' && before.includes(next)) return refuse('which forms a cycle')
  if (before.length >= POLICY_CHAIN_MAX)
    return refuse(`but a chain can have at most ${POLICY_CHAIN_MAX} policies`)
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
