import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { hasLostNodes } from '../../../core/contract/cause.ts'
import { canKeepRunning } from '../../../core/kinds/group/held.ts'
import { useResource } from '../../data/resource.ts'
import { Shape } from '../../parts/status.tsx'
import { Age } from '../../parts/time.tsx'
import { RevisionChanges } from './revision-changes.tsx'
import { RolloutCard } from './rollout-card.tsx'
import { HeldPaths } from './config-status.tsx'
import { firstLineOf } from '../../../core/contract/change-message.ts'
import { send, type Write } from '../../data/api.ts'
import { usePermissionBlocker } from '../../data/session.ts'
import { Action } from '../../parts/action.tsx'
import { abortText, promotionOf, resumeText, ControlButton } from '../../parts/control-button.tsx'
import { plural, groupHref } from '../../parts/format-text.ts'
import { Undo } from './undo.tsx'

/** Number of changed keys shown at the top of the page. The job's page shows all. */
const KEYS_MAX = 8

/** The top of a group's page: the diff that is rolling out, its author, its progress, and the buttons. */
export function CurrentRollout({ group }: { readonly group: GroupView }) {
  const { name, rollout } = group
  const needsUser = rollout?.needsPerson === true || hasLostNodes(rollout?.waitCause)
  // The buttons keep their position in the tree, so that an open dialog survives a change of the rollout.
  return (
    <div class={`rollout-now ${needsUser ? 'asks' : rollout === undefined ? 'rests' : ''}`}>
      <div>
        {canKeepRunning(group) && (
          <div class="note warn">
            <HeldPaths held={group.held} />
          </div>
        )}
        {rollout !== undefined && (
          <>
            <h2>
              <Shape tone={needsUser ? 'waits' : 'busy'} /> Revision {rollout.revision} {statusText(group)}
            </h2>
            <RevisionChanges group={name} revision={rollout.revision} keysMax={KEYS_MAX} />
            <Author job={rollout.job} policy={rollout.policy} />
            <RolloutCard group={group} hidesHeader />
          </>
        )}
      </div>
      <RolloutActions group={group} />
    </div>
  )
}

function statusText({ state, rollout, frozen }: GroupView): string {
  if (state === 'paused') return 'is paused'
  if (hasLostNodes(rollout?.waitCause)) return 'is waiting for lost nodes'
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

/**
 * The actions that a user can take on a group, named after the `konor rollout` commands. Each applies only to the
 * displayed revision.
 */
function RolloutActions({ group }: { readonly group: GroupView }) {
  const { name, state, candidate, committed, rollout, counts, held } = group
  const revision = candidate?.revision ?? committed?.revision
  const has = rollout?.wave?.nodes ?? counts.live
  const isInProgress = candidate !== undefined
  const isLost = hasLostNodes(rollout?.waitCause)
  const isResumable = state === 'paused' || isLost
  const denied = usePermissionBlocker(`group/${name}`)
  const none = denied ?? (isInProgress ? undefined : 'no rollout is in progress')
  // A group whose first rollout was rejected has no revision to match.
  const control = (verb: string, write: Write = {}) => ({
    verb,
    object: name,
    command: `konor rollout ${verb} ${name}`,
    act: () =>
      send('POST', `${groupHref(name)}/rollout/${verb}`, { ...write, ifMatch: revision?.toString() }),
  })
  return (
    <div class="actions">
      {canKeepRunning(group) && <ControlButton verb="keep" of={name} />}
      {isResumable ? (
        <span class={isLost ? undefined : 'goes-on'}>
          <Action
            {...control('resume')}
            disabledReason={denied}
            effect={resumeText(revision, rollout, plural(has, 'node'))}
          />
        </span>
      ) : (
        <Action
          {...control('pause')}
          disabledReason={none}
          effect={`No more nodes receive revision ${revision}. It has reached up to ${plural(has, 'node')}, and it stays there.`}
        />
      )}
      <span class={isResumable || group.frozen !== undefined ? undefined : 'goes-on'}>
        <Action
          {...control('promote', promotionOf(rollout))}
          disabledReason={none ?? (isLost ? 'the wave has lost nodes' : undefined)}
          effect={`The rollout of revision ${revision} advances to its next step.`}
        />
      </span>
      <Action
        {...control('abort')}
        isDestructive
        disabledReason={none}
        effect={abortText(revision, committed?.revision, plural(has, 'node'))}
      />
      <Undo group={group} />
      {(held.length > 0 || state === 'degraded') && !isInProgress && (
        <Action {...control('retry')} disabledReason={denied} effect={<RetryEffect group={group} />} />
      )}
    </div>
  )
}

function RetryEffect({ group: { held, policy } }: { readonly group: GroupView }) {
  return (
    <>
      <p>Central rolls out the rejected or rolled-back change again with policy {policy}.</p>
      <ul>
        {held.map(({ path, head }) => (
          <li key={path}>
            {path} version {head}
          </li>
        ))}
      </ul>
    </>
  )
}
