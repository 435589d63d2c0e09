import type { Column } from '../../core/kinds/column.ts'
import { namesText } from './render-diff.ts'
import type { RunView, EvidenceView } from '../../core/contract/promotion-views.ts'
import { ageText } from '../../lib/text/age.ts'
import { titledTable } from './print.ts'

interface Row {
  readonly keys: readonly string[]
  readonly run?: RunView
}

/** Renders where promoted values ran, with one row per group and set of keys. */
export function renderEvidence({ from, at, items }: EvidenceView, isWide: boolean): string {
  const columns: readonly Column<Row>[] = [
    { title: 'KEYS', cell: ({ keys }) => (isWide ? keys.join(', ') : namesText(keys)) },
    { title: 'GROUP', cell: ({ run }) => run?.group ?? '(no evidence)' },
    { title: 'COMMITTED-FOR', cell: ({ run }) => run && ageText(run.since, Date.parse(at)) },
    { title: 'PROCESSES', cell: ({ run }) => run?.processes },
    { title: 'NODES', cell: ({ run }) => run?.nodes },
    { title: 'SINCE', cell: ({ run }) => run?.since, wide: true },
  ]
  const rows = items.flatMap(({ keys, groups }): Row[] =>
    groups.length === 0 ? [{ keys }] : groups.map(run => ({ keys, run })),
  )
  const title = `Promoted from ${from.path} version ${from.version}`
  return rows.length === 0
    ? `${title}\n`
    : titledTable(`${title}. Where the values ran, as of ${at}:`, rows, columns, isWide)
}
