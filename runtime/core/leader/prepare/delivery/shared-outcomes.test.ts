import test from 'ava'
import { ADMIN, declare, TestCore } from '../../core.test.kit.ts'
import { Pipeline } from '../../pipeline.test.kit.ts'

/** Adds keys, so that the job queues instead of replacing the one before. */
const adding = (keys: string, text: string) => text.replace('greeting:', `${keys}: 1, greeting:`)
/** Declares the same entries as a new version. */
const labeled = (text: string) => text.replace('path: /a', 'path: /a, labels: { run: next }')

test('queued jobs with the same content share one outcome', async t => {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', 'n1')
  await core.applied('web', 1, 'n1')
  await core.apply(declare('two'))
  const third = await core.apply(adding('c', declare('two')))
  const fourth = await core.apply(labeled(adding('c', declare('two'))))
  await core.applied('web', 2, 'n1')
  await core.quiet()
  await core.rejected('web', 3, 'n1')
  await core.applied('web', 4, 'n1')
  await core.quiet()
  t.is(core.job(third).state, 'failed')
  t.like(core.job(fourth), {
    state: 'failed',
    supersededBy: third,
    outcomes: [{ outcome: 'rolled-back', reason: `shared with ${third}` }],
  })
  t.is(core.group('web').lastRevision, 4, 'the bad value was tried once')
})

test('a job that has not started shows no shared outcome, because it still holds the lock and plans again', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/dev', { first: 1 })
  await pipeline.set('/dev', { second: 1 })
  const carried = await pipeline.set('/dev', { third: 1 })
  await pipeline.accept('dev')
  const last = await pipeline.set('/dev', { fourth: 1 })
  await pipeline.core.submit(ADMIN, 'freeze', {})
  await pipeline.core.submit(ADMIN, 'control', { group: 'dev', action: 'abort' })
  await pipeline.accept('dev')
  await pipeline.core.submit(ADMIN, 'thaw', {})
  t.like(pipeline.view(last).blockedBy, { job: carried, group: 'dev' })
  t.like(pipeline.view(carried), { state: 'running', groups: [{ group: 'dev', outcome: 'pending' }] })
  await pipeline.core.quiet()
  t.like(pipeline.view(carried), { state: 'failed', groups: [{ outcome: 'aborted' }] })
})

test('a queued job does not share a success that was rolled back since', async t => {
  const core = await TestCore.start()
  const both = (value: string) => `${declare(value)}---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: api }
spec: { sets: [/a], policy: eventual }
`
  await core.apply(both('one'))
  await core.join('web', 'n1')
  await core.join('api', 'n2')
  await core.applied('web', 1, 'n1')
  await core.applied('api', 1, 'n2')
  await core.apply(both('two'))
  const whole = await core.apply(adding('c', both('two')), { onFailure: 'rollback-all' })
  const last = await core.apply(labeled(adding('c', both('two'))))
  await core.applied('web', 2, 'n1')
  await core.applied('api', 2, 'n2')
  await core.quiet()
  // One group commits and must then roll back.
  await core.applied('web', 3, 'n1')
  t.is(core.group('web').committed?.revision, 3)
  await core.rejected('api', 3, 'n2')
  await core.applied('api', 4, 'n2')
  await core.applied('web', 4, 'n1')
  await core.quiet()
  t.is(core.job(whole).state, 'failed')
  t.like(core.group('web').committed, { revision: 4, restores: 2 })
  t.is(core.job(last).state, 'failed')
  t.deepEqual(
    core.job(last).outcomes.map(({ outcome }) => outcome),
    ['rolled-back', 'rolled-back'],
  )
})

test("a failing rollback-all job does not roll back another job's commit", async t => {
  const core = await TestCore.start()
  const set = (path: string, value: string) => `
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: ${path} }
spec: { entries: { greeting: "${value}" } }
---`
  const group = (name: string, sets: string) => `
apiVersion: konorkestra/v1
kind: Group
metadata: { name: ${name} }
spec: { sets: [${sets}], policy: eventual }
---`
  await core.apply(
    `${set('/a', 'one')}${set('/b', 'one')}${set('/c', 'one')}${group('web', '/a')}${group('api', '/b, /c')}`,
  )
  await core.join('web', 'n1')
  await core.join('api', 'n2')
  await core.applied('web', 1, 'n1')
  await core.applied('api', 1, 'n2')
  await core.apply(set('/c', 'two'))
  const other = await core.set({ other: 1 }, '/c')
  // /c overrides this change to /b, so group api gets the same bundle as from the other job.
  const whole = await core.apply(`${set('/a', 'two')}${set('/b', 'two')}`, { onFailure: 'rollback-all' })
  await core.applied('api', 2, 'n2')
  await core.quiet()
  await core.applied('api', 3, 'n2')
  await core.quiet()
  t.is(core.job(other).state, 'succeeded')
  await core.rejected('web', 2, 'n1')
  await core.applied('web', 3, 'n1')
  await core.quiet()
  t.like(core.job(whole), {
    state: 'failed',
    outcomes: [{ group: 'api', outcome: 'unchanged', reason: `shared with ${other}` }, { group: 'web' }],
  })
  t.is(core.group('api').committed?.revision, 3)
})
