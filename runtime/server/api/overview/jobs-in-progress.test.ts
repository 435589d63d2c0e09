import test from 'ava'
import { ADMIN } from '../../../core/leader/core.test.kit.ts'
import { Pipeline } from '../../../core/leader/pipeline.test.kit.ts'
import { createReads } from '../../central/reads/create-reads.ts'
import { readsOf } from '../../central/writes/writes.test.kit.ts'
import { buildOverview } from './overview.ts'

async function listed({ core }: Pipeline): Promise<readonly string[] | undefined> {
  const { jobs } = await buildOverview(createReads(readsOf(core)))
  return jobs?.items.map(({ id, group, status }) => `${id} ${group.name} ${status.phase}`)
}

test('each job appears once, with the group that explains its progress', async t => {
  const pipeline = await Pipeline.start(t)
  const first = await pipeline.soaking()
  const second = await pipeline.set('/base', { color: 'blue' })
  t.deepEqual(await listed(pipeline), [`${second} dev rolling`, `${first} prod soaking`])
  await pipeline.accept('dev')
  const third = await pipeline.set('/dev', { a: 1 })
  await pipeline.writes.rollout('staging', 'pause', ADMIN)
  t.deepEqual(await listed(pipeline), [
    `${second} staging paused`,
    `${third} dev rolling`,
    `${first} prod soaking`,
  ])
  await pipeline.writes.rollout('dev', 'pause', ADMIN)
  t.deepEqual(await listed(pipeline), [`${second} staging paused`, `${first} prod soaking`])
})

test('a long queue is counted in full, and does not hide the job of another group', async t => {
  const pipeline = await Pipeline.start(t)
  const soaking = await pipeline.soaking()
  for (let at = 0; at < 12; at++) await pipeline.set('/dev', { [`key-${at}`]: 1 })
  const { jobs } = await buildOverview(createReads(readsOf(pipeline.core)))
  t.deepEqual([jobs?.moving, jobs?.items.length, jobs?.items[1]?.id], [13, 6, soaking])
})
