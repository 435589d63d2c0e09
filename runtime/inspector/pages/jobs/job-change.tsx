import type { JobView } from '../../../core/contract/views.ts'
import { namesText } from '../../parts/format-text.ts'
import { Status } from '../../parts/status.tsx'
import { firstLineOf } from '../../../core/contract/change-message.ts'
import { RequestLink } from './authors.tsx'

/** Returns the groups and deployments of a job. */
export function targetsOf({ groups, deployments = [] }: JobView): readonly string[] {
  return [...groups.map(({ group }) => group), ...deployments.map(({ path }) => path)]
}

/** A job has no summary if the caller may see none of the resources that it changed. */
export function changeText(job: JobView): string {
  return job.summary ?? `${job.kind} ${namesText(targetsOf(job), 2)}`.trim()
}

export function titleOf(job: JobView): string {
  return job.request?.title || firstLineOf(job.message ?? '') || changeText(job)
}

export function Urgent() {
  return (
    <>
      <Status
        is="urgent"
        tone="warn"
        detail="This change skips group order, soak times, windows and waves."
      />{' '}
    </>
  )
}

/** A link with a job's message, followed by what the job changed and by its request. */
export function JobChange({ job }: { readonly job: JobView }) {
  const message = firstLineOf(job.message ?? '')
  return (
    <span class="reason">
      <a href={`/jobs/${job.id}`}>{message || changeText(job)}</a> {job.urgent === true && <Urgent />}
      {message !== '' && <span class="quiet">({changeText(job)})</span>} {job.request !== undefined && '· '}
      <RequestLink of={job.request} />
    </span>
  )
}
