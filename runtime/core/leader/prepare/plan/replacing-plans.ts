// What a plan needs in addition when its job replaces values that nodes already run.

import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import { jobAddress, lockAddress, rolloutAddress } from '../../../../../actors/domain/addresses.ts'
import { lockOf } from '../../../../../actors/job/locks.ts'
import { contextAt, isInState } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { Desired } from '../../../planner/observed.ts'
import { groupNamed } from '../../state-queries.ts'

/** Returns whether a group's deletion waits for its lock. It runs as soon as a replaced job releases that lock. */
export function isDeletionQueued(view: StateView, group: string): boolean {
  const queue = contextAt(view, lockAddress(lockOf(group)))?.queue ?? []
  return queue.some(job => contextAt(view, jobAddress(job))?.kind === 'delete-group')
}

/** Returns whether nodes may still run values that a rollback has removed from a group. */
export function isStillRestoring(view: StateView, name: string): boolean {
  const rollout = view.get(rolloutAddress(name, groupNamed(view, name)?.tracked ?? 0))
  return rollout !== undefined && isInState(rollout, 'restoring')
}

/** Implements `Desired.needsRevision` for an immediate job, which interrupts another job only where it has to. */
export function needsImmediateRevision(
  view: StateView,
  declared: ReadonlySet<string>,
  withdrawn: ReadonlySet<string> | undefined,
  isUndo: boolean,
): NonNullable<Desired['needsRevision']> {
  return (name, vector, isChanged) => {
    const committed = groupNamed(view, name)?.committed
    // The job that creates a group delivers its first revision.
    if (!committed) return declared.has(name)
    if (withdrawn?.has(name) === true || (isUndo && isStillRestoring(view, name))) return true
    const isSame =
      committed.adopted === undefined &&
      isSameLayering(committed, vector) &&
      vector.sets.every(path => committed.pins[path]?.digest === vector.pins[path]?.digest)
    const isBusy = (contextAt(view, lockAddress(lockOf(name)))?.holder ?? null) !== null
    return isChanged && !(isSame && isBusy)
  }
}
