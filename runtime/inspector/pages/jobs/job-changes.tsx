import { useState } from 'preact/hooks'
import type { DiffView } from '../../../control/reads.ts'
import type { GroupOutcome, JobView, RevisionView } from '../../../control/views.ts'
import { useList } from '../../app/list.ts'
import { useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'

/** What a job brought, or wanted to bring, to the processes of each group; the first is open, the others are asked for. */
export function JobChanges({ job: { groups } }: { readonly job: JobView }) {
  const moved = groups.filter(({ revision, outcome }) => revision !== null && outcome !== 'unchanged')
  if (moved.length === 0) return null
  return (
    <Panel title="What it changes">
      {moved.map((one, at) => (
        <GroupChanges key={one.group} of={one} isFirst={at === 0} />
      ))}
    </Panel>
  )
}

interface GroupChangesProps {
  readonly of: GroupOutcome
  readonly isFirst: boolean
}

function GroupChanges({ of: { group, revision, undone }, isFirst }: GroupChangesProps) {
  const [isOpen, setOpen] = useState(isFirst)
  return (
    <details open={isOpen} onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>{group}</summary>
      {isOpen && <Difference path={`/groups/${encodeURIComponent(group)}`} to={undone ?? revision ?? 0} />}
    </details>
  )
}

/** Beside what the group had before: the newest revision below it that was committed. */
function Difference({ path, to }: { readonly path: string; readonly to: number }) {
  const revisions = useList<RevisionView>(`${path}/revisions`)
  const before = revisions.data?.items.find(one => one.revision < to && one.outcome === 'committed')
  // Without one it was the first, or the one before it is forgotten: then central says so.
  const from = before?.revision ?? (to === 1 ? 0 : to - 1)
  const diff = useResource<DiffView>(revisions.data && `${path}/diff?from=${from}&to=${to}`)
  return (
    <Loaded of={diff}>
      {({ groups }) => <EntryChanges changes={groups.flatMap(({ changes }) => changes)} />}
    </Loaded>
  )
}
