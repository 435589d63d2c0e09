// What a stack reports to its jobs, its upgrade and the event stream.

import { addressNamed } from '../vocabulary/address.ts'
import { jobAddress, turnAddress } from '../vocabulary/addresses.ts'
import type { On } from '../vocabulary/chart.ts'
import { isOnlyCommitted } from '../vocabulary/delivery.ts'
import { diagnosticText } from '../vocabulary/engine-plan.ts'
import { emit, type Instruction, tell } from '../vocabulary/instruction.ts'
import type { Order, StackContext, StackEvent } from './context.ts'

type Context = StackContext
type Event<Type extends StackEvent['type']> = On<StackEvent, Type>

export const stackInstructions = {
  tellOvertaken: ({ path, order, next }: Context) => (next === null ? [] : overtaken(path, order, next)),
  tellNextOvertaken: ({ path, next }: Context, { order }: Event<'ORDER'>) => overtaken(path, next, order),
  tellAborted: ({ path, order }: Context, { by }: Event<'ABORT'>) =>
    ended(path, order, 'cancelled', `aborted by ${by}`),
  tellNextAborted: ({ path, next }: Context, { by, job }: Event<'ABORT'>) =>
    isAbout(next, job) ? ended(path, next, 'cancelled', `aborted by ${by}`) : [],
  tellTrouble: (context: Context) =>
    ended(
      context.path,
      context.order,
      isAborted(context) ? 'cancelled' : 'failed',
      context.trouble?.reason ?? null,
      { isConflict: context.trouble?.is === 'conflict' },
    ),
  tellPushFailed: ({ path, order }: Context, { diagnostics }: Event<'FAILED'>) =>
    ended(
      path,
      order,
      'failed',
      `the state was not replaced: ${diagnostics.slice(0, 3).map(diagnosticText).join('; ')}`,
    ),
  tellSucceeded: ({ path, order }: Context, { outputs }: Partial<Event<'DONE'>>) =>
    ended(path, order, 'succeeded', null, { rollout: outputs?.job ?? null }),
  deleteDocument: ({ path, order, job }: Context): readonly Instruction[] => [
    tell(addressNamed('deployment', path), { type: 'DELETE', by: order?.by ?? 'system', job }),
    { do: 'stop', address: turnAddress(path) },
  ],
  announceIdle: (context: Context) => announce(context, context.trouble?.is ?? restingState(context)),
  announcePlanning: (context: Context) => announce(context, 'planning'),
  announcePaused: (context: Context) => announce(context, 'paused'),
  announceApplying: (context: Context) => announce(context, 'applying'),
  announceUnknown: (context: Context) => announce(context, 'unknown'),
}

/** What a deployment is called when all is as ordered. */
export function restingState({ applied }: Context): 'ready' | 'committed' {
  return isOnlyCommitted(applied?.options?.deliver) ? 'committed' : 'ready'
}

export function isAborted({ task }: Context): boolean {
  return task !== null && task.abortedBy !== null
}

export function isAbout(order: Order | null, job: string | undefined): boolean {
  return order !== null && (job === undefined || order.jobs.includes(job))
}

function overtaken(path: string, order: Order | null, { jobs: [job] }: Order): readonly Instruction[] {
  return ended(path, order, 'cancelled', `superseded by job ${job}`)
}

function ended(
  path: string,
  order: Order | null,
  outcome: 'succeeded' | 'failed' | 'cancelled',
  reason: string | null,
  { rollout = null, isConflict = false }: { rollout?: string | null; isConflict?: boolean } = {},
): readonly Instruction[] {
  const { jobs = [], isUpgrade = false } = order ?? {}
  return [
    ...jobs.map(job => tell(jobAddress(job), { type: 'STACK_ENDED', path, outcome, reason, rollout })),
    ...(isUpgrade ? [tell(turnAddress(path), { type: 'ENDED', jobs, outcome, reason, isConflict })] : []),
  ]
}

function announce({ path, job, trouble }: Context, what: string): Instruction {
  return emit(`deployment.${what}`, { path, job, ...(trouble?.is === what && { reason: trouble.reason }) })
}
