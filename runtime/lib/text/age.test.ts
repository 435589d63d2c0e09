import test from 'ava'
import { ageText } from './age.ts'

const NOW_MS = Date.parse('2026-06-01T00:00:00Z')
const ago = (seconds: number): string => ageText(new Date(NOW_MS - seconds * 1_000).toISOString(), NOW_MS)

test('ages get coarser as they grow', t => {
  const [minute, hour, day] = [60, 3_600, 86_400]
  const ages = [
    119,
    3 * minute,
    200,
    179 * minute,
    3 * hour + 59,
    4.5 * hour,
    47 * hour,
    52 * hour,
    9.5 * day,
  ]
  t.deepEqual(ages.map(ago), ['119s', '3m', '3m20s', '179m', '3h', '4h30m', '47h', '2d4h', '9d'])
  t.is(ago(760 * day), '2y30d')
})

test('formats future times, tolerates clock skew and passes other text through', t => {
  t.deepEqual([ago(-3_600), ago(-2)], ['in 60m', '0s'])
  t.deepEqual([ageText('never', NOW_MS), ageText('', NOW_MS)], ['never', ''])
})
