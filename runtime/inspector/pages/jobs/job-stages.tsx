import { relevanceRank, stagesOf } from '../../../core/contract/job-stages.ts'
import type { GroupProgress } from '../../../core/contract/job-views.ts'
import type { GroupOutcome, GroupView, JobView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { Panel } from '../../parts/panel.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { Time, useNow } from '../../parts/time.tsx'
import { plural, groupHref } from '../../parts/format-text.ts'
import { GroupLink } from '../../parts/links.tsx'
import { ContinueRollout, ControlButton } from '../../parts/control-button.tsx'
import { RolloutProgress } from '../groups/rollout-card.tsx'

/** Maximum number of groups shown per stage. The table of groups lists all of them. */
const STAGE_GROUPS_MAX = 8

/** Shows a job's state as its way through its groups. */
export function JobStages({ job }: { readonly job: JobView }) {
  if (job.groups.length === 0) return null
  const stages = stagesOf(job).map(groups => groups.toSorted((a, b) => relevanceRank(a) - relevanceRank(b)))
  return (
    <Panel title="Environments">
      <ol class="stages" aria-label="Rollout order">
        {stages.map((groups, at) => (
          <li key={at}>
            {groups.slice(0, STAGE_GROUPS_MAX).map(one => (
              <StageGroup key={one.group} job={job.id} of={one} />
            ))}
            {groups.length > STAGE_GROUPS_MAX && (
              <p class="quiet">and {plural(groups.length - STAGE_GROUPS_MAX, 'more group')} under Details</p>
            )}
          </li>
        ))}
      </ol>
    </Panel>
  )
}

function StageGroup({ job, of }: { readonly job: string; readonly of: GroupOutcome }) {
  const { group, outcome, reason, untested, progress } = of
  return (
    <article class="card" aria-label={group}>
      <header>
        <GroupLink name={group} /> <Status is={progress?.phase ?? outcome} />
      </header>
      {progress === undefined ? (
        reason !== outcome && <Reason text={reason} />
      ) : (
        <OpenGroup job={job} name={group} progress={progress} />
      )}
      {progress?.nodes !== undefined && of.revision === null && <Reason text={reason} />}
      {untested && <p class="quiet">Untested: {untested.join(', ')}</p>}
    </article>
  )
}

interface OpenGroupProps {
  readonly job: string
  readonly name: string
  readonly progress: GroupProgress
}

/** The group's own view adds the counts of the wave, and the actions that the user may take. */
function OpenGroup({ job, name, progress: { nodes, waitsFor, soakEndsAt, earliestEndAt } }: OpenGroupProps) {
  const { data } = useResource<GroupView>(groupHref(name), {
    changesContinuously: ({ rollout }) => rollout !== undefined,
  })
  const canSkip = data?.statuses?.some(one => one.job === job && one.actions.includes('skip-wait'))
  return (
    <>
      {nodes !== undefined && data?.rollout !== undefined ? (
        <RolloutProgress group={data} action={<ContinueRollout group={data} />} />
      ) : (
        <Reason text={waitsFor} />
      )}
      {soakEndsAt !== undefined && (
        <p>
          Starts at <Time at={soakEndsAt} />
        </p>
      )}
      <EarliestFinish at={earliestEndAt} />
      {canSkip && (
        <div class="actions">
          <ControlButton verb="skip-wait" of={name} />
        </div>
      )}
    </>
  )
}

/** A time that has come is no forecast, so it is not shown. */
export function EarliestFinish({ at }: { readonly at: string | undefined }) {
  const nowMs = useNow(10_000)
  if (at === undefined || Date.parse(at) <= nowMs) return null
  return (
    <p>
      Earliest finish: <Time at={at} />
    </p>
  )
}
