import type { DeploymentAction, DeploymentView, EnginePlanView } from '../../../control/deployment-views.ts'
import { go } from '../../app/route.ts'
import { send } from '../../data/api.ts'
import { Action, OnlyNow } from '../../parts/action.tsx'
import { deploymentHref } from '../../parts/words.ts'
import { countsText, Losses, Notes, Resources } from './engine-plan.tsx'

const STEERING = {
  abort: {
    tail: 'rollout/abort',
    effect: 'What is ordered is given up. An apply that has begun is stopped, and what it has made stays.',
  },
  retry: {
    tail: 'rollout/retry',
    effect:
      'What is declared is planned anew and applied, which also puts drift right. A plan that destroys or replaces anything waits for a person.',
  },
  undo: {
    tail: 'rollback',
    effect: 'What ran before is ordered again. A plan that destroys or replaces anything waits for a person.',
  },
} as const satisfies Record<Exclude<DeploymentAction, 'promote'>, unknown>

interface DeploymentActionsProps {
  readonly deployment: DeploymentView
  /** The plan that the page shows. */
  readonly plan: EnginePlanView | undefined
}

/** A button for each action that central allows now, with the verbs of `konor rollout`. */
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
            verb={verb}
            object={path}
            isGrave={verb === 'abort'}
            command={`konor rollout ${verb} ${path}`}
            effect={
              <>
                {verb === 'retry' && unknown !== undefined && <LookedAt changes={unknown} />}
                <p>{STEERING[verb].effect}</p>
              </>
            }
            act={() => send('POST', `${url}/${STEERING[verb].tail}`)}
          />
        ),
      )}
      <OnlyNow>
        <button type="button" onClick={() => go(`${url}?change=1`)}>
          Change
        </button>
      </OnlyNow>
      <Action
        verb="delete"
        object={path}
        isGrave
        command={`konor delete deployment ${path}`}
        effect="Its engine plans to destroy all that it made. That plan is shown here, and waits until a publisher promotes it."
        act={() => send('DELETE', url)}
      />
    </div>
  )
}

/** It names the plan that was read: central refuses when the plan is another by then. */
function Promote({ deployment: { path, unknown, planDigest }, plan }: DeploymentActionsProps) {
  const isUnread = unknown === undefined && plan === undefined
  const isGrave =
    unknown !== undefined || (plan !== undefined && plan.counts.replace + plan.counts.destroy > 0)
  return (
    <Action
      verb="promote"
      object={path}
      isGrave={isGrave}
      unless={isUnread ? 'its plan is not shown yet' : undefined}
      command={`konor rollout promote ${path}`}
      effect={
        unknown === undefined ? (
          plan && (
            <>
              <Losses plan={plan} />
              <Notes plan={plan} />
              <p>
                {countsText(plan)} Exactly this plan is applied, once it has all the approvals that it needs.
              </p>
            </>
          )
        ) : (
          <>
            <LookedAt changes={unknown} />
            <p>It is planned anew, and may be done a second time.</p>
          </>
        )
      }
      act={() => send('POST', `${deploymentHref(path)}/rollout/promote`, { body: { plan: planDigest } })}
    />
  )
}

function LookedAt({ changes }: { readonly changes: NonNullable<DeploymentView['unknown']> }) {
  return (
    <div class="note bad">
      <p>Go on only when you have looked whether this happened, and have taken away what is half made:</p>
      <Resources changes={changes} />
    </div>
  )
}
