import { send } from '../../data/api.ts'
import { useHindranceAt } from '../../data/session.ts'
import { Action } from '../../parts/action.tsx'

const object = 'the cluster'

/** Stops every rollout where it is, while nobody knows yet which change it was. */
export function Freeze() {
  return (
    <Action
      verb="freeze"
      object={object}
      unless={useHindranceAt('cluster/main')}
      isGrave
      command="konor freeze"
      effect="All rollouts pause until you thaw the cluster. Rollbacks still work."
      act={() => send('POST', '/freeze')}
    />
  )
}

export function Thaw() {
  return (
    <Action
      verb="thaw"
      object={object}
      unless={useHindranceAt('cluster/main')}
      command="konor thaw"
      effect="Frozen rollouts continue, and queued rollouts start."
      act={() => send('POST', '/thaw')}
    />
  )
}
