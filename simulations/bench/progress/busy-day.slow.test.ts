import test from 'ava'
import { runBusyDay } from './busy-day.ts'

test('a burst of changes arrives on time, beside neighbors that staging rejects', async t => {
  const harms = ['reject', 'crash-loop', 'unhealthy']
  const { ratios, problems } = await runBusyDay({ changes: 12, hours: 0.15, configSets: 2, harms })
  t.deepEqual(problems, [])
  t.is(ratios.filter(ratio => ratio >= 1 && ratio <= 2).length, 9)
})
