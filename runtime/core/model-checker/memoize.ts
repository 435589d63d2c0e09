import type { ActorEvent, Stamp } from '../../../actors/domain/instruction.ts'
import type { StatechartMachine } from '../kernel/machine.ts'
import type { ActorStep, Snapshot } from '../kernel/step.ts'
import type { Interner } from './interner.ts'

/** Caches a pure function by the identity of its two arguments. The cache lives as long as the returned function. */
export function memoize<A, B, Result>(compute: (a: A, b: B) => Result): (a: A, b: B) => Result {
  const results = new Map<A, Map<B, Result>>()
  return (a, b) => {
    let ofA = results.get(a)
    if (ofA === undefined) results.set(a, (ofA = new Map()))
    let result = ofA.get(b)
    if (result === undefined) ofA.set(b, (result = compute(a, b)))
    return result
  }
}

/**
 * Runs each distinct step of a statechart once. Equal snapshots become one instance. Every step has the stamp `at`.
 */
export function memoizeSteps(machine: StatechartMachine, interner: Interner, at: Stamp): StatechartMachine {
  const snapshots = new Map<number, Snapshot>()
  const interned = ({ snapshot, instructions, timers, handled }: ActorStep): ActorStep => {
    const context = interner.intern(snapshot.context)
    const id = interner.idOf([snapshot.value, snapshot.status, context])
    let known = snapshots.get(id)
    if (known === undefined) snapshots.set(id, (known = { ...snapshot, context }))
    return { snapshot: known, instructions, timers, handled }
  }
  const step = memoize((snapshot: Snapshot, event: ActorEvent) => interned(machine.step(snapshot, event, at)))
  return { ...machine, step: (snapshot, event) => step(snapshot, interner.intern(event)) }
}
