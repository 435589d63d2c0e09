import test from 'ava'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { APPEND_BYTES_MAX, BLOB_BYTES_MAX } from '../../../journal/journal.ts'
import { createReads } from '../reads/create-reads.ts'
import { readsOf, writesOf } from './writes.test.kit.ts'

test('a repeated command succeeds without a second record', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'a', 'b')
  const writes = writesOf(core)
  await core.applied('web', 1, 'a', 'b')
  await core.apply(declare('two', 'strong'))
  const { id } = await writes.createToken('web', {}, ADMIN)
  const commands = [
    () => writes.rollout('web', 'pause', ADMIN),
    () => writes.drainNode('b', ADMIN),
    () => writes.removeNode('b', { ...ADMIN, idempotencyKey: 'k' }),
    () => writes.revokeToken(id, ADMIN),
  ]
  for (const wish of commands) {
    const { seq } = core.leader.position
    const first = await wish()
    const after = core.leader.position.seq
    t.true(after > seq)
    t.deepEqual(await wish(), first)
    t.is(core.leader.position.seq, after)
  }
  await t.throwsAsync(writes.removeNode('b', ADMIN), { code: 'KONOR_ENGINE_NOT_FOUND' })
  await writes.rollout('web', 'resume', ADMIN)
  const refused = await t.throwsAsync(writes.rollout('web', 'resume', ADMIN))
  t.true(refused instanceof KonorError)
  await core.stop()
})

test('a retry with the same idempotency key returns the first result and is not validated again', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  const writes = writesOf(core)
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
  await core.stop()
})

test('a dry run reports that its change is too large to write', async t => {
  const core = await TestCore.start()
  const bytes = new Uint8Array(BLOB_BYTES_MAX)
  const length = Math.ceil(APPEND_BYTES_MAX / BLOB_BYTES_MAX)
  const blobs = Array.from({ length }, (_, at) => ({ digest: digestOf(at), bytes }))
  const request = core.request('apply')
  const dryRun = core.leader.dryRun(preparation => ({ ...prepareApply(preparation, request, []), blobs }))
  await t.throwsAsync(dryRun, { code: 'KONOR_JOURNAL_TOO_LARGE' })
  await core.stop()
})

test('a resent rollout control takes effect only once', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'a', 'b')
  const writes = writesOf(core)
  await core.applied('web', 1, 'a', 'b')
  const job = await core.apply(declare('two', 'strong'))
  await writes.rollout('web', 'pause', ADMIN)
  for (const action of ['resume', 'abort'] as const) {
    const caller = { ...ADMIN, idempotencyKey: action, requestDigest: digestOf(action) }
    t.is((await writes.rollout('web', action, caller)).id, job)
    const { seq } = core.leader.position
    t.is((await writes.rollout('web', action, caller)).id, job)
    t.true(core.leader.position.seq >= seq)
  }
  const refused = { ...ADMIN, idempotencyKey: 'late', requestDigest: digestOf('late') }
  for (const _ of ['once', 'twice'])
    await t.throwsAsync(writes.rollout('web', 'resume', refused), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  await core.stop()
})

test('a control that the policy does not accept names the policy, its state and an alternative', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'a')
  await core.applied('web', 1, 'a')
  await core.apply(declare('two', 'strong'))
  await t.throwsAsync(writesOf(core).rollout('web', 'promote', ADMIN), {
    message: /group web: policy strong does not accept PROMOTE in the state staging. .* status web$/,
  })
  await t.throwsAsync(writesOf(core).rollout('web', 'resume', ADMIN), { message: /it is not paused$/ })
  await core.stop()
})

test('only an abort cancels a rolling job, and either mode cancels a queued job', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'a')
  await core.applied('web', 1, 'a')
  const writes = writesOf(core)
  const [rolling, waiting] = [await core.apply(declare('two')), await core.set({ other: 1 })]
  t.is((await writes.cancelJob(waiting, 'stop-after-current', ADMIN)).state, 'cancelled')
  const { state, warnings = [] } = await writes.cancelJob(rolling, 'stop-after-current', ADMIN)
  t.is(state, 'running')
  t.regex(warnings.join(), /was not cancelled.* abort-and-observe/)
  t.is((await writes.cancelJob(rolling, 'abort-and-observe', ADMIN)).warnings, undefined)
  t.not(core.group('web').candidate?.revision, 2)
  await core.stop()
})

test("a group's first rollout can be aborted but not undone once nodes may run it", async t => {
  const core = await TestCore.start()
  await core.submit(ADMIN, 'freeze', { reason: 'the first nodes are to come first' })
  const job = await core.apply(declare('one'))
  await core.join('web', 'a')
  await core.submit(ADMIN, 'thaw', {})
  await core.quiet()
  t.like(core.group('web'), { committed: null, candidate: { revision: 1 } })
  const writes = writesOf(core)
  await t.throwsAsync(writes.rollback('web', undefined, ADMIN), {
    code: 'KONOR_ENGINE_NOT_POSSIBLE',
    message: /konor rollout abort web/,
  })
  await writes.rollout('web', 'abort', ADMIN)
  t.is(core.job(job).state, 'failed')
  await core.stop()
})

test('an undo of a path skips rolled back versions, and a second undo reaches further back', async t => {
  const core = await TestCore.start()
  const writes = writesOf(core)
  let revision = 0
  const rollOut = async (isGood = true): Promise<void> => {
    revision++
    if (isGood) return core.applied('web', revision, 'n1')
    await core.rejected('web', revision, 'n1')
    await core.applied('web', ++revision, 'n1')
  }
  const undo = () =>
    writes.changeEntries({ path: '/a', set: {}, remove: [], isRollback: true }, ADMIN).then(() => rollOut())
  const has = async () => (await createReads(readsOf(core)).path('/a')).entries
  await core.apply(declare('first'))
  await core.join('web', 'n1')
  await rollOut()
  await writes.changeEntries({ path: '/a', set: { greeting: 'good' }, remove: [] }, ADMIN)
  await rollOut()
  await writes.changeEntries({ path: '/a', set: { greeting: 'bad' }, remove: [] }, ADMIN)
  await rollOut(false)
  await writes.changeEntries({ path: '/a', set: { color: 'blue' }, remove: [] }, ADMIN)
  await rollOut()
  await writes.freeze(ADMIN)
  const { id } = await writes.changeEntries({ path: '/a', set: { greeting: 'wrong' }, remove: [] }, ADMIN)
  await writes.cancelJob(id, 'stop-after-current', ADMIN)
  await writes.thaw(ADMIN)
  await writes.changeEntries({ path: '/a', set: { color: 'red' }, remove: [] }, ADMIN)
  await rollOut()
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
    await rollOut()
  }
  await undo()
  t.like(await has(), { greeting: 'off' }, 'a value that is set again is a step of its own')
  await core.stop()
})
