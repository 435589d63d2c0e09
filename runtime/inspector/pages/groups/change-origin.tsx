import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { firstLineOf } from '../../../core/contract/change-message.ts'
import { useResource } from '../../data/resource.ts'
import { Age } from '../../parts/time.tsx'
import { SetDiffs } from '../jobs/job-diff.tsx'

interface ChangeOriginProps {
  readonly job: string
  readonly policy?: string
  /** Also shows what the job wrote to this group's ConfigSets. */
  readonly diffFor?: GroupView
}

/** A job's author, message and link. Renders nothing if the job is hidden or no longer retained. */
export function ChangeOrigin({ job, policy, diffFor }: ChangeOriginProps) {
  const { data } = useResource<JobView>(`/jobs/${encodeURIComponent(job)}${diffFor ? '?diff=true' : ''}`)
  if (data === undefined) return null
  const paths = new Set(diffFor?.sets.concat(diffFor.overrides?.map(({ set }) => set) ?? []))
  const diff = data.diff && {
    ...data.diff,
    sets: data.diff.sets.filter(({ path }) => paths.has(path)),
    groups: data.diff.groups?.filter(({ group }) => group === diffFor?.name) ?? [],
  }
  return (
    <>
      <SetDiffs of={diff} isBrief />
      <p class="quiet reason">
        By {data.by}, <Age at={data.createdAt} />
        {data.message !== undefined && (
          <>
            : <q>{firstLineOf(data.message)}</q>
          </>
        )}
        {policy !== undefined && ` · policy ${policy}`} ·{' '}
        <a class="unbroken" href={`/jobs/${job}`}>
          View job
        </a>
      </p>
    </>
  )
}
