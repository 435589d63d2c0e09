import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { operandsOf, transitionsIn, typeOf } from '../../actors/vocabulary/chart-parts.ts'
import type { NamedRef, StateConfig } from '../../actors/vocabulary/chart.ts'
import type { BakeRules } from '../../actors/vocabulary/desire.ts'
import { durationMs, isDuration } from '../../actors/vocabulary/duration.ts'

/** The options by which agents judge processes during a bake. */

export const MAX_RESTARTS_DEFAULT = 1
export const MAX_RESTARTS_MAX = 1_000

/** The delay `bakeTimeout` is the sum of these options: time for a process to return, and for one more bake. */
export const BAKE_TIMEOUT_PARTS = ['bake', 'progressTimeout'] as const

export const maxRestarts = {
  type: 'integer',
  minimum: 0,
  maximum: MAX_RESTARTS_MAX,
  description: 'how often one process may crash on the candidate before its node fails',
} as const

/** What agents enforce for a policy with these options. Undefined when the policy has no bake. */
export function bakeRulesOf(options: Readonly<Record<string, unknown>>): BakeRules | undefined {
  const { bake, maxRestarts: limit } = options
  if (typeof bake !== 'string' || !isDuration(bake) || typeof limit !== 'number') return undefined
  const isValid = Number.isInteger(limit) && limit >= 0 && limit <= MAX_RESTARTS_MAX
  return isValid ? { bakeMs: durationMs(bake), maxRestarts: limit } : undefined
}

/** The default options of a custom machine. It gets a crash limit when it uses the guard `offered-baked`. */
export function bakeDefaultsOf(machine: StateConfig): Readonly<Record<string, CborValue>> {
  return waitsForBake(machine) ? { maxRestarts: MAX_RESTARTS_DEFAULT } : {}
}

export function waitsForBake({ always, on = {}, after = {}, states = {} }: StateConfig): boolean {
  const transitions = [always, ...Object.values(on), ...Object.values(after)].flatMap(transitionsIn)
  return (
    transitions.some(({ guard }) => guard !== undefined && namesBake(guard)) ||
    Object.values(states).some(waitsForBake)
  )
}

function namesBake(guard: NamedRef): boolean {
  return operandsOf(guard)?.some(namesBake) ?? typeOf(guard) === 'offered-baked'
}
