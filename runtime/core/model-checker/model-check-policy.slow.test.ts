import test from 'ava'
import type { StateConfig } from '../../../actors/domain/statechart.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { checkMachine } from '../../../policies/kit/check-machine.ts'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import type { Verification } from '../contract/verdict-views.ts'
import { type GuaranteeName, modelCheckPolicy } from './model-check-policy.ts'

function verified(uses: string, options = {}, machine?: StateConfig): Verification {
  const policy = resolvePolicy({ name: 'mine', uses, with: options, ...(machine && { machine }) })
  if (policy === undefined) throw new TypeError(`there is no policy ${uses}`)
  const steps = modelCheckPolicy(policy)
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

const JUDGED = { checks: ['healthy'], windows: [{ from: '09:00', to: '17:00' }] }

const OPTIONS: Readonly<Record<string, readonly object[]>> = {
  strong: [{}, { onStageTimeout: 'pause', onApplyFailure: 'hold' }],
  eventual: [{}, { quorum: '100%', onTimeout: 'pause' }, { quorum: 1, floor: 0 }],
  gradual: [
    {},
    { waves: ['100%'], failureBudget: 0, watchRequests: false },
    { waves: [1, 2, 3], promote: 'manual', onTimeout: 'pause', failureBudget: 1 },
    { waves: [{ where: { zone: 'nowhere' } }, '50%'] },
    { waves: [{ perLabel: 'zone', count: 1 }, '100%'], promote: 'once', silenceTimeout: '10m' },
    ...(process.env['KONOR_TEST'] === 'full'
      ? [
          { waves: [1, '100%'], ...JUDGED },
          { waves: [{ each: 'zone' }] },
          { waves: [{ where: { role: 'replica' }, step: 1 }] },
        ]
      : []),
  ],
  guarded: [process.env['KONOR_TEST'] === 'full' ? {} : { waves: [1, '100%'] }],
  'guarded-strict': [process.env['KONOR_TEST'] === 'full' ? {} : { waves: [1, '100%'] }],
  canary: [{}, { watchRequests: false, onInconclusive: 'rollback', failureBudget: '50%', cohort: 2 }],
  constrained: [{}],
}

for (const name of builtInPolicies.keys())
  test(`${name} meets every guarantee with all tested options`, t => {
    const given = OPTIONS[name] ?? []
    t.true(given.length > 0)
    for (const options of given) {
      const { verdict, promises } = verified(name, options)
      t.is(verdict, 'proved', JSON.stringify({ options, promises }))
    }
  })

const rollback = { type: 'rollback', params: { reason: 'rejected' } } as const
const rejected = { guard: 'any-rejected', target: 'undone', actions: rollback } as const
const ABORT = { target: 'undone', actions: { type: 'rollback', params: { reason: 'aborted' } } } as const
const ends = { settled: { type: 'final', entry: 'finish' }, undone: { type: 'final' } } as const
const begin = ['stage', 'activate'] as const
const timeout = { '10m': { target: 'undone', actions: rollback } } as const
const applied = { guard: 'every-live-node-applied', target: 'settled', actions: 'commit' } as const

/** Statecharts with one mistake each, the guarantee that they violate, and the end of the counterexample. */
const BROKEN: readonly (readonly [string, GuaranteeName, RegExp, StateConfig])[] = [
  [
    'commits early',
    'commits-on-proof',
    /n[0-9] applies it; it commits, and 1 of 4 nodes has applied it; the quorum is 3, and 1 of 4 offered nodes applied it: wait/,
    machine({ on: { ABORT, FACTS: { target: 'settled', actions: ['observe', 'commit'] } }, after: timeout }),
  ],
  [
    'commits although half of the nodes rejected',
    'commits-on-proof',
    /rejects it.*it commits.*`failureBudget` allows 0: roll back/,
    machine({
      always: { guard: 'every-live-node-answered', target: 'settled', actions: 'commit' },
      on: { ABORT },
      after: timeout,
    }),
  ],
  [
    'commits on a timeout',
    'commits-on-proof',
    /^a rollout starts; 10m later; it commits, and 0 of 4 nodes have applied it; the quorum is 3/,
    machine({ always: rejected, on: { ABORT }, after: { '10m': { target: 'settled', actions: 'commit' } } }),
  ],
  ['waits forever', 'always-ends', /the rollout never ends$/, machine({ always: [applied], on: { ABORT } })],
  [
    'has a dead end',
    'always-ends',
    /^a rollout starts; n1 rejects it; and the rollout never ends$/,
    {
      ...machine({
        always: [{ guard: 'any-rejected', target: 'stuck' }, applied],
        on: { ABORT },
        after: timeout,
      }),
      states: {
        ...machine({
          always: [{ guard: 'any-rejected', target: 'stuck' }, applied],
          on: { ABORT },
          after: timeout,
        }).states,
        stuck: { on: { ABORT } },
      },
    },
  ],
  [
    'loops',
    'always-ends',
    /the rollout never ends$/,
    {
      initial: 'ping',
      states: {
        ping: { entry: begin, always: applied, on: { ABORT }, after: { '1m': 'pong' } },
        pong: { always: applied, on: { ABORT }, after: { '1m': 'ping' } },
        ...ends,
      },
    },
  ],
  [
    'ignores an abort',
    'abort-works',
    /^a rollout starts; a user aborts it, but it continues$/,
    machine({ always: [rejected, applied], after: timeout }),
  ],
  [
    'ignores an abort while it is paused',
    'abort-works',
    /a user pauses it; a user aborts it, but it continues$/,
    {
      initial: 'rolling',
      states: {
        rolling: {
          entry: begin,
          always: [rejected, applied],
          on: { ABORT, PAUSE: { target: 'paused', actions: { type: 'pause', params: { reason: 'asked' } } } },
          after: timeout,
        },
        paused: { on: { RESUME: { target: 'rolling', actions: 'resume' } } },
        ...ends,
      },
    },
  ],
  [
    'treats an abort as a pause',
    'abort-works',
    /a user aborts it, but it continues$/,
    machine({
      always: [rejected, applied],
      on: { ABORT: { actions: { type: 'pause', params: { reason: 'aborted' } } } },
      after: timeout,
    }),
  ],
  [
    'gives up without rolling back',
    'leaves-nobody-behind',
    /rejects it; the policy ends, and the candidate is neither committed nor rolled back$/,
    machine({
      always: [{ guard: 'any-rejected', target: 'undone' }, applied],
      on: { ABORT },
      after: timeout,
    }),
  ],
  [
    'finishes without a decision',
    'leaves-nobody-behind',
    /^a rollout starts; 10m later; the policy ends, and the candidate is neither/,
    machine({ always: [rejected, applied], on: { ABORT }, after: { '10m': 'undone' } }),
  ],
  [
    'commits but never finishes',
    'leaves-nobody-behind',
    /never marks the rollout as finished$/,
    {
      initial: 'rolling',
      states: {
        rolling: { entry: begin, always: [rejected, applied], on: { ABORT }, after: timeout },
        settled: { type: 'final' },
        undone: { type: 'final' },
      },
    },
  ],
  [
    'extends its deadline with every report',
    'deadlines-hold',
    /10m never expires$/,
    machine({
      always: [rejected, applied],
      on: { ABORT, FACTS: { target: 'rolling', reenter: true, actions: 'observe' } },
      after: timeout,
    }),
  ],
  [
    'advances to all nodes after the first wave rejects',
    'commits-on-proof',
    /rejects it.*it commits/,
    {
      initial: 'first',
      states: {
        first: {
          entry: [{ type: 'offer', params: { to: 1 } }, 'activate'],
          always: { guard: 'any-rejected', target: 'all' },
          on: { ABORT },
          after: { '10m': 'all' },
        },
        all: {
          entry: { type: 'offer', params: { to: '100%' } },
          on: { ABORT },
          after: { '10m': { target: 'settled', actions: 'commit' } },
        },
        ...ends,
      },
    },
  ],
  [
    'waits for a promotion that no state handles',
    'always-ends',
    /the rollout never ends$/,
    {
      initial: 'first',
      states: {
        first: {
          entry: [{ type: 'offer', params: { to: 1 } }, 'activate'],
          always: [rejected, { guard: 'offered-applied', target: 'waiting' }],
          on: { ABORT },
          after: timeout,
        },
        waiting: { on: { ABORT } },
        ...ends,
      },
    },
  ],
]

function machine(rolling: StateConfig): StateConfig {
  return { initial: 'rolling', states: { rolling: { entry: begin, ...rolling }, ...ends } }
}

for (const [mistake, guarantee, trace, config] of BROKEN)
  test(`a policy that ${mistake} is refuted with a matching counterexample`, t => {
    t.deepEqual(checkMachine(config, {}), [])
    const { verdict, promises } = verified('machine', {}, config)
    t.is(verdict, 'refuted')
    const counterexample = promises.find(({ name }) => name === guarantee)?.counterExample
    t.regex(counterexample?.join('; ') ?? JSON.stringify(promises), trace)
  })

/** One node bakes, then all nodes bake. `afterBake` holds the transitions for when the first bake timer expires. */
function twoWaves(afterBake: NonNullable<StateConfig['always']>, last: string): StateConfig {
  const commit = { target: 'settled', actions: 'commit' }
  const waiting = (guard: string, next: object) => ({
    always: [rejected, { guard, ...next }],
    on: { ABORT },
    after: timeout,
  })
  const offer = (to: number | string) => [{ type: 'offer', params: { to } }, 'activate']
  return {
    initial: 'beginning',
    states: {
      beginning: { always: [{ guard: 'no-nodes', ...commit }, { target: 'one' }] },
      one: { entry: offer(1), ...waiting('offered-applied', { target: 'baking' }) },
      baking: { always: rejected, on: { ABORT }, after: { bake: afterBake } },
      confirming: waiting(last, { target: 'all' }),
      all: { entry: offer('100%'), ...waiting(last, commit) },
      ...ends,
    },
  }
}

test('a custom policy that waits for offered-baked before each step is proved', t => {
  const { verdict, warnings } = verified('machine', { bake: '5m' }, twoWaves('confirming', 'offered-baked'))
  t.deepEqual({ verdict, warnings }, { verdict: 'proved', warnings: undefined })
})

test('a custom policy that skips offered-baked on one path is refuted by a restart', t => {
  const skipping = [{ guard: 'offered-applied', target: 'all' }, { target: 'confirming' }]
  const { promises } = verified('machine', { bake: '5m' }, twoWaves(skipping, 'offered-baked'))
  const trace = promises.find(({ name }) => name === 'bakes-hold')?.counterExample ?? []
  t.regex(trace.join('; '), /restarts its process; bake later; it advances/)
})

test('a custom policy whose bake is only a timer stays valid, and gets a warning with the trace', t => {
  const { verdict, warnings = [] } = verified(
    'machine',
    { bake: '5m' },
    twoWaves('confirming', 'offered-applied'),
  )
  t.is(verdict, 'proved')
  const warning = warnings.find(({ message }) => message.includes('offered-baked'))
  t.regex(warning?.story?.join('; ') ?? '', /restarts its process; bake later/)
})

test('the previous version of gradual advances past a restarting process', t => {
  const policy = resolvePolicy({ name: 'mine', uses: 'gradual', with: { waves: [1, '100%'] } })
  const steps = modelCheckPolicy(
    { ...(policy as NonNullable<typeof policy>), chart: 'policy:gradual@3' },
    { nodes: 3 },
  )
  let step = steps.next()
  while (step.done !== true) step = steps.next()
  t.like(
    step.value.promises.find(({ name }) => name === 'bakes-hold'),
    { verdict: 'refuted' },
  )
})

test('offered-baked with an invalid crash limit is rejected', t => {
  const problems = checkMachine(twoWaves('confirming', 'offered-baked'), { bake: '5m', maxRestarts: -1 })
  t.regex(problems[0]?.message ?? '', /offered-baked needs a duration/)
})
