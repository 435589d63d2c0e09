import type { DiffView } from '../../../core/contract/views.ts'
import type { RevisionView } from '../../../core/contract/views.ts'
import { useList } from '../../app/list.ts'
import { useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { plural, groupHref } from '../../parts/format-text.ts'

interface RevisionChangesProps {
  readonly group: string
  readonly revision: number
  /** Maximum number of keys shown. The rest are only counted. */
  readonly keysMax?: number
}

/** Returns the previous committed revision. For a rollback or an undo, it is the revision that it reverts. */
function baseOf(revisions: readonly RevisionView[], revision: number): RevisionView | undefined {
  const own = revisions.find(one => one.revision === revision)
  const earlier = revisions.filter(one => one.revision < revision)
  if (own?.kind === 'restore') return earlier[0]
  const stopped = earlier.find(({ cause }) => cause?.code === 'superseded' && cause.job === own?.job)
  return (
    (own?.kind === 'rollback' ? stopped : undefined) ?? earlier.find(({ outcome }) => outcome === 'committed')
  )
}

/** Shows what a revision changed. */
export function RevisionChanges({ group, revision, keysMax = Infinity }: RevisionChangesProps) {
  const path = groupHref(group)
  const items = useList<RevisionView>(`${path}/revisions`).data?.items
  const before = items && baseOf(items, revision)
  // Without one, this is the first revision or the previous one has expired. Central then reports that.
  const from = before?.revision ?? revision - 1
  const diff = useResource<DiffView>(items && `${path}/diff?from=${from}&to=${revision}`)
  // A permission error is not a page failure.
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
