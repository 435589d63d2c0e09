import type { DiffView } from '../../../core/contract/views.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { send } from '../../data/api.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { usePointInTime } from '../../data/point-in-time.ts'
import { useResource } from '../../data/resource.ts'
import { Action } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded, Warnings } from '../../parts/panel.tsx'
import { Reason } from '../../parts/status.tsx'
import { plural, groupHref } from '../../parts/format-text.ts'
import type { RollbackPreview } from '../../../core/contract/diff-views.ts'

interface UndoProps {
  readonly group: GroupView
  /** The revision to restore. Defaults to the one before the current revision. */
  readonly to?: number
}

/** Restores earlier content as a new revision. */
export function Undo({ group, to }: UndoProps) {
  const { name, candidate, committed } = group
  const denied = usePermissionBlocker(`group/${name}`)
  const current = candidate?.revision ?? committed?.revision
  const { revision, isSent = false, disabledReason } = useUndoTarget(group, to)
  return (
    <Action
      verb="roll back"
      object={to === undefined ? name : `${name} to revision ${to}`}
      label={to === undefined ? undefined : `Roll back to revision ${to}`}
      command={`konor rollout undo ${name}${to === undefined ? '' : ` --to ${to}`}`}
      isDestructive
      disabledReason={denied ?? disabledReason}
      effect={<UndoPreview group={group} from={current} to={revision} />}
      act={() =>
        send('POST', `${groupHref(name)}/rollback`, {
          ifMatch: String(current),
          ...(isSent && { body: { to: revision } }),
        })
      }
    />
  )
}

/** The revision whose content an undo restores. */
interface UndoTarget {
  /** The revision in the preview. Undefined while it is unknown. */
  readonly revision?: number | undefined
  /** Whether the request names the revision. Otherwise central chooses it. */
  readonly isSent?: boolean
  /** Why no undo is possible now. */
  readonly disabledReason?: string
}

function useUndoTarget({ name, candidate, committed, previous }: GroupView, chosen?: number): UndoTarget {
  const isPast = usePointInTime().seq !== undefined
  // The target is not always the previous revision. Central skips revisions that differ only in the ciphertext of
  // sealed values.
  const asksCentral = chosen === undefined && candidate === undefined && previous !== undefined && !isPast
  const { data, problem } = useResource<RollbackPreview>(asksCentral ? `${groupHref(name)}/undo` : undefined)
  if (chosen !== undefined) return { revision: chosen, isSent: true }
  // A running rollout is aborted, and the committed revision stays.
  if (candidate !== undefined) return { revision: committed?.revision }
  if (previous === undefined)
    return { revision: committed?.revision, disabledReason: 'the group has no earlier revision' }
  if (isPast) return { revision: committed?.revision }
  // An older central does not support this request.
  if (data === undefined && problem?.isUnavailable === false) return { revision: previous.revision }
  if (typeof data?.to === 'number') return { revision: data.to, isSent: true }
  return { disabledReason: problem?.message ?? 'the previous revision is still loading' }
}

interface UndoPreviewProps {
  readonly group: GroupView
  readonly from: number | undefined
  readonly to: number | undefined
}

/** Shows the changes that the undo would make on the nodes. */
function UndoPreview({ group: { name, counts, candidate, wentBack }, from, to }: UndoPreviewProps) {
  const path = `${groupHref(name)}/diff?from=${from}&to=${to}`
  const diff = useResource<DiffView>(from === undefined || to === undefined ? undefined : path)
  const preview = useResource<RollbackPreview>(
    to === undefined ? undefined : `${groupHref(name)}/undo?to=${to}`,
  )
  return (
    <>
      {candidate === undefined && wentBack !== undefined && (
        <p class="note bad" role="alert">
          <Reason
            text={`The nodes do not run the latest change, job ${wentBack.job}. This rollback reverts an earlier change, which may be good. To discard the latest change instead, run konor job undo ${wentBack.job}.`}
          />
        </p>
      )}
      <Warnings of={preview.data?.warnings} />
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
