import { COVERAGE_TEXTS, type RequestCoverage } from '../../../core/contract/request-coverage.ts'
import { EVIDENCE_LIMIT, evidenceText } from '../../../core/contract/service-evidence.ts'
import type { GroupView } from '../../../core/contract/views.ts'
import { Finding } from '../../parts/findings.tsx'
import { namesText, plural } from '../../parts/format-text.ts'
import { Panel } from '../../parts/panel.tsx'
import { Status, type Tone } from '../../parts/status.tsx'
import { Table } from '../../parts/table.tsx'

const ANCHOR = 'protection'
/** Number of processes that the summary names for each state. */
const NAMED_MAX = 3

/** Links from the heading to the findings, which are below the rollout. */
export function FailsLink({ group: { protection = [] } }: { readonly group: GroupView }) {
  const count = protection.filter(({ level }) => level === 'fail').length
  return count === 0 ? null : <a href={`#${ANCHOR}`}>{plural(count, 'failing finding')}</a>
}

/** Shows the findings in central's order, the most severe first. A user who may only list the group gets none. */
export function GroupProtection({
  group: { protection, evidence, requests },
}: {
  readonly group: GroupView
}) {
  if (protection === undefined && requests === undefined) return null
  return (
    <div id={ANCHOR} class="protection">
      <Panel title="Protection">
        {evidence !== undefined && (
          <>
            <ul class="evidence-list" aria-label="Evidence">
              {evidence.map(one => (
                <li key={one.process}>
                  <strong>{one.process}</strong>: {evidenceText(one)}
                </li>
              ))}
            </ul>
            <p class="quiet">{EVIDENCE_LIMIT}.</p>
          </>
        )}
        {protection?.length === 0 && <p class="quiet">No findings.</p>}
        {protection !== undefined && protection.length > 0 && (
          <>
            <ul class="finding-list" aria-label="Findings">
              {protection.map(one => (
                <Finding key={`${one.code} ${one.text}`} of={one} />
              ))}
            </ul>
            {protection.some(({ level }) => level !== 'note') && (
              <p class="quiet">
                A fix in YAML belongs in the Group’s <code>spec</code>, unless its comment names another
                place.
              </p>
            )}
          </>
        )}
        {requests !== undefined && <WatchedRequests rows={requests} />}
      </Panel>
    </div>
  )
}

function WatchedRequests({ rows }: { readonly rows: readonly RequestCoverage[] }) {
  const states = [...Map.groupBy(rows, ({ state }) => state)].map(([state, same]) => {
    const processes = same.map(({ process }) => process)
    return `${namesText(processes, NAMED_MAX)} (${state})`
  })
  return (
    // No finding reports failing requests.
    <details open={rows.some(({ state }) => state === 'failing')}>
      <summary>Watched requests: {states.join('; ')}</summary>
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
    </details>
  )
}

function toneOf({ state }: RequestCoverage): Tone {
  if (state === 'unsupported' || state === 'uncounted') return 'warn'
  return state === 'failing' ? 'bad' : state === 'counted' || state === 'canary' ? 'good' : 'quiet'
}
