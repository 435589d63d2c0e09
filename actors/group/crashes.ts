// A crash counts against the changes that soak in the group, unless a later candidate caused it.

import { rolloutAddress, waitAddress } from '../domain/addresses.ts'
import { SINCE } from '../domain/fold-version.ts'
import { type Instruction, send } from '../domain/instruction.ts'
import type { On } from '../domain/statechart.ts'
import type { Crash, GroupContext, GroupEvent } from './context.ts'

type Crashed = On<GroupEvent, 'CRASHED'>

/** Maximum number of reports that a group holds back for one candidate. The most recent are retained. */
const HELD_CRASHES_MAX = 256

function mayBlameRevision({ watchers }: GroupContext, { revision, isOld, at }: Crashed): boolean {
  return at.fold >= SINCE.candidatesOwnCrashes && watchers !== undefined && revision !== undefined && !isOld
}

export const crashGuards = {
  isCrashOnCandidate: (context: GroupContext, event: Crashed): boolean =>
    mayBlameRevision(context, event) && event.revision === context.candidate?.revision,
  /** An agent notices a crash late, so the report can arrive while the candidate's job waits for the rollback. */
  isCrashOnFailedRevision(context: GroupContext, event: Crashed): boolean {
    const outcome = context.revisions.find(({ revision }) => revision === event.revision)?.outcome
    const hasFailed = outcome === 'rolled-back' || outcome === 'aborted' || context.waiting.length > 0
    return mayBlameRevision(context, event) && hasFailed
  },
}

export const crashUpdates = {
  holdCrash: (
    { heldCrashes = [] }: GroupContext,
    { node, process, times }: Crashed,
  ): Partial<GroupContext> => ({
    heldCrashes: [...heldCrashes, { node, process, times }].slice(-HELD_CRASHES_MAX),
  }),
  clearHeldCrashes: ({ heldCrashes }: GroupContext): Partial<GroupContext> =>
    heldCrashes === undefined ? {} : { heldCrashes: undefined },
}

export const crashInstructions = {
  /** Only the rollout knows whether it excused an earlier crash loop. It returns the crash if it did not. */
  notifyOfCrash(context: GroupContext, { node, process, times, isOld }: Crashed): readonly Instruction[] {
    const { name, tracked, watchers = [] } = context
    return isOld && tracked !== null && watchers.length > 0
      ? [send(rolloutAddress(name, tracked), { type: 'CRASHED', node, process, times })]
      : notify(context, { node, process, times })
  },
  notifyOfHeldCrashes: (context: GroupContext): readonly Instruction[] =>
    (context.heldCrashes ?? []).flatMap(crash => notify(context, crash)),
}

function notify({ name, watchers = [] }: GroupContext, crash: Crash): readonly Instruction[] {
  return watchers.map(watcher => send(waitAddress(watcher), { type: 'CRASHED', group: name, ...crash }))
}
