import {
  COVERAGE_TEXTS,
  coverageLabel,
  isUnprotected,
  type RequestCoverage,
} from '../../../core/contract/request-coverage.ts'
import { Panel } from '../../parts/panel.tsx'
import { Status, type Tone } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'

export function WatchedRequests({ rows }: { readonly rows: readonly RequestCoverage[] }) {
  return (
    <Panel title="Watched requests">
      {rows.some(isUnprotected) && (
        <p class="note warn">A change that fails every request of an unprotected process can commit.</p>
      )}
      <Table
        caption="Which processes count requests"
        empty="No processes."
        keyOf={({ process, state }) => `${state} ${process}`}
        rows={rows}
        columns={[
          { title: 'Process', cell: ({ process }) => process },
          { title: 'State', cell: one => <Status is={coverageLabel(one)} tone={toneOf(one)} /> },
          { title: 'Nodes', cell: ({ nodes }) => nodes, isNumber: true },
          { title: 'Reason', cell: ({ state }) => COVERAGE_TEXTS[state] },
        ]}
      />
    </Panel>
  )
}

function toneOf(one: RequestCoverage): Tone {
  if (isUnprotected(one)) return 'warn'
  return one.state === 'failing' ? 'bad' : coverageLabel(one) === 'protected' ? 'good' : 'quiet'
}
