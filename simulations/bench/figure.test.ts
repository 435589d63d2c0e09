import test from 'ava'
import { type Figure, meetsGoals, ratioOf } from './figure.ts'

const latency: Figure = {
  name: 'a',
  unit: 'ms',
  ours: { value: 6, p99: 20 },
  beside: { name: 'etcd', value: 4, p99: 9 },
}

test('a ratio is our value divided by the baseline', t => {
  t.is(ratioOf(latency), 1.5)
  t.is(ratioOf({ name: 'a', unit: 'ms', ours: { value: 6 } }), undefined)
})

test('a figure meets its goals only if all of them hold', t => {
  const withGoals = (goals: Figure['goals'] & object): Figure => ({ ...latency, goals })
  t.is(meetsGoals(latency), undefined)
  t.true(meetsGoals(withGoals([{ of: 'ratio', atMost: 2 }])))
  t.true(meetsGoals(withGoals([{ of: 'value', atLeast: 6 }])))
  t.false(
    meetsGoals(
      withGoals([
        { of: 'value', atMost: 80 },
        { of: 'p99', atMost: 19 },
      ]),
    ),
  )
  t.false(meetsGoals({ name: 'a', unit: 'ms', ours: { value: 1 }, goals: [{ of: 'ratio', atMost: 2 }] }))
})
