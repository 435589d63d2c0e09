import { isCausedByRequests } from '../../../core/contract/cause.ts'
import { statusOf } from '../../../core/contract/group-status.ts'
import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { navigate } from '../../app/route.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { Action } from '../../parts/action.tsx'
import { groupHref } from '../../parts/format-text.ts'

interface RetryProps {
  readonly group: string
  readonly job: string
  /** The page has this button for several groups. */
  readonly isNamed?: boolean
}

/** Shown while the group holds a job that requests stopped, there or in an upstream group. */
export function RetryIgnoringRequests({ group, job, isNamed = false }: RetryProps) {
  const { groups = [] } = useResource<JobView>(`/jobs/${job}`).data ?? {}
  const stopped = groups.find(({ cause }) => isCausedByRequests(cause))
  const { data } = useResource<GroupView>(stopped && groupHref(group))
  if (stopped === undefined || data === undefined) return null
  const held = statusOf(data, 'held')
  const paths = data.held.flatMap(one => (one.job === undefined ? `${one.path} version ${one.head}` : []))
  return (
    <Action
      verb="retry"
      object={`${group} and ignore its requests`}
      label={`Retry${isNamed ? ` ${group}` : ''} and ignore requests`}
      isHidden={held?.job !== job || !held.actions.includes('retry')}
      command={`konor rollout retry ${group} --ignore-requests`}
      effect={
        <>
          <p class="note bad">{stopped.reason}</p>
          <p>
            Continue only if these responses are intended, as for a maintenance page. Central rolls out{' '}
            {paths.join(', ')} again. Failed requests then stop no wave and raise no alert. Waves, bakes and
            health checks still apply.
          </p>
          {groups.length > 1 && <p>Retry upstream groups first.</p>}
        </>
      }
      act={async () => {
        const retried = await send<JobView>('POST', `${groupHref(group)}/rollout/retry?ignoreRequests=true`)
        navigate(`/jobs/${retried.id}`)
      }}
    />
  )
}
