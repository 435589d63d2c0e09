import type { GroupOutcome, JobView } from '../../../core/contract/views.ts'
import { GroupLink } from '../../parts/links.tsx'
import { Panel } from '../../parts/panel.tsx'
import { Table } from '../../parts/table.tsx'

type Count = NonNullable<GroupOutcome['brokenRoutes']>[number]['before']

/** Lists the routes that worked before the job, and kept failing with it. */
export function BrokenRoutes({ job }: { readonly job: JobView }) {
  const rows = job.groups.flatMap(({ group, brokenRoutes = [] }) =>
    brokenRoutes.map(one => ({ group, ...one })),
  )
  if (rows.length === 0) return null
  return (
    <Panel title="Broken routes">
      <Table
        caption="Routes that kept failing with this change"
        empty=""
        keyOf={({ group, process, route }) => `${group} ${process} ${route}`}
        rows={rows}
        columns={[
          { title: 'Route', cell: ({ route }) => <code>{route}</code> },
          { title: 'Process', cell: ({ process }) => process },
          { title: 'Group', cell: ({ group }) => <GroupLink name={group} /> },
          { title: 'In the day before', cell: ({ before }) => failuresText(before) },
          { title: 'With the change', cell: ({ since }) => failuresText(since) },
          { title: 'Alert', cell: ({ ended }) => (ended ? 'ended' : 'raised') },
        ]}
      />
    </Panel>
  )
}

function failuresText({ total, failed, refused }: Count): string {
  return `${failed} of ${total} failed${refused ? `, ${refused} refused` : ''}`
}
