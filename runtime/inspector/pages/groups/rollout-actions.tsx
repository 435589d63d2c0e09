import type { GroupView } from '../../../core/contract/views.ts'
import { canKeepRunning } from '../../../core/kinds/group/held.ts'
import { send, type Write } from '../../data/api.ts'
import { useBlockerAt } from '../../data/session.ts'
import { Action } from '../../parts/action.tsx'
import { abortText, promotionOf, ControlButton } from '../../parts/control-button.tsx'
import { plural, groupHref } from '../../parts/format-text.ts'
import { Undo } from './undo.tsx'

/**
 * The actions that a user can take on a group, named after the `konor rollout` commands. Each applies only to the
 * displayed revision.
 */
export function RolloutActions({ group }: { readonly group: GroupView }) {
  const { name, state, candidate, committed, rollout, counts, held } = group
  const revision = candidate?.revision ?? committed?.revision
  const has = rollout?.wave?.nodes ?? counts.live
  const isUnderWay = candidate !== undefined
  const denied = useBlockerAt(`group/${name}`)
  const none = denied ?? (isUnderWay ? undefined : 'no rollout is in progress')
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
      {state === 'paused' ? (
        <span class="goes-on">
          <Action
            {...control('resume')}
            unless={denied}
            effect={`The rollout of revision ${revision} continues. It has reached up to ${plural(has, 'node')}.`}
          />
        </span>
      ) : (
        <Action
          {...control('pause')}
          unless={none}
          effect={`No more nodes receive revision ${revision}. It has reached up to ${plural(has, 'node')}, and it stays there.`}
        />
      )}
      <span class={state === 'paused' || group.frozen !== undefined ? undefined : 'goes-on'}>
        <Action
          {...control('promote', promotionOf(rollout))}
          unless={none}
          effect={`The rollout of revision ${revision} advances to its next step.`}
        />
      </span>
      <Action
        {...control('abort')}
        isGrave
        unless={none}
        effect={abortText(revision, committed?.revision, plural(has, 'node'))}
      />
      <Undo group={group} />
      {(held.length > 0 || state === 'degraded') && !isUnderWay && (
        <Action {...control('retry')} unless={denied} effect={<Retried group={group} />} />
      )}
    </div>
  )
}

function Retried({ group: { held, policy } }: { readonly group: GroupView }) {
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
