import test from 'ava'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { createReads } from '../../central/reads/create-reads.ts'
import { readsOf } from '../../central/writes/writes.test.kit.ts'
import { collectNeeds } from './needs.ts'

test('a rejected job is one item, which names the environments that it did not reach', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.set('/base', { pool: 2 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const reads = createReads(readsOf(pipeline.core))
  const { items } = await collectNeeds({ reads, requests: [], upgrades: [] })
  t.deepEqual(
    items.map(({ kind }) => kind),
    ['went-back'],
  )
  t.like(items[0]?.cases, [{ name: 'dev', job, alsoHeld: { count: 2, groups: ['prod', 'staging'] } }])
})

test('a rolled back change keeps its reason after a later job commits, until it is undone', async t => {
  const pipeline = await Pipeline.start(t)
  const job = await pipeline.set('/base', { pool: 2 })
  await pipeline.reject('dev')
  await pipeline.accept('dev')
  const reads = createReads(readsOf(pipeline.core))
  const needs = async () => (await collectNeeds({ reads, requests: [], upgrades: [] })).items
  const { reason, revision, nodes } = (await needs())[0]?.cases[0] ?? {}
  t.regex(reason ?? '', /^rejected: /)

  const later = await pipeline.set('/dev', { color: 'blue' })
  await pipeline.finish()
  t.is(reads.job(later).state, 'succeeded')
  t.is(reads.group('dev').rolledBack, undefined)
  t.like(await needs(), [{ kind: 'went-back', cases: [{ name: 'dev', job, reason, revision, nodes }] }])

  await pipeline.undo(job)
  await pipeline.finish()
  t.deepEqual(await needs(), [])
})
