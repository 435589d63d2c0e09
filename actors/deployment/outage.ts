// The part of the `stack` statechart that keeps an operation open while its Git host is down. An outage is no evidence
// against an offer's version, and it must not strand files that are already merged.

import type { Delivery } from '../domain/delivery.ts'
import { diagnosticText } from '../domain/engine-plan.ts'
import type { On } from '../domain/statechart.ts'
import type { DeploymentContext, DeploymentEvent } from './context.ts'

/** Returns whether the operation waits for an outage to end. Any other operation fails, so that its user notices. */
export function outlastsOutage({ order, delivery }: DeploymentContext): boolean {
  return order?.isUpgrade === true || (order?.to !== 'push' && delivery?.proposal !== undefined)
}

export function recordOutage(
  { outage }: DeploymentContext,
  { diagnostics, at }: On<DeploymentEvent, 'POSTPONED'>,
): Partial<DeploymentContext> {
  return {
    outage: {
      why: diagnostics.slice(0, 3).map(diagnosticText).join('; '),
      failures: (outage?.failures ?? 0) + 1,
      sinceMs: outage?.sinceMs ?? at.wallMs,
      failedAtMs: at.wallMs,
    },
  }
}

/** Returns whether a running apply has reached the host again: it has a new commit, or Argo CD can compare it. */
export function showsProgress({ delivery }: DeploymentContext, { commit, argocd }: Delivery): boolean {
  return commit !== delivery?.commit || (argocd !== undefined && argocd.sync !== 'Unknown')
}

/** Adds no field to a deployment that never met an outage, so that older records fold to the same state. */
export function clearOutage({ outage }: Pick<DeploymentContext, 'outage'>): Partial<DeploymentContext> {
  return outage ? { outage: null } : {}
}
