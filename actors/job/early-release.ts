// Releases the lock of a finished group while the job still waits for its other groups.
import { lockAddress } from '../vocabulary/addresses.ts'
import { SINCE } from '../vocabulary/fold-version.ts'
import { type Instruction, type Stamp, send } from '../vocabulary/instruction.ts'
import { type JobContext, tallyOf } from './context.ts'

export function mayRelease({ onFailure, outcomes }: JobContext, { fold = 0 }: Stamp): boolean {
  return fold >= SINCE.groupsReleasedEarly && onFailure === 'keep' && tallyOf(outcomes).unstarted === 0
}

/** Caches each job's locks as a set. They never change, and the job checks one whenever a group finishes. */
const lockSets = new WeakMap<readonly string[], ReadonlySet<string>>()

export function release({ id, locks }: JobContext, group: string): readonly Instruction[] {
  const resource = `group/${group}`
  const held = lockSets.get(locks) ?? new Set(locks)
  lockSets.set(locks, held)
  return held.has(resource) ? [send(lockAddress(resource), { type: 'RELEASE', job: id })] : []
}
