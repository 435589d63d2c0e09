import type { DeploymentOperation, DeploymentContext } from '../../../actors/deployment/context.ts'
import { isFullyApplied } from '../../../actors/deployment/drift-checks.ts'
import type { OfferSpec } from '../../../actors/deployment/offer.ts'
import { digestOf } from '../../../actors/domain/canonical/digest.ts'
import { durationMs } from '../../../actors/domain/duration.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { declaredDocument } from '../../core/leader/state-queries.ts'

// The drift check schedule. It derives only from the state, so every leader computes the same schedule.

const DRIFT_CHECK_INTERVAL_DEFAULT = '1d'

/** Caches each deployment's phase. Hashing the path on every read would dominate the cost. */
const phases = new WeakMap<DeploymentOperation, number>()

/**
 * Returns the drift check interval from the offer's newest version, regardless of the deployed version. Undefined
 * means never.
 */
export function driftCheckIntervalMs(view: StateView, offer: string): number | undefined {
  const spec = declaredDocument(view, 'offer', offer)?.spec as OfferSpec | undefined
  const every = spec?.lookEvery ?? DRIFT_CHECK_INTERVAL_DEFAULT
  return every === 'never' ? undefined : durationMs(every)
}

/**
 * Returns the operation that a drift check replans. Null during an operation, or if the last apply did not complete.
 */
export function orderForDriftCheck(stack: DeploymentContext): DeploymentOperation | null {
  return stack.order === null && stack.doubts.length === 0 && isFullyApplied(stack) ? stack.applied : null
}

/** Returns when an engine last reported the deployment's status, with or without drift. */
export function lastDriftCheckAtMs({ seenAtMs, driftSeenAtMs }: DeploymentContext): number {
  return Math.max(seenAtMs ?? 0, driftSeenAtMs ?? 0)
}

/**
 * Returns the time of the next drift check, or undefined if none is scheduled. Each path has a fixed offset in the
 * interval, so deployments that were created together are not checked together.
 */
export function nextDriftCheckAtMs(
  view: StateView,
  stack: DeploymentContext,
  everyMs = driftCheckIntervalMs(view, stack.declared.spec.uses),
): number | undefined {
  const order = orderForDriftCheck(stack)
  if (order === null || everyMs === undefined) return undefined
  const phase = phases.get(order) ?? Number.parseInt(digestOf(stack.path).slice(0, 8), 16) / 2 ** 32
  phases.set(order, phase)
  const offsetMs = Math.floor(phase * everyMs)
  return (Math.floor((lastDriftCheckAtMs(stack) - offsetMs) / everyMs) + 1) * everyMs + offsetMs
}

/** Returns why drift checks fail. Undefined if they succeed or none is scheduled. */
export function driftCheckFailure(
  view: StateView,
  stack: DeploymentContext,
): NonNullable<DeploymentContext['unlooked']> | undefined {
  return stack.unlooked && nextDriftCheckAtMs(view, stack) !== undefined ? stack.unlooked : undefined
}
