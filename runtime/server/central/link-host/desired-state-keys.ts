// Strings that the feed compares to detect what it must send again.
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { rekeyedOf } from '../../../core/leader/selection.ts'
import { overrideLabelNames } from '../../../core/leader/peer-scope.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { GroupDesiredState } from './desired-state.ts'

/** Changes whenever the peer key of any node of the group does. */
export function keyingOf(view: StateView, group: string): string {
  return `${rekeyedOf(view, group)} ${overrideLabelNames(groupNamed(view, group)).join()}`
}

/** A cohort only grows, so its size identifies its members. */
function reachOf({ cohort }: GroupDesiredState): string {
  return String(cohort?.members?.length ?? 'all')
}

export function desiredStateKey({
  committed,
  candidate,
  retry,
  processes = [],
}: Pick<GroupDesiredState, 'committed' | 'candidate' | 'retry' | 'processes'>): string {
  const base = `${retry} ${committed?.revision}:${committed?.digest} ${processes.join()}`
  if (candidate === null) return base
  const { revision, digest, activate, prepareTimeoutMs, applyTimeoutMs, bake } = candidate
  const limits = `${prepareTimeoutMs} ${applyTimeoutMs} ${bake?.bakeMs} ${bake?.maxRestarts}`
  return `${base} ${revision}:${digest} ${activate} ${limits}`
}

/** Changes whenever the desired state or the peer key of any node of the group may. */
export function groupStateKey(view: StateView, groupState: GroupDesiredState): string {
  const { group, isGone, isHeld } = groupState
  return `${isGone} ${isHeld} ${keyingOf(view, group)} ${reachOf(groupState)} ${desiredStateKey(groupState)}`
}
