import { COVERAGE_TEXTS, type RequestCoverage } from '../../../core/contract/request-coverage.ts'
import { Panel } from '../../parts/panel.tsx'
import { Status, type Tone } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'

export function WatchedRequests({ rows }: { readonly rows: readonly RequestCoverage[] }) {
  return (
    <Panel title="Watched requests">
      <Table
        caption="Which processes count requests"
        empty="No processes."
        keyOf={({ process, state }) => `${state} ${process}`}
        rows={rows}
        columns={[
          { title: 'Process', cell: ({ process }) => process },
          { title: 'State', cell: one => <Status is={one.state} tone={toneOf(one)} /> },
          { title: 'Nodes', cell: ({ nodes }) => nodes, isNumber: true },
          { title: 'Reason', cell: ({ state }) => COVERAGE_TEXTS[state] },
        ]}
      />
    </Panel>
  )
}

function toneOf({ state }: RequestCoverage): Tone {
  if (state === 'unsupported' || state === 'uncounted') return 'warn'
  return state === 'failing' ? 'bad' : state === 'counted' || state === 'canary' ? 'good' : 'quiet'
}
