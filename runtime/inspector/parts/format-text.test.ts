import test from 'ava'
import { formatRemaining } from './format-text.ts'

test('a remaining time is accurate to its second unit', t => {
  const shown = [0, 45, 90, 5_400, 7_140, 7_195, 86_399].map(seconds => formatRemaining(seconds * 1_000))
  t.deepEqual(shown, ['0s', '45s', '1m 30s', '1h 30m', '1h 59m', '2h', '1d'])
})
