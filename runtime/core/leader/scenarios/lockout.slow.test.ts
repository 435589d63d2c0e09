import test from 'ava'
import { RECEIPTS_PER_CALLER_MAX } from '../../../../actors/caller/statechart.ts'
import { requestAddress } from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { INPUTS_WAITING_MAX } from '../create-leader.ts'
import { ADMIN, declare, TestCore } from '../core.test.kit.ts'
import { idempotencyOf, inputOf } from '../input-of.ts'
import { plainJob } from '../prepare/plan/job-input.ts'
import { JOBS_OPEN_MAX } from '../commands/declare.ts'
import { rollbackCommand } from '../commands/rollout.ts'
import { PROPOSALS_OPEN_MAX } from '../commands/request-limits.ts'
import { TOKENS_MAX } from '../commands/tokens.ts'
import type { Caller } from '../../contract/caller.ts'

const OTHER: Caller = { principal: 'key/other', scopes: ['admin'] }
const MANY = RECEIPTS_PER_CALLER_MAX + 500
const HOUR_MS = 3_600_000

/** Creates a token under an idempotency key, and returns the token ID in the response. */
async function createToken(core: TestCore, caller: Caller, key: string, id: string, expiresInMs = HOUR_MS) {
  const idempotency = idempotencyOf({ ...caller, idempotencyKey: key, requestDigest: digestOf(key) })
  const expiresAtMs = core.clock.wallMs() + expiresInMs
  const token = { id, group: 'web', uses: 1, expiresAtMs, secretDigest: digestOf(id), idempotency }
  const { body } = await core.leader.submitFact(inputOf(caller, 'create-token', token))
  return (body as { readonly token: string }).token
}

/** Creates `count` tokens that expire almost immediately. */
async function flood(core: TestCore, count: number): Promise<void> {
  for (let from = 0; from < count; from += 500) {
    const some = Array.from({ length: 500 }, (_, index) => `f${from + index}`)
    await Promise.all(some.map(id => createToken(core, ADMIN, id, id, 1)))
    core.clock.advanceBy(10)
  }
}

test('a busy caller evicts its own oldest idempotency keys and does not lock out others', async t => {
  t.true(MANY > TOKENS_MAX)
  const core = await TestCore.start()
  await core.apply(declare('one'))
  t.is(await createToken(core, OTHER, 'mine', 'first'), 'first')
  await flood(core, MANY)
  const last = `f${MANY - 1}`
  t.is(await createToken(core, ADMIN, last, 'again'), last, 'the newest are remembered')
  t.is(await createToken(core, ADMIN, 'f0', 'anew'), 'anew', 'the oldest made room')
  t.is(await createToken(core, OTHER, 'mine', 'second'), 'first', 'those of others stay')
  t.true(core.leader.view.count('request') <= RECEIPTS_PER_CALLER_MAX + 1)
  t.true(core.leader.view.count('token') <= TOKENS_MAX + 1_000)
  await core.stop()
})

test('abandoned change requests are evicted to admit new ones', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  const wording = { content: 'aa', base: { 'configset/a': 1 }, plan: 'bb', problems: [] }
  const create = (id: string) => core.submit(ADMIN, 'propose', { step: 'create', id, title: id, wording })
  const ids = Array.from({ length: PROPOSALS_OPEN_MAX }, (_, index) => `r${index}`)
  await Promise.all(ids.map(create))
  await t.throwsAsync(create('one-more'), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  await core.apply(declare('two'))
  t.deepEqual((await create('one-more')).body, { request: 'one-more' })
  const states = ['r0', 'r1', 'one-more'].map(id => core.stateOf(requestAddress(id)))
  t.deepEqual(states, ['withdrawn', 'stale', 'draft'])
  await core.stop()
})

test('an idempotency key is retained for a day, and an idle caller is removed', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await createToken(core, OTHER, 'mine', 'first', 100 * HOUR_MS)
  core.clock.advanceBy(23 * HOUR_MS)
  await core.quiet()
  t.is(await createToken(core, OTHER, 'mine', 'second'), 'first')
  for (let day = 0; day < 2; day++) {
    core.clock.advanceBy(25 * HOUR_MS)
    await core.quiet()
  }
  t.is(core.leader.view.count('caller') + core.leader.view.count('request'), 0)
  t.is(await createToken(core, OTHER, 'mine', 'third'), 'third')
  await core.stop()
})

test('controls and rollbacks are accepted despite a full queue or too many open jobs', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.apply(declare('two'))
  const never = new KonorError('KONOR_ENGINE_NOT_POSSIBLE', 'only waits')
  const refuse = (): never => {
    throw never
  }
  const waiting = Array.from({ length: INPUTS_WAITING_MAX }, () => core.leader.submit(refuse))
  const settled = Promise.allSettled(waiting)
  await t.throwsAsync(core.leader.submit(refuse), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  const freeze = { input: inputOf(ADMIN, 'freeze', {}) }
  await t.notThrowsAsync(core.leader.submit(() => freeze, true))
  await settled

  const { view, position } = core.leader
  const crowded: StateView = {
    copy: () => crowded,
    get: address => view.get(address),
    list: kind => view.list(kind),
    listBelow: prefix => view.listBelow(prefix),
    listUnder: (index, key) => view.listUnder(index, key),
    totalUnder: (index, key) => view.totalUnder(index, key),
    actorCount: () => view.actorCount(),
    count: kind => (kind === 'job' ? JOBS_OPEN_MAX : view.count(kind)),
    effects: () => view.effects(),
    effect: key => view.effect(key),
    effectCount: () => view.effectCount(),
    ended: () => [],
  }
  const job = plainJob(core.request('rollback'), 'rollback', ['web'], [])
  const body = { job, group: 'web', to: null }
  const input = { ...inputOf(ADMIN, 'rollback', body), body }
  const at = { seq: position.seq + 1, timeMs: position.timeMs, wallMs: 0, fold: position.foldVersion }
  t.like(rollbackCommand(crowded, input, at, position), { reply: { job: job.id } })
  t.like(rollbackCommand(crowded, input, at, { ...position, foldVersion: 2 }), {
    refuse: { code: 'KONOR_ENGINE_QUEUE_FULL' },
  })
  await core.stop()
})
