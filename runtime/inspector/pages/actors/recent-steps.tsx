import { useMemo } from 'preact/hooks'
import type { ActorAtView } from '../../../core/contract/actor-views.ts'
import type { ActorStep, RecordDetailView } from '../../../core/contract/record-views.ts'
import { useRoute, withQuery } from '../../app/route.ts'
import { getJson, problemOf } from '../../data/api.ts'
import { type Read, useResource } from '../../data/resource.ts'
import { plural } from '../../parts/format-text.ts'
import { Loaded, Panel } from '../../parts/panel.tsx'
import { Table } from '../../parts/table.tsx'
import { Age } from '../../parts/time.tsx'

/** Central replays the journal for each record. */
const RECORDS_MAX = 8

interface History {
  /** Newest first. */
  readonly records: readonly RecordDetailView[]
  /** Why the next older record could not be read. */
  readonly problem?: string
}

/** Lists the inputs that last changed an actor, each with its cause and its effect. */
export function RecentSteps({ path }: { readonly path: string }) {
  const route = useRoute()
  const read = useMemo(createHistoryReader, [path])
  const history = useResource<History>(path, { read })
  const hrefAt = (seq: number): string => withQuery(route, { at: String(seq) })
  const older = history.data?.records[RECORDS_MAX - 1]?.actor?.previousSeq
  return (
    <Panel title="Recent steps">
      <Loaded of={history}>
        {({ records, problem }) => (
          <>
            <Table
              caption="Steps, newest first"
              empty="No steps to show."
              keyOf={({ seq, index }) => `${seq}.${index}`}
              rows={records.flatMap(rowsOf)}
              columns={[
                { title: 'When', cell: ({ at }) => <Age at={at} /> },
                {
                  title: 'Cause',
                  cell: ({ cause, more }) =>
                    more === 0 ? cause : `${cause}, after ${plural(more, 'more step')} in this record`,
                },
                {
                  title: 'Received',
                  cell: ({ received }) => <span class="reason">{received.join(', ')}</span>,
                },
                { title: 'Effect', cell: step => <Effect {...step} /> },
                { title: 'Record', cell: ({ seq }) => <a href={hrefAt(seq)}>{seq}</a>, isNumber: true },
              ]}
            />
            {problem !== undefined && <p class="quiet">Older steps are not available: {problem}</p>}
            {typeof older === 'number' && (
              <p>
                <a href={hrefAt(older)}>Older steps</a>
              </p>
            )}
          </>
        )}
      </Loaded>
    </Panel>
  )
}

/** Returns the records that last changed an actor, whatever point in time the page shows. */
export function useLatestChanges(path: string | undefined): readonly number[] {
  const read = useMemo(createHistoryReader, [path])
  return useResource<History>(path, { read, spansAllHistory: true }).data?.records.map(({ seq }) => seq) ?? []
}

function rowsOf({ seq, at, actor }: RecordDetailView) {
  const { steps = [], moreSteps = 0 } = actor ?? {}
  return steps
    .map((step, index) => ({ ...step, seq, at, index, more: index === 0 ? moreSteps : 0 }))
    .toReversed()
}

function Effect({ from, to, fields, sent, events }: ActorStep) {
  return (
    <div class="reason">
      {from === to ? (
        `Stayed in ${to}`
      ) : (
        <strong>
          {from ?? 'created'} → {to ?? 'removed'}
        </strong>
      )}
      {Object.entries({ Changed: fields, Sent: sent, Published: events }).map(
        ([verb, names]) =>
          names.length > 0 && (
            <div key={verb} class="quiet">
              {verb} {names.join(', ')}
            </div>
          ),
      )}
    </div>
  )
}

/** Follows an actor's changes backwards. Records are immutable, so a refresh fetches only the new ones. */
function createHistoryReader(): Read<History> {
  let known: readonly RecordDetailView[] = []
  return async (path, signal, onPartial) => {
    const { address, changedSeq } = await getJson<ActorAtView>(path, signal)
    const recordAt = async (seq: number): Promise<RecordDetailView> =>
      known.find(one => one.seq === seq) ??
      getJson(`/records/${seq}?actor=${encodeURIComponent(address)}`, signal)
    let records: readonly RecordDetailView[] = []
    try {
      for (let seq: number | null = changedSeq; seq !== null && records.length < RECORDS_MAX;) {
        const record = await recordAt(seq)
        records = [...records, record]
        onPartial({ records })
        seq = record.actor?.previousSeq ?? null
      }
      return { records }
    } catch (thrown) {
      if (signal.aborted) throw thrown
      return { records, problem: problemOf(thrown).message }
    } finally {
      known = records
    }
  }
}
