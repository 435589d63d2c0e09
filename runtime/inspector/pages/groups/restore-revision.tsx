import type { DiffView } from '../../../core/contract/views.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { send } from '../../data/api.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { useResource } from '../../data/resource.ts'
import { Action, useBlocker } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded, Warnings } from '../../parts/panel.tsx'
import { Reason } from '../../parts/status.tsx'
import { plural, groupHref } from '../../parts/format-text.ts'
import type { RollbackPreview } from '../../../core/contract/diff-views.ts'
import { commandOf, statusOf } from '../../../core/contract/group-status.ts'

interface RestoreProps {
  readonly group: GroupView
  readonly to: number
}

/** Restores a chosen revision's content in one group, as a new revision. During a rollout, Undo takes its place. */
export function RestoreRevision({ group, to }: RestoreProps) {
  const { name, candidate, committed } = group
  const denied = useBlocker(usePermissionBlocker(`group/${name}`))
  return (
    <Action
      verb="restore"
      object={`revision ${to} of ${name}`}
      label={`Restore revision ${to}`}
      command={`konor rollout undo ${name} --to ${to}`}
      isDestructive
      isHidden={denied !== undefined || candidate !== undefined}
      effect={<RestorePreview group={group} to={to} />}
      act={() =>
        send('POST', `${groupHref(name)}/rollback`, { ifMatch: String(committed?.revision), body: { to } })
      }
    />
  )
}

/** Shows the changes on the nodes. */
function RestorePreview({ group, to }: RestoreProps) {
  const { name, counts, committed, rolledBack } = group
  const discard = commandOf(name, statusOf(group, 'held'), 'undo')
  const diff = useResource<DiffView>(`${groupHref(name)}/diff?from=${committed?.revision}&to=${to}`)
  const preview = useResource<RollbackPreview>(`${groupHref(name)}/undo?to=${to}`)
  return (
    <>
      {rolledBack !== undefined && (
        <p class="note bad" role="alert">
          <Reason
            text={`The nodes do not run the latest change, job ${rolledBack.job}. This rollback reverts an earlier change, which may be good.${discard === undefined ? '' : ` To discard the latest change instead, run ${discard}.`}`}
          />
        </p>
      )}
      <Warnings of={preview.data?.warnings} />
      <p>
        Central creates a new revision with the content of revision {to} and delivers it to{' '}
        {plural(counts.live, 'node')} at once, without waves:
      </p>
      <Loaded of={diff}>
        {({ groups }) => <EntryChanges changes={groups.flatMap(({ changes }) => changes)} />}
      </Loaded>
    </>
  )
}
