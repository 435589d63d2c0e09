import test from 'ava'
import type { JobView } from '../../core/contract/views.ts'
import { jobColumns } from './columns.ts'
import { renderTable } from './print.ts'

test('the cell of a large job names the failed group and counts the omitted groups', t => {
  const groups = Array.from({ length: 2_000 }, (_, at) => ({
    group: `g${at}`,
    outcome: at === 1_500 ? 'rolled-back' : 'committed',
  }))
  const cell = jobColumns.find(({ title }) => title === 'GROUPS')?.cell({ groups } as unknown as JobView)
  t.regex(String(cell), /^g1500:rolled-back,(g\d+:committed,){19}\+1980$/)
})

const job = {
  id: 'j1',
  kind: 'apply',
  state: 'succeeded',
  groups: [{ group: 'edge', outcome: 'committed' }],
  by: 'key/ana',
  createdAt: '2020-01-01T00:00:00.000Z',
} as unknown as JobView

test('the job table shows the change, its author and its age', t => {
  const table = renderTable([{ ...job, summary: '/edge: set rate-limit' }], jobColumns, false)
  t.regex(table, /^ID +KIND +STATE +GROUPS +CHANGE +BY +AGE\n.* \/edge: set rate-limit +key\/ana +\d+y\w*\n$/)
})

test('a wide table shows timestamps, and a job without a summary shows its kind and group', t => {
  t.regex(
    renderTable([job], jobColumns, true),
    / CREATED .*\n.* apply edge +key\/ana +2020-01-01T00:00:00\.000Z /,
  )
})

test('only a wide table shows a long summary in full', t => {
  const long = [{ ...job, summary: 'x'.repeat(100) }]
  t.regex(renderTable(long, jobColumns, false), / x{59}… /)
  t.regex(renderTable(long, jobColumns, true), / x{100} /)
})

test('a failed job of 60 groups has a short row that names the group that rolled back', t => {
  const groups = Array.from({ length: 60 }, (_, at) => ({
    group: `checkout-${at}`,
    revision: 2,
    outcome: at === 40 ? ('rolled-back' as const) : ('aborted' as const),
  }))
  const reason = 'the pool is too large; '.repeat(60)
  const rows: JobView[] = [{ ...job, state: 'failed', summary: '/base: set pool', groups, reason }]
  const table = renderTable(rows, jobColumns, false)
  t.regex(table, / checkout-40:rolled-back,\+59 /)
  t.notRegex(table, /.{100}/)
  t.true(renderTable(rows, jobColumns, true).includes(`,checkout-18:aborted,+40`))
})
