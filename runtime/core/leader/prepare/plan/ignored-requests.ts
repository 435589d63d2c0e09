// A write with `ignoreRequests` runs alone, so that the requests of every other change are still judged.

import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { Compiled } from '../../../planner/planning.ts'
import { keysText } from '../../committed-values.ts'
import { changeOfJob, names, pathsOfJob } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { heldKeys } from '../manifests/missing-values.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import { agreeAt } from '../versions/patches.ts'
import type { NewJob, Replacement } from './replace-jobs.ts'

/** A queued write takes over the earlier queued ones. Throws if that would add their keys to a marked write. */
export function refuseMarkedTakeover(preparation: Preparation, own: NewJob, { ended }: Replacement): void {
  const other = (own.ignoresRequests ? ended : []).find(job =>
    pathsOfJob(job).some(path => {
      const [mine, { keys }] = [own.changes.get(path), changeOfJob(preparation, job, path)]
      return mine === undefined || keys === undefined || [...keys].some(key => !names(mine, key))
    }),
  )
  if (other === undefined) return
  throw new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `cannot ignore requests: this write would take over the other keys of the queued job ${other.id}`,
    { details: { job: other.id }, help: 'Nothing was changed. Repeat the write when that job has ended.' },
  )
}

/** Warns if the mark covers less or more than the caller may expect. `changes` are those of the write's manifests. */
export function ignoredRequestsWarnings(
  preparation: Preparation,
  changes: NewJob['changes'],
  { groupPlans, explanations }: Compiled,
): readonly string[] {
  if (groupPlans.length === 0)
    return [
      'this write changes no group, so --ignore-requests has no effect. To deliver a stopped change, or to accept the failures of a committed one, run konor rollout retry GROUP --ignore-requests',
    ]
  const moving = new Set(
    explanations.flatMap(({ diff, variants }) =>
      [diff, ...variants.map(one => one.changes)].flat().map(({ key }) => key),
    ),
  )
  return [...changes].flatMap(([path, { entries }]) => {
    const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
    const keys = [...heldKeys(preparation, path)].filter(key => moving.has(key) && agree(key, head, entries))
    return keys.length === 0
      ? []
      : `${path}: --ignore-requests also covers the stopped values that the manifest repeats: ${keysText(keys)}`
  })
}
