import test from 'ava'
import { durationMs, ZERO_DURATION_PATTERN, parseDuration } from './duration.ts'

test('parses a duration as a sum of numbers with units', t => {
  const written = { '250ms': 250, '90s': 90_000, '1h30m': 5_400_000, '1.5h': 5_400_000, '7d': 604_800_000 }
  for (const [text, ms] of Object.entries({ ...written, '0s': 0, '1.001m': 60_060, '1m500ms': 60_500 }))
    t.is(parseDuration(text), ms, text)
  for (const text of ['', '24', 'h', '-1h', '1 h', '1w', '1H', '1h30', '1.5ms', '.5s', '1s1s1s1s1s1s'])
    t.is(parseDuration(text), undefined, text)
})

test('rejects input longer than a century but still converts such a stored duration', t => {
  t.is(parseDuration('36525d'), 36_525 * 86_400_000)
  t.is(parseDuration('36526d'), undefined)
  t.is(durationMs('999999999d'), 999_999_999 * 86_400_000)
})

test('the zero pattern matches every spelling of zero and no other duration', t => {
  for (const text of ['0s', '0ms', '0.0s', '0.000h', '0h0m', '00s', '1ms', '0.001s', '0.05h', '10m', '1h0m'])
    t.is(new RegExp(ZERO_DURATION_PATTERN).test(text), durationMs(text) === 0, text)
})
