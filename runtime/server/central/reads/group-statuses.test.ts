import test from 'ava'
import { manifests } from '../../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { MINUTE, Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { buildOverview } from '../../api/overview/overview.ts'
import { readsOf } from '../writes/writes.test.kit.ts'
import { createReads } from './create-reads.ts'

function statuses({ core }: Pipeline, group: string) {
  return createReads(readsOf(core)).group(group).statuses ?? []
}

function summary(pipeline: Pipeline, group: string): string {
  return statuses(pipeline, group)
    .map(({ phase, actions }) => [phase, ...actions].join(' '))
    .join('; ')
}

test('each soaking change has its own end and Undo, and no Retry', async t => {
  const pipeline = await Pipeline.start(t)
  t.is(summary(pipeline, 'prod'), 'steady')
  const first = await pipeline.set('/base', { pool: 2 })
  t.is(summary(pipeline, 'prod'), 'awaiting-upstream skip-wait undo abort')
  await pipeline.accept('dev', 'staging')
  await pipeline.wait(MINUTE)
  const second = await pipeline.set('/base', { color: 'blue' })
  await pipeline.accept('dev', 'staging')
  t.is(summary(pipeline, 'prod'), 'soaking skip-wait undo abort; soaking undo')
  const [one, other] = statuses(pipeline, 'prod')
  t.deepEqual([one?.job, other?.job], [first, second])
  t.true(Date.parse(one?.until ?? '') < Date.parse(other?.until ?? ''))
  t.like((await buildOverview(createReads(readsOf(pipeline.core)))).groups, { steady: 2, moving: 1 })
  await pipeline.finish()
  t.like(statuses(pipeline, 'prod'), [{ phase: 'steady', job: second, actions: ['undo'] }])
  await pipeline.undo(second)
  await pipeline.finish()
  t.is(summary(pipeline, 'prod'), 'steady')
})

test('a paused rollout and the job behind it have separate actions', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.set('/dev', { a: 1 })
  t.is(summary(pipeline, 'dev'), 'rolling pause undo abort')
  await pipeline.set('/dev', { b: 1 })
  await pipeline.writes.rollout('dev', 'pause', ADMIN)
  t.is(summary(pipeline, 'dev'), 'paused resume undo abort; queued undo')
})

test('a freeze leaves no way to advance a change', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.soaking()
  await pipeline.writes.freeze(ADMIN)
  await pipeline.set('/dev', { a: 1 })
  t.is(summary(pipeline, 'dev'), 'frozen undo')
  await pipeline.wait(31 * MINUTE)
  t.is(summary(pipeline, 'prod'), 'frozen undo abort')
})

test('a closed window needs no decision, and can be promoted unless the cluster is frozen', async t => {
  const pipeline = await Pipeline.start(t)
  await pipeline.core.apply(
    manifests(
      'Policy night { uses: constrained, with: { windows: [{ from: "03:00", to: "04:00" }] } }',
      'Group dev { sets: [/base, /dev], policy: night }',
    ),
  )
  await pipeline.set('/dev', { a: 1 })
  t.is(summary(pipeline, 'dev'), 'awaiting-window promote pause undo abort')
  t.is(statuses(pipeline, 'dev')[0]?.needsPerson, undefined)
  await pipeline.writes.freeze(ADMIN)
  t.is(summary(pipeline, 'dev'), 'frozen pause undo abort')
})

test('a rejected change is held until its undo, also beside a soak', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.set('/prod', { a: 1 })
  await pipeline.reject('prod')
  await pipeline.accept('prod')
  t.is(summary(pipeline, 'prod'), 'held retry undo keep')
  await pipeline.soaking()
  t.like(statuses(pipeline, 'prod'), [{ phase: 'soaking' }, { phase: 'held', job }])
  await pipeline.undo(job)
  await pipeline.finish()
  t.regex(summary(pipeline, 'prod'), /^steady/)
})

test('a degraded group names the suspected job', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.set('/dev', { a: 1 })
  await pipeline.accept('dev')
  await pipeline.core.join('dev', 'late')
  await pipeline.core.rejected('dev', pipeline.core.group('dev').lastRevision, 'late')
  t.like(statuses(pipeline, 'dev'), [{ phase: 'degraded', job, actions: ['retry', 'undo'] }])
  await pipeline.reject('staging')
  const { parts } = createReads(readsOf(pipeline.core)).nodeMap({})
  t.deepEqual(
    parts.map(({ title }) => title),
    ['dev', 'staging', 'prod'],
    'groups with problems come first',
  )
})
