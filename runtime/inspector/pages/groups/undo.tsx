import type { DiffView } from '../../../control/reads.ts'
import type { GroupView } from '../../../control/views.ts'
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
  const { name, candidate, committed, previous } = group
  const { seq } = useMoment()
  const denied = useHindranceAt(`group/${name}`)
  const isFirst = to === undefined && previous === undefined && candidate === undefined
  const current = candidate?.revision ?? committed?.revision
  // What rolls out is given up. Otherwise it is not always the revision before: central passes over those that differ in
  // the seals of their values alone.
  const isAsked = to === undefined && candidate === undefined && previous !== undefined && seq === undefined
  const found = useResource<{ readonly to: number | null }>(
    isAsked ? `/groups/${encodeURIComponent(name)}/undo` : undefined,
  )
  // An older central does not know the question: then it chooses when it undoes.
  const isUntold = isAsked && found.data === undefined && found.problem?.isAway === false
  const before = isUntold ? previous.revision : isAsked ? found.data?.to : committed?.revision
  const target = to ?? before ?? undefined
  const unless = isFirst
    ? 'there is nothing before it'
    : isAsked && target === undefined
      ? (found.problem?.message ?? 'central is asked what was there before')
      : undefined
  return (
    <Action
      verb="undo"
      object={to === undefined ? name : `${name} to revision ${to}`}
      label={to === undefined ? undefined : `Undo to revision ${to}`}
      command={`konor rollout undo ${name}${to === undefined ? '' : ` --to ${to}`}`}
      isGrave
      unless={denied ?? unless}
      effect={<UndoPreview group={group} from={current} to={target} />}
      act={() =>
        send('POST', `/groups/${encodeURIComponent(name)}/rollback`, {
          ifMatch: String(current),
          ...((to !== undefined || (isAsked && !isUntold)) && { body: { to: target } }),
        })
      }
    />
  )
}

interface UndoPreviewProps {
  readonly group: GroupView
  readonly from: number | undefined
  readonly to: number | undefined
}

/** What the nodes would have afterwards that they do not have now. */
function UndoPreview({ group: { name, counts }, from, to }: UndoPreviewProps) {
  const path = `/groups/${encodeURIComponent(name)}/diff?from=${from}&to=${to}`
  const diff = useResource<DiffView>(from === undefined || to === undefined ? undefined : path)
  return (
    <>
      <p>
        {plural(counts.live, 'node')} get the content of revision {to}, as a new revision:
      </p>
      {to !== undefined && (
        <Loaded of={diff}>
          {({ groups }) => <EntryChanges changes={groups.flatMap(({ changes }) => changes)} />}
        </Loaded>
      )}
    </>
  )
}
