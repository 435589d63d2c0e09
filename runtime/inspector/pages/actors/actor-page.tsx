import type { StateConfig } from '../../../../actors/vocabulary/chart.ts'
import type { ActorAtView } from '../../../control/actor-views.ts'
import type { EntryDiff, EventView, Page } from '../../../control/views.ts'
import { activePaths } from '../../../drawing/chart-graph.ts'
import { useList } from '../../app/list.ts'
import { Statechart } from '../../chart/statechart.tsx'
import { useMoment } from '../../data/moment.ts'
import { readBack } from '../../data/read-back.ts'
import { type Resource, useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { JsonView } from '../../parts/json-view.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { seqOf } from '../../parts/words.ts'
import { Messages } from './messages.tsx'
import { Timeline } from './timeline.tsx'

/** Events that a timeline begins with. */
const EVENTS_MAX = 100

/** An actor with its chart, what it knows, and what it did: all on one cursor over the journal. */
export function ActorPage({ address }: { readonly address: string }) {
  const path = `/actors/${address.split('/').map(encodeURIComponent).join('/')}`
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
              In <strong>{found.state}</strong>
              {found.ended ? ', ended' : ''}; last changed by record {found.changedSeq}.
            </p>
            <Panel title="Chart">
              <Statechart chart={found.chart as unknown as StateConfig} lit={activePaths(found.value)} />
            </Panel>
            <Deadlines actor={found} />
            <Differences path={path} actor={found} />
            <Messages seq={found.changedSeq} />
            <Panel title="What it knows">
              <JsonView value={found.context} depth={1} />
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

function Deadlines({ actor: { timers } }: { readonly actor: ActorAtView }) {
  if (timers.length === 0) return null
  return (
    <Panel title="Deadlines">
      <ul class="plain">
        {timers.map(({ id, event }) => (
          <li key={id}>
            <code>{id}</code> brings <code>{event}</code>
          </li>
        ))}
      </ul>
    </Panel>
  )
}

/** What its last change did: the context before that record beside the one after it. */
function Differences({ path, actor }: { readonly path: string; readonly actor: ActorAtView }) {
  const moment = useMoment()
  const seq = actor.changedSeq
  const before = useResource<ActorAtView>(seq > 1 ? `${path}?at=${seq - 1}` : undefined, {
    isAtItsOwnTime: true,
  })
  // A new actor has nothing before it: central says that it was not there.
  const isNew = before.problem?.status === 404 || seq <= 1
  const known = isNew ? {} : { state: before.data?.state, ...(before.data?.context as object) }
  const changes = contextChanges(known, { state: actor.state, ...(actor.context as object) })
  return (
    <Panel
      title={`What record ${seq} changed`}
      aside={moment.seq === undefined ? undefined : <span class="quiet">then</span>}
    >
      {before.data === undefined && !isNew ? (
        <p class="quiet">asking central …</p>
      ) : (
        <EntryChanges changes={changes} />
      )}
    </Panel>
  )
}

type Context = Readonly<Record<string, unknown>>

/** What an actor knows now that it did not know before, by the members of its context. */
function contextChanges(before: Context, after: Context): readonly EntryDiff[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].flatMap(key => {
    const [was, is] = [before[key], after[key]]
    if (JSON.stringify(was) === JSON.stringify(is)) return []
    const op = was === undefined ? 'added' : is === undefined ? 'removed' : 'changed'
    return [
      {
        key,
        op,
        ...(was !== undefined && { before: was }),
        ...(is !== undefined && { after: is }),
      } as EntryDiff,
    ]
  })
}
