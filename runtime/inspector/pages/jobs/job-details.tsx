import { useState } from 'preact/hooks'
import type { JobView, PlanView, StepView } from '../../../core/contract/views.ts'
import type { Plan } from '../../../core/planner/plan.ts'
import { useResource } from '../../data/resource.ts'
import { namesText } from '../../parts/format-text.ts'
import { JsonView } from '../../parts/json-view.tsx'
import { GroupLink } from '../../parts/links.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Age } from '../../parts/time.tsx'
import { PlanGraph } from './plan-graph.tsx'

/** The tables and the plan of a job. They repeat its state, so they load only on request. */
export function JobDetails({ job, path }: { readonly job: JobView; readonly path: string }) {
  const [isOpen, setOpen] = useState(false)
  return (
    <details class="panel" onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>Details: groups, steps and plan</summary>
      {isOpen && (
        <>
          <Panel title="Groups">
            <Table
              caption="Outcome by group"
              empty="This job affects no groups."
              keyOf={({ group }) => group}
              rows={job.groups}
              columns={[
                { title: 'Group', cell: ({ group }) => <GroupLink name={group} /> },
                {
                  title: 'Revision',
                  cell: ({ undone, revision }) => undone ?? revision ?? '',
                  isNumber: true,
                },
                { title: 'Outcome', cell: ({ outcome }) => <Status is={outcome} /> },
                { title: 'Reason', cell: ({ reason, outcome }) => reason !== outcome && reason },
              ]}
            />
          </Panel>
          <Steps steps={job.plan.steps} />
          {job.plan.digest !== null && <PlanPanel path={path} steps={job.plan.steps} />}
        </>
      )}
    </details>
  )
}

/** Lists the steps with their attempts, which show that a retrying step is not stuck. */
function Steps({ steps }: { readonly steps: readonly StepView[] }) {
  return (
    <Panel title="Steps">
      <Table
        caption="Plan steps"
        empty="This job has no steps."
        keyOf={({ id }) => id}
        rows={steps}
        columns={[
          { title: 'Step', cell: ({ kind, target }) => `${kind} ${target}` },
          { title: 'After', cell: ({ after }) => namesText(after?.groups ?? [], 3) },
          { title: 'State', cell: ({ state }) => <Status is={state} /> },
          { title: 'Attempts', cell: ({ attempts }) => attempts, isNumber: true },
          { title: 'Next attempt', cell: ({ nextAt }) => nextAt !== undefined && <Age at={nextAt} /> },
          { title: 'Error', cell: ({ error }) => error?.message },
        ]}
      />
    </Panel>
  )
}

function PlanPanel({ path, steps }: { readonly path: string; readonly steps: readonly StepView[] }) {
  const plan = useResource<PlanView>(`${path}/plan`)
  return (
    <Panel title="Plan">
      <Loaded of={plan}>
        {({ digest, plan: body }) => (
          <>
            <PlanGraph plan={body as unknown as Plan} steps={steps} />
            <details>
              <summary>
                Full plan <code>{digest.slice(0, 12)}</code>
              </summary>
              <JsonView value={body} />
            </details>
          </>
        )}
      </Loaded>
    </Panel>
  )
}
