import {
  CHANGE_ACTIONS,
  isDestructive,
  noteText,
  type ResourceChange,
} from '../../../../actors/domain/engine-plan.ts'
import type { DeploymentView, EnginePlanView } from '../../../core/contract/deployment-views.ts'
import { plural } from '../../parts/format-text.ts'
import { requestedChanges } from '../../../core/contract/deployment-settings.ts'
import type { EntryDiff } from '../../../core/contract/diff-views.ts'
import { EntryChanges } from '../../parts/diff.tsx'

/** Shows an engine plan: destructive changes, other changes and the engine's output. */
export function EnginePlan({ plan }: { readonly plan: EnginePlanView }) {
  const others = plan.changes.filter(change => !isDestructive(change))
  return (
    <>
      <p>{countsText(plan)}</p>
      <DestructiveChanges plan={plan} />
      <Notes plan={plan} />
      <Resources changes={others} count={plan.counts.add + plan.counts.change} />
      {plan.text !== '' && (
        <details class="own-words">
          <summary>Engine output</summary>
          <pre class="engine-text" tabIndex={0} role="group" aria-label="Engine plan">
            {plan.text}
          </pre>
        </details>
      )}
    </>
  )
}

function countsText({ counts }: EnginePlanView): string {
  const some = CHANGE_ACTIONS.filter(action => counts[action] > 0)
  return some.length === 0
    ? 'No resource changes.'
    : `${some.map(action => `${counts[action]} to ${action}`).join(', ')}.`
}

function DestructiveChanges({ plan: { changes, counts } }: { readonly plan: EnginePlanView }) {
  const count = counts.replace + counts.destroy
  if (count === 0) return null
  return (
    <div class="note bad">
      <p>
        <strong>
          This plan destroys or replaces {plural(count, 'resource')}, including{' '}
          {count === 1 ? 'its' : 'their'} data:
        </strong>
      </p>
      <Resources changes={changes.filter(isDestructive)} count={count} />
    </div>
  )
}

function Notes({ plan: { notes = [] } }: { readonly plan: EnginePlanView }) {
  if (notes.length === 0) return null
  return (
    <div class="note waits">
      <ul class="resources" aria-label="Plan notes">
        {notes.map((note, index) => (
          <li key={index}>{noteText(note)}</li>
        ))}
      </ul>
    </div>
  )
}

interface ResourcesProps {
  readonly changes: readonly ResourceChange[]
  /** The total count, if central lists only the first changes. */
  readonly count?: number
}

export function Resources({ changes, count = changes.length }: ResourcesProps) {
  if (count === 0) return null
  return (
    <ul class="resources">
      {changes.map(({ action, address, why }) => (
        <li key={`${action} ${address}`}>
          {action} <code>{address}</code>
          {why !== undefined && `: ${why}`}
        </li>
      ))}
      {count > changes.length && <li>and {plural(count - changes.length, 'more', 'more')}</li>}
    </ul>
  )
}

export function UnknownChanges({ changes }: { readonly changes: readonly ResourceChange[] }) {
  return (
    <div class="note bad">
      <p>
        Before you continue, check whether these changes happened and remove any partly created resources:
      </p>
      <Resources changes={changes} />
    </div>
  )
}

interface ApprovalEffectProps {
  readonly deployment: DeploymentView
  readonly plan: EnginePlanView
}

export function ApprovalEffect({ deployment, plan }: ApprovalEffectProps) {
  return (
    <>
      <DestructiveChanges plan={plan} />
      <Notes plan={plan} />
      <p>{countsText(plan)} The runner applies exactly this plan once it has all required approvals.</p>
      <RequestedSettings changes={requestedChanges(deployment)} />
    </>
  )
}

/** Compares the requested settings with the running ones. An engine's plan does not show them. */
export function RequestedSettings({ changes }: { readonly changes: readonly EntryDiff[] }) {
  if (changes.length === 0) return null
  return (
    <>
      <h3>Requested settings</h3>
      <EntryChanges changes={changes} />
      {changes.some(({ key, op }) => key === 'share' && op !== 'removed') && (
        <p class="note warn">
          The teams in share can use all outputs in their deployments, also sealed ones.
        </p>
      )}
    </>
  )
}
