import type { JobView } from '../../../core/contract/views.ts'
import { navigate } from '../../app/route.ts'
import { send } from '../../data/api.ts'
import { Action } from '../../parts/action.tsx'
import { namesText } from '../../parts/format-text.ts'
import { targetsOf } from './job-change.tsx'

export function canRetry(job: JobView): boolean {
  const { state, undoneBy, denied = [] } = job
  return (
    state === 'failed' && undoneBy === undefined && targetsOf(job).length > 0 && !denied.includes('retry')
  )
}

export function RetryJob({ job }: { readonly job: JobView }) {
  const groups = job.groups.filter(({ outcome }) => outcome !== 'committed' && outcome !== 'unchanged')
  return (
    <Action
      verb="retry"
      object="this job"
      isHidden={!canRetry(job)}
      command={`konor job retry ${job.id}`}
      effect={`Central tries the change again for ${namesText(targetsOf({ ...job, groups })) || 'its groups'}.`}
      act={async () => {
        // This job stays failed, so show the new job.
        const retried = await send<JobView>('POST', `/jobs/${job.id}/retry`)
        navigate(`/jobs/${retried.id}`)
      }}
    />
  )
}
