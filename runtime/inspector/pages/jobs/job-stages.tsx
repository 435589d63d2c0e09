import type { GroupView, JobView, StepView } from '../../../core/contract/views.ts'
import { useResource } from '../../data/resource.ts'
import { Panel } from '../../parts/panel.tsx'
import { Reason, Status } from '../../parts/status.tsx'
import { Time } from '../../parts/time.tsx'
import { plural, groupHref } from '../../parts/format-text.ts'
import { GroupLink } from '../../parts/links.tsx'
import { ControlButton } from '../../parts/control-button.tsx'

/** Shows an ordered job's way through its groups. Each stage holds the groups that can roll out together. */
export function JobStages({ job }: { readonly job: JobView }) {
  // A long stage is cut off, so the groups that have committed come last.
  const committed = new Set(
    job.groups.filter(({ outcome }) => outcome === 'committed').map(({ group }) => group),
  )
  const rank = (step: StepView): number => Number(committed.has(groupOf(step)))
  const stages = stagesOf(job.plan.steps).map(steps => steps.toSorted((a, b) => rank(a) - rank(b)))
  if (stages.length < 2) return null
  return (
    <Panel title="Environments">
      <ol class="stages" aria-label="Rollout order">
        {stages.map((steps, at) => (
          <li key={at}>
            {steps.slice(0, STAGE_GROUPS_MAX).map(step => (
              <StageGroup key={step.id} job={job} step={step} />
            ))}
            {steps.length > STAGE_GROUPS_MAX && (
              <p class="quiet">and {plural(steps.length - STAGE_GROUPS_MAX, 'more group')}</p>
            )}
          </li>
        ))}
      </ol>
    </Panel>
  )
}

/** Maximum number of groups shown per stage. The table of groups lists all of them. */
const STAGE_GROUPS_MAX = 8

/** Groups the rollout steps by the length of the longest chain before them. */
function stagesOf(all: readonly StepView[]): readonly (readonly StepView[])[] {
  const steps = new Map(all.filter(({ kind }) => kind === 'rollout').map(step => [groupOf(step), step]))
  const depths = new Map<StepView, number>()
  const depthOf = (step: StepView): number => {
    const before = (step.after?.groups ?? []).flatMap(group => steps.get(group) ?? [])
    const depth = depths.get(step) ?? Math.max(0, ...before.map(one => depthOf(one) + 1))
    depths.set(step, depth)
    return depth
  }
  const stages: StepView[][] = []
  for (const step of steps.values()) (stages[depthOf(step)] ??= []).push(step)
  return stages
}

function groupOf({ target }: StepView): string {
  return target.slice('group/'.length)
}

function StageGroup({ job, step }: { readonly job: JobView; readonly step: StepView }) {
  const name = groupOf(step)
  const { outcome = 'pending', reason, untested } = job.groups.find(({ group }) => group === name) ?? {}
  const isWaiting = step.state === 'pending' && step.after !== undefined
  return (
    <article class="card" aria-label={name}>
      <header>
        <GroupLink name={name} /> <Status is={outcome === 'pending' ? step.state : outcome} />
      </header>
      {reason !== outcome && <Reason text={reason} />}
      {untested && <p class="quiet">Untested: {untested.join(', ')}</p>}
      {isWaiting && <Wait job={job.id} name={name} />}
    </article>
  )
}

function Wait({ job, name }: { readonly job: string; readonly name: string }) {
  const { data } = useResource<GroupView>(groupHref(name))
  const waiting = data?.statuses?.find(one => one.subject === 'pending' && one.job === job)
  if (waiting === undefined) return null
  return (
    <>
      {waiting.until !== undefined && (
        <p>
          Starts at <Time at={waiting.until} />
        </p>
      )}
      {waiting.actions.includes('skip-wait') && (
        <div class="actions">
          <ControlButton verb="skip-wait" of={name} />
        </div>
      )}
    </>
  )
}
