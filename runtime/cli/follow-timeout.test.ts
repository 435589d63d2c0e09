import test from 'ava'
import { createTimeoutCheck, STALL_MS_MAX } from './follow-timeout.ts'

test('follows progressing work for days, and times out on work that waits for a user', t => {
  let nowMs = 0
  const isTimedOut = createTimeoutCheck(undefined, () => nowMs)
  const after = (ms: number, followed: Parameters<typeof isTimedOut>[0]): boolean => {
    nowMs += ms
    return isTimedOut(followed)
  }
  t.false(after(100 * STALL_MS_MAX, { state: 'running' }))
  t.false(after(STALL_MS_MAX, { state: 'paused', needsPerson: true }))
  t.false(after(1, { state: 'running' }), 'a user decided')
  t.false(after(STALL_MS_MAX, { state: 'running', needsPerson: true }))
  t.true(after(1, { state: 'running', needsPerson: true }))
  t.true(after(1, undefined), 'a missing node may never appear')
  const steps = [{ id: 'rollout-a', state: 'running' as const }]
  t.false(
    after(STALL_MS_MAX, { state: 'paused', plan: { digest: null, steps } as never }),
    'another group continues',
  )
  t.false(after(STALL_MS_MAX, undefined))
  t.true(after(1, { state: 'queued', cause: { code: 'frozen' } }))
})

test('an explicit timeout also applies to progressing work', t => {
  let nowMs = 0
  const isTimedOut = createTimeoutCheck(5, () => nowMs)
  nowMs = 6
  t.true(isTimedOut({ state: 'running' }))
})
