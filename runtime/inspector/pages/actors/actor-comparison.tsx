import { useState } from 'preact/hooks'
import type { ActorAtView } from '../../../core/contract/actor-views.ts'
import type { MomentView, RecordsView } from '../../../core/contract/record-views.ts'
import type { EntryDiff, EventView } from '../../../core/contract/views.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { getJson, problemOf } from '../../data/api.ts'
import { pointInTimeOf, usePointInTime } from '../../data/point-in-time.ts'
import { useResource } from '../../data/resource.ts'
import { EntryChanges } from '../../parts/diff.tsx'
import { Loaded, Panel, useAttempt } from '../../parts/panel.tsx'
import { Time } from '../../parts/time.tsx'
import { clockTime, seqOf } from '../../parts/format-text.ts'
import { type Choice, QuerySelect } from '../../parts/inputs.tsx'

interface ActorComparisonProps {
  readonly path: string
  readonly actor: ActorAtView
  /** Recent events, which are the available comparison points. */
  readonly events: readonly EventView[]
}

const DAY_MS = 86_400_000

/** Compares the actor with its state after the record `?since=`. Defaults to the state before its last change. */
export function ActorComparison({ path, actor, events }: ActorComparisonProps) {
  const route = useRoute()
  const { seq } = usePointInTime()
  const chosen = pointInTimeOf(route.query.get('since')).seq
  const since = chosen ?? actor.changedSeq - 1
  const before = useResource<ActorAtView>(since > 0 ? `${path}?at=${since}` : undefined, {
    hasOwnPointInTime: true,
  })
  const [then, { at: pageAt }] = [useRecord(since), useRecord(seq ?? 0)]
  const [short, setShort] = useState<number>()
  const [notice, attempt] = useAttempt()

  const sinceYesterday = async (): Promise<void> => {
    const found = await recordAt((pageAt === undefined ? Date.now() : Date.parse(pageAt)) - DAY_MS)
    setShort(found.isOldest ? found.seq : undefined)
    navigate(withQuery(route, { since: String(found.seq) }), { replace: true })
  }
  const wasAbsent = since === 0 || before.problem?.status === 404
  const isBeyondJournal = then.last !== undefined && since > then.last
  const renderComparison = (was: ActorAtView | undefined) => (
    <>
      <div class="two-moments">
        <ActorSnapshot
          title={since === 0 ? 'Before the first record' : `After record ${since}`}
          at={then.at}
          actor={was}
        />
        <ActorSnapshot title={seq === undefined ? 'Now' : `After record ${seq}`} at={pageAt} actor={actor} />
      </div>
      <Changes changes={changesOf(was, actor)} />
    </>
  )
  return (
    <Panel title="Changes">
      <p class="fields">
        <button type="button" onClick={() => attempt(sinceYesterday)}>
          {seq === undefined ? 'Since yesterday' : 'Since the previous day'}
        </button>
        <SinceChoice chosen={chosen} events={events} />
      </p>
      {notice}
      {chosen !== undefined && short === chosen && (
        <p class="note" role="status">
          The journal covers less than one day, so this comparison starts at its oldest record.
        </p>
      )}
      {isBeyondJournal && (
        <p class="note warn">
          Record {since} does not exist. The journal ends at record {then.last}.
        </p>
      )}
      {wasAbsent ? (
        (since === 0 || then.at !== undefined) && renderComparison(undefined)
      ) : (
        <Loaded of={before}>{renderComparison}</Loaded>
      )}
    </Panel>
  )
}

/** Returns when a record was written, and the journal's last record. Both are undefined for 0, and while loading. */
function useRecord(seq: number): { readonly at: string | undefined; readonly last: number | undefined } {
  const { data } = useResource<RecordsView>(seq > 0 ? `/records?around=${seq}&limit=1` : undefined, {
    hasOwnPointInTime: true,
  })
  return { at: data?.items.find(one => one.seq === seq)?.at, last: data?.last }
}

/** Returns the newest record at a time, or the oldest record if the journal starts later. */
async function recordAt(wallMs: number): Promise<{ readonly seq: number; readonly isOldest: boolean }> {
  try {
    const { seq } = await getJson<MomentView>(`/moment?time=${new Date(wallMs).toISOString()}`)
    return { seq, isOldest: false }
  } catch (thrown) {
    if (problemOf(thrown).code !== 'KONOR_ENGINE_NOT_FOUND') throw thrown
    return { seq: (await getJson<RecordsView>('/records?limit=1')).first, isOldest: true }
  }
}

interface SinceChoiceProps {
  readonly chosen: number | undefined
  readonly events: readonly EventView[]
}

function SinceChoice({ chosen, events }: SinceChoiceProps) {
  const records = new Map(events.map(({ id, at, type }) => [seqOf(id), `${clockTime(at)} ${type}`]))
  const choices: Choice[] = [
    ['', 'just before the last change'],
    ...(chosen === undefined || records.has(chosen) ? [] : [[chosen, `record ${chosen}`] as const]),
    ...[...records].map(([seq, text]) => [seq, `${text} (record ${seq})`] as const),
  ]
  return (
    <QuerySelect class="record-choice" label="or since" name="since" value={chosen ?? ''} choices={choices} />
  )
}

interface ActorSnapshotProps {
  readonly title: string
  readonly at: string | undefined
  readonly actor: ActorAtView | undefined
}

function ActorSnapshot({ title, at, actor }: ActorSnapshotProps) {
  return (
    <div>
      <h3>{title}</h3>
      {at !== undefined && <Time at={at} />}
      {actor === undefined ? (
        <p class="quiet">The actor did not exist.</p>
      ) : (
        <>
          <p>
            State: <strong>{actor.state}</strong>
            {actor.ended && ' (ended)'}
          </p>
          {actor.timers.map(({ id, event }) => (
            <p key={id} class="quiet">
              Timer <code>{id}</code>
              {event !== id && ` sends ${event}`}
            </p>
          ))}
        </>
      )}
    </div>
  )
}

function Changes({ changes }: { readonly changes: readonly EntryDiff[] }) {
  return changes.length === 0 ? (
    <p class="quiet">The context did not change.</p>
  ) : (
    <EntryChanges changes={changes} />
  )
}

type Context = Readonly<Record<string, unknown>>

/** Diffs an actor's context between two points in time, by top-level field. */
function changesOf(then: ActorAtView | undefined, now: ActorAtView): readonly EntryDiff[] {
  const [before, after] = [{ ...(then?.context as Context) }, { ...(now.context as Context) }]
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].sort().flatMap(key => {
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
