// A user's pause outlasts the candidate that it stopped, so that another job cannot deliver the same values.
import { SINCE } from '../domain/fold-version.ts'
import { layeringField } from '../domain/layering.ts'
import { PAUSED_BY_USER } from '../domain/start-group.ts'
import type { On, Stamped } from '../domain/statechart.ts'
import { isDisplacement } from './batches.ts'
import type { GroupContext, GroupEvent, Pause } from './context.ts'

type Roll = On<GroupEvent, 'ROLL'>

/** Maximum number of ended candidates whose pauses a group retains. The most recent are retained. */
const PAUSES_KEPT_MAX = 16

/** Returns the pauses that no user has resumed, oldest first. The last may be that of the current candidate. */
export function pausesOf(group: GroupContext): readonly Pause[] {
  const { pauses = [], pausedBy, candidate, committed, reason } = group
  // Before fold version 21, only the reason identifies a user's pause.
  const isByUser = pausedBy === undefined ? reason === PAUSED_BY_USER : pausedBy === 'user'
  if (candidate === null || !isByUser) return pauses
  const { revision } = candidate
  return [...pauses, { revision, content: pinsOf(candidate), base: committed && pinsOf(committed) }]
}

function pinsOf({ sets, pins, layering = {} }: Pause['content']): Pause['content'] {
  return { sets, pins, ...layeringField(layering) }
}

export function startsPaused({ plan, isPaused, at }: Roll): boolean {
  return at.fold >= SINCE.pausesOutlastCandidates && (isPaused ?? plan.isPaused) === true
}

/** A plan that was compiled before a pause or a resume may be wrong about its paused values. */
export function havePausesChanged({ pauses }: GroupContext, { plan }: Roll): boolean {
  return plan.lastPause !== pauses?.at(-1)?.revision
}

export const pauseUpdates = {
  markPausedByUser: (): Partial<GroupContext> => ({ pausedBy: 'user' }),
  clearPauses: (): Partial<GroupContext> => ({ pauses: undefined }),
  retainPauseIfDisplaced(context: GroupContext, event: GroupEvent & Stamped): Partial<GroupContext> {
    if (event.at.fold < SINCE.pausesOutlastCandidates) return {}
    const isDisplaced = event.type === 'ROLLOUT_UNDONE' && isDisplacement(event.reason)
    const pauses = isDisplaced ? pausesOf(context).map(one => ({ endedSeq: event.at.seq, ...one })) : []
    return { pausedBy: undefined, ...(pauses.length > 0 && { pauses: pauses.slice(-PAUSES_KEPT_MAX) }) }
  },
}
