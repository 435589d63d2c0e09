import test from 'ava'
import { KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { ADMIN, declare, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { prepareApply } from '../../../core/leader/prepare-apply.ts'
import { APPEND_BYTES_MAX, BLOB_BYTES_MAX } from '../../../journal/journal.ts'
import { createReads } from '../reads/create-reads.ts'
import { readsOf, writesOf } from './writes.test.kit.ts'

test('what is said again is done already: no refusal, no second record', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one', 'strong'))
  await engine.join('web', 'a', 'b')
  const writes = writesOf(engine)
  await engine.applied('web', 1, 'a', 'b')
  await engine.apply(declare('two', 'strong'))
  const { id } = await writes.createToken('web', {}, ADMIN)
  const wishes = [
    () => writes.rollout('web', 'pause', ADMIN),
    () => writes.drainNode('b', ADMIN),
    () => writes.removeNode('b', { ...ADMIN, idempotencyKey: 'k' }),
    () => writes.revokeToken(id, ADMIN),
  ]
  for (const wish of wishes) {
    const { seq } = engine.leader.position
    const first = await wish()
    const after = engine.leader.position.seq
    t.true(after > seq)
    t.deepEqual(await wish(), first)
    t.is(engine.leader.position.seq, after)
  }
  await t.throwsAsync(writes.removeNode('b', ADMIN), { code: 'KONOR_ENGINE_NOT_FOUND' })
  await writes.rollout('web', 'resume', ADMIN)
  const refused = await t.throwsAsync(writes.rollout('web', 'resume', ADMIN))
  t.true(refused instanceof KonorError)
  await engine.stop()
})

test('a request that is repeated under its idempotency key is answered, not judged by what it did itself', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one', 'strong'))
  const writes = writesOf(engine)
  const requests = [
    (caller: Caller) =>
      writes.changeEntries(
        { path: '/apart', set: { a: 1 }, remove: [], ifMatch: { version: 0, key: 'a' } },
        caller,
      ),
    (caller: Caller) => writes.remove('configset', '/apart', 1, caller),
    (caller: Caller) => writes.remove('group', 'web', undefined, caller),
  ]
  for (const [index, request] of requests.entries()) {
    const caller = { ...ADMIN, idempotencyKey: `request ${index}`, requestDigest: digestOf(index) }
    const first = await request(caller)
    t.is((await request(caller)).id, first.id)
    const other = { ...caller, requestDigest: digestOf('another') }
    await t.throwsAsync(request(other), { code: 'KONOR_ENGINE_IDEMPOTENCY_REUSED' })
  }
  await engine.stop()
})

test('a dry run says that its change would be too large to write', async t => {
  const engine = await TestEngine.start()
  const bytes = new Uint8Array(BLOB_BYTES_MAX)
  const length = Math.ceil(APPEND_BYTES_MAX / BLOB_BYTES_MAX)
  const blobs = Array.from({ length }, (_, at) => ({ digest: digestOf(at), bytes }))
  const request = engine.request('apply')
  const dryRun = engine.leader.dryRun(preparation => ({ ...prepareApply(preparation, request, []), blobs }))
  await t.throwsAsync(dryRun, { code: 'KONOR_JOURNAL_TOO_LARGE' })
  await engine.stop()
})

test('a rollout is steered once by a control that is sent again', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one', 'strong'))
  await engine.join('web', 'a', 'b')
  const writes = writesOf(engine)
  await engine.applied('web', 1, 'a', 'b')
  const job = await engine.apply(declare('two', 'strong'))
  await writes.rollout('web', 'pause', ADMIN)
  for (const action of ['resume', 'abort'] as const) {
    const caller = { ...ADMIN, idempotencyKey: action, requestDigest: digestOf(action) }
    t.is((await writes.rollout('web', action, caller)).id, job)
    const { seq } = engine.leader.position
    t.is((await writes.rollout('web', action, caller)).id, job)
    t.true(engine.leader.position.seq >= seq)
  }
  const refused = { ...ADMIN, idempotencyKey: 'late', requestDigest: digestOf('late') }
  for (const _ of ['once', 'twice'])
    await t.throwsAsync(writes.rollout('web', 'resume', refused), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await engine.stop()
})

test('a job that rolls out is cancelled by an abort alone, and one that waits in either way', async t => {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await engine.join('web', 'a')
  await engine.applied('web', 1, 'a')
  const writes = writesOf(engine)
  const [rolling, waiting] = [await engine.apply(declare('two')), await engine.apply(declare('three'))]
  t.is((await writes.cancelJob(waiting, 'stop-after-current', ADMIN)).state, 'cancelled')
  const { state, warnings = [] } = await writes.cancelJob(rolling, 'stop-after-current', ADMIN)
  t.is(state, 'running')
  t.regex(warnings.join(), /was not cancelled.* abort-and-observe/)
  t.is((await writes.cancelJob(rolling, 'abort-and-observe', ADMIN)).warnings, undefined)
  t.not(engine.group('web').candidate?.revision, 2)
  await engine.stop()
})

test('the first rollout of a group is aborted, not undone, once nodes may run it', async t => {
  const engine = await TestEngine.start()
  await engine.submit(ADMIN, 'freeze', { reason: 'the first nodes are to come first' })
  const job = await engine.apply(declare('one'))
  await engine.join('web', 'a')
  await engine.submit(ADMIN, 'thaw', {})
  await engine.quiet()
  t.like(engine.group('web'), { committed: null, candidate: { revision: 1 } })
  const writes = writesOf(engine)
  await t.throwsAsync(writes.rollback('web', undefined, ADMIN), {
    code: 'KONOR_ENGINE_NOT_POSSIBLE',
    message: /konor rollout abort web/,
  })
  await writes.rollout('web', 'abort', ADMIN)
  t.is(engine.job(job).state, 'failed')
  await engine.stop()
})

test('an undo of a path brings back nothing that a group went back from, and a second one goes further', async t => {
  const engine = await TestEngine.start()
  const writes = writesOf(engine)
  let revision = 0
  const lives = async (isGood = true): Promise<void> => {
    revision++
    if (isGood) return engine.applied('web', revision, 'n1')
    await engine.rejected('web', revision, 'n1')
    await engine.applied('web', ++revision, 'n1')
  }
  const undo = () =>
    writes.changeEntries({ path: '/a', set: {}, remove: [], isRollback: true }, ADMIN).then(() => lives())
  const has = async () => (await createReads(readsOf(engine)).path('/a')).entries
  await engine.apply(declare('first'))
  await engine.join('web', 'n1')
  await lives()
  await writes.changeEntries({ path: '/a', set: { greeting: 'good' }, remove: [] }, ADMIN)
  await lives()
  await writes.changeEntries({ path: '/a', set: { greeting: 'bad' }, remove: [] }, ADMIN)
  await lives(false)
  await writes.changeEntries({ path: '/a', set: { color: 'blue' }, remove: [] }, ADMIN)
  await lives()
  await writes.freeze(ADMIN)
  const { id } = await writes.changeEntries({ path: '/a', set: { greeting: 'wrong' }, remove: [] }, ADMIN)
  await writes.cancelJob(id, 'stop-after-current', ADMIN)
  await writes.thaw(ADMIN)
  await writes.changeEntries({ path: '/a', set: { color: 'red' }, remove: [] }, ADMIN)
  await lives()
  t.like(await has(), { greeting: 'good', color: 'red' })
  await undo()
  t.like(await has(), { greeting: 'good', color: 'blue' })
  for (const greeting of ['good', 'first']) {
    await undo()
    t.deepEqual({ ...(await has()) }, { greeting })
  }
  await t.throwsAsync(undo(), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  for (const greeting of ['on', 'off', 'on']) {
    await writes.changeEntries({ path: '/a', set: { greeting }, remove: [] }, ADMIN)
    await lives()
  }
  await undo()
  t.like(await has(), { greeting: 'off' }, 'a value that is set again is a step of its own')
  await engine.stop()
})
