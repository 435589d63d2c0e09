import test from 'ava'
import { restartDelayMs, type RestartTurn } from './stagger.ts'

function secondsOf(instances: number, turn: Partial<RestartTurn>): number[] {
  const defaults = { spreadMs: 6_000, deadlineMs: 60_000, leftMs: 60_000, outageMs: 0 }
  return Array.from({ length: instances }, (_, at) =>
    Math.round(restartDelayMs({ ...defaults, ...turn, turn: at / instances }) / 1_000),
  )
}

test('quick restarts are spread, and slow ones happen in thirds', t => {
  t.deepEqual(secondsOf(1, { outageMs: 7_000 }), [0])
  t.deepEqual(secondsOf(3, { outageMs: 900 }), [0, 2, 4])
  t.deepEqual(secondsOf(2, { outageMs: 7_000 }), [0, 14])
  t.deepEqual(secondsOf(6, { outageMs: 7_000 }), [0, 1, 14, 14, 28, 28])
})

test('the last third begins within 30 seconds, and within half of the deadline', t => {
  t.deepEqual(secondsOf(3, { outageMs: 90_000, deadlineMs: 600_000, leftMs: 600_000 }), [0, 15, 30])
  t.deepEqual(secondsOf(3, { outageMs: 7_000, deadlineMs: 20_000, leftMs: 20_000 }), [0, 5, 10])
  t.deepEqual(secondsOf(3, { outageMs: 7_000, leftMs: 50_000 }), [0, 14, 20])
})

test('--spread 0s restarts all instances at once', t => {
  t.deepEqual(secondsOf(3, { outageMs: 7_000, spreadMs: 0 }), [0, 0, 0])
})
