import type { Order, StackContext } from '../../../actors/stack/context.ts'
import { isSound } from '../../../actors/stack/looks.ts'
import type { OfferSpec } from '../../../actors/stack/offer.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { durationMs } from '../../../actors/vocabulary/duration.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { declaredDocument } from '../../core/leader/documents-to-changes.ts'

// When a deployment is looked at for drift. It follows from the state alone, so every leader has the same timetable.

export const LOOK_EVERY_DEFAULT = '1d'

/** A digest for each deployment at each reading of the timetable would be most of its cost. */
const phases = new WeakMap<Order, number>()

/** As the newest version of its offer says, whichever version made it. Undefined: never. */
export function lookEveryMs(view: StateView, offer: string): number | undefined {
  const spec = declaredDocument(view, 'offer', offer)?.spec as OfferSpec | undefined
  const every = spec?.lookEvery ?? LOOK_EVERY_DEFAULT
  return every === 'never' ? undefined : durationMs(every)
}

/** The order that a look plans again. Null while something is ordered, and where no apply has come to its end. */
export function orderToLookAt(stack: StackContext): Order | null {
  return stack.order === null && stack.doubts.length === 0 && isSound(stack) ? stack.applied : null
}

/** When an engine last said how it stands, as ordered or not. */
export function lookedAtMs({ seenAtMs, driftSeenAtMs }: StackContext): number {
  return Math.max(seenAtMs ?? 0, driftSeenAtMs ?? 0)
}

/**
 * Each path has its own moment in the period, so deployments that were made together are not looked at together.
 * This is the first such moment after the last look; undefined where no look is planned.
 */
export function nextLookAtMs(
  view: StateView,
  stack: StackContext,
  everyMs = lookEveryMs(view, stack.declared.spec.uses),
): number | undefined {
  const order = orderToLookAt(stack)
  if (order === null || everyMs === undefined) return undefined
  const phase = phases.get(order) ?? Number.parseInt(digestOf(stack.path).slice(0, 8), 16) / 2 ** 32
  phases.set(order, phase)
  const offsetMs = Math.floor(phase * everyMs)
  return (Math.floor((lookedAtMs(stack) - offsetMs) / everyMs) + 1) * everyMs + offsetMs
}

/** Why the looks at it fail; undefined where they do not, or where none is planned. */
export function failedLook(
  view: StateView,
  stack: StackContext,
): NonNullable<StackContext['unlooked']> | undefined {
  return stack.unlooked && nextLookAtMs(view, stack) !== undefined ? stack.unlooked : undefined
}
