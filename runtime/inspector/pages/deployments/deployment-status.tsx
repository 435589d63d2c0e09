import type { DeploymentsView, DeploymentView } from '../../../core/contract/deployment-views.ts'
import { DEPLOYMENT_TONES } from '../../../core/contract/deployment-states.ts'
import { Status } from '../../parts/status.tsx'
import { capitalize } from '../../parts/format-text.ts'

type State = Pick<DeploymentView, 'state' | 'held' | 'driftCheckError'>

/** Runners accept work and disconnect without any event about the deployment. */
export function isInProgress({ state }: State): boolean {
  return DEPLOYMENT_TONES[state] === 'busy'
}

export function totalOf({ counts }: DeploymentsView): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0)
}

export function DeploymentStatus({ of: { state, held, driftCheckError } }: { readonly of: State }) {
  return (
    <span>
      <Status is={state} tone={state === 'paused' ? 'waits' : DEPLOYMENT_TONES[state]} />{' '}
      {held !== undefined && <Status is="held" />}{' '}
      {driftCheckError !== undefined && <Status is="drift-check-failing" tone="warn" />}
    </span>
  )
}

/** Returns central's description of what must happen next, or an empty string. */
export function nextStepText({ waitsFor, held = '' }: DeploymentView): string {
  return waitsFor === undefined ? capitalize(held) : `Waiting for ${waitsFor}`
}
