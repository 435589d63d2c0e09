import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { operandsOf, transitionsIn, typeOf } from '../../actors/domain/statechart-parts.ts'
import type { NamedRef, StateConfig } from '../../actors/domain/statechart.ts'
import type { BakeRules } from '../../actors/domain/desired-state.ts'
import { durationMs, isDuration } from '../../actors/domain/duration.ts'

/** The options that agents use to evaluate processes during a bake. */

export const MAX_RESTARTS_DEFAULT = 1
export const MAX_RESTARTS_MAX = 1_000

/** The `bakeTimeout` delay is the sum of these options. It allows for a process restart and one more bake. */
export const BAKE_TIMEOUT_PARTS = ['bake', 'progressTimeout'] as const

export const maxRestarts = {
  type: 'integer',
  minimum: 0,
  maximum: MAX_RESTARTS_MAX,
  description: 'how often one process may crash on the candidate before its node fails',
} as const

/** Returns the rules that agents enforce for these options, or undefined if the policy has no bake. */
export function bakeRulesOf(options: Readonly<Record<string, unknown>>): BakeRules | undefined {
  const { bake, maxRestarts: limit } = options
  if (typeof bake !== 'string' || !isDuration(bake) || typeof limit !== 'number') return undefined
  const isValid = Number.isInteger(limit) && limit >= 0 && limit <= MAX_RESTARTS_MAX
  return isValid ? { bakeMs: durationMs(bake), maxRestarts: limit } : undefined
}

/** Returns the default options of a custom statechart. It gets a crash limit if it uses the `offered-baked` guard. */
export function bakeDefaultsOf(machine: StateConfig): Readonly<Record<string, CborValue>> {
  return waitsForBake(machine) ? { maxRestarts: MAX_RESTARTS_DEFAULT } : {}
}

export function waitsForBake({ always, on = {}, after = {}, states = {} }: StateConfig): boolean {
  const transitions = [always, ...Object.values(on), ...Object.values(after)].flatMap(transitionsIn)
  return (
    transitions.some(({ guard }) => guard !== undefined && usesBakeGuard(guard)) ||
    Object.values(states).some(waitsForBake)
  )
}

function usesBakeGuard(guard: NamedRef): boolean {
  return operandsOf(guard)?.some(usesBakeGuard) ?? typeOf(guard) === 'offered-baked'
}
