import { send } from '../../data/api.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { Action } from '../../parts/action.tsx'

const object = 'the cluster'

/** Pauses every rollout, for an incident in which the faulty change is not yet known. */
export function Freeze() {
  return (
    <Action
      verb="freeze"
      object={object}
      disabledReason={usePermissionBlocker('cluster/main')}
      isDestructive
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
      disabledReason={usePermissionBlocker('cluster/main')}
      command="konor thaw"
      effect="Frozen rollouts continue, and queued rollouts start. After a takeover, that reverts the running values that konor diff shows."
      act={() => send('POST', '/thaw')}
    />
  )
}
