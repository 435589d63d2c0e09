import { GROUP_ACTIONS, REVERSALS } from '../../../core/contract/group-status.ts'
import type { GroupStatus } from '../../../core/contract/group-views.ts'
import { ControlButton } from '../../parts/control-button.tsx'
import { RetryIgnoringRequests } from '../jobs/retry-ignoring-requests.tsx'
import { UndoJob } from '../jobs/undo-job.tsx'

interface GroupActionsProps {
  readonly group: string
  readonly of: Pick<GroupStatus, 'actions' | 'job'>
}

/** The buttons for the actions that central lists. Abort and Keep appear only if Undo is not possible. */
export function GroupActions({ group, of: { actions, job } }: GroupActionsProps) {
  const canUndo = job !== undefined && actions.includes('undo')
  const fallback = actions.find(action => action === 'abort' || action === 'keep')
  return (
    <>
      {GROUP_ACTIONS.map(verb =>
        verb === 'undo' ? (
          canUndo && (
            <UndoJob
              key={verb}
              id={job}
              fallback={fallback && <ControlButton verb={fallback} of={group} />}
            />
          )
        ) : (
          <ControlButton
            key={verb}
            verb={verb}
            of={group}
            isHidden={!actions.includes(verb) || (canUndo && REVERSALS.includes(verb))}
          />
        ),
      )}
      {job !== undefined && actions.includes('retry') && <RetryIgnoringRequests group={group} job={job} />}
    </>
  )
}
