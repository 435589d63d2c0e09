import { REVERSALS } from '../../../core/contract/group-status.ts'
import type { JobProgress } from '../../../core/contract/overview-views.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { plural } from '../../parts/format-text.ts'
import { Status } from '../../parts/status.tsx'
import { Age } from '../../parts/time.tsx'
import { GroupActions } from '../groups/group-actions.tsx'
import { RolloutCard } from '../groups/rollout-card.tsx'
import { Authors } from '../jobs/authors.tsx'
import { titleOf, Urgent } from '../jobs/job-change.tsx'
import { EarliestFinish } from '../jobs/job-stages.tsx'
import { SetDiffs } from '../jobs/job-diff.tsx'

/**
 * A job's change, and its way through the environments. The card offers only to remove the change. If the job
 * needs a decision, its buttons are in the list above. A job that is hidden from the user shows only the group.
 */
export function JobCard({ of: { id, group, status } }: { readonly of: JobProgress }) {
  const { data: job } = useResource<JobView>(`/jobs/${id}?diff=true`)
  const actions = status.needsPerson ? [] : status.actions.filter(action => REVERSALS.includes(action))
  return (
    <article class="card job-card">
      <header>
        {job === undefined ? (
          <span>Change of {group.name}</span>
        ) : (
          <a class="reason" href={`/jobs/${id}`}>
            {titleOf(job)}
          </a>
        )}{' '}
        {job?.urgent === true && <Urgent />}
        <Status is={status.phase} />
      </header>
      {job !== undefined && (
        <p class="quiet reason">
          By <Authors {...job} />, <Age at={job.createdAt} />
          {job.groups.length > 1 && <GroupCounts job={job} />}
        </p>
      )}
      <SetDiffs of={job?.diff} isBrief />
      <RolloutCard job={job} group={group} />
      <footer>
        <EarliestFinish at={job?.earliestEndAt} />
        <div class="actions">
          <GroupActions group={group.name} of={{ ...status, actions }} />
        </div>
      </footer>
    </article>
  )
}

function GroupCounts({ job: { groups } }: { readonly job: JobView }) {
  const ended = groups.filter(({ outcome }) => outcome !== 'pending')
  const done = ended.filter(({ outcome }) => outcome === 'committed' || outcome === 'unchanged').length
  return (
    <>
      {` · ${done.toLocaleString()} of ${plural(groups.length, 'group')} done`}
      {ended.length > done && <strong class="bad">, {(ended.length - done).toLocaleString()} stopped</strong>}
    </>
  )
}
