import { explainKind } from '../../../../actors/vocabulary/address.ts'
import type { ActorView } from '../../../control/actor-views.ts'
import { useAll } from '../../app/list.ts'
import { go, useRoute, withQuery } from '../../app/route.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { addressHref } from '../../parts/words.ts'

const KINDS = [
  'group',
  'rollout',
  'policy-run',
  'job',
  'node',
  'sub',
  'configset',
  'policy',
  'lock',
  'token',
  'key',
  'alert',
  'proposal',
  'request',
  'cluster',
]

export function ActorsPage() {
  const route = useRoute()
  const kind = route.query.get('kind') ?? 'group'
  const actors = useAll<ActorView>(`/actors?kind=${encodeURIComponent(kind)}`)
  return (
    <>
      <Heading title="Actors" />
      <p class="fields">
        <label>
          Kind{' '}
          <select
            value={kind}
            onChange={event => go(withQuery(route, { kind: event.currentTarget.value }), { replace: true })}
          >
            {KINDS.map(one => (
              <option key={one} value={one}>
                {explainKind(one)}
              </option>
            ))}
          </select>
        </label>
      </p>
      <Loaded of={actors}>
        {({ items, next }) => (
          <LongTable
            caption={`Actors of kind ${explainKind(kind)}`}
            empty="None."
            keyOf={({ address }) => address}
            wordsOf={({ address, state }) => `${address} ${state}`}
            isAll={next === null}
            rows={items}
            columns={[
              { title: 'Address', cell: ({ address }) => <a href={addressHref(address)}>{address}</a> },
              { title: 'State', cell: ({ state, ended }) => (ended ? `${state}, ended` : state) },
              { title: 'Deadlines', cell: ({ timers }) => timers, isNumber: true },
              { title: 'Last changed', cell: ({ changedSeq }) => `record ${changedSeq}` },
            ]}
          />
        )}
      </Loaded>
    </>
  )
}
