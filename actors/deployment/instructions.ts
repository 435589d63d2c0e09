// What a deployment reports to its jobs, its upgrade and the event stream.

import { documentAddress } from '../domain/address.ts'
import { jobAddress, upgradeStepAddress } from '../domain/addresses.ts'
import type { On } from '../domain/statechart.ts'
import { isOnlyCommitted } from '../domain/delivery.ts'
import { diagnosticText } from '../domain/engine-plan.ts'
import { emit, type Instruction, send } from '../domain/instruction.ts'
import type { DeploymentOperation, DeploymentContext, DeploymentEvent } from './context.ts'
import type { OutputNames } from '../domain/output-type.ts'

type Context = DeploymentContext
type Event<Type extends DeploymentEvent['type']> = On<DeploymentEvent, Type>

export const deploymentInstructions = {
  reportCurrentSuperseded: ({ path, order, next }: Context) =>
    next === null ? [] : reportSuperseded(path, order, next),
  reportNextSuperseded: ({ path, next }: Context, { order }: Event<'ORDER'>) =>
    reportSuperseded(path, next, order),
  reportAborted: ({ path, order }: Context, { by }: Event<'ABORT'>) =>
    reportOutcome(path, order, 'cancelled', `aborted by ${by}`),
  reportNextAborted: ({ path, next }: Context, { by, job }: Event<'ABORT'>) =>
    belongsToJob(next, job) ? reportOutcome(path, next, 'cancelled', `aborted by ${by}`) : [],
  reportProblem: (context: Context) =>
    reportOutcome(
      context.path,
      context.order,
      isAborted(context) ? 'cancelled' : 'failed',
      context.trouble?.reason ?? null,
      { isConflict: context.trouble?.is === 'conflict' },
    ),
  reportPushFailed: ({ path, order }: Context, { diagnostics }: Event<'FAILED'>) =>
    reportOutcome(
      path,
      order,
      'failed',
      `the state was not replaced: ${diagnostics.slice(0, 3).map(diagnosticText).join('; ')}`,
    ),
  reportSucceeded: ({ path, order }: Context, { outputs }: Partial<Event<'DONE'>>) =>
    reportOutcome(path, order, 'succeeded', null, { rollout: outputs?.job ?? null }),
  deleteDocument: ({ path, order, job }: Context): readonly Instruction[] => [
    send(documentAddress('deployment', path), { type: 'DELETE', by: order?.by ?? 'system', job }),
    { do: 'stop', address: upgradeStepAddress(path) },
  ],
  announceIdle: (context: Context) => announce(context, context.trouble?.is ?? healthyStatus(context)),
  announcePlanning: (context: Context) => announce(context, 'planning'),
  announcePaused: (context: Context) => announce(context, 'paused'),
  announceApplying: (context: Context) => announce(context, 'applying'),
  announceMerging: (context: Context) => announce(context, 'merging'),
  announceUnknown: (context: Context) => announce(context, 'unknown'),
}

/** Returns the status of a deployment that matches its desired state. */
export function healthyStatus({ applied }: Context): 'ready' | 'committed' {
  return isOnlyCommitted(applied?.options?.deliver) ? 'committed' : 'ready'
}

export function isAborted({ task }: Context): boolean {
  return task !== null && task.abortedBy !== null
}

export function belongsToJob(order: DeploymentOperation | null, job: string | undefined): boolean {
  return order !== null && (job === undefined || order.jobs.includes(job))
}

function reportSuperseded(
  path: string,
  order: DeploymentOperation | null,
  { jobs: [job] }: DeploymentOperation,
): readonly Instruction[] {
  return reportOutcome(path, order, 'cancelled', `superseded by job ${job}`)
}

function reportOutcome(
  path: string,
  order: DeploymentOperation | null,
  outcome: 'succeeded' | 'failed' | 'cancelled',
  reason: string | null,
  { rollout = null, isConflict = false }: { rollout?: string | null; isConflict?: boolean } = {},
): readonly Instruction[] {
  const { jobs = [], isUpgrade = false } = order ?? {}
  return [
    ...jobs.map(job => send(jobAddress(job), { type: 'STACK_ENDED', path, outcome, reason, rollout })),
    ...(isUpgrade
      ? [send(upgradeStepAddress(path), { type: 'ENDED', jobs, outcome, reason, isConflict })]
      : []),
  ]
}

function announce({ path, job, trouble }: Context, what: OutputNames['deployment']): Instruction {
  return emit(`deployment.${what}`, { path, job, ...(trouble?.is === what && { reason: trouble.reason }) })
}
