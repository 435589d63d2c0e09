import test from 'ava'
import { dashboardQueries } from './dashboard.test.kit.ts'
import { COUNTERS, GAUGES, HISTOGRAMS } from './metric-table.ts'

const LABELS = new Map<string, readonly string[]>([
  ...Object.entries({ ...COUNTERS, ...GAUGES }).map(([name, { labels }]) => [name, labels] as const),
  ...Object.entries(HISTOGRAMS).map(([name, { labels }]) => [`${name}_bucket`, [...labels, 'le']] as const),
])
/** Prometheus adds these to every series. */
const OF_THE_SCRAPE = ['job', 'instance']

function all(text: string, pattern: RegExp): readonly string[] {
  return [...text.matchAll(pattern)].flatMap(([, found = '']) => found.split(/, */))
}

test('the dashboard uses only existing metrics and labels, scoped to the selected job', t => {
  const queries = dashboardQueries()
  t.true(queries.length > 20)
  for (const { title, expr, legendFormat } of queries) {
    const known = new Set(OF_THE_SCRAPE)
    for (const [, name = '', selector = ''] of expr.matchAll(/(konor_\w+)(\{[^}]*\})?/g)) {
      t.true(LABELS.has(name), `${title}: ${name}`)
      t.regex(selector, /job="\$job"/, title)
      const own = [...OF_THE_SCRAPE, ...(LABELS.get(name) ?? [])]
      for (const label of all(selector, /(\w+)[=!]~?=?"/g)) t.true(own.includes(label), `${title}: ${label}`)
      for (const label of own) known.add(label)
    }
    for (const label of [...all(expr, /by \(([^)]*)\)/g), ...all(legendFormat, /\{\{(\w+)\}\}/g)])
      t.true(known.has(label), `${title}: ${label}`)
  }
})
