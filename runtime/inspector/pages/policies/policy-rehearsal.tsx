import { useState } from 'preact/hooks'
import type { GroupView } from '../../../core/contract/views.ts'
import type { RehearsalView } from '../../../core/contract/rehearsal-views.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { Panel, useAttempt } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { plural, formatSpan } from '../../parts/format-text.ts'
import { Select } from '../../parts/inputs.tsx'

interface PolicyRehearsalProps {
  /** The draft, and the name of its policy. */
  readonly manifest: string
  readonly name: string
  readonly groups: readonly GroupView[]
}

const SEEDS = 20
/** A policy does nothing without a change, so the rehearsal adds this ConfigSet to the group. */
const REHEARSAL_PATH = '/policy-trial'

/** Rehearses a rollout with the draft policy on a simulated copy of this cluster, under faults. */
export function PolicyRehearsal({ manifest, name, groups }: PolicyRehearsalProps) {
  const [chosen, setChosen] = useState<string>()
  const [id, setId] = useState<string>()
  const [notice, attempt] = useAttempt()
  const { data } = useResource<RehearsalView>(id === undefined ? undefined : `/rehearsals/${id}`, {
    changesContinuously: ({ state }) => state === 'running',
    spansAllHistory: true,
  })
  const group =
    groups.find(one => one.name === chosen) ?? groups.find(one => one.policy === name) ?? groups[0]
  if (group === undefined) return null
  const start = async (): Promise<void> => {
    const manifests = [{ file: 'draft', text: manifest }, ...changeOf(group, name)]

    setId(undefined)
    setId((await send<RehearsalView>('POST', '/rehearsals', { body: { manifests, seeds: SEEDS } })).id)
  }
  const choose = (next: string): void => {
    setChosen(next)
    setId(undefined)
  }
  return (
    <Panel title="Rehearsal">
      <p class="quiet">
        Roll out a test change to a simulated copy of a group, with random faults. Real nodes are not
        affected.
      </p>
      <p class="fields">
        <Select label="Group" value={group.name} choices={groups.map(one => one.name)} choose={choose} />
        <button type="button" onClick={() => attempt(start)} disabled={data?.state === 'running'}>
          Rehearse
        </button>
      </p>
      {notice}
      {data !== undefined && <Outcome rehearsal={data} />}
    </Panel>
  )
}

function changeOf({ name, labels, sets }: GroupView, policy: string) {
  return [
    { kind: 'ConfigSet', metadata: { path: REHEARSAL_PATH }, spec: { entries: { 'policy-trial': true } } },
    { kind: 'Group', metadata: { name, labels }, spec: { sets: [...sets, REHEARSAL_PATH], policy } },
  ].map(document => ({
    file: document.kind,
    text: JSON.stringify({ apiVersion: 'konorkestra/v1', ...document }),
  }))
}

function Outcome({
  rehearsal: { runs, wanted, ends, report, notes, error },
}: {
  readonly rehearsal: RehearsalView
}) {
  return (
    <div role="status">
      <ul class="scene-nodes">
        <li>
          {runs} of {plural(wanted, 'run')}
        </li>
        {Object.entries(ends).map(
          ([end, count]) =>
            count > 0 && (
              <li key={end}>
                {count} <Status is={end} />
              </li>
            ),
        )}
      </ul>
      {report?.commitMs && <p>Median time to commit: {formatSpan(report.commitMs.p50)}.</p>}
      {report?.worst?.reason && (
        <p>
          Worst run: {report.worst.reason}
          {report.worst.because && ` (${report.worst.because})`}
        </p>
      )}
      {[...notes, ...(error ? [error.message] : [])].map(note => (
        <p key={note} class="quiet">
          {note}
        </p>
      ))}
    </div>
  )
}
