import test from 'ava'
import { RECEIPTS_PER_CALLER_MAX } from '../../../actors/caller/chart.ts'
import { requestAddress } from '../../../actors/vocabulary/addresses.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { INPUTS_WAITING_MAX } from './create-leader.ts'
import { ADMIN, declare, TestEngine } from './engine.test.kit.ts'
import { idempotencyOf, inputOf } from './input-of.ts'
import { plainJob } from './prepare-apply.ts'
import { JOBS_OPEN_MAX } from './commands/declare.ts'
import { rollbackRoute } from './commands/rollout.ts'
import { PROPOSALS_OPEN_MAX } from './commands/request-limits.ts'
import { TOKENS_MAX } from './commands/tokens.ts'
import type { Caller } from '../contract/caller.ts'

const OTHER: Caller = { principal: 'key/other', scopes: ['admin'] }
const MANY = RECEIPTS_PER_CALLER_MAX + 500
const HOUR_MS = 3_600_000

/** A token that is asked for under an idempotency key; answers the token that the key stands for. */
async function ask(engine: TestEngine, caller: Caller, key: string, id: string, expiresInMs = HOUR_MS) {
  const idempotency = idempotencyOf({ ...caller, idempotencyKey: key, requestDigest: digestOf(key) })
  const expiresAtMs = engine.clock.wallMs() + expiresInMs
  const token = { id, group: 'web', uses: 1, expiresAtMs, secretDigest: digestOf(id), idempotency }
  const { body } = await engine.leader.submitFact(inputOf(caller, 'create-token', token))
  return (body as { readonly token: string }).token
}

/** Asks for as many tokens, each of which runs out a moment later. */
async function flood(engine: TestEngine, count: number): Promise<void> {
  for (let from = 0; from < count; from += 500) {
    const some = Array.from({ length: 500 }, (_, index) => `f${from + index}`)
    await Promise.all(some.map(id => ask(engine, ADMIN, id, id, 1)))
    engine.clock.advanceBy(10)
  }
}

test('a caller that never rests pushes out its own oldest keys, and locks out nobody', async t => {
  t.true(MANY > TOKENS_MAX)
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  t.is(await ask(engine, OTHER, 'mine', 'first'), 'first')
  await flood(engine, MANY)
  const last = `f${MANY - 1}`
  t.is(await ask(engine, ADMIN, last, 'again'), last, 'the newest are remembered')
  t.is(await ask(engine, ADMIN, 'f0', 'anew'), 'anew', 'the oldest made room')
  t.is(await ask(engine, OTHER, 'mine', 'second'), 'first', 'those of others stay')
  t.true(engine.leader.view.count('request') <= RECEIPTS_PER_CALLER_MAX + 1)
  t.true(engine.leader.view.count('token') <= TOKENS_MAX + 1_000)
  await engine.stop()
})

test('requests that nobody took up again make room for new ones', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  const wording = { content: 'aa', base: { 'configset/a': 1 }, plan: 'bb', problems: [] }
  const create = (id: string) => engine.submit(ADMIN, 'propose', { step: 'create', id, title: id, wording })
  const ids = Array.from({ length: PROPOSALS_OPEN_MAX }, (_, index) => `r${index}`)
  await Promise.all(ids.map(create))
  await t.throwsAsync(create('one-more'), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  await engine.apply(declare('two'))
  t.deepEqual((await create('one-more')).body, { request: 'one-more' })
  const states = ['r0', 'r1', 'one-more'].map(id => engine.stateOf(requestAddress(id)))
  t.deepEqual(states, ['withdrawn', 'stale', 'draft'])
  await engine.stop()
})

test('a key is remembered for a day, and a caller that is silent is forgotten', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await ask(engine, OTHER, 'mine', 'first', 100 * HOUR_MS)
  engine.clock.advanceBy(23 * HOUR_MS)
  await engine.quiet()
  t.is(await ask(engine, OTHER, 'mine', 'second'), 'first')
  for (let day = 0; day < 2; day++) {
    engine.clock.advanceBy(25 * HOUR_MS)
    await engine.quiet()
  }
  t.is(engine.leader.view.count('caller') + engine.leader.view.count('request'), 0)
  t.is(await ask(engine, OTHER, 'mine', 'third'), 'third')
  await engine.stop()
})

test('what stops or takes back is let in however much waits or is under way', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await engine.apply(declare('two'))
  const never = new KonorError('KONOR_ENGINE_NOT_POSSIBLE', 'only waits')
  const refuse = (): never => {
    throw never
  }
  const waiting = Array.from({ length: INPUTS_WAITING_MAX }, () => engine.leader.submit(refuse))
  const settled = Promise.allSettled(waiting)
  await t.throwsAsync(engine.leader.submit(refuse), { code: 'KONOR_ENGINE_QUEUE_FULL' })
  const freeze = { input: inputOf(ADMIN, 'freeze', {}) }
  await t.notThrowsAsync(engine.leader.submit(() => freeze, true))
  await settled

  const { view, position } = engine.leader
  const crowded: StateView = {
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
  const job = plainJob(engine.request('rollback'), 'rollback', ['web'], [])
  const input = inputOf(ADMIN, 'rollback', { job, group: 'web', to: null, idempotency: null })
  const at = { seq: position.seq + 1, timeMs: position.timeMs, wallMs: 0 }
  t.like(rollbackRoute(crowded, input, at, position), { reply: { job: job.id } })
  t.like(rollbackRoute(crowded, input, at, { ...position, foldVersion: 2 }), {
    refuse: { code: 'KONOR_ENGINE_QUEUE_FULL' },
  })
  await engine.stop()
})
