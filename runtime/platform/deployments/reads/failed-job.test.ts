import test from 'ava'
import { createReads } from '../../../server/central/reads/create-reads.ts'
import { readsOf } from '../../../server/central/writes/writes.test.kit.ts'
import { deploymentAt, startFakePlatform } from '../controllers/fake-platform.test.kit.ts'

test('a failed deployment names the job that failed, also after an aborted plan', async t => {
  const { core, apply, control } = await startFakePlatform(t)
  const reads = createReads(readsOf(core))
  await apply(deploymentAt('/db', { size: 1 }))
  const failedJob = await apply(deploymentAt('/db', { size: 1, fail: 'apply' }))
  const job = await apply(deploymentAt('/db', { size: 2 }))
  await control('abort', '/db')
  t.like(await reads.deployment('/db'), { state: 'failed', job, failedJob })
  await apply(deploymentAt('/db', { size: 1 }))
  t.like(await reads.deployment('/db'), { state: 'ready', failedJob: undefined })
})
