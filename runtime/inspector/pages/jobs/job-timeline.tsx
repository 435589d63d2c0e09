import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { RolloutTimeline } from '../groups/rollout-timeline.tsx'

/** Shows a job's rollout in one group: the group that the URL names, or else the first that rolled back. */
export function JobTimeline({ job: { id, groups } }: { readonly job: JobView }) {
  const route = useRoute()
  const moved = groups.filter(
    ({ outcome, revision }) => outcome === 'pending' || (outcome !== 'unchanged' && revision !== null),
  )
  const shown =
    moved.find(({ group }) => group === route.query.get('group')) ??
    moved.find(({ outcome }) => outcome === 'rolled-back') ??
    moved[0]
  const known = shown?.undone ?? shown?.revision ?? undefined
  // A job gets its revision from the group only when the rollout finishes.
  const { data } = useResource<GroupView>(
    shown && known === undefined ? `/groups/${encodeURIComponent(shown.group)}` : undefined,
  )
  const revision = known ?? (data?.rollout?.job === id ? data.rollout.revision : undefined)
  if (shown === undefined) return null
  return (
    <>
      {moved.length > 1 && (
        <p class="fields">
          <label>
            Rollout in{' '}
            <select
              value={shown.group}
              onChange={event =>
                navigate(withQuery(route, { group: event.currentTarget.value }), { replace: true })
              }
            >
              {moved.map(({ group }) => (
                <option key={group}>{group}</option>
              ))}
            </select>
          </label>
        </p>
      )}
      {revision !== undefined && <RolloutTimeline group={shown.group} revision={revision} />}
    </>
  )
}
