import '../../styles/rollout-card.css'
import type { ComponentChildren } from 'preact'
import { relevanceRank, stagesOf } from '../../../core/contract/job-stages.ts'
import type { GroupOutcome, GroupView, JobView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { groupHref, plural } from '../../parts/format-text.ts'
import { EnvironmentRow } from './environment-row.tsx'

/** A stage that is done gets no more rows, so that the one that needs a decision stays in sight. */
const BRIEF_ROWS_MAX = 2

interface RolloutCardProps {
  /** Without it, the card has only `group`, as for a user who may not see the job. */
  readonly job: JobView | undefined
  /** A group that the page has loaded. Its row is never omitted. */
  readonly group?: GroupView
  /** Maximum number of rows for the groups that roll out together. */
  readonly stageRowsMax?: number
  readonly actionsOf?: ((group: GroupView) => ComponentChildren) | undefined
}

/** Shows a change's way through its environments, in rollout order. */
export function RolloutCard({ job, group, stageRowsMax = BRIEF_ROWS_MAX, actionsOf }: RolloutCardProps) {
  const isOwn = (one: GroupOutcome): boolean => one.group === group?.name
  const rankOf = (one: GroupOutcome): number =>
    isOwn(one) ? -2 : one.evidence?.result === 'harmed' ? -1 : relevanceRank(one)
  const isListed = job !== undefined && (group === undefined || job.groups.some(isOwn))
  const stages = isListed ? stagesOf(job) : group?.rollout === undefined ? [] : [[outcomeOf(group)]]
  if (stages.length === 0) return null
  const isDone = (one: GroupOutcome): boolean =>
    one.outcome === 'committed' && one.evidence?.result !== 'harmed'
  const rowsMaxOf = (all: readonly GroupOutcome[]): number =>
    all.every(isDone) ? BRIEF_ROWS_MAX : stageRowsMax
  return (
    <ol class="rollout-card" aria-label="Rollout order">
      {stages.map((all, at) => (
        <li key={at}>
          {all
            .toSorted((a, b) => rankOf(a) - rankOf(b))
            .slice(0, rowsMaxOf(all))
            .map(one => (
              <Row key={one.group} of={one} known={isOwn(one) ? group : undefined} actionsOf={actionsOf} />
            ))}
          {all.length > rowsMaxOf(all) && (
            <p class="quiet">and {plural(all.length - rowsMaxOf(all), 'more group')}</p>
          )}
        </li>
      ))}
    </ol>
  )
}

function outcomeOf({ name, rollout, statuses }: GroupView): GroupOutcome {
  const phase = statuses?.find(({ subject }) => subject === 'rollout')?.phase ?? 'rolling'
  const nodes = { total: rollout?.counts['nodes'] ?? 0, delivered: rollout?.counts['has'] ?? 0 }
  return { group: name, revision: rollout?.revision ?? null, outcome: 'pending', progress: { phase, nodes } }
}

interface RowProps extends Pick<RolloutCardProps, 'actionsOf'> {
  readonly of: GroupOutcome
  readonly known: GroupView | undefined
}

/** The group's own view adds its waves, its counts, and the actions that the user may take. */
function Row({ of, known, actionsOf }: RowProps) {
  const isRolling = of.progress?.nodes !== undefined
  const isNeeded =
    known === undefined &&
    (isRolling || of.outcome === 'committed' || (of.progress && actionsOf) !== undefined)
  const { data } = useResource<GroupView>(isNeeded ? groupHref(of.group) : undefined, {
    changesContinuously: ({ rollout }) => rollout !== undefined,
  })
  const group = known ?? (isNeeded ? data : undefined)
  const isCurrent = group?.candidate === undefined && group?.committed?.revision === of.revision
  return (
    <EnvironmentRow
      of={of}
      counts={isCurrent ? group?.counts : undefined}
      rollout={isRolling ? group?.rollout : undefined}
    >
      {group && of.progress && actionsOf?.(group)}
    </EnvironmentRow>
  )
}
