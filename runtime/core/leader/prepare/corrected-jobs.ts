// A pipeline corrects one file of a rejected job, and applies all files again. The unchanged ones must come along.

import { includesVersion } from '../../../../actors/domain/revision.ts'
import { versionsAt } from '../job-scope.ts'
import type { Preparation } from '../preparation.ts'
import { groupsBehindHead, runningGroups } from './baseline.ts'
import type { GateRefusal } from './gate.ts'
import { patchOf } from './patches.ts'
import type { JobIntent } from './plan-job.ts'

/** Returns the unchanged paths in which a group that failed the gate lacks the rest of a job that this one corrects. */
export function restOfCorrectedJobs(
  preparation: Preparation,
  { changes, immediate }: JobIntent,
  refusals: readonly GateRefusal[],
): readonly string[] {
  if (immediate !== undefined || refusals.length === 0) return []
  const { view } = preparation
  const refused = new Set(refusals.map(({ values }) => values.group))
  const stoppedVersions = (path: string) => {
    const behind = groupsBehindHead(view, path).filter(group => refused.has(group))
    const running = runningGroups(view, path, behind)
    return versionsAt(view, path).filter(one => running.some(({ pin }) => !includesVersion(pin, one.version)))
  }
  const corrected = new Set(
    [...changes].flatMap(([path, { replaced }]) =>
      (replaced.size === 0 ? [] : stoppedVersions(path))
        .filter(one => patchOf(preparation, path, one).keys.some(key => replaced.has(key)))
        .map(({ job }) => job),
    ),
  )
  return [...changes].flatMap(([path, { keys }]) =>
    keys?.size === 0 && stoppedVersions(path).some(({ job }) => corrected.has(job)) ? [path] : [],
  )
}
