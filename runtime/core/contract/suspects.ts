// Describes the changes that may have caused a group's failure. The API repeats this for a reader who sees only some.

import { ageText } from '../../lib/text/age.ts'
import { formatNames } from '../../lib/text/format-names.ts'
import { type Infer, integer, object, text, time } from '../manifest/json-schema.ts'

const OTHER_JOBS_NAMED_MAX = 5
const NEARBY = '. These changes came before the failure, newest first: '

export const nearbyJobSchema = object({
  job: text(),
  group: text('another group that the job reached'),
  reachedAt: time,
  ageMs: { ...integer, description: 'its age in the summary' },
})
export interface NearbyJob extends Infer<typeof nearbyJobSchema> {}

/** The group's own last change before a failure, and the jobs of other groups. */
export interface Suspects {
  readonly job?: string
  readonly committedAt?: string
  readonly undo?: string
  readonly otherJobs?: readonly string[]
  readonly nearbyJobs?: readonly NearbyJob[]
}

/** Appends the suspected jobs, their ages and the undo command to the description of a problem. */
export function withSuspects(problem: string, suspects: Suspects, wallMs: number): string {
  const { job, committedAt = '', undo, otherJobs, nearbyJobs = [] } = suspects
  const others = otherJobs
    ? `. Its rollout also delivered these jobs: ${formatNames(otherJobs, OTHER_JOBS_NAMED_MAX)}`
    : ''
  if (nearbyJobs.length === 0) {
    if (job === undefined) return problem
    const advice = undo === undefined ? '' : `. To undo it, run ${undo}`
    return `${problem}. The last change before the failure was job ${job}, ${ageText(committedAt, wallMs)} ago${advice}${others}`
  }
  const changes = [
    ...nearbyJobs.map(one => ({ name: `job ${one.job} in group ${one.group}`, at: one.reachedAt })),
    ...(job === undefined ? [] : [{ name: `job ${job} in this group`, at: committedAt }]),
  ]
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at))
    .map(({ name, at }) => `${name}, ${ageText(at, wallMs)} ago`)
  const advice = undo === undefined ? '' : `. If this group's job is the cause, run ${undo}${others}`
  return `${problem}${NEARBY}${changes.join('; ')}${advice}`
}

/** Returns a summary and its suspects as if the other nearby jobs had never existed. */
export function withVisibleSuspects<Own extends Suspects>(
  summary: string,
  suspects: Own,
  isVisible: (job: NearbyJob) => boolean,
): readonly [summary: string, suspects: Own] {
  const { nearbyJobs: all = [], ...own } = suspects
  const [first, nearbyJobs] = [all[0], all.filter(isVisible)]
  if (first === undefined || nearbyJobs.length === all.length) return [summary, suspects]
  const visible = (nearbyJobs.length > 0 ? { ...suspects, nearbyJobs } : own) as Own
  const [problem = ''] = summary.split(NEARBY)
  return [withSuspects(problem, visible, Date.parse(first.reachedAt) + first.ageMs), visible]
}
