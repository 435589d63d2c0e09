import test from 'ava'
import { simulate } from './simulate.ts'
import { optionsOfSeed } from './simulation-options.ts'

test('a run is deterministic down to the last event', async t => {
  const options = optionsOfSeed(5)
  const [one, again] = [await simulate(options), await simulate(options)]
  t.is(again.traceHash, one.traceHash)
  t.deepEqual(again.traceMarks, one.traceMarks)
  t.deepEqual(again.traceLines(), one.traceLines())
})

test('removing one fault does not change the others', async t => {
  const options = optionsOfSeed(7, { faultCount: 10 })
  const whole = await simulate(options)
  const [, ...others] = whole.faults
  const only = [...others, ...whole.operations].map(({ id }) => id)
  const less = await simulate({ ...options, only })
  t.true(others.length > 0)
  t.deepEqual(less.faults, others)
  t.deepEqual(less.operations, whole.operations)
})
