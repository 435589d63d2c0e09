import type { GroupView } from '../../../control/views.ts'
import { Shape } from '../../parts/status.tsx'
import { RevisionChanges } from './revision-changes.tsx'
import { RolloutActions } from './rollout-actions.tsx'
import { RolloutCard } from './rollout-card.tsx'

/** Changed keys that stand beside the buttons. */
const KEYS_MAX = 3

/** The top of a group's page: what its rollout does now, and the buttons. When it needs a person, it asks. */
export function RolloutNow({ group }: { readonly group: GroupView }) {
  const { name, state, rollout, candidate, frozen } = group
  const isAsking = rollout?.needsPerson === true
  const question =
    state === 'paused' ? 'is paused' : frozen === undefined ? 'waits for you' : 'waits for the thaw'
  // The buttons keep their place in the tree: a question that is open outlives a change of the rollout.
  return (
    <div class={`rollout-now ${isAsking ? 'asks' : rollout === undefined ? 'rests' : 'moves'}`}>
      <div>
        {isAsking && (
          <h2>
            <Shape tone="waits" /> Revision {rollout.revision} {question}
          </h2>
        )}
        <RolloutCard group={group} isBare={isAsking} />
        {candidate !== undefined && (
          <RevisionChanges group={name} revision={candidate.revision} keysMax={KEYS_MAX} />
        )}
      </div>
      <RolloutActions group={group} />
    </div>
  )
}
