import type { EvidenceView, RunView } from '../../core/contract/promotion-views.ts'
import { namesText, pathHref, formatSpan } from './format-text.ts'
import { Table } from './table.tsx'
import { Time } from './time.tsx'

/** More rows would freeze the page. */
const ROWS_MAX = 500

interface Row {
  readonly keys: readonly string[]
  readonly run?: RunView
}

/** Shows where promoted values ran, on how many processes, and for how long. */
export function Evidence({ evidence: { from, at, items } }: { readonly evidence: EvidenceView }) {
  const rows = items.flatMap(({ keys, groups }): Row[] =>
    groups.length === 0 ? [{ keys }] : groups.map(run => ({ keys, run })),
  )
  return (
    <>
      <p>
        Promoted from <a href={pathHref(from.path)}>{from.path}</a> version {from.version}. Central collected
        this evidence at <Time at={at} />.
      </p>
      <Table
        caption="Where the values ran"
        empty="The promotion sets no values."
        rows={rows.slice(0, ROWS_MAX)}
        keyOf={({ keys, run }) => `${run?.group} ${keys[0]}`}
        columns={[
          { title: 'Keys', cell: ({ keys }) => <Keys keys={keys} /> },
          { title: 'Group', cell: ({ run }) => run?.group ?? <b>no evidence</b> },
          {
            title: 'Committed for',
            cell: ({ run }) => run && formatSpan(Date.parse(at) - Date.parse(run.since)),
          },
          { title: 'Processes', cell: ({ run }) => run?.processes, isNumber: true },
          { title: 'Nodes', cell: ({ run }) => run?.nodes, isNumber: true },
        ]}
      />
      {rows.length > ROWS_MAX && <p class="quiet">and {rows.length - ROWS_MAX} more rows</p>}
    </>
  )
}

function Keys({ keys }: Pick<Row, 'keys'>) {
  const [short, all] = [namesText(keys), keys.join(', ')]
  if (short === all) return <>{all}</>
  return (
    <details>
      <summary>{short}</summary>
      {all}
    </details>
  )
}
