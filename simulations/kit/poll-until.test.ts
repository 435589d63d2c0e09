import test from 'ava'
import { pollUntil } from './poll-until.test.kit.ts'

test('returns the first value that is not undefined, false or null', async t => {
  const answers = [undefined, false, null, 0]
  t.is(await pollUntil('an answer comes', () => answers.shift()), 0)
  t.deepEqual(answers, [])
})

test('retries a check that throws', async t => {
  let calls = 0
  const outcome = await pollUntil('the server answers', () => {
    calls += 1
    if (calls < 3) throw new Error('connection refused')
    return 'up'
  })
  t.is(outcome, 'up')
  t.is(calls, 3)
})

test('a timeout reports the description, the diagnostics and the last error', async t => {
  const cause = new Error('connection refused')
  const check = () => {
    throw cause
  }
  const error = await t.throwsAsync(
    pollUntil('the server answers', check, { timeoutMs: 1, onTimeout: () => 'its log' }),
  )
  t.is(error.message, 'Waited 1 ms in vain until the server answers.\nits log')
  t.is(error.cause, cause)
})

test('checks once more after a stall of this process that outlasts the timeout', async t => {
  let isDone = false
  const polling = pollUntil('the work is done', () => isDone, { timeoutMs: 200 })
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 250)
  isDone = true
  t.true(await polling)
})
