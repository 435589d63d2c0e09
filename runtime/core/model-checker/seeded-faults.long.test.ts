import test from 'ava'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { StateConfig, TransitionConfig } from '../../../actors/domain/statechart.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { ABORT } from '../../../policies/kit/shared-transitions.ts'
import { resolvePolicy } from '../../../policies/resolve-policy.ts'
import type { Verification } from '../contract/verdict-views.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { modelCheckPolicy } from './model-check-policy.ts'

/**
 * Mutation tests for the model checker: each statechart must be proved as written, and refuted with any single seeded
 * fault.
 */

type Options = Readonly<Record<string, CborValue>>

function verified(machine: StateConfig, options: Options = {}, statesMax?: number): Verification {
  const policy = resolvePolicy({ name: 'mine', uses: 'machine', with: options, machine })
  if (policy === undefined) throw new TypeError('a machine is a policy')
  const steps = modelCheckPolicy(policy, { nodes: 3, ...(statesMax === undefined ? {} : { statesMax }) })
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

const IS_FULL = process.env['KONOR_TEST'] === 'full'
const COMMITS = { target: 'settled', actions: 'commit' } as const
const ROLLS_BACK = {
  target: 'undone',
  actions: { type: 'rollback', params: { reason: 'rejected' } },
} as const
const ENDS = { settled: { type: 'final', entry: 'finish' }, undone: { type: 'final' } } as const

/** Returns a copy with `edit` applied to every value. */
function edited(machine: StateConfig, edit: (key: string, value: unknown) => unknown): StateConfig {
  return JSON.parse(JSON.stringify(machine), edit) as StateConfig
}

const without = (action: string) => (machine: StateConfig) =>
  edited(machine, (key, value) =>
    key !== 'target' && key !== 'initial' && value === action ? 'observe' : value,
  )

const OF_ANY_STATECHART: Readonly<Record<string, (machine: StateConfig) => StateConfig>> = {
  'ignores an abort': machine => edited(machine, (key, value) => (key === 'ABORT' ? undefined : value)),
  'ends without rolling back': machine =>
    edited(machine, (_, value) =>
      (value as { type?: string } | null)?.type === 'rollback' ? 'observe' : value,
    ),
  'waits without a deadline or a user': machine =>
    edited(machine, (key, value) => (['after', 'PROMOTE'].includes(key) ? undefined : value)),
  'never finishes': without('finish'),
  'never commits': without('commit'),
  'has an unreachable state': machine => ({ ...machine, states: { ...machine.states, lost: {} } }),
}

const zone = (name: string) => ({ where: { zone: name } })
const BUILT_IN: readonly (readonly [string, Options])[] = [
  ['strong', {}],
  ['eventual', {}],
  ['gradual', { waves: [zone('a'), '100%'] }],
  ['canary', { cohort: zone('a'), then: 'eventual' }],
  ['constrained', { then: 'eventual' }],
  ...(IS_FULL
    ? ([
        ['gradual', {}],
        ['canary', { then: 'eventual' }],
      ] as const)
    : []),
]

for (const [name, given] of BUILT_IN)
  test(`${name} with ${JSON.stringify(given)} is refuted with each seeded fault`, t => {
    const { machine = {}, defaults = {} } = builtInPolicies.get(name) ?? {}
    const options = { ...defaults, ...given }
    t.not(verified(machine, options).verdict, 'refuted')
    for (const [fault, seed] of Object.entries(OF_ANY_STATECHART)) {
      const faulty = seed(machine)
      // Some policies proceed immediately, so the fault does not change them.
      if (JSON.stringify(faulty) !== JSON.stringify(machine))
        t.is(verified(faulty, options).verdict, 'refuted', fault)
    }
  })

/** Generates realistic waves by count, share or label. Some have a bake time or a manual promotion. */
function randomWaves(random: SeededRandom, hasLabels: boolean): StateConfig {
  const pick = <T>(...all: readonly [T, ...T[]]): T =>
    all[Math.floor(random.fraction() * all.length)] ?? all[0]
  const first = hasLabels
    ? [zone('a'), ...pick<unknown[]>([], [zone('b')], [2])]
    : pick<unknown[]>([1], ['50%'], [1, 2])
  const waves = [...first, '100%']
  const refused = { guard: 'any-rejected', ...ROLLS_BACK }
  const states = waves.flatMap((to, place): (readonly [string, StateConfig])[] => {
    const isLast = place === waves.length - 1
    const onward: TransitionConfig = isLast ? COMMITS : { target: `between${place}` }
    const wave: StateConfig = {
      entry: [{ type: 'offer', params: { to: to as CborValue } }, 'activate'],
      always: [refused, { guard: 'offered-applied', ...onward }],
      on: { ABORT },
      after: { '10m': ROLLS_BACK },
    }
    const next = `wave${place + 1}`
    const between = pick<StateConfig>(
      { after: { '5m': next }, on: { ABORT } },
      { on: { ABORT, PROMOTE: next } },
    )
    return [[`wave${place}`, wave], ...(isLast ? [] : [[`between${place}`, between] as const])]
  })
  return { initial: 'wave0', states: { ...Object.fromEntries(states), ...ENDS } }
}

/** Each fault changes only the last wave, which is the deepest in the search. */
const OF_A_WAVE: Readonly<Record<string, (name: string, wave: StateConfig) => StateConfig>> = {
  'commits when time is up': (_, wave) => ({ ...wave, after: { '10m': COMMITS } }),
  'commits what was refused': (_, wave) => ({
    ...wave,
    always: { guard: 'every-live-node-answered', ...COMMITS },
  }),
  'offers and commits in one step': (_, wave) => ({
    ...wave,
    after: { '10m': { target: 'settled', actions: [{ type: 'offer', params: { to: 2 } }, 'commit'] } },
  }),
  'takes a promotion that leads nowhere': (_, wave) => ({
    ...wave,
    after: {},
    on: { ABORT, PROMOTE: { actions: 'observe' } },
  }),
  'restarts through two short deadlines': (name, wave) => ({
    ...wave,
    initial: 'one',
    states: {
      one: { after: { '1m': 'two' } },
      two: { after: { '2m': { target: `#(machine).${name}`, reenter: true } } },
    },
  }),
  'forgets its offer': (_, wave) => ({
    ...wave,
    entry: 'activate',
    always: { guard: 'every-live-node-applied', ...COMMITS },
  }),
  'waits for ever': (_, wave) => ({ ...wave, after: {} }),
  'offers again and again': (name, wave) => ({ ...wave, after: { '10m': { target: name, reenter: true } } }),
  'restarts before its deadline': (name, wave) => ({
    ...wave,
    after: { '1m': { target: name, reenter: true }, '10m': ROLLS_BACK },
  }),
  'asks the checks until they pass': (_, wave) => ({
    ...wave,
    on: { ABORT, CHECKED: { actions: 'observe' } },
    after: {},
    initial: 'asking',
    states: {
      asking: {
        entry: 'check',
        always: { guard: { type: 'verdict-is', params: { is: 'failed' } }, target: 'failed' },
        after: { '1m': { target: 'asking', reenter: true } },
      },
      failed: { after: { '1s': { actions: ROLLS_BACK.actions } } },
    },
  }),
  'goes round without an event': (name, wave) => ({
    ...wave,
    always: { guard: 'any-rejected', target: name, reenter: true },
  }),
  'ignores an abort': (_, wave) => ({ ...wave, on: {} }),
  'ends without a decision': (_, wave) => ({ ...wave, after: { '10m': 'undone' } }),
}

for (let seed = 1; seed <= (IS_FULL ? 40 : 2); seed++)
  test(`waves generated from seed ${seed} are proved, and refuted with each seeded fault`, t => {
    const machine = randomWaves(new SeededRandom(`waves ${seed}`), seed % 2 === 0)
    t.is(verified(machine).verdict, 'proved', JSON.stringify(machine))
    const [name = '', wave = {}] =
      Object.entries(machine.states ?? {}).findLast(([one]) => one.startsWith('wave')) ?? []
    for (const [fault, change] of Object.entries(OF_A_WAVE))
      t.is(
        verified({ ...machine, states: { ...machine.states, [name]: change(name, wave) } }).verdict,
        'refuted',
        fault,
      )
  })

const ONE: StateConfig = {
  entry: [{ type: 'offer', params: { to: 1 } }, 'activate'],
  always: [
    { guard: 'any-rejected', ...ROLLS_BACK },
    { guard: 'offered-applied', ...COMMITS },
  ],
  on: { ABORT },
  after: { '10m': ROLLS_BACK },
}
const ofOne = (one: StateConfig, more = {}): StateConfig => ({
  initial: 'one',
  states: { one, ...more, ...ENDS },
})

test("a commit after one node's acknowledgement gets a warning with a minimal trace", t => {
  const { verdict, warnings = [] } = verified(ofOne(ONE))
  t.is(verdict, 'proved')
  t.regex(
    warnings[0]?.story?.join('; ') ?? '',
    /^a rollout starts; n. applies it; it commits, and 1 of 3 nodes has applied it$/,
  )
})

test('an incomplete search is bounded, and a guard that was never true is reported', t => {
  t.like(verified(ofOne(ONE), {}, 5), { verdict: 'bounded' })
  const never = { guard: 'calendar-open', target: 'behind' }
  const found = verified(
    ofOne({ ...ONE, always: [never, ...[ONE.always ?? []].flat()] as never }, { behind: {} }),
  )
  t.is(found.verdict, 'bounded')
  t.regex(found.bounded ?? '', /no run reaches the state behind/)
  t.true(found.warnings?.some(({ message }) => /calendar-open in the state one was never true/.test(message)))
})

test('an incomplete search still finds an endless wait in a test group that it has completed', t => {
  const waiting = ofOne({ ...ONE, after: {} })
  const { moments } = verified(waiting)
  const { verdict, promises } = verified(waiting, {}, moments - 10)
  t.is(verdict, 'refuted')
  t.like(promises[0], { verdict: 'bounded' })
})

test('a policy that never activates, or proceeds without a next policy, is refuted with that reason', t => {
  const reasons = (machine: StateConfig) =>
    verified(machine)
      .promises.flatMap(one => one.counterExample ?? [])
      .join('; ')
  t.regex(
    reasons(ofOne({ ...ONE, entry: 'stage', always: { guard: 'every-node-staged', ...COMMITS } })),
    /`activate`/,
  )
  t.regex(
    reasons({ initial: 'over', states: { over: { type: 'final', entry: 'proceed' } } }),
    /has no next policy/,
  )
})
