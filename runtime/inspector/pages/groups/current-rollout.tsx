import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { canKeepRunning } from '../../../core/kinds/group/held.ts'
import { useResource } from '../../data/resource.ts'
import { Shape } from '../../parts/status.tsx'
import { Age } from '../../parts/time.tsx'
import { RevisionChanges } from './revision-changes.tsx'
import { RolloutActions } from './rollout-actions.tsx'
import { RolloutCard } from './rollout-card.tsx'
import { Held } from './config-status.tsx'
import { firstLineOf } from '../../../core/contract/change-message.ts'

/** Number of changed keys shown at the top of the page. The job's page shows all. */
const KEYS_MAX = 8

/** The top of a group's page: the diff that is rolling out, its author, its progress, and the buttons. */
export function CurrentRollout({ group }: { readonly group: GroupView }) {
  const { name, rollout } = group
  const needsUser = rollout?.needsPerson === true
  // The buttons keep their position in the tree, so that an open dialog survives a change of the rollout.
  return (
    <div class={`rollout-now ${needsUser ? 'asks' : rollout === undefined ? 'rests' : ''}`}>
      <div>
        {canKeepRunning(group) && (
          <div class="note warn">
            <Held held={group.held} />
          </div>
        )}
        {rollout !== undefined && (
          <>
            <h2>
              <Shape tone={needsUser ? 'waits' : 'busy'} /> Revision {rollout.revision} {statusText(group)}
            </h2>
            <RevisionChanges group={name} revision={rollout.revision} keysMax={KEYS_MAX} />
            <Author job={rollout.job} policy={rollout.policy} />
            <RolloutCard group={group} isBare />
          </>
        )}
      </div>
      <RolloutActions group={group} />
    </div>
  )
}

function statusText({ state, rollout, frozen }: GroupView): string {
  if (state === 'paused') return 'is paused'
  if (rollout?.needsPerson !== true) return 'is rolling out'
  return frozen === undefined ? 'is waiting for promotion' : 'is frozen'
}

function Author({ job, policy }: { readonly job: string; readonly policy: string }) {
  const { data } = useResource<JobView>(job === '' ? undefined : `/jobs/${encodeURIComponent(job)}`)
  if (data === undefined) return null
  return (
    <p class="quiet reason">
      By {data.by}, <Age at={data.createdAt} />
      {data.message !== undefined && (
        <>
          : <q>{firstLineOf(data.message)}</q>
        </>
      )}{' '}
      · policy {policy} ·{' '}
      <a class="unbroken" href={`/jobs/${job}`}>
        View job
      </a>
    </p>
  )
}
