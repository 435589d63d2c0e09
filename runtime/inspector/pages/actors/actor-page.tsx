import type { StateConfig } from '../../../../actors/domain/statechart.ts'
import type { ActorAtView } from '../../../core/contract/actor-views.ts'
import type { EventView, Page } from '../../../core/contract/views.ts'
import { activePaths } from '../../../core/drawing/statechart-graph.ts'
import { useList } from '../../app/list.ts'
import { Statechart } from '../../statechart/statechart.tsx'
import { usePointInTime } from '../../data/point-in-time.ts'
import { readNewestFirst } from '../../data/read-newest-first.ts'
import { type Resource, useResource } from '../../data/resource.ts'
import { JsonView } from '../../parts/json-view.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { seqOf, clockTime } from '../../parts/format-text.ts'
import { Messages } from './messages.tsx'
import { ActorComparison } from './actor-comparison.tsx'
import { RecentSteps, useLatestChanges } from './recent-steps.tsx'
import { stateAt } from '../../../../actors/domain/statechart-parts.ts'
import { arcsOf, type Options, RANKS } from '../../../core/drawing/statechart-arcs.ts'
import { Reason } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import { navigate, useRoute, withQuery } from '../../app/route.ts'

/** Number of events that a timeline loads initially. */
const EVENTS_MAX = 100

/** Number of events listed around the displayed one. */
const LISTED = 30

interface TimelineProps {
  readonly path: string
  readonly events: readonly EventView[]
  /** The record that last changed the actor, as of the page's point in time. */
  readonly changedSeq: number | undefined
}

/** Shows an actor's statechart, context and events, all at one cursor position in the journal. */
export function ActorPage({ address }: { readonly address: string }) {
  const path = `/actors/${address.split('/').map(encodeURIComponent).join('/')}`
  const { seq } = usePointInTime()
  const actor = useResource<ActorAtView>(path)
  const events = useEvents(`${path}/events`, actor.data?.changedSeq)
  return (
    <>
      <Heading title={address} kind="actor" />
      <Loaded of={events}>
        {items => <Timeline path={path} events={items} changedSeq={actor.data?.changedSeq} />}
      </Loaded>
      <Loaded of={actor}>
        {found => (
          <>
            <ActorState actor={found} />
            <Panel title="Statechart">
              <Statechart
                chart={found.chart as unknown as StateConfig}
                highlighted={activePaths(found.value)}
                follows
              >
                <h3>Context</h3>
                <JsonView value={found.context} depth={0} />
              </Statechart>
            </Panel>
            <RecentSteps path={path} />
            <ActorComparison path={path} actor={found} events={events.data ?? []} />
            <Messages key={seq} seq={found.changedSeq} own={address} />
          </>
        )}
      </Loaded>
    </>
  )
}

/**
 * Returns the actor's recent events and those around the displayed record, newest first. For an actor that has long
 * been idle, it uses the record that last changed the actor.
 */
function useEvents(path: string, changedSeq: number | undefined): Resource<readonly EventView[]> {
  const { seq = changedSeq } = usePointInTime()
  const recent = useList<EventView>(
    path,
    { spansAllHistory: true, read: readNewestFirst(EVENTS_MAX) },
    EVENTS_MAX,
  )
  const { items = [], next = null } = recent.data ?? {}
  const last = items.at(-1)
  const isOlder = seq !== undefined && next !== null && (last === undefined || seq < seqOf(last.id))
  const then = useResource<Page<EventView>>(isOlder ? `${path}?limit=${EVENTS_MAX}&at=${seq}` : undefined, {
    hasOwnPointInTime: true,
    read: readNewestFirst(EVENTS_MAX),
  })
  return { ...recent, data: recent.data && [...items, ...(then.data?.items ?? [])] }
}

/** Explains an actor's state: its meaning, what the actor waits for, and the transitions that leave it. */
function ActorState({ actor }: { readonly actor: ActorAtView }) {
  const { state, ended, changedSeq, waitsFor, timers } = actor
  const chart = actor.chart as unknown as StateConfig
  const active = activePaths(actor.value)
  const descriptions = active.flatMap(path => stateAt(chart, path)?.description ?? [])
  // A policy's options rule out some of its transitions.
  const { options } = actor.context as { readonly options?: Options }
  const exits = arcsOf(chart, options)
    .filter(({ from, rank }) => rank !== RANKS.ruledOut && (from === '' || active.includes(from)))
    .toSorted((a, b) => a.rank - b.rank)
  return (
    <Panel title="Current state" weight="main">
      <p>
        State: <strong>{state}</strong>
        {ended ? ' (ended)' : ''}. Last changed in record {changedSeq}.
      </p>
      {waitsFor === undefined ? (
        descriptions.map(text => <p key={text}>{text}</p>)
      ) : (
        <p>
          Waiting: <Reason text={waitsFor} />
        </p>
      )}
      {timers.map(({ id, dueAt }) => (
        <p key={id}>
          The timer <code>{/^xstate\.after\.([^.]+)/.exec(id)?.[1] ?? id}</code> is due at <Time at={dueAt} />
          .
        </p>
      ))}
      {!ended && (
        <Table
          caption="Transitions from this state"
          empty="No transition leaves this state."
          keyOf={({ id }) => id}
          rows={exits}
          columns={[
            { title: 'Next state', cell: ({ to }) => to },
            { title: 'Event [condition]', cell: ({ when }) => when.join(' or ') },
          ]}
        />
      )}
    </Panel>
  )
}

/** Shows an actor's events on a slider. The slider selects the record that the whole page shows. */
function Timeline({ path, events, changedSeq }: TimelineProps) {
  const route = useRoute()
  const { seq } = usePointInTime()
  // Some actors publish no event until they end.
  const changes = useLatestChanges(events.length === 0 ? path : undefined)
  const records = [...new Set([...changes, ...events.map(({ id }) => seqOf(id))])].sort((a, b) => a - b)
  const chosen =
    seq === undefined
      ? records.length
      : Math.max(
          0,
          records.findLastIndex(one => one <= seq),
        )
  const at = (record: number | undefined): string =>
    withQuery(route, { at: record === undefined ? null : String(record) })
  const shown = seq ?? changedSeq
  const current = seq === undefined ? 0 : events.findIndex(({ id }) => seqOf(id) <= seq)
  const first = Math.max(0, current - LISTED / 2)
  return (
    <section class="timeline" aria-label="Timeline">
      {records.length > 0 && (
        <input
          type="range"
          min={0}
          max={records.length}
          value={chosen}
          aria-label="Journal record to view"
          aria-valuetext={seq === undefined ? 'now' : `record ${seq}`}
          onInput={event => navigate(at(records[Number(event.currentTarget.value)]), { replace: true })}
        />
      )}
      <p class="fields">
        {shown !== undefined && shown > 1 && <a href={at(shown - 1)}>Previous record</a>}
        {seq !== undefined && <a href={at(seq + 1)}>Next record</a>}
        {seq !== undefined && (
          <a href={at(undefined)} data-now>
            Now
          </a>
        )}
      </p>
      <ol>
        {events.slice(first, first + LISTED).map(event => (
          <li key={event.id} aria-current={seqOf(event.id) === seq ? 'true' : undefined}>
            <a href={at(seqOf(event.id))}>
              <span class="quiet">{clockTime(event.at)}</span> {event.type}
            </a>
          </li>
        ))}
      </ol>
    </section>
  )
}
