// What a plan needs in addition when its job replaces values that nodes already run.

import type { GroupPlan } from '../../../actors/domain/group-plan.ts'
import { isSameLayering } from '../../../actors/domain/layering.ts'
import { jobAddress, lockAddress } from '../../../actors/domain/addresses.ts'
import { lockOf } from '../../../actors/job/locks.ts'
import { contextAt, contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Desired } from '../planner/observed.ts'
import type { Delivery } from './partial-pins.ts'
import { groupNamed } from './state-queries.ts'

/**
 * Puts the nodes that run a replaced value into the first wave. A candidate is rolled back at once, so its nodes no
 * longer count when the plan has waited.
 */
export function withFirstWave(
  view: StateView,
  plan: GroupPlan,
  jobs: readonly Pick<Delivery['job'], 'replaces' | 'replacedIn'>[],
  waits: boolean,
): GroupPlan {
  if (jobs.some(({ replacedIn }) => replacedIn?.includes(plan.group))) return { ...plan, firstWave: 'all' }
  const replaced = new Set(jobs.flatMap(({ replaces = [] }) => replaces))
  if (waits || replaced.size === 0) return plan
  const revisions = (groupNamed(view, plan.group)?.revisions ?? [])
    .filter(
      ({ job, outcome, isWithdrawn }) => isWithdrawn === true || (outcome === 'pending' && replaced.has(job)),
    )
    .map(({ revision }) => revision)
  if (revisions.length === 0) return plan
  const nodes = view
    .listBelow(`sub/${plan.group}/`)
    .map(contextOf)
    .filter(({ active, offline }) => !offline && active !== null && revisions.includes(active))
    .map(({ node }) => node)
  return nodes.length === 0 ? plan : { ...plan, firstWave: nodes.sort() }
}

/** Returns whether a group's deletion waits for its lock. It runs as soon as a replaced job releases that lock. */
export function isDeletionQueued(view: StateView, group: string): boolean {
  const queue = contextAt(view, lockAddress(lockOf(group)))?.queue ?? []
  return queue.some(job => contextAt(view, jobAddress(job))?.kind === 'delete-group')
}

/** Implements `Desired.needsRevision` for an immediate job, which interrupts another job only where it has to. */
export function needsImmediateRevision(
  view: StateView,
  declared: ReadonlySet<string>,
  withdrawn: ReadonlySet<string> | undefined,
): NonNullable<Desired['needsRevision']> {
  return (name, vector, isChanged) => {
    const committed = groupNamed(view, name)?.committed
    // The job that creates a group delivers its first revision.
    if (!committed) return declared.has(name)
    if (withdrawn?.has(name) === true) return true
    const isSame =
      committed.adopted === undefined &&
      isSameLayering(committed, vector) &&
      vector.sets.every(path => committed.pins[path]?.digest === vector.pins[path]?.digest)
    const isBusy = (contextAt(view, lockAddress(lockOf(name)))?.holder ?? null) !== null
    return isChanged && !(isSame && isBusy)
  }
}
