// The part of the `stack` statechart that tracks central's copy of the engine state.

import type { On } from '../domain/statechart.ts'
import type { DeploymentOperation, DeploymentContext, DeploymentEvent } from './context.ts'

type Event<Type extends DeploymentEvent['type']> = On<DeploymentEvent, Type>

export const inEveryState = {
  MIRRORED: { actions: 'setEngineState' },
  KEPT: { actions: 'setKeptFiles' },
  UNMIRRORED: { actions: 'markNewerStateOnRunner' },
} as const

export const stateUpdates = {
  setEngineState: ({ newerState, lease }: DeploymentContext, { state }: Event<'MIRRORED'>) => ({
    state,
    ...(newerState?.lease === lease && { newerState: null }),
  }),
  setKeptFiles: (_: DeploymentContext, { kept }: Event<'KEPT'>) => ({ kept }),
  markNewerStateOnRunner: ({ runner, lease }: DeploymentContext) => ({
    newerState: runner && { on: runner.node, lease },
  }),
  installPushedState: (context: DeploymentContext) => ({
    ...replacedState(context, context.order),
    // For a drifted deployment, the plan would be shown as the repair.
    plan: context.trouble === null ? context.plan : null,
  }),
}

/** Installs an operation's engine state. The new lease makes the runner set its own state file aside. */
export function replacedState(
  { lease }: DeploymentContext,
  order: DeploymentOperation | null,
): Partial<DeploymentContext> {
  return order?.state === undefined ? {} : { state: order.state, lease: lease + 1, newerState: null }
}
