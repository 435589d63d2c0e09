// A wait watches its upstream groups and its own group. The group reports its status to it after every relevant change.

import { waitAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import type { GroupStatus } from '../domain/group-order.ts'
import { type Instruction, send } from '../domain/instruction.ts'
import { layersDigest } from '../domain/layering.ts'
import { isRunning } from './run-time.ts'
import type { On, Stamped } from '../domain/statechart.ts'
import type { GroupContext, GroupEvent } from './context.ts'

type Watch = On<GroupEvent, 'WATCH'>

export const watcherUpdates = {
  markMayNeedRestart: (): Partial<GroupContext> => ({ mayNeedRestart: true }),
  addWatcher: ({ watchers = [] }: GroupContext, { watcher }: Watch): Partial<GroupContext> =>
    watchers.includes(watcher) ? {} : { watchers: [...watchers, watcher] },
  removeWatcher({ watchers = [] }: GroupContext, { watcher }: Watch): Partial<GroupContext> {
    const others = watchers.filter(name => name !== watcher)
    return { watchers: others.length === 0 ? undefined : others }
  },
}

export const watcherInstructions = {
  notifyNewWatcher: (context: GroupContext, { watcher }: Watch): readonly Instruction[] =>
    notify(context, [watcher]),
  notifyWatchers: (context: GroupContext): readonly Instruction[] => notify(context, context.watchers),
  notifyIfRunTimeChanged(context: GroupContext, { at }: Stamped): readonly Instruction[] {
    const { runTime, soak, replacement, watchers } = context
    if (replacement?.seq === at.seq) return notify(context, watchers, { replacedSince: replacement.since })
    return runTime?.changedSeq === at.seq || soak?.changedSeq === at.seq ? notify(context, watchers) : []
  },
  /** Under `strong`, no node runs a revision when it commits. */
  notifyIfCommittedNotRunning: (context: GroupContext, { at }: Stamped): readonly Instruction[] =>
    at.fold >= SINCE.commitsStallSoaks && !isRunning(context) ? notify(context, context.watchers) : [],
  notifyOfRejections: (context: GroupContext, { at }: Stamped): readonly Instruction[] =>
    at.fold >= SINCE.soaksNeedHalf ? notify(context, context.watchers) : [],
  notifyOfDeletion: (context: GroupContext): readonly Instruction[] =>
    notify(context, context.watchers, { state: 'deleted' }),
}

function notify(
  context: GroupContext,
  watchers: readonly string[] = [],
  news: Partial<Pick<GroupStatus, 'state' | 'replacedSince'>> = {},
): readonly Instruction[] {
  const { name, committed } = context
  const status: GroupStatus = {
    group: name,
    state: watchedStateOf(context),
    revision: committed?.revision ?? null,
    restores: committed?.restores ?? null,
    pins: committed?.pins ?? {},
    layers: committed && layersDigest(committed),
    isRunning: isRunning(context),
    ...context.soak?.onsets,
    ...(context.mayNeedRestart && { mayNeedRestart: true }),
    ...(context.runTime?.candidate && { candidate: context.runTime.candidate }),
    ...news,
  }
  const event = { type: 'GROUP_STATUS', ...status } as const
  return watchers.map(watcher => send(waitAddress(watcher), event))
}

/** Derives the state from the invariants of `GroupContext`. */
function watchedStateOf({ holder, reason, isResuming }: GroupContext): GroupStatus['state'] {
  if (holder !== null || isResuming === true) return 'rolling'
  return reason === null ? 'settled' : 'degraded'
}
