import type { GroupView } from '../../../control/views.ts'
import { canKeepRunning } from '../../../kinds/group/held.ts'
import { send, type Write } from '../../data/api.ts'
import { useHindranceAt } from '../../data/session.ts'
import { Action } from '../../parts/action.tsx'
import { promotionOf, Steer } from '../../parts/steer.tsx'
import { plural } from '../../parts/words.ts'
import { Undo } from './undo.tsx'

/** What a person can do about a group now: the same verbs as `konor rollout`, each for the revision that was seen. */
export function RolloutActions({ group }: { readonly group: GroupView }) {
  const { name, state, candidate, committed, rollout, counts, held } = group
  const revision = candidate?.revision ?? committed?.revision
  const has = rollout?.wave?.nodes ?? counts.live
  const steer =
    (verb: string, write: Write = {}) =>
    () =>
      // A group whose first rollout was refused has no revision that anybody could have seen.
      send('POST', `/groups/${encodeURIComponent(name)}/rollout/${verb}`, {
        ...write,
        ifMatch: revision?.toString(),
      })
  const isUnderWay = candidate !== undefined
  const denied = useHindranceAt(`group/${name}`)
  const none = denied ?? (isUnderWay ? undefined : 'nothing is being rolled out')
  const common = (verb: string) => ({ verb, object: name, command: `konor rollout ${verb} ${name}` })
  return (
    <div class="actions">
      {canKeepRunning(group) && <Steer verb="keep" of={name} />}
      {state === 'paused' ? (
        <span class="goes-on">
          <Action
            {...common('resume')}
            unless={denied}
            effect={`Further nodes get revision ${revision}; ${plural(has, 'node')} may have it now.`}
            act={steer('resume')}
          />
        </span>
      ) : (
        <Action
          {...common('pause')}
          unless={none}
          effect={`No further node gets revision ${revision}. ${plural(has, 'node')} may have it and keep it.`}
          act={steer('pause')}
        />
      )}
      <span class={state === 'paused' || group.frozen !== undefined ? undefined : 'goes-on'}>
        <Action
          {...common('promote')}
          unless={none}
          effect={`Revision ${revision} goes on where its policy waits for a person.`}
          act={steer('promote', promotionOf(rollout))}
        />
      </span>
      <Action
        {...common('abort')}
        isGrave
        unless={none}
        effect={`Revision ${revision} is given up, and ${plural(has, 'node')} may have to go back to revision ${committed?.revision ?? 'none'}.`}
        act={steer('abort')}
      />
      <Undo group={group} />
      {(held.length > 0 || state === 'degraded') && !isUnderWay && (
        <Action
          {...common('retry')}
          unless={denied}
          effect={<Retried group={group} />}
          act={steer('retry')}
        />
      )}
    </div>
  )
}

function Retried({ group: { held, policy } }: { readonly group: GroupView }) {
  return (
    <>
      <p>What was taken back or refused is rolled out again, under the policy {policy}.</p>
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
