import { useMemo } from 'preact/hooks'
import { useRoute, withQuery } from '../app/route.ts'
import { displayName } from '../../core/contract/display-name.ts'
import { Shape, type Tone, toneOf } from './status.tsx'

interface StateFilterProps<Row> {
  readonly rows: readonly Row[]
  readonly statesOf: (row: Row) => readonly string[]
  /** Prefix of its URL parameters. */
  readonly prefix: string
}

const TROUBLE_FIRST: readonly Tone[] = ['bad', 'waits', 'warn', 'busy', 'good', 'quiet']

/** Shows the row count per state. Each count links to a list of only those rows. */
export function StateFilter<Row>({ rows, statesOf, prefix }: StateFilterProps<Row>) {
  const route = useRoute()
  const chosen = route.query.get(`${prefix}state`)
  const counts = useMemo(() => {
    // The selected state stays visible even if it has no rows.
    const found = new Map<string, number>(chosen === null ? [] : [[chosen, 0]])
    for (const row of rows) for (const state of statesOf(row)) found.set(state, (found.get(state) ?? 0) + 1)
    const rank = (state: string): number => TROUBLE_FIRST.indexOf(toneOf(state))
    return [...found].sort(([one], [other]) => rank(one) - rank(other) || one.localeCompare(other))
  }, [rows, statesOf, chosen])
  if (counts.length === 0) return null
  const hrefOf = (state: string | null): string =>
    withQuery(route, { [`${prefix}state`]: state, [`${prefix}page`]: null })
  return (
    <div class="state-filter" role="group" aria-label="Filter by state">
      <a href={hrefOf(null)} aria-current={chosen === null || undefined}>
        all <b>{rows.length.toLocaleString()}</b>
      </a>
      {counts.map(([state, count]) => (
        <a key={state} href={hrefOf(state)} aria-current={chosen === state || undefined}>
          <Shape tone={toneOf(state)} />
          {displayName(state)} <b>{count.toLocaleString()}</b>
        </a>
      ))}
    </div>
  )
}
