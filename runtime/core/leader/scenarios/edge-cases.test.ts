import test from 'ava'
import { groupAddress, lockAddress } from '../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError, type KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import { ADMIN, declare, NODE, TestCore } from '../core.test.kit.ts'
import { plainJob } from '../prepare/plan/job-input.ts'
import { prepareDeleteSet } from '../prepare/prepare-delete.ts'
import { prepareEntries } from '../prepare/prepare-apply.ts'
import type { Prepared } from '../preparation.ts'

const MINUTE_MS = 60_000

async function refusalOf(done: Promise<unknown>): Promise<KonorError> {
  try {
    await done
  } catch (thrown) {
    if (isKonorError(thrown)) return thrown
    throw thrown
  }
  throw new Error('nothing was refused')
}

/** Sets up a group on /a whose nodes have all applied revision 1. */
async function startSettled(policy: string, ...nodes: readonly string[]): Promise<TestCore> {
  const core = await TestCore.start()
  await core.apply(declare('one', policy))
  await core.join('web', ...nodes)
  await core.applied('web', 1, ...nodes)
  return core
}

function manifest(...documents: readonly { kind: string; metadata: object; spec: object }[]): string {
  return documents.map(one => JSON.stringify({ apiVersion: 'konorkestra/v1', ...one })).join('\n---\n')
}

const setOf = (path: string, greeting: string) => ({
  kind: 'ConfigSet',
  metadata: { path },
  spec: { entries: { greeting } },
})

const groupOf = (name: string, sets: readonly string[], policy = 'eventual') => ({
  kind: 'Group',
  metadata: { name },
  spec: { sets, policy },
})

function edit(core: TestCore, path: string, value: string, version?: number) {
  const ifMatch = version === undefined ? {} : { ifMatch: { version } }
  const change = { path, set: { greeting: value }, remove: [], ...ifMatch }
  const request = core.request('entries')
  return core.leader.submit(preparation => prepareEntries(preparation, request, change))
}

test('of two concurrent If-Match writes, one wins and the other gets the new version number', async t => {
  const core = await startSettled('eventual', 'n1')
  const results = await Promise.allSettled([edit(core, '/a', 'x', 1), edit(core, '/a', 'y', 1)])
  t.deepEqual(
    results.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  )
  const [, lost] = results
  t.like(lost?.status === 'rejected' ? lost.reason : undefined, {
    code: 'KONOR_ENGINE_VERSION_MOVED',
    details: { path: '/a', expected: 1, found: 2 },
  })
})

test('the state machine rejects a write that was prepared before a conflicting write', async t => {
  const core = await startSettled('eventual', 'n1')
  const change = (value: string) => ({ path: '/a', set: { greeting: value }, remove: [] })
  const [late, soon] = [core.request('entries'), core.request('entries')]
  let prepared: Prepared | undefined
  await core.leader.submit(preparation => {
    prepared = prepareEntries(preparation, late, change('late'))
    return prepareEntries(preparation, soon, change('soon'))
  })
  const refusal = await refusalOf(core.leader.submit(() => prepared as Prepared))
  t.like(refusal, { code: 'KONOR_ENGINE_VERSION_MOVED', details: { expected: 1, found: 2 } })
})

test('an abort does not queue behind the rollout that it aborts', async t => {
  const core = await startSettled('eventual', 'n1')
  const rolling = await core.apply(declare('two'))
  const queued = await core.set({ other: 1 })
  await core.submit(ADMIN, 'control', { group: 'web', action: 'abort' })
  await core.applied('web', 3, 'n1')
  await core.quiet()
  t.like(core.job(rolling), { state: 'failed', outcomes: [{ outcome: 'aborted' }] })
  t.is(core.job(queued).state, 'rolling.running')
})

test('a control action that is invalid in the current state fails with the name of that state', async t => {
  const core = await startSettled('eventual', 'n1')
  t.is(
    (await refusalOf(core.submit(ADMIN, 'control', { group: 'web', action: 'pause' }))).code,
    'KONOR_ENGINE_NOT_POSSIBLE',
  )
  await core.apply(declare('two'))
  const { message } = await refusalOf(core.submit(ADMIN, 'control', { group: 'web', action: 'resume' }))
  t.is(message, 'cannot resume the rollout of group web: it is not paused')
})

test('a rejection reason that is truncated inside a surrogate pair is still reported', async t => {
  const core = await startSettled('eventual', 'n1')
  const job = await core.apply(declare('two'))
  const reason = `${'x'.repeat(119)}😀${'y'.repeat(300)}`
  await core.report('n1', 'web', { revision: 2, phase: 'rejected', reason }, 2)
  await core.applied('web', 3, 'n1')
  await core.quiet()
  t.is(core.job(job).state, 'failed')
  t.regex(core.job(job).reason ?? '', /n1: x{119}\u{fffd}/u)
})

test('a central that was down past a deadline neither commits nor times out on restart', async t => {
  const before = await startSettled('strong', 'n1', 'n2')
  const job = await before.apply(declare('two', 'strong'))
  await before.staged('web', 2, 'n1')
  const stoodAtMs = before.kernel.position.timeMs
  await before.stop()
  const after = await TestCore.start(before.journal)
  t.is(after.kernel.position.timeMs, stoodAtMs, 'journal time pauses while there is no leader')
  t.is(after.job(job).state, 'rolling.running')
  after.clock.advanceBy(9 * MINUTE_MS)
  await after.quiet()
  t.is(after.group('web').committed?.revision, 1)
  t.is(after.job(job).state, 'rolling.running')
  after.clock.advanceBy(2 * MINUTE_MS)
  await after.quiet()
  t.is(after.job(job).state, 'failed')
  t.regex(after.job(job).reason ?? '', /stage-timeout/)
})

test('a new leader delays an overdue deadline until nodes have had time to respond', async t => {
  const before = await startSettled('strong', 'n1', 'n2')
  const job = await before.apply(declare('two', 'strong'))
  before.clock.advanceBy(10 * MINUTE_MS - 10)
  await before.submit(ADMIN, 'barrier', {})
  await before.stop()
  const after = await TestCore.start(before.journal)
  after.clock.advanceBy(900)
  await after.quiet()
  t.is(after.job(job).state, 'rolling.running', 'it is overdue, and held')
  await after.staged('web', 2, 'n1', 'n2')
  t.is(after.group('web').committed?.revision, 2)
})

test('a rolled-back value does not reappear with the next unrelated edit', async t => {
  const core = await TestCore.start()
  await core.apply(manifest(setOf('/a', 'one'), setOf('/b', 'one'), groupOf('web', ['/a', '/b'])))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await edit(core, '/a', 'poison')
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  t.is(core.group('web').committed?.pins['/a']?.version, 1)
  await edit(core, '/b', 'harmless')
  await core.applied('web', 4, 'n1')
  t.like(core.group('web').committed, { revision: 4, pins: { '/a': { version: 1 }, '/b': { version: 2 } } })
  await core.retry('web')
  await core.applied('web', 5, 'n1')
  t.is(core.group('web').committed?.pins['/a']?.version, 2, 'until a user retries')
})

test('a freeze blocks new rollouts, including queued jobs, but allows a rollback', async t => {
  const core = await startSettled('eventual', 'n1')
  await core.apply(declare('two'))
  await core.applied('web', 2, 'n1')
  const rolling = await core.apply(declare('three'))
  const queued = await core.set({ other: 1 })
  await core.submit(ADMIN, 'freeze', {})
  await core.applied('web', 3, 'n1')
  await core.quiet()
  t.is(core.job(rolling).state, 'succeeded')
  t.like(core.job(queued), { state: 'admitting', reason: 'the cluster is frozen' })
  const undo = await core.rollback('web')
  await core.applied('web', 4, 'n1')
  t.is(core.job(undo).state, 'succeeded')
  t.is(core.group('web').committed?.restores, 2)
  await core.submit(ADMIN, 'thaw', {})
  await core.quiet()
  t.is(core.job(queued).state, 'rolling.running')
  await core.applied('web', 5, 'n1')
  t.is(core.job(queued).state, 'succeeded')
})

test('a job canceled during a freeze or in the queue releases its lock and leaves the group steady', async t => {
  const core = await startSettled('eventual', 'n1')
  await core.submit(ADMIN, 'freeze', {})
  const [first, second] = [await core.apply(declare('two')), await core.set({ other: 1 })]
  await core.quiet()
  for (const job of [second, first]) await core.submit(ADMIN, 'cancel', { job, mode: 'stop-after-current' })
  await core.submit(ADMIN, 'thaw', {})
  t.is(core.stateOf(lockAddress('group/web')), 'free')
  t.is(core.stateOf(groupAddress('web')), 'steady')
})

test("with onFailure rollback-all, one failing group rolls back the job's other groups", async t => {
  const core = await TestCore.start()
  const both = (value: string) => manifest(setOf('/a', value), groupOf('web', ['/a']), groupOf('api', ['/a']))
  await core.apply(both('one'))
  await core.join('web', 'n1')
  await core.join('api', 'n2')
  await core.applied('web', 1, 'n1')
  await core.applied('api', 1, 'n2')
  const job = await core.apply(both('two'), { onFailure: 'rollback-all' })
  await core.applied('web', 2, 'n1')
  t.is(core.group('web').committed?.revision, 2)
  await core.rejected('api', 2, 'n2')
  await core.applied('api', 3, 'n2')
  t.like(core.group('web').committed, { revision: 3, restores: 1 })
  await core.applied('web', 3, 'n1')
  t.is(core.job(job).state, 'failed')
  t.deepEqual(
    core
      .job(job)
      .outcomes.map(({ group, outcome }) => `${group} ${outcome}`)
      .sort(),
    ['api rolled-back', 'web rolled-back'],
  )
})

test('a multi-group job fails with an outcome per group, and successful groups stay committed', async t => {
  const core = await TestCore.start()
  for (const group of ['web', 'api']) await core.apply(declare('one', 'eventual', '/a', group))
  await core.join('web', 'n1')
  await core.join('api', 'n2')
  const { body } = await edit(core, '/a', 'two')
  const { job } = body as { job: string }
  await core.applied('web', 2, 'n1')
  await core.rejected('api', 2, 'n2')
  await core.applied('api', 3, 'n2')
  t.is(core.job(job).state, 'failed')
  t.deepEqual(
    core
      .job(job)
      .outcomes.map(({ group, outcome }) => `${group} ${outcome}`)
      .sort(),
    ['api rolled-back', 'web committed'],
  )
  t.is(core.group('web').committed?.revision, 2)
})

test('an apply is rejected if its plan changed after it was confirmed', async t => {
  const core = await startSettled('eventual', 'n1')
  const agreed = digestOf('another plan')
  t.is((await refusalOf(core.apply(declare('two'), { planDigest: agreed }))).code, 'KONOR_ENGINE_PLAN_MOVED')
  t.is(core.group('web').candidate, null)
})

test('redeeming a token is idempotent per key, and fails once it is used up, expired or revoked', async t => {
  const core = await startSettled('eventual', 'n1')
  const token = {
    id: 'twice',
    group: 'web',
    uses: 2,
    expiresAtMs: core.clock.wallMs() + 1_000,
    secretDigest: digestOf('s'),
    idempotency: null,
  }
  await core.submit(ADMIN, 'create-token', token)
  await core.submit(ADMIN, 'create-token', { ...token, id: 'unused' })
  const redeem = (name: string, secretDigest = token.secretDigest, id = token.id) =>
    core.submit(NODE, 'redeem', { token: id, secretDigest, key: digestOf(name), name })
  const refusedAs = async (reason: string, redeemed: ReturnType<typeof redeem>) =>
    t.like(await refusalOf(redeemed), { code: 'KONOR_ENGINE_TOKEN_REFUSED', details: { reason } })
  await refusedAs('unknown', redeem('n2', digestOf('guess')))
  const first = await redeem('n2')
  t.deepEqual((await redeem('n2')).body, first.body, 'that takes no further use')
  await redeem('n3')
  await refusedAs('exhausted', redeem('n4'))
  core.clock.advanceBy(2_000)
  t.deepEqual((await redeem('n2')).body, first.body, 'also when it is used up and expired')
  await refusedAs('expired', redeem('n4', token.secretDigest, 'unused'))
  t.is(core.group('web').nodes, 3)
  await core.submit(ADMIN, 'revoke-token', { id: 'twice' })
  await refusedAs('revoked', redeem('n2'))
  // A caller without the secret learns nothing about the token's state.
  await refusedAs('unknown', redeem('n2', digestOf('guess')))
})

test('a node cannot join under a name that another key holds', async t => {
  const core = await startSettled('eventual', 'n1')
  const token = {
    id: 'two',
    group: 'web',
    uses: 5,
    expiresAtMs: core.clock.wallMs() + 1_000,
    secretDigest: digestOf('s'),
    idempotency: null,
  }
  await core.submit(ADMIN, 'create-token', token)
  const taken = await refusalOf(
    core.submit(NODE, 'redeem', {
      token: 'two',
      secretDigest: token.secretDigest,
      key: digestOf('another'),
      name: 'n1',
    }),
  )
  t.is(taken.code, 'KONOR_ENGINE_NAME_TAKEN')
})

test('an idempotency key replays the response to the same request and rejects a different one', async t => {
  const core = await startSettled('eventual', 'n1')
  const caller = { ...ADMIN, idempotencyKey: 'k', requestDigest: digestOf('two') }
  const job = await core.apply(declare('two'), {}, caller)
  t.is(await core.apply(declare('two'), {}, caller), job)
  t.is(core.group('web').lastRevision, 2)
  const other = { ...caller, requestDigest: digestOf('three') }
  t.is((await refusalOf(core.apply(declare('three'), {}, other))).code, 'KONOR_ENGINE_IDEMPOTENCY_REUSED')
})

test('a group skips past the revision of an agent that is ahead of a restored backup', async t => {
  const core = await startSettled('eventual', 'n1', 'n2')
  await core.report('n1', 'web', { revision: 8, phase: 'staged' }, 7)
  t.like(core.group('web').committed, { revision: 9, restores: 1 })
  await core.applied('web', 9, 'n1', 'n2')
  t.is(core.stateOf(groupAddress('web')), 'steady')
})

test('an agent that is ahead of central fails a staged strong rollout', async t => {
  const core = await startSettled('strong', 'n1', 'n2')
  const job = await core.apply(declare('two', 'strong'))
  await core.staged('web', 2, 'n2')
  await core.report('n1', 'web', null, 7)
  t.like(core.group('web').committed, { revision: 8, restores: 1 })
  await core.applied('web', 8, 'n1', 'n2')
  t.is(core.job(job).state, 'failed')
})

test('a policy that a group uses cannot be deleted', async t => {
  const core = await startSettled('eventual', 'n1')
  const policy = {
    kind: 'Policy',
    metadata: { name: 'mine' },
    spec: { uses: 'eventual', with: { quorum: 1 } },
  }
  await core.apply(manifest(policy, setOf('/a', 'two'), groupOf('web', ['/a'], 'mine')))
  const job = plainJob(core.request('policy.delete'), 'apply', [], [])
  const refused = await refusalOf(core.submit(ADMIN, 'delete-policy', { job, policy: 'mine' }))
  t.like(refused, { code: 'KONOR_ENGINE_IN_USE', details: { groups: ['web'] } })
})

test('deleting a ConfigSet rolls out a revision without its keys', async t => {
  const core = await startSettled('eventual', 'n1')
  const before = core.group('web').committed
  const request = core.request('configset.delete')
  await core.leader.submit(preparation => prepareDeleteSet(preparation, request, '/a', 1))
  await core.applied('web', 2, 'n1')
  const after = core.group('web').committed
  t.is(after?.revision, 2)
  t.not(after?.digest, before?.digest)
  t.is(after?.sizeBytes, 1, 'the empty map')
})

test('a node can rejoin a group that was deleted and recreated', async t => {
  const core = await startSettled('eventual', 'n1')
  const job = plainJob(core.request('group.delete'), 'delete-group', ['web'], ['group/web'])
  await core.submit(ADMIN, 'delete-group', { job, group: 'web' })
  await core.quiet()
  t.is(core.job(job.id).state, 'succeeded')
  t.is(core.stateOf(groupAddress('web')), 'deleted')
  const { lastRevision } = core.group('web')
  await core.apply(declare('anew'))
  t.is(core.group('web').committed?.revision, lastRevision + 1, 'a number is never used again')
  await core.join('web', 'n1', 'n2')
  t.is(core.group('web').nodes, 2)
})

test('a job plans only for the groups whose locks it holds', async t => {
  const core = await startSettled('eventual', 'n1')
  await core.apply(declare('one', 'strong', '/b', 'db'))
  await core.join('db', 'n2')
  await core.apply(declare('two'))
  const edited = await core.set({ other: 1 })
  // Meanwhile, another job adds the queued job's path to db and starts a rollout there.
  const relayered = await core.apply(declare('four', 'strong', '/a', 'db').split('---')[1] ?? '')
  await core.applied('web', 2, 'n1')
  await core.quiet()
  await core.applied('web', 3, 'n1')
  await core.quiet()
  t.is(core.job(edited).state, 'succeeded')
  t.not(core.job(relayered).state, 'failed')
  t.is(contextOf(core.record(lockAddress('group/db'))).holder, relayered)
})
