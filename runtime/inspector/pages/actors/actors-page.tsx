import { explainKind } from '../../../../actors/domain/address.ts'
import type { ActorView } from '../../../core/contract/actor-views.ts'
import type { RecordsView, RecordView } from '../../../core/contract/record-views.ts'
import { useAll } from '../../app/list.ts'
import { useRoute } from '../../app/route.ts'
import { pointInTimeOf, usePointInTime } from '../../data/point-in-time.ts'
import { useResource } from '../../data/resource.ts'
import { Heading } from '../../parts/panel.tsx'
import { addressHref, clockTime } from '../../parts/format-text.ts'
import { Messages } from './messages.tsx'
import { QuerySelect } from '../../parts/inputs.tsx'
import { ListTable } from '../../parts/table.tsx'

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
  'wait',
  'token',
  'key',
  'alert',
  'proposal',
  'request',
  'cluster',
]

/** Number of records offered for playback. */
const RECORDS_MAX = 100

export function ActorsPage() {
  const route = useRoute()
  const kind = route.query.get('kind') ?? 'group'
  const actors = useAll<ActorView>(`/actors?kind=${encodeURIComponent(kind)}`)
  return (
    <>
      <Heading title="Actors" />
      <RecentRecords />
      <h2>By kind</h2>
      <p class="fields">
        <QuerySelect
          label="Kind"
          name="kind"
          value={kind}
          choices={[...new Set([...KINDS, kind])].map(one => [one, explainKind(one)])}
        />
      </p>
      <ListTable
        of={actors}
        caption={`Actors of kind ${explainKind(kind)}`}
        empty="No actors of this kind."
        keyOf={({ address }) => address}
        searchTextOf={({ address, state }) => `${address} ${state}`}
        columns={[
          { title: 'Address', cell: ({ address }) => <a href={addressHref(address)}>{address}</a> },
          { title: 'State', cell: ({ state, ended }) => (ended ? `${state} (ended)` : state) },
          { title: 'Timers', cell: ({ timers }) => timers, isNumber: true },
          { title: 'Last changed', cell: ({ changedSeq }) => `record ${changedSeq}` },
        ]}
      />
    </>
  )
}

/**
 * Plays the record in `?record=`. Defaults to the latest record with an event, because most others are node reports.
 */
function RecentRecords() {
  const route = useRoute()
  const { seq } = usePointInTime()
  const chosen = pointInTimeOf(route.query.get('record')).seq
  const around = seq === undefined ? '' : `&around=${seq}`
  const { data } = useResource<RecordsView>(`/records?limit=${RECORDS_MAX}${around}`, {
    hasOwnPointInTime: true,
  })
  const records = (data?.items ?? []).filter(one => one.seq <= (seq ?? Infinity)).toReversed()
  const shown = chosen ?? seq ?? (records.find(({ events }) => events.length > 0) ?? records[0])?.seq
  // A user with access to only part of the cluster gets no records, but still sees the list.
  if (shown === undefined) return null
  const listed = records.map(one => [one.seq, formatRecord(one)] as const)
  const choices = records.some(one => one.seq === shown) ? listed : [String(shown), ...listed]
  const choice = (
    <QuerySelect class="record-choice" label="Record" name="record" value={shown} choices={choices} />
  )
  return <Messages key={shown} seq={shown} aside={choice} />
}

function formatRecord({ seq, at, action, by, cause, events }: RecordView): string {
  const what =
    action === undefined ? [cause, events[0]?.type].filter(Boolean).join(' → ') : `${action} by ${by}`
  return `${seq} · ${clockTime(at)} ${what}`
}
