import type { DiffView } from '../../../core/contract/reads.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { send } from '../../data/api.ts'
import { useHindranceAt } from '../../data/session.ts'
import { useMoment } from '../../data/moment.ts'
import { useResource } from '../../data/resource.ts'
import { Action } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded } from '../../parts/panel.tsx'
import { plural } from '../../parts/words.ts'

interface UndoProps {
  readonly group: GroupView
  /** The revision whose content comes back; left out, the one before what is there now. */
  readonly to?: number
}

/** Puts earlier content back, as a new revision. */
export function Undo({ group, to }: UndoProps) {
  const { name, candidate, committed } = group
  const denied = useHindranceAt(`group/${name}`)
  const current = candidate?.revision ?? committed?.revision
  const { revision, isSent = false, unless } = useUndoTarget(group, to)
  return (
    <Action
      verb="roll back"
      object={to === undefined ? name : `${name} to revision ${to}`}
      label={to === undefined ? undefined : `Roll back to revision ${to}`}
      command={`konor rollout undo ${name}${to === undefined ? '' : ` --to ${to}`}`}
      isGrave
      unless={denied ?? unless}
      effect={<UndoPreview group={group} from={current} to={revision} />}
      act={() =>
        send('POST', `/groups/${encodeURIComponent(name)}/rollback`, {
          ifMatch: String(current),
          ...(isSent && { body: { to: revision } }),
        })
      }
    />
  )
}

/** The revision whose content an undo brings back. */
interface UndoTarget {
  /** What the preview shows; undefined while it is not known. */
  readonly revision?: number | undefined
  /** Whether the request names it. Otherwise central chooses when it undoes. */
  readonly isSent?: boolean
  /** Why nothing can be undone now. */
  readonly unless?: string
}

function useUndoTarget({ name, candidate, committed, previous }: GroupView, chosen?: number): UndoTarget {
  const isPast = useMoment().seq !== undefined
  // It is not always the revision before: central passes over those that differ in the seals of their values alone.
  const asksCentral = chosen === undefined && candidate === undefined && previous !== undefined && !isPast
  const { data, problem } = useResource<{ readonly to: number | null }>(
    asksCentral ? `/groups/${encodeURIComponent(name)}/undo` : undefined,
  )
  if (chosen !== undefined) return { revision: chosen, isSent: true }
  // A rollout under way is given up, and what is committed stays.
  if (candidate !== undefined) return { revision: committed?.revision }
  if (previous === undefined)
    return { revision: committed?.revision, unless: 'the group has no earlier revision' }
  if (isPast) return { revision: committed?.revision }
  // An older central refuses the question.
  if (data === undefined && problem?.isAway === false) return { revision: previous.revision }
  if (typeof data?.to === 'number') return { revision: data.to, isSent: true }
  return { unless: problem?.message ?? 'the previous revision is still loading' }
}

interface UndoPreviewProps {
  readonly group: GroupView
  readonly from: number | undefined
  readonly to: number | undefined
}

/** What the nodes would have afterwards that they do not have now. */
function UndoPreview({ group: { name, counts, candidate }, from, to }: UndoPreviewProps) {
  const path = `/groups/${encodeURIComponent(name)}/diff?from=${from}&to=${to}`
  const diff = useResource<DiffView>(from === undefined || to === undefined ? undefined : path)
  return (
    <>
      <p>
        {candidate === undefined
          ? `Central creates a new revision with the content of revision ${to} and delivers it to ${plural(counts.live, 'node')} at once, without waves:`
          : `The rollout stops, and the updated nodes roll back to the content of revision ${to}:`}
      </p>
      {to !== undefined && (
        <Loaded of={diff}>
          {({ groups }) => <EntryChanges changes={groups.flatMap(({ changes }) => changes)} />}
        </Loaded>
      )}
    </>
  )
}
