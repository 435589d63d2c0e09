import { changesText } from '../domain/engine-plan.ts'
import type { On } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { emit } from '../domain/instruction.ts'
import { type DeploymentContext, type DeploymentEvent, totalChanges } from './context.ts'
import { storedText } from '../domain/stored-text.ts'

// The part of the `stack` statechart that records drift check results. A drift check is a plan that is never applied.

type DriftCheckEvent = On<DeploymentEvent, 'LOOKED'>

/** Returns whether the last apply completed, so that the resources once matched `applied`. */
export function isFullyApplied({ applied, touched, trouble }: DeploymentContext): boolean {
  return (
    applied !== null && touched?.inputs === applied.inputs && (trouble === null || trouble.is === 'drifted')
  )
}

/** Returns whether no apply has started since the last successful one, regardless of plan results. */
function isUntouched({ applied, touched }: DeploymentContext): boolean {
  return applied !== null && touched?.jobs[0] === applied.jobs[0]
}

/** Clears an earlier drift check failure, because the engine has responded. */
export function clearDriftCheckFailure({
  unlooked,
}: {
  readonly unlooked?: DeploymentContext['unlooked']
}): Partial<DeploymentContext> {
  return unlooked ? { unlooked: null } : {}
}

export const whileIdle = {
  LOOKED: [
    { guard: 'isDriftUnchanged', actions: 'recordDriftCheck' },
    { guard: 'isFullyApplied', actions: ['recordDriftCheck', 'announceIdle'] },
  ],
  UNLOOKED: { guard: 'isFullyApplied', actions: ['announceDriftCheckFailure', 'recordDriftCheckFailure'] },
} as const

export const driftCheckGuards = {
  isFullyApplied,
  // The inputs are unchanged but the plan has changes, so the resources were modified externally.
  isDrift: (context: DeploymentContext, { plan, at }: On<DeploymentEvent, 'PLANNED'>) =>
    (isFullyApplied(context) || (at.fold >= SINCE.driftOutlastsFailedPlan && isUntouched(context))) &&
    context.order?.to === 'change' &&
    context.order.flags === undefined &&
    context.order.inputs === context.applied?.inputs &&
    totalChanges(plan.counts) > 0,
  isDriftUnchanged: (context: DeploymentContext, { plan, for: purpose }: DriftCheckEvent) =>
    purpose === 'watch' &&
    isFullyApplied(context) &&
    !context.unlooked &&
    plan?.digest === (context.trouble === null ? undefined : context.plan?.digest),
}

export const driftCheckUpdates = {
  recordDriftCheck(
    context: DeploymentContext,
    { plan, for: purpose, at }: DriftCheckEvent,
  ): Partial<DeploymentContext> {
    // The repair plan is obsolete once the drift is gone.
    const isObsolete = purpose !== undefined && context.trouble !== null
    if (plan === null)
      return {
        ...clearDriftCheckFailure(context),
        plan: isObsolete ? null : context.plan,
        trouble: null,
        seenAtMs: at.wallMs,
      }
    const reason = storedText(at).drifted(changesText(plan.changes, totalChanges(plan.counts)))
    return {
      ...clearDriftCheckFailure(context),
      ...(purpose && { driftSeenAtMs: at.wallMs }),
      plan,
      trouble: { is: 'drifted', reason, diagnostics: [] },
    }
  },
  recordDriftCheckFailure: (
    { unlooked }: DeploymentContext,
    { why, at }: On<DeploymentEvent, 'UNLOOKED'>,
  ) => ({
    unlooked: { sinceMs: unlooked?.sinceMs ?? at.wallMs, why },
  }),
}

export const driftCheckInstructions = {
  announceDriftCheckFailure: (
    { path, job, unlooked }: DeploymentContext,
    { why }: On<DeploymentEvent, 'UNLOOKED'>,
  ) => (unlooked ? [] : [emit('deployment.unlooked', { path, job, reason: why })]),
}
