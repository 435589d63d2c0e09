import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { useRoute } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { RolloutTimeline } from '../groups/rollout-timeline.tsx'
import { groupHref } from '../../parts/format-text.ts'
import { QuerySelect } from '../../parts/inputs.tsx'

/** Shows a job's rollout in one group: the group that the URL names, or else one that rolled back or is rolling out. */
export function JobTimeline({ job: { id, groups } }: { readonly job: JobView }) {
  const route = useRoute()
  const moved = groups.filter(
    ({ outcome, revision, progress }) =>
      progress?.nodes !== undefined || (outcome !== 'unchanged' && revision !== null),
  )
  const shown =
    moved.find(({ group }) => group === route.query.get('group')) ??
    moved.find(({ outcome }) => outcome === 'rolled-back') ??
    moved.find(({ outcome }) => outcome === 'pending') ??
    moved[0]
  const known = shown?.undone ?? shown?.revision ?? undefined
  // A job gets its revision from the group only when the rollout finishes.
  const { data } = useResource<GroupView>(shown && known === undefined ? groupHref(shown.group) : undefined)
  const revision = known ?? (data?.rollout?.job === id ? data.rollout.revision : undefined)
  if (shown === undefined) return null
  return (
    <>
      {moved.length > 1 && (
        <p class="fields">
          <QuerySelect
            label="Rollout in"
            name="group"
            value={shown.group}
            choices={moved.map(one => one.group)}
          />
        </p>
      )}
      {revision !== undefined && <RolloutTimeline group={shown.group} revision={revision} />}
    </>
  )
}
