// A pipeline corrects one file of a rejected job, and applies all files again. The unchanged ones must come along.

import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { includesVersion } from '../../../../../actors/domain/revision.ts'
import { outcomeIn } from '../../../../../actors/job/context.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { versionsAt } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import {
  groupsBehindHead,
  heldChange,
  isUnderWay,
  jobDeliveringHead,
  runningGroups,
} from '../versions/baseline.ts'
import type { GateRefusal } from '../checks/gate.ts'
import { agreeAt, patchOf } from '../versions/patches.ts'
import type { JobIntent } from './plan-job.ts'
import { memoized } from '../checks/schema-check.ts'

/**
 * Returns the unchanged paths that are the rest of a corrected job, or its correction. Only the groups that the apply
 * changes or that failed the gate count.
 */
export function restOfCorrectedJobs(
  preparation: Preparation,
  { changes, immediate }: JobIntent,
  refusals: readonly GateRefusal[],
): readonly string[] {
  const unchanged = [...changes].filter(([, { keys }]) => keys?.size === 0)
  if (immediate !== undefined || unchanged.length === 0) return []
  const { view } = preparation
  const concerned = new Set([
    ...refusals.map(({ values }) => values.group),
    ...[...changes].flatMap(([path, { replaced }]) =>
      replaced.size === 0 ? [] : groupsLayering(view, path).map(({ name }) => name),
    ),
  ])
  // A later job can be delivering the head without the stopped values, or repeating the value that is now corrected.
  const holding = memoized(path => [
    ...groupsBehindHead(view, path),
    ...groupsLayering(view, path)
      .filter(group => jobDeliveringHead(view, path, group.name) !== undefined)
      .filter(
        group => changes.get(path)?.keys?.size !== 0 || heldChange(preparation, group, path).keys?.size !== 0,
      )
      .map(({ name }) => name),
  ])
  const stoppedVersions = (path: string) => {
    const running = runningGroups(
      view,
      path,
      holding(path).filter(group => concerned.has(group)),
    )
    return versionsAt(view, path).filter(one =>
      running.some(
        ({ group, pin }) => !includesVersion(pin, one.version) && !isUnderWay(view, one.job, group),
      ),
    )
  }
  const corrected = new Set(
    [...changes].flatMap(([path, { replaced }]) =>
      (replaced.size === 0 ? [] : stoppedVersions(path))
        .filter(one => patchOf(preparation, path, one).keys.some(key => replaced.has(key)))
        .map(({ job }) => job),
    ),
  )
  const repeated = new Set(
    [...changes].flatMap(([path, { keys }]) =>
      keys?.size === 0 ? [] : stoppedVersions(path).map(({ job }) => job),
    ),
  )
  // A file that corrects a job equals the head if an edit has already dropped the rejected value.
  const isCorrection = (path: string, entries: Entries): boolean =>
    refusals.length > 0 &&
    groupsBehindHead(view, path).length === 0 &&
    versionsAt(view, path)
      .filter(({ job }) => repeated.has(job))
      .map(one => patchOf(preparation, path, one))
      .some(patch => patch.keys.some(key => !agreeAt(preparation, path)(key, patch.entries, entries)))
  // A shared path returns to all its groups. Unless the gate needs it, it stays away from one that rejected it.
  const reachesRejection = (path: string): boolean =>
    holding(path).some(
      group =>
        !concerned.has(group) &&
        [...corrected].some(
          id => outcomeIn(contextAt(view, jobAddress(id))?.outcomes ?? [], group)?.outcome === 'rolled-back',
        ),
    )
  const isRest = (path: string): boolean =>
    stoppedVersions(path).some(({ job }) => corrected.has(job)) &&
    (refusals.length > 0 || !reachesRejection(path))
  if (corrected.size + repeated.size === 0) return []
  return unchanged.flatMap(([path, { entries }]) =>
    isRest(path) || isCorrection(path, entries) ? [path] : [],
  )
}
