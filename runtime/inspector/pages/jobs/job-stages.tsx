import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { Panel } from '../../parts/panel.tsx'
import { Time, useNow } from '../../parts/time.tsx'
import { ContinueRollout, ControlButton } from '../../parts/control-button.tsx'
import { RolloutCard } from '../groups/rollout-card.tsx'

/** Maximum number of groups shown per stage. The table of groups lists all of them. */
const STAGE_GROUPS_MAX = 8

/** Shows a job's state as its way through its groups. */
export function JobStages({ job }: { readonly job: JobView }) {
  if (job.groups.length === 0) return null
  const actionsOf = (group: GroupView) => {
    const isRolling = job.groups.some(one => one.group === group.name && one.progress?.nodes !== undefined)
    const canSkip = group.statuses?.some(one => one.job === job.id && one.actions.includes('skip-wait'))
    return (
      <div class="actions">
        {isRolling && <ContinueRollout group={group} />}
        {canSkip && <ControlButton verb="skip-wait" of={group.name} />}
      </div>
    )
  }
  return (
    <Panel title="Environments">
      <div class="card">
        <RolloutCard job={job} stageRowsMax={STAGE_GROUPS_MAX} actionsOf={actionsOf} />
        <EarliestFinish at={job.earliestEndAt} />
      </div>
    </Panel>
  )
}

/** A time that has come is no forecast, so it is not shown. */
export function EarliestFinish({ at }: { readonly at: string | undefined }) {
  const nowMs = useNow(10_000)
  if (at === undefined || Date.parse(at) <= nowMs) return null
  return (
    <p class="quiet">
      Earliest finish: <Time at={at} />
    </p>
  )
}
