import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { operandsOf, transitionsIn, typeOf } from '../../../actors/vocabulary/chart-parts.ts'
import type { NamedRef, StateConfig } from '../../../actors/vocabulary/chart.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import { needOf } from '../../../policies/vocabulary/guards.ts'
import { type ActorRecord, contextOf, isDone, valueOf } from '../kernel/actor-record.ts'

/** Whether a policy goes on only when somebody says so: it is paused, or waits for its promotion. */
export function awaitsPerson(run: ActorRecord<'policy-run'>): boolean {
  return !isDone(run) && (takes(activeStates(run), 'RESUME') || awaitsPromotion(run))
}

/** Whether a policy can be promoted, and waits for no deadline, no answer that it asked for and no node. */
export function awaitsPromotion(run: ActorRecord<'policy-run'>): boolean {
  if (isDone(run) || Object.keys(run.deadlines).length > 0) return false
  const states = activeStates(run)
  const context = contextOf(run)
  const isAsking = context.calendar === null || context.verdict === null
  return takes(states, 'PROMOTE') && !isAsking && !awaitsNodes(states, context)
}

function takes(states: readonly StateConfig[], control: string): boolean {
  return states.some(({ on = {} }) => Object.hasOwn(on, control))
}

/** The states that an actor is in, the innermost first. */
export function activeStates(record: ActorRecord): readonly StateConfig[] {
  const states: StateConfig[] = []
  let around: StateConfig = record.machine.chart.config
  for (const name of namesOf(valueOf(record))) {
    const state = around.states?.[name]
    if (state === undefined) break
    states.unshift(state)
    around = state
  }
  return states
}

/** `{ baking: 'watching' }` → `baking`, `watching`. */
function namesOf(value: CborValue | undefined): readonly string[] {
  if (typeof value === 'string') return [value]
  const [entry] = Object.entries((value ?? {}) as Readonly<Record<string, CborValue>>)
  return entry === undefined ? [] : [entry[0], ...namesOf(entry[1])]
}

/** The guards that let a policy go on by itself, by name. */
export function guardsOf({ always }: StateConfig): readonly string[] {
  return transitionsIn(always).flatMap(({ guard }) => (guard === undefined ? [] : awaitedIn(guard)))
}

/** A policy does not wait for a guard that stands behind `not`. */
function awaitedIn(guard: NamedRef): readonly string[] {
  return typeOf(guard) === 'not' ? [] : (operandsOf(guard)?.flatMap(awaitedIn) ?? [typeOf(guard)])
}

function awaitsNodes(states: readonly StateConfig[], context: PolicyContext): boolean {
  const needs = states.flatMap(guardsOf).map(guard => needOf(guard, context))
  return needs.some(need => need !== undefined && need.done < need.nodes)
}
