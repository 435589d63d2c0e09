import { useState } from 'preact/hooks'
import type { AuditView, Page } from '../../../core/contract/views.ts'
import { useList } from '../../app/list.ts'
import { navigate, useRoute, withQuery } from '../../app/route.ts'
import { readNewestFirst } from '../../data/read-newest-first.ts'
import { Heading, Loaded } from '../../parts/panel.tsx'
import { Urgent } from '../jobs/job-change.tsx'
import { FilterInput } from '../../parts/inputs.tsx'
import { JsonView } from '../../parts/json-view.tsx'
import { Status } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'
import { Age } from '../../parts/time.tsx'
import { capitalize, formatLocalInput, namesText } from '../../parts/format-text.ts'
import { StepLink } from '../../parts/links.tsx'
import { SetDiffs } from '../jobs/job-diff.tsx'

const FILTERS = { actor: 'admin', resource: 'shop-prod or /shop', action: 'apply or job.undo' } as const
const TIMES = ['from', 'to'] as const
/** Query parameter with the cursor of an older page. */
const CURSOR = 'cursor'
const ENTRIES_MAX = 100

/** The audit log, including denied requests. */
export function AuditPage() {
  const route = useRoute()
  const { query } = route
  const given = [...Object.keys(FILTERS), ...TIMES, CURSOR].flatMap(name => {
    const value = query.get(name)
    return value === null ? [] : [`${name}=${encodeURIComponent(value)}`]
  })
  const path = `/audit?${[...given, 'diff=true'].join('&')}`
  const audit = useList<AuditView>(
    path,
    { read: readNewestFirst(ENTRIES_MAX), hasOwnPointInTime: query.has(CURSOR) },
    ENTRIES_MAX,
  )
  const choose = (name: string, value: string | null): void =>
    navigate(withQuery(route, { [name]: value, [CURSOR]: null }), { replace: true })
  return (
    <>
      <Heading title="Audit" aside={<StepLink href="/audit/ran">Point-in-time lookup</StepLink>} />
      <p class="fields">
        {Object.entries(FILTERS).map(([name, example]) => (
          <FilterInput
            key={name}
            label={capitalize(name)}
            value={query.get(name) ?? ''}
            placeholder={example}
            choose={value => choose(name, value)}
          />
        ))}
        {TIMES.map(name => (
          <TimeField
            key={name}
            label={capitalize(name)}
            value={query.get(name)}
            choose={value => choose(name, value)}
          />
        ))}
      </p>
      <Loaded of={audit}>{found => <Entries {...found} />}</Loaded>
    </>
  )
}

function Entries({ items, next }: Page<AuditView>) {
  const route = useRoute()
  return (
    <>
      <Table
        caption="Audit log, newest first"
        empty={next === null ? 'No entries match.' : 'No matches on this page. Older entries may match.'}
        keyOf={({ id }) => id}
        rows={items}
        columns={[
          { title: 'When', cell: ({ at }) => <Age at={at} /> },
          { title: 'Actor', cell: ({ actor }) => actor },
          {
            title: 'Action',
            cell: ({ action, message, detail }) => (
              <span>
                {action} {detail['urgent'] === true && <Urgent />}
                {detail['ignoreRequests'] === true && '(ignores requests)'}
                {message !== undefined && <q class="quiet">{message}</q>}
              </span>
            ),
          },
          { title: 'Resource', cell: entry => <Resource {...entry} /> },
          { title: 'Outcome', cell: ({ outcome, code }) => <Status is={outcome} detail={code} /> },
          { title: 'Details', cell: entry => <Details {...entry} /> },
        ]}
      />
      <p class="fields">
        {route.query.has(CURSOR) && <a href={withQuery(route, { [CURSOR]: null })}>Newest</a>}
        {next !== null && <a href={withQuery(route, { [CURSOR]: next })}>Older</a>}
      </p>
    </>
  )
}

/** The section that has a page for each kind of resource. */
const SECTIONS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    configset: 'config',
    deployment: 'deployments',
    group: 'groups',
    job: 'jobs',
    node: 'nodes',
    offer: 'catalog',
    policy: 'policies',
    proposal: 'requests',
    source: 'sources',
  }),
)

function Resource({ resource, request }: AuditView) {
  const [kind = '', ...name] = resource.split('/')
  const section = SECTIONS.get(kind)
  if (section === undefined || name.length === 0) return <span>{resource}</span>
  const href = `/${section}/${name.map(encodeURIComponent).join('/')}`
  if (request === undefined) return <a href={href}>{resource}</a>
  const changed = request.resources.map(address => address.replace(/^configset/, ''))
  return (
    <span>
      <a href={href}>{request.title === '' ? 'change request' : request.title}</a>{' '}
      <span class="quiet">{namesText(changed, 3)}</span>
    </span>
  )
}

function Details({ detail, diff }: AuditView) {
  const filled = Object.entries(detail).filter(
    ([, value]) => value !== null && (!Array.isArray(value) || value.length > 0),
  )
  const raw = <JsonView value={Object.fromEntries(filled)} depth={0} />
  if (diff === undefined) return filled.length === 0 ? null : raw
  return (
    <div>
      <SetDiffs of={diff} isBrief />
      <a href={`/jobs/${String(detail['job'])}`}>View job</a>
      <details>
        <summary>Recorded entry</summary>
        {raw}
      </details>
    </div>
  )
}

interface TimeFieldProps {
  readonly label: string
  /** ISO 8601, as in the API. Null if unset. */
  readonly value: string | null
  readonly choose: (value: string | null) => void
}

/** Edits a time in the local zone. The URL and the API use UTC, so that a link means the same everywhere. */
function TimeField({ label, value, choose }: TimeFieldProps) {
  // Each typed digit of a year forms a valid time, so commit the value only on blur or Enter.
  const [typed, setTyped] = useState<string>()
  const finish = (): void => {
    if (typed === undefined) return
    setTyped(undefined)
    choose(typed === '' ? null : new Date(typed).toISOString())
  }
  return (
    <label>
      {label}{' '}
      <input
        type="datetime-local"
        value={typed ?? (value === null ? '' : formatLocalInput(value))}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        onBlur={finish}
        onKeyDown={({ key }) => key === 'Enter' && finish()}
      />
    </label>
  )
}
