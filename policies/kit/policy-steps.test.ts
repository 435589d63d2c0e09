import test from 'ava'
import type { StateConfig } from '../../actors/domain/statechart.ts'
import { builtInPolicies } from '../built-in.ts'
import { policySteps } from './policy-steps.ts'

const textOf = (chart: StateConfig, options = {}) =>
  policySteps(chart, options)
    .map(({ text }) => text)
    .join(', ')

const BUILT_IN: readonly (readonly [string, object, string])[] = [
  ['eventual', {}, 'all nodes, commit on a quorum'],
  ['strong', {}, 'stage on all nodes, commit, activate'],
  ['constrained', {}, 'wait for a window'],
  ['canary', { checks: ['errors'] }, '5% of nodes, bake 15m and watch requests, run checks'],
  ['guarded', { waves: ['100%'], bake: '1m' }, 'all nodes, bake 1m and watch requests, commit'],
  [
    'gradual',
    { waves: [1, 2, '100%'], promote: 'once', watchRequests: false },
    '1 node, bake 5m, promote, 2 nodes, bake 5m, all nodes, bake 5m, commit',
  ],
  [
    'gradual',
    { waves: [1, '100%'], checks: ['errors'], windows: [{}], watchRequests: false },
    '1 node, bake 5m, run checks, wait for a window, all nodes, bake 5m, run checks, commit',
  ],
  [
    'gradual',
    { waves: [{ each: 'zone' }], promote: 'manual', watchRequests: false },
    'one zone at a time, bake 5m each time, promote each time, the rest, commit',
  ],
  [
    'gradual',
    { waves: [{ step: 2 }], promote: 'once' },
    '2 nodes at a time, bake 5m and watch requests each time, promote, commit',
  ],
  [
    'gradual',
    { waves: [{ where: { role: 'replica' }, count: 1 }] },
    '1 node with role=replica, bake 5m and watch requests, the rest, commit',
  ],
]

for (const [name, options, expected] of BUILT_IN)
  test(`${name} reads as: ${expected}`, t => {
    const { machine = {}, defaults } = builtInPolicies.get(name) ?? {}
    t.is(textOf(machine, { ...defaults, ...options }), expected)
  })

test('a custom loop appears once, and a timeout that rolls back is not a step', t => {
  const states: StateConfig['states'] = {
    replica: {
      entry: [{ type: 'offer', params: { to: { where: { role: 'replica' }, step: 1 } } }, 'activate'],
      always: [
        {
          guard: { type: 'and', params: { guards: ['offered-baked', 'nodes-remain'] } },
          target: 'replica',
          reenter: true,
        },
        { guard: 'offered-baked', target: 'asking' },
      ],
    },
    asking: { after: { '1h': { target: 'done', actions: 'rollback' } }, on: { PROMOTE: 'all' } },
    all: {
      entry: { type: 'offer', params: { to: '100%' } },
      always: { guard: 'offered-applied', target: 'done', actions: 'commit' },
    },
    done: { type: 'final', entry: 'finish' },
  }
  t.is(
    textOf({ initial: 'replica', states }, { bake: '1m' }),
    '1 node with role=replica at a time, bake 1m each time, promote, all nodes, commit',
  )
})

test('a policy that never ends has no steps', t => {
  const a = { entry: { type: 'offer', params: { to: 1 } }, after: { '1m': { target: 'a', reenter: true } } }
  t.is(textOf({ initial: 'a', states: { a } }), '')
})
