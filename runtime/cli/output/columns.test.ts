import test from 'ava'
import type { JobView } from '../../control/views.ts'
import { jobColumns } from './columns.ts'

test('the cell of a wide job names the group that failed, and counts what it leaves out', t => {
  const groups = Array.from({ length: 2_000 }, (_, at) => ({
    group: `g${at}`,
    outcome: at === 1_500 ? 'rolled-back' : 'committed',
  }))
  const cell = jobColumns.find(({ title }) => title === 'GROUPS')?.cell({ groups } as unknown as JobView)
  t.regex(String(cell), /^g1500:rolled-back,(g\d+:committed,){19}\+1980$/)
})
