import type { StateConfig } from '../../../../actors/vocabulary/chart.ts'
import type { ActorAtView } from '../../../core/contract/actor-views.ts'
import type { EventView, Page } from '../../../core/contract/views.ts'
import { activePaths } from '../../../core/drawing/chart-graph.ts'
import { useList } from '../../app/list.ts'
import { Statechart } from '../../statechart/statechart.tsx'
import { useMoment } from '../../data/moment.ts'
import { readBack } from '../../data/read-back.ts'
import { type Resource, useResource } from '../../data/resource.ts'
import { JsonView } from '../../parts/json-view.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { seqOf } from '../../parts/words.ts'
import { Messages } from './messages.tsx'
import { Timeline } from './timeline.tsx'
import { TwoMoments } from './two-moments.tsx'

/** Events that a timeline begins with. */
const EVENTS_MAX = 100

/** An actor with its chart, what it knows, and what it did: all on one cursor over the journal. */
export function ActorPage({ address }: { readonly address: string }) {
  const path = `/actors/${address.split('/').map(encodeURIComponent).join('/')}`
  const { seq } = useMoment()
  const actor = useResource<ActorAtView>(path)
  const events = useEvents(`${path}/events`, actor.data?.changedSeq)
  return (
    <>
      <Heading title={address} kind="actor" />
      <Loaded of={events}>{items => <Timeline events={items} changedSeq={actor.data?.changedSeq} />}</Loaded>
      <Loaded of={actor}>
        {found => (
          <>
            <p>
              State: <strong>{found.state}</strong>
              {found.ended ? ' (ended)' : ''}. Last changed in record {found.changedSeq}.
            </p>
            <TwoMoments path={path} actor={found} events={events.data ?? []} />
            <Messages key={seq} seq={found.changedSeq} own={address} />
            <Panel title="Statechart">
              <Statechart
                chart={found.chart as unknown as StateConfig}
                lit={activePaths(found.value)}
                follows
              >
                <h3>Context</h3>
                <JsonView value={found.context} depth={1} />
              </Statechart>
            </Panel>
          </>
        )}
      </Loaded>
    </>
  )
}

/**
 * What the actor did of late, and what it did around the moment that the page shows, the newest first. Of an actor that
 * has been still for long the latest records tell nothing: then the one counts that changed it last.
 */
function useEvents(path: string, changedSeq: number | undefined): Resource<readonly EventView[]> {
  const { seq = changedSeq } = useMoment()
  const late = useList<EventView>(path, { isOfAllTimes: true, read: readBack(EVENTS_MAX) }, EVENTS_MAX)
  const { items = [], next = null } = late.data ?? {}
  const last = items.at(-1)
  const isOlder = seq !== undefined && next !== null && (last === undefined || seq < seqOf(last.id))
  const then = useResource<Page<EventView>>(isOlder ? `${path}?limit=${EVENTS_MAX}&at=${seq}` : undefined, {
    isAtItsOwnTime: true,
    read: readBack(EVENTS_MAX),
  })
  return { ...late, data: late.data && [...items, ...(then.data?.items ?? [])] }
}
