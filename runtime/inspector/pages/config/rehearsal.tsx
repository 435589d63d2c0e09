import { useState } from 'preact/hooks'
import type { RehearsalView } from '../../../core/contract/rehearsal-views.ts'
import { Problem, send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { displayName } from '../../../core/contract/display-name.ts'
import { ProblemNotice } from '../../parts/panel.tsx'
import type { Change } from './change-commands.ts'
import { documentOf, type SetPage } from './set-page.ts'

interface RehearsalProps {
  readonly set: SetPage
  readonly change: Change
}

const SEEDS = 20

/** Rehearses the change on a simulated copy of this cluster, under faults. The real cluster is not affected. */
export function Rehearsal({ set, change }: RehearsalProps) {
  const [id, setId] = useState<string>()
  const [problem, setProblem] = useState<Problem>()
  const found = useResource<RehearsalView>(id === undefined ? undefined : `/rehearsals/${id}`, {
    isMoving: ({ state }) => state === 'running',
  })
  const begin = async (): Promise<void> => {
    const text = JSON.stringify(documentOf(set, change))
    setProblem(undefined)
    try {
      const body = { manifests: [{ file: 'inspector', text }], seeds: SEEDS }
      setId((await send<RehearsalView>('POST', '/rehearsals', { body })).id)
    } catch (thrown) {
      setProblem(thrown instanceof Problem ? thrown : new Problem(0, { title: String(thrown) }))
    }
  }
  const { data } = found
  if (set.next !== null)
    return (
      <span class="quiet">
        This page shows only part of {set.path}. To rehearse the change, run konor rehearse -f FILE.
      </span>
    )
  return (
    <>
      <button type="button" onClick={begin} disabled={data?.state === 'running'}>
        Rehearse
      </button>
      {problem !== undefined && <ProblemNotice problem={problem} />}
      {data !== undefined && (
        <span role="status">
          {data.runs} of {data.wanted} runs:{' '}
          {Object.entries(data.ends)
            .filter(([, count]) => count > 0)
            .map(([end, count]) => `${count} ${displayName(end)}`)
            .join(', ')}
        </span>
      )}
    </>
  )
}
