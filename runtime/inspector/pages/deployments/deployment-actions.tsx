import type { DeploymentView, EnginePlanView } from '../../../core/contract/deployment-views.ts'
import type { DeploymentAction } from '../../../core/contract/deployment-states.ts'
import { navigate } from '../../app/route.ts'
import { send } from '../../data/api.ts'
import { Action, OnlyNow } from '../../parts/action.tsx'
import { deploymentHref } from '../../parts/format-text.ts'
import { UnknownChanges, ApprovalEffect } from './engine-plan.tsx'

const ACTIONS = {
  abort: {
    tail: 'rollout/abort',
    effect:
      'The operation is cancelled, and a running apply stops. Resources that it already created remain.',
  },
  retry: {
    tail: 'rollout/retry',
    effect:
      'The runner plans and applies the current manifest again, which also repairs drift. A plan that destroys or replaces resources waits for approval.',
  },
  undo: {
    tail: 'rollback',
    effect:
      'The runner deploys the previous configuration again. A plan that destroys or replaces resources waits for approval.',
  },
} as const satisfies Record<Exclude<DeploymentAction, 'promote'>, unknown>

interface DeploymentActionsProps {
  readonly deployment: DeploymentView
  /** The displayed plan. */
  readonly plan: EnginePlanView | undefined
}

/** One button for each action that central currently allows, named after the `konor rollout` commands. */
export function DeploymentActions({ deployment, plan }: DeploymentActionsProps) {
  const { path, actions, unknown } = deployment
  const url = deploymentHref(path)
  return (
    <div class="actions">
      {actions.map(verb =>
        verb === 'promote' ? (
          <Promote key={verb} {...{ deployment, plan }} />
        ) : (
          <Action
            key={verb}
            verb={verb === 'undo' ? 'roll back' : verb}
            object={path}
            isGrave={verb === 'abort'}
            command={`konor rollout ${verb} ${path}`}
            effect={
              <>
                {verb === 'retry' && unknown !== undefined && <UnknownChanges changes={unknown} />}
                <p>{ACTIONS[verb].effect}</p>
              </>
            }
            act={() => send('POST', `${url}/${ACTIONS[verb].tail}`)}
          />
        ),
      )}
      <OnlyNow>
        <button type="button" onClick={() => navigate(`${url}?change=1`)}>
          Edit
        </button>
      </OnlyNow>
      <Action
        verb="delete"
        object={path}
        isGrave
        command={`konor delete deployment ${path}`}
        effect="The runner creates a plan that destroys all resources of this deployment. The plan appears on this page and waits until a publisher promotes it."
        act={() => send('DELETE', url)}
      />
    </div>
  )
}

/** Sends the digest of the displayed plan. Central rejects the approval if the plan has changed since. */
function Promote({ deployment: { path, unknown, planDigest }, plan }: DeploymentActionsProps) {
  const isUnread = unknown === undefined && plan === undefined
  const isGrave =
    unknown !== undefined || (plan !== undefined && plan.counts.replace + plan.counts.destroy > 0)
  return (
    <Action
      verb="promote"
      object={path}
      isGrave={isGrave}
      unless={isUnread ? 'the plan is still loading' : undefined}
      command={`konor rollout promote ${path}`}
      effect={
        unknown === undefined ? (
          plan && <ApprovalEffect plan={plan} />
        ) : (
          <>
            <UnknownChanges changes={unknown} />
            <p>The runner creates a new plan, which may repeat these changes.</p>
          </>
        )
      }
      act={() => send('POST', `${deploymentHref(path)}/rollout/promote`, { body: { plan: planDigest } })}
    />
  )
}
