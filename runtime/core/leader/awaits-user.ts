import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { operandsOf, transitionsIn, typeOf } from '../../../actors/domain/statechart-parts.ts'
import type { NamedRef, StateConfig } from '../../../actors/domain/statechart.ts'
import { isStopped } from '../../../policies/kit/loss-gate.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import { requirementOf } from '../../../policies/vocabulary/guards.ts'
import { type ActorRecord, contextOf, isDone, stateValueOf } from '../kernel/actor-record.ts'

/** Returns whether a policy needs a user to continue, because it is paused, awaits promotion or lost nodes. */
export function awaitsUser(run: ActorRecord<'policy-run'>): boolean {
  return !isDone(run) && (accepts(activeStates(run), 'RESUME') || awaitsPromotion(run) || awaitsRefill(run))
}

/** Returns whether a policy waits for the places of its wave, and no timeout will end that wait. */
export function awaitsRefill(run: ActorRecord<'policy-run'>): boolean {
  const { gate, losses } = contextOf(run)
  const isWaiting = isStopped(losses) || gate?.facts !== undefined || (gate?.deferred.length ?? 0) > 0
  return isWaiting && Object.keys(run.deadlines).length === 0
}

/** Returns whether a policy accepts promotion and is not waiting for a timer, an effect result or nodes. */
export function awaitsPromotion(run: ActorRecord<'policy-run'>): boolean {
  if (isDone(run) || Object.keys(run.deadlines).length > 0 || awaitsRefill(run)) return false
  const states = activeStates(run)
  const context = contextOf(run)
  const isAsking = context.calendar === null || context.verdict === null
  return accepts(states, 'PROMOTE') && !isAsking && !awaitsNodes(states, context)
}

export function accepts(states: readonly StateConfig[], control: string): boolean {
  return states.some(({ on = {} }) => Object.hasOwn(on, control))
}

/** Returns an actor's active states, innermost first. */
export function activeStates(record: ActorRecord): readonly StateConfig[] {
  const states: StateConfig[] = []
  let parent: StateConfig = record.machine.chart.config
  for (const name of activeStateNames(stateValueOf(record))) {
    const state = parent.states?.[name]
    if (state === undefined) break
    states.unshift(state)
    parent = state
  }
  return states
}

/** `{ baking: 'watching' }` → `baking`, `watching`. */
export function activeStateNames(value: CborValue | undefined): readonly string[] {
  if (typeof value === 'string') return [value]
  const [entry] = Object.entries((value ?? {}) as Readonly<Record<string, CborValue>>)
  return entry === undefined ? [] : [entry[0], ...activeStateNames(entry[1])]
}

/** Returns the names of the guards on a state's eventless transitions. */
export function guardsOf({ always }: StateConfig): readonly string[] {
  return transitionsIn(always).flatMap(({ guard }) => (guard === undefined ? [] : awaitedGuards(guard)))
}

/** A policy does not wait for a negated guard. */
function awaitedGuards(guard: NamedRef): readonly string[] {
  return typeOf(guard) === 'not' ? [] : (operandsOf(guard)?.flatMap(awaitedGuards) ?? [typeOf(guard)])
}

function awaitsNodes(states: readonly StateConfig[], context: PolicyContext): boolean {
  const needs = states.flatMap(guardsOf).map(guard => requirementOf(guard, context))
  return needs.some(need => need !== undefined && need.done < need.nodes)
}
