// Finds the changes of other groups that came just before a failure. One service's change can break its clients.

import { policyRunAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { GroupContext, GroupRevision } from '../../../actors/group/context.ts'
import { isoTime } from '../../lib/text/iso-time.ts'
import type { NearbyJob } from '../contract/suspects.ts'
import { contextAt, liveContexts } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { awaitsUser } from './awaits-user.ts'
import type { GroupFailure } from './suspected-change.ts'

const NEARBY_JOBS_MAX = 3
const BEFORE_MS = 10 * 60_000
/** An agent dates a failure by its own clock. */
const CLOCK_SKEW_MS = 5_000

/** Returns the newest jobs that were rolling out elsewhere in the ten minutes before `beganMs`, and still run there. */
export function nearbyJobs(
  view: StateView,
  failure: GroupFailure,
  beganMs: number,
  wallMs: number,
): readonly NearbyJob[] {
  const own = [failure.job, ...(failure.otherJobs ?? [])]
  const reached = liveContexts(view.list('group'))
    .filter(({ name }) => name !== failure.group)
    .flatMap(group =>
      changesSince(group, beganMs - BEFORE_MS).flatMap(change => {
        const atMs = reachedMs(view, group, change, beganMs)
        return atMs === undefined || own.includes(change.job)
          ? []
          : { job: change.job, group: group.name, atMs }
      }),
    )
    .sort((a, b) => b.atMs - a.atMs)
  return [...Map.groupBy(reached, ({ job }) => job).values()]
    .flatMap(([newest]) => newest ?? [])
    .slice(0, NEARBY_JOBS_MAX)
    .map(({ job, group, atMs }) => ({
      job,
      group,
      reachedAt: isoTime(atMs),
      ageMs: Math.floor(wallMs - atMs),
    }))
}

/** Skips the revisions that were rolled back, and those that repeat the values before them. */
function changesSince({ revisions }: GroupContext, sinceMs: number): readonly GroupRevision[] {
  const kept = revisions.filter(({ outcome }) => outcome === 'committed' || outcome === 'pending')
  return kept.filter(
    ({ job, digest, outcome, atMs }, index) =>
      job !== '' && digest !== kept[index + 1]?.digest && (outcome === 'pending' || atMs >= sinceMs),
  )
}

/** Returns the time of a change's commit, or else that of its first wave. A paused rollout reaches no further node. */
function reachedMs(
  view: StateView,
  { name }: GroupContext,
  change: GroupRevision,
  beganMs: number,
): number | undefined {
  const untilMs = beganMs + CLOCK_SKEW_MS
  if (change.outcome === 'committed' && change.atMs <= untilMs) return change.atMs
  const rollout = contextAt(view, rolloutAddress(name, change.revision))
  if (rollout === undefined || (!rollout.activate && change.outcome === 'pending')) return undefined
  const { startedAtMs, offeredAtMs = startedAtMs } = rollout
  const run = view.get(policyRunAddress(name, change.revision))
  const hasStalled = offeredAtMs < beganMs - BEFORE_MS && run !== undefined && awaitsUser(run)
  return offeredAtMs > untilMs || hasStalled ? undefined : offeredAtMs
}
