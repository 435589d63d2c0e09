import { changesText } from '../vocabulary/engine-plan.ts'
import type { On } from '../vocabulary/chart.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { emit } from '../vocabulary/instruction.ts'
import { type StackContext, type StackEvent, totalOf } from './context.ts'
import { storedText } from '../vocabulary/stored-text.ts'

// The part of the stack's chart that notes what a look has found. A look is a plan of what runs, and is never applied.

type Looked = On<StackEvent, 'LOOKED'>

/** Whether the last apply came to its end, so that the thing was once just as `applied` says. */
export function isSound({ applied, touched, trouble }: StackContext): boolean {
  return (
    applied !== null && touched?.inputs === applied.inputs && (trouble === null || trouble.is === 'drifted')
  )
}

/** Whether no apply has begun since the last one that succeeded, whatever became of the plans. */
function isUntouched({ applied, touched }: StackContext): boolean {
  return applied !== null && touched?.jobs[0] === applied.jobs[0]
}

/** The engine has answered, so an earlier failure to look is over. */
export function answered({
  unlooked,
}: {
  readonly unlooked?: StackContext['unlooked']
}): Partial<StackContext> {
  return unlooked ? { unlooked: null } : {}
}

export const whileIdle = {
  LOOKED: [
    { guard: 'isNoNews', actions: 'noteLook' },
    { guard: 'isSound', actions: ['noteLook', 'announceIdle'] },
  ],
  UNLOOKED: { guard: 'isSound', actions: ['announceUnlooked', 'noteUnlooked'] },
}

export const lookGuards = {
  isSound,
  // The same inputs as last time, and yet there is something to do: somebody changed the thing itself.
  isDrift: (context: StackContext, { plan, at }: On<StackEvent, 'PLANNED'>) =>
    (isSound(context) || ((at.fold ?? 0) >= SINCE.driftOutlastsFailedPlan && isUntouched(context))) &&
    context.order?.to === 'change' &&
    context.order.flags === undefined &&
    context.order.inputs === context.applied?.inputs &&
    totalOf(plan.counts) > 0,
  isNoNews: (context: StackContext, { plan, for: purpose }: Looked) =>
    purpose === 'watch' &&
    isSound(context) &&
    !context.unlooked &&
    plan?.digest === (context.trouble === null ? undefined : context.plan?.digest),
}

export const lookUpdates = {
  noteLook(context: StackContext, { plan, for: purpose, at }: Looked): Partial<StackContext> {
    // The plan that would have put it right is of no use any more.
    const isMoot = purpose !== undefined && context.trouble !== null
    if (plan === null)
      return { ...answered(context), plan: isMoot ? null : context.plan, trouble: null, seenAtMs: at.wallMs }
    const reason = storedText(at).drifted(changesText(plan.changes, totalOf(plan.counts)))
    return {
      ...answered(context),
      ...(purpose && { driftSeenAtMs: at.wallMs }),
      plan,
      trouble: { is: 'drifted', reason, diagnostics: [] },
    }
  },
  noteUnlooked: ({ unlooked }: StackContext, { why, at }: On<StackEvent, 'UNLOOKED'>) => ({
    unlooked: { sinceMs: unlooked?.sinceMs ?? at.wallMs, why },
  }),
}

export const lookInstructions = {
  announceUnlooked: ({ path, job, unlooked }: StackContext, { why }: On<StackEvent, 'UNLOOKED'>) =>
    unlooked ? [] : [emit('deployment.unlooked', { path, job, reason: why })],
}
