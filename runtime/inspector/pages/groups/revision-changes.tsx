import type { DiffView } from '../../../core/contract/reads.ts'
import type { RevisionView } from '../../../core/contract/views.ts'
import { useList } from '../../app/list.ts'
import { useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { plural } from '../../parts/words.ts'

interface RevisionChangesProps {
  readonly group: string
  readonly revision: number
  /** Keys that are shown; the others are counted. */
  readonly keysMax?: number
}

/** Beside what the group had before: the newest revision below it that was committed, or the one that it takes back. */
export function RevisionChanges({ group, revision, keysMax = Infinity }: RevisionChangesProps) {
  const path = `/groups/${encodeURIComponent(group)}`
  const items = useList<RevisionView>(`${path}/revisions`).data?.items
  const isWayBack = items?.some(one => one.revision === revision && one.kind === 'restore') === true
  const before = items?.find(one => one.revision < revision && (isWayBack || one.outcome === 'committed'))
  // Without one it was the first, or the one before it is forgotten: then central says so.
  const from = before?.revision ?? revision - 1
  const diff = useResource<DiffView>(items && `${path}/diff?from=${from}&to=${revision}`)
  // Values that are kept from the reader are no failure of the page.
  if (diff.problem?.status === 403) return <p class="quiet">{diff.problem.message}</p>
  return (
    <Loaded of={diff}>
      {({ groups }) => {
        const changes = groups.flatMap(one => one.changes)
        return (
          <>
            <EntryChanges changes={changes.slice(0, keysMax)} />
            {changes.length > keysMax && (
              <p class="quiet">and {plural(changes.length - keysMax, 'more key')}</p>
            )}
          </>
        )
      }}
    </Loaded>
  )
}
