import type { EventView } from '../../../core/contract/views.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { useMoment } from '../../data/moment.ts'
import { clockTime, seqOf } from '../../parts/format-text.ts'

/** Number of events listed around the displayed one. */
const LISTED = 30

interface TimelineProps {
  readonly events: readonly EventView[]
  /** The record that last changed the actor, as of the page's point in time. */
  readonly changedSeq: number | undefined
}

/** Shows an actor's events on a slider. The slider selects the record that the whole page shows. */
export function Timeline({ events, changedSeq }: TimelineProps) {
  const route = useRoute()
  const { seq } = useMoment()
  const records = [...new Set(events.map(({ id }) => seqOf(id)))].sort((a, b) => a - b)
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
