import { useState } from 'preact/hooks'
import type { MomentView } from '../../../core/contract/record-views.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { navigate, useRoute } from '../../app/route.ts'
import { useResource } from '../../data/resource.ts'
import { Heading, Loaded, ProblemNotice } from '../../parts/panel.tsx'
import { formatDateTime, formatLocalInput } from '../../parts/format-text.ts'
import { GroupAtTime } from './group-at-time.tsx'

const ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone
/** Central's errors have times in UTC, while the user types local ones. */
const UTC_TIME = /\d{4}-\d\d-\d\dT[\d:.]+Z/g

/**
 * Point-in-time lookup of a group. The URL has the time in UTC, so that a link means the same in every zone and on any
 * later day.
 */
export function PointInTimePage() {
  const { query } = useRoute()
  const [group, time] = [query.get('group'), query.get('time')]
  return (
    <>
      <Heading title={group === null ? 'Point-in-time lookup' : `Point-in-time lookup: ${group}`} />
      <LookupForm key={`${group} ${time}`} group={group ?? ''} time={time} />
      {group !== null && time !== null && <LookupResult group={group} time={time} />}
    </>
  )
}

function yesterdayAtNoon(): string {
  const now = new Date()
  return new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1, 12).toISOString()
}

function LookupForm({ group, time }: { readonly group: string; readonly time: string | null }) {
  const groups = useAll<GroupView>('/groups', { spansAllHistory: true }).data?.items ?? []
  const [typed, setTyped] = useState({ group, time: formatLocalInput(time ?? yesterdayAtNoon(), 'seconds') })
  const show = (event: SubmitEvent): void => {
    event.preventDefault()
    const at = new Date(typed.time)
    if (Number.isNaN(at.getTime())) return
    const utc = at.toISOString().replace('.000', '')
    navigate(`/audit/ran?group=${encodeURIComponent(typed.group.trim())}&time=${utc}`)
  }
  return (
    <form class="fields" onSubmit={show}>
      <label>
        Group {/* Free text, so that users can enter a deleted group. */}
        <input
          required
          list="ran-groups"
          autocomplete="off"
          value={typed.group}
          onInput={event => setTyped({ ...typed, group: event.currentTarget.value })}
        />
      </label>
      <datalist id="ran-groups">
        {groups.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <label>
        Time ({ZONE}){' '}
        <input
          required
          type="datetime-local"
          step={1}
          value={typed.time}
          onInput={event => setTyped({ ...typed, time: event.currentTarget.value })}
        />
      </label>
      <button type="submit" class="main">
        Show
      </button>
    </form>
  )
}

function LookupResult({ group, time }: { readonly group: string; readonly time: string }) {
  const moment = useResource<MomentView>(`/moment?time=${encodeURIComponent(time)}`, {
    hasOwnPointInTime: true,
  })
  if (moment.problem !== undefined) {
    const message = moment.problem.message.replaceAll(UTC_TIME, at => formatDateTime(at))
    return <ProblemNotice problem={{ message, errors: moment.problem.errors }} />
  }
  return <Loaded of={moment}>{found => <GroupAtTime name={group} time={time} moment={found} />}</Loaded>
}
