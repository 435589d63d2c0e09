import test from 'ava'
import { createReads } from '../../../../server/central/reads/create-reads.ts'
import { readsOf, writesOf } from '../../../../server/central/writes/writes.test.kit.ts'
import { ADMIN, declare, TestCore } from '../../core.test.kit.ts'

/** Sets up a group with a rollout in progress, so that later changes queue. */
async function startWithRollout() {
  const core = await TestCore.start()
  const [reads, writes] = [createReads(readsOf(core)), writesOf(core)]
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  const set = async (entries: Record<string, number>, supersede = false) =>
    (await writes.changeEntries({ path: '/a', set: entries, remove: [], supersede }, ADMIN)).id
  /** Makes the node apply each new revision until no rollout is left. */
  const settle = async () => {
    for (let times = 0; times < 5; times++) {
      await core.quiet()
      const { candidate, committed } = core.group('web')
      await core.applied('web', candidate?.revision ?? committed?.revision ?? 0, 'n1')
    }
    return (await reads.effective('web')).entries
  }
  return { core, reads, writes, set, settle, rolling: await set({ a: 2 }) }
}

test('a superseded job, queued or rolling out, names the job that superseded it', async t => {
  const { core, reads, set, settle, rolling } = await startWithRollout()
  const waiting = await set({ b: 3 })
  const last = await set({ b: 4 }, true)
  t.like(reads.job(waiting), { state: 'cancelled', supersededBy: last, reason: `superseded by job ${last}` })
  t.deepEqual({ ...(await settle()) }, { b: 4, greeting: 'one' })
  t.like(reads.job(rolling), { state: 'failed', supersededBy: last })
  t.like(reads.job(last), { state: 'succeeded', groups: [{ outcome: 'committed' }] })
  await core.stop()
})

test('a queued job that also changes another key is not superseded', async t => {
  const { core, reads, writes, set, settle, rolling } = await startWithRollout()
  await writes.rollout('web', 'pause', ADMIN)
  const other = await set({ b: 3 })
  const both = await set({ d: 3, c: 1 })
  await set({ d: 4 }, true)
  t.deepEqual({ ...(await settle()) }, { b: 3, c: 1, d: 4, greeting: 'one' })
  t.deepEqual(
    [other, both, rolling].map(id => reads.job(id).state),
    ['succeeded', 'succeeded', 'failed'],
  )
  await core.stop()
})

test('superseding with a value that is already queued ends the rollout and delivers the value', async t => {
  const { core, reads, writes, set, settle, rolling } = await startWithRollout()
  await writes.rollout('web', 'pause', ADMIN)
  const queued = await set({ b: 3 })
  const last = await set({ b: 3 }, true)
  t.not(reads.job(last).state, 'succeeded')
  t.deepEqual({ ...(await settle()) }, { b: 3, greeting: 'one' })
  t.like(reads.job(rolling), { state: 'failed', supersededBy: last })
  t.like(reads.job(queued), { state: 'cancelled', supersededBy: last })
  t.like(reads.job(last), { state: 'succeeded', groups: [{ outcome: 'committed' }] })
  t.deepEqual(reads.group('web').held, [])
  await core.stop()
})

test('superseding with manifests that are queued or rolling out delivers them', async t => {
  for (const isQueued of [true, false]) {
    const { core, reads, writes, settle } = await startWithRollout()
    if (!isQueued) await settle()
    await core.apply(declare('two'))
    await writes.rollout('web', 'pause', ADMIN)
    const last = await core.apply(declare('two'), { supersede: true })
    t.like(await settle(), { greeting: 'one' }, 'the value is still paused')
    await writes.rollout('web', 'resume', ADMIN)
    t.deepEqual({ ...(await settle()) }, { greeting: 'two' })
    t.like(reads.job(last), { state: 'succeeded', groups: [{ outcome: 'committed' }] })
    t.deepEqual(reads.group('web').held, [])
    await core.stop()
  }
})

test('superseding with a queued value fails when the nodes reject that value', async t => {
  const { core, reads, set } = await startWithRollout()
  await set({ b: 3 })
  const last = await set({ b: 3 }, true)
  for (let round = 0; round < 4; round++) {
    await core.quiet()
    const { candidate, committed } = core.group('web')
    if (candidate === null) await core.applied('web', committed?.revision ?? 0, 'n1')
    else await core.rejected('web', candidate.revision, 'n1')
  }
  t.is(reads.job(last).state, 'failed')
  await core.stop()
})

test('superseding a rollout that no node has received discards its edit', async t => {
  const core = await TestCore.start()
  const [reads, writes] = [createReads(readsOf(core)), writesOf(core)]
  await core.apply(declare('one', 'strong'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await writes.changeEntries({ path: '/a', set: { a: 2 }, remove: [] }, ADMIN)
  await writes.changeEntries({ path: '/a', set: { b: 3 }, remove: [], supersede: true }, ADMIN)
  await core.quiet()
  const { entries } = await reads.effective('web', core.group('web').candidate?.revision)
  t.deepEqual({ ...entries }, { b: 3, greeting: 'one' })
  await core.stop()
})

test('an edit that repeats a rolled-back value is delivered after it had to queue', async t => {
  const { core, reads, writes, set, settle } = await startWithRollout()
  await writes.rollout('web', 'abort', ADMIN)
  await settle()
  await core.apply(declare('other', 'eventual', '/b').replace('sets: [/b]', 'sets: [/b, /a]'))
  const again = await set({ a: 2 })
  t.is(reads.job(again).state, 'queued')
  t.deepEqual({ ...(await settle()) }, { a: 2, greeting: 'one' })
  t.like(reads.job(again), { state: 'succeeded', groups: [{ outcome: 'committed' }] })
  await core.stop()
})

test('a queued job names the job that blocks it and the command that ends the wait', async t => {
  const { core, reads, writes, set, rolling } = await startWithRollout()
  const queued = await set({ b: 3 })
  const lock = `waiting for the lock group/web, held by job ${rolling}`
  t.like(reads.job(queued), {
    reason: `${lock}, which is rolling out revision 2 (the wait ends with that job; if its change is unwanted, run konor job undo ${rolling})`,
    blockedBy: { job: rolling, group: 'web', command: `konor job undo ${rolling}` },
  })
  await writes.rollout('web', 'pause', ADMIN)
  t.is(
    reads.job(queued).reason,
    `${lock}, which is paused (the wait ends with that job; if its change is unwanted, run konor job undo ${rolling}). If this change cannot wait, repeat it with --urgent --message TEXT`,
  )
  await writes.rollout('web', 'abort', ADMIN)
  t.is(reads.job(queued).reason, `${lock}, which is rolling back (the wait ends automatically)`)
  await core.stop()
})

test('an undo of the blocking job lets the queued job commit', async t => {
  const { core, reads, writes, set, settle, rolling } = await startWithRollout()
  const queued = await set({ b: 3 })
  await writes.rollout('web', 'pause', ADMIN)
  await writes.undoJob(rolling, ADMIN)
  t.deepEqual({ ...(await settle()) }, { b: 3, greeting: 'one' })
  t.is(reads.job(queued).state, 'succeeded')
  await core.stop()
})

test('a job behind another queued job names the rollout at the front of the queue', async t => {
  const { core, reads, writes, rolling } = await startWithRollout()
  await core.apply(declare('one', 'eventual', '/api', 'api'))
  await core.quiet()
  const both = await core.apply(
    `${declare('two', 'eventual', '/api', 'api')}---${declare('two').replace('greeting:', 'a: 2, greeting:')}`,
  )
  const last = await writes.changeEntries({ path: '/api', set: { a: 1 }, remove: [] }, ADMIN)
  t.like(reads.job(last.id).blockedBy, { job: rolling, command: `konor job undo ${rolling}` })
  t.true(last.reason?.includes(`held by job ${both}, which is waiting for the lock group/web`))
  await core.stop()
})
