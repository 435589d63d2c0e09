import { configSetAddress } from '../../../../actors/domain/address.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { parseTime, TIME_FORMATS } from '../../../core/contract/parse-time.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { isPath } from '../../../../actors/domain/names.ts'
import type { JobFilter } from '../../../core/contract/reads.ts'
import { type ActorRecord, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { groupsOfJob, jobStateOf } from './job-view.ts'

/** Throws `KONOR_ENGINE_INVALID` for a malformed `path` or `since`. */
export function jobMatcher(
  at: PositionedState,
  filter: JobFilter,
  nowMs: number,
): (record: ActorRecord<'job'>) => boolean {
  const { state, group, path, since, sees, isOpen, except } = filter
  const sinceMs = since === undefined ? 0 : parseTime(since, nowMs)
  if (sinceMs === undefined) throw new KonorError('KONOR_ENGINE_INVALID', `since: expected ${TIME_FORMATS}`)
  const matchesPath = pathMatcher(filter)
  if (group !== undefined && sees?.(groupAddress(group)) === false) return () => false
  return record => {
    const job = contextOf(record)
    return (
      !(isOpen && isDone(record)) &&
      except?.has(job.id) !== true &&
      (job.finishedAtMs ?? Infinity) >= sinceMs &&
      (state === undefined || jobStateOf(at, record) === state) &&
      (group === undefined || groupsOfJob(job).has(group)) &&
      (path === undefined || [...job.touched, ...(job.stacks ?? [])].some(matchesPath))
    )
  }
}

export function pathMatcher({ path = '/', sees }: JobFilter): (candidate: string) => boolean {
  const base = path.replace(/\/$/, '')
  if (base !== '' && !isPath(base))
    throw new KonorError('KONOR_ENGINE_INVALID', 'path: expected a path such as /checkout')
  return candidate => `${candidate}/`.startsWith(`${base}/`) && sees?.(configSetAddress(candidate)) !== false
}
