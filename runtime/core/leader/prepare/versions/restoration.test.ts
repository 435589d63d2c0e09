import test from 'ava'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { manifests } from '../../../../../simulations/kit/central.test.kit.ts'
import { ringSecret } from '../../../../lib/sealing/key-ring.ts'
import { ADMIN } from '../../core.test.kit.ts'
import { GROUPS, MINUTE, Pipeline } from '../../pipeline.test.kit.ts'

const UNDO = { isRollback: true }

/** Leaves `pool: 2` in dev and staging. */
async function rejectedInProduction(pipeline: Pipeline): Promise<string> {
  const job = await pipeline.soaking()
  await pipeline.wait(30 * MINUTE)
  await pipeline.reject('prod')
  await pipeline.accept('prod')
  return job
}

test('each group returns to its own earlier value, and keeps later changes of other keys', async t => {
  const pipeline = await Pipeline.start(t)
  await rejectedInProduction(pipeline)
  const job = await pipeline.set('/base', { pool: 3 })
  await pipeline.set('/base', { color: 'blue' })
  await pipeline.finish()
  await pipeline.undo(job)
  t.deepEqual(await pipeline.valuesOf('pool'), [2, 2, 1])
  t.deepEqual(await pipeline.valuesOf('color'), ['blue', 'blue', 'blue'])
})

test('an edit after a rollback in one group names the job whose undo lets it pass', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await rejectedInProduction(pipeline)
  await t.throwsAsync(pipeline.set('/base', { color: 'blue' }), {
    code: 'KONOR_ENGINE_VERSIONS_DIFFER',
    message: new RegExp(`konor job undo ${job}`),
  })
  await pipeline.undo(job)
  await pipeline.set('/base', { color: 'blue' })
  t.deepEqual(await pipeline.declared(), { pool: 1, color: 'blue' })
})

test('an edit while the first group rolls back omits the rejected value', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 666 })
  await pipeline.reject('dev')
  await pipeline.set('/base', { color: 'blue' })
  await pipeline.finish()
  t.deepEqual(await pipeline.declared(), { pool: 1, color: 'blue' })
  t.like(await pipeline.values('prod'), { pool: 1, color: 'blue' })
})

test('an undo of an urgent correction also removes the rest of the corrected job', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 2, color: 'blue' })
  await pipeline.accept('dev', 'staging')
  const correction = await pipeline.set('/base', { pool: 3 }, { urgent: true })
  await pipeline.finish()
  await pipeline.undo(correction)
  for (const name of GROUPS) t.like(await pipeline.values(name), { pool: 1, color: 'red' })
})

test('config undo removes one change at a time, and never restores a replaced value', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.soaking()
  await pipeline.set('/base', { pool: 3 })
  await pipeline.set('/base', { color: 'blue' }, { urgent: true })
  await pipeline.finish()
  await pipeline.set('/base', {}, UNDO)
  for (const name of GROUPS) t.like(await pipeline.values(name), { pool: 3, color: 'red' })
  await pipeline.set('/base', {}, UNDO)
  for (const name of GROUPS) t.like(await pipeline.values(name), { pool: 1, color: 'red' })
})

test('config undo refuses to leave a group with the other ConfigSet of a job', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.core.apply(
    manifests(
      'ConfigSet /base { entries: { pool: 2, color: red } }',
      'ConfigSet /dev { entries: { name: test } }',
    ),
  )
  await pipeline.accept('dev')
  for (const version of [{}, { from: 1 }]) {
    const error = await t.throwsAsync(pipeline.set('/base', {}, { ...UNDO, ...version }), {
      instanceOf: KonorError,
      code: 'KONOR_ENGINE_UNDO_CONFLICT',
      message: new RegExp(`konor job undo ${job}`),
    })
    // The CLI prints the error table's help, which mentioned a later job that does not exist.
    t.notRegex(error.spec.help, /later job/)
  }
})

test("a correction does not restart the same job's rollout in another Namespace", async t => {
  const pipeline = await Pipeline.start(t)
  const sets = (value: number) =>
    ['shop', 'bank'].map(team => `ConfigSet /${team}/app { entries: { a: ${value}, b: ${value} } }`)
  const teams = ['shop', 'bank']
  const groups = teams.map(team => `Group ${team} { sets: [/${team}/app], policy: eventual }`)
  await pipeline.core.apply(manifests(...groups, ...sets(1)))
  for (const team of teams) await pipeline.core.join(team, team)
  await pipeline.accept(...teams)
  await pipeline.core.apply(manifests('Namespace /bank { approvals: 0, roles: { publisher: [everyone] } }'))
  await pipeline.core.apply(manifests(...sets(2)))
  await pipeline.set('/shop/app', { a: 3 })
  t.is(pipeline.core.group('bank').candidate?.revision, 2)
  t.deepEqual(await pipeline.values('shop'), { a: 3, b: 2 })
})

test('after an undo, a retry does not send production a value that staging rejected', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 666 })
  await pipeline.accept('dev')
  await pipeline.reject('staging')
  await pipeline.accept('staging')
  const job = await pipeline.set('/base', { pool: 3 })
  await pipeline.set('/base', { color: 'blue' })
  await pipeline.finish()
  await pipeline.undo(job)
  await pipeline.accept(...GROUPS)
  await pipeline.set('/base', { third: 1 }, { urgent: true })
  await pipeline.accept(...GROUPS)
  await pipeline.writes.rollout('prod', 'retry', ADMIN)
  await pipeline.finish()
  t.deepEqual(await pipeline.valuesOf('pool'), [666, 1, 1])
})

test('an undo gives no group a value whose seal key was removed', async t => {
  const pipeline = await Pipeline.start(t)
  const { ring } = pipeline.core.leader.seals
  await pipeline.set('/base', { pool: 'first' }, { seal: ['pool'] })
  await pipeline.finish()
  let secrets = [...ring.secrets(), ringSecret('2025-01-01T00:00:00.000Z', new Uint8Array(32).fill(1))]
  ring.secrets = () => secrets
  await rejectedInProduction(pipeline)
  const job = await pipeline.set('/base', { pool: 3 })
  await pipeline.finish()
  secrets = secrets.slice(1)
  await t.throwsAsync(pipeline.undo(job), { code: 'KONOR_SEAL_KEY_UNKNOWN' })
})

test('an undo does not restore a rejected value after the earlier revisions were evicted', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/dev', { name: 'typo' })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const job = await pipeline.set('/dev', { name: 'test' })
  for (let count = 0; count <= 100; count++) {
    await pipeline.accept('dev')
    await pipeline.set('/dev', { count })
  }
  await t.throwsAsync(pipeline.undo(job), { code: 'KONOR_ENGINE_NOT_POSSIBLE', message: /was rolled back/ })
})

test('an undo conflict does not name a ConfigSet that the caller cannot view', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests('ConfigSet /base { entries: { pool: 2 } }', 'ConfigSet /dev { entries: { name: test } }'),
  )
  const job = await pipeline.set('/base', { pool: 3 }, { urgent: true })
  await pipeline.finish()
  await pipeline.set('/dev', { name: 'later' })
  await pipeline.core.apply(
    manifests(
      'Namespace /base { approvals: 0, roles: { publisher: [everyone] } }',
      'Namespace /dev { approvals: 0, roles: { publisher: [bank] } }',
    ),
  )
  await t.throwsAsync(pipeline.writes.undoJob(job, { ...ADMIN, principal: 'team/shop' }), {
    message: /also changed a ConfigSet that you cannot view/,
  })
})

test('after an undo, an edit that repeats a value on its way retries nothing', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/base', { pool: 2 })
  await pipeline.undo(await pipeline.set('/base', { color: 'blue' }))
  await pipeline.set('/base', { pool: 2 })
  t.is(pipeline.core.group('prod').retry, 0)
})
