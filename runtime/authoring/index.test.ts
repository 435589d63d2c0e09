import test from 'ava'
import { checkPolicy, definePolicy, testPolicy } from './index.ts'

const over = { type: 'final' } as const

test('the compiler rejects the same mistakes as central', t => {
  const mistakes: readonly (readonly [RegExp, () => unknown])[] = [
    // @ts-expect-error no such state
    [/unknown state ovr/, () => definePolicy({ name: 'p', machine: { initial: 'ovr', states: { over } } })],
    [
      /unknown state .ovr/,
      // @ts-expect-error no such target
      () => definePolicy({ name: 'p', machine: { initial: 'over', always: '.ovr', states: { over } } }),
    ],
    [
      /unknown id #x/,
      // @ts-expect-error no such id
      () => definePolicy({ name: 'p', machine: { initial: 'a', states: { a: { always: '#x.a' } } } }),
    ],
    [
      /unknown event ABROT/,
      // @ts-expect-error no such event
      () => definePolicy({ name: 'p', machine: { on: { ABORT: {}, ABROT: {} }, states: {} } }),
    ],
    [
      /unknown guard nope/,
      // @ts-expect-error no such guard
      () => definePolicy({ name: 'p', machine: { always: { guard: { not: 'nope' } }, states: {} } }),
    ],
    // @ts-expect-error it needs a reason
    [/params of rollback/, () => definePolicy({ name: 'p', machine: { entry: 'rollback', states: {} } })],
    // @ts-expect-error no such option
    [/found bake/, () => definePolicy({ name: 'p', machine: { after: { bake: {} }, states: {} } })],
    [
      /always\/guard: expected a JSON value, found function/,
      // @ts-expect-error a policy runs no code
      () => definePolicy({ name: 'p', machine: { always: { guard: () => true }, states: {} } }),
    ],
  ]
  for (const [message, define] of mistakes) t.throws(define, { code: 'KONOR_MANIFEST_INVALID', message })
})

test('checkPolicy reports a refuted policy, and testPolicy reports the failed expectation', async t => {
  const late = definePolicy({
    name: 'late',
    machine: {
      initial: 'waiting',
      states: {
        waiting: { entry: ['stage', 'activate'], after: { 600_000: { target: 'over', actions: 'commit' } } },
        over: { type: 'final', entry: 'finish' },
      },
    },
  })
  t.like(await checkPolicy(late), { policy: 'late', verdict: 'refuted' })
  const after = (when: string) => ({ name: 'slow', given: 2, steps: [{ when, then: 'it commits' }] })
  await t.notThrowsAsync(testPolicy(late, after('10m pass')))
  await t.throwsAsync(testPolicy(late, after('9m pass')), { message: /fails "slow": step 1, "it commits"/ })
  await t.throwsAsync(testPolicy(late), { message: /has no scenarios/ })
})

test('the package exports the module as konorkestra/policy', t => {
  t.is(import.meta.resolve('konorkestra/policy'), new URL('index.js', import.meta.url).href)
})
