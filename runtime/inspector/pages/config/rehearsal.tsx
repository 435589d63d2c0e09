import { useState } from 'preact/hooks'
import type { RehearsalView } from '../../../core/contract/rehearsal-views.ts'
import { send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { displayName } from '../../../core/contract/display-name.ts'
import type { Change } from './change-commands.ts'
import { documentOf, type SetPage } from './set-page.ts'
import { useAttempt } from '../../parts/panel.tsx'

interface RehearsalProps {
  readonly set: SetPage
  readonly change: Change
}

const SEEDS = 20

/** Rehearses the change on a simulated copy of this cluster, under faults. The real cluster is not affected. */
export function Rehearsal({ set, change }: RehearsalProps) {
  const [id, setId] = useState<string>()
  const [notice, attempt] = useAttempt()
  const found = useResource<RehearsalView>(id === undefined ? undefined : `/rehearsals/${id}`, {
    changesContinuously: ({ state }) => state === 'running',
  })
  const begin = async (): Promise<void> => {
    const text = JSON.stringify(documentOf(set, change))

    const body = { manifests: [{ file: 'inspector', text }], seeds: SEEDS }
    setId((await send<RehearsalView>('POST', '/rehearsals', { body })).id)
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
      <button type="button" onClick={() => attempt(begin)} disabled={data?.state === 'running'}>
        Rehearse
      </button>
      {notice}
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
