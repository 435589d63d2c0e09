import test from 'ava'
import { ADMIN, TestCore, declare, ROOT } from '../../../core/leader/core.test.kit.ts'
import { writesOf } from '../writes/writes.test.kit.ts'
import { DecodedBlobs } from './decoded-blobs.ts'
import { createRequestReads } from './request-reads.ts'

test('listing requests loads their manifests sequentially', async t => {
  const core = await TestCore.start()
  const writes = writesOf(core)
  for (const title of ['one', 'two', 'three'])
    await writes.createRequest(
      { title, changes: [{ path: '/a', set: { title }, remove: [] }], sources: [] },
      ADMIN,
    )
  let [open, most] = [0, 0]
  const blobs = new DecodedBlobs(async digest => {
    most = Math.max(most, ++open)
    const bytes = await core.leader.getBlob(digest)
    open--
    return bytes
  })
  const { items } = await createRequestReads(core.leader, blobs).requests({ limit: 10 }, {})
  t.deepEqual([items.length, most], [3, 1])
  await core.stop()
})

test('a published request names its undo, until that is undone too', async t => {
  const core = await TestCore.start()
  const writes = writesOf(core)
  const reads = createRequestReads(core.leader, new DecodedBlobs(digest => core.leader.getBlob(digest)))
  await core.apply(declare('one'))
  const changes = [{ path: '/a', set: { pool: 2 }, remove: [] }]
  const { id } = await writes.createRequest({ title: 'pool', changes, sources: [] }, ADMIN)
  const { job = '' } = await writes.publishRequest(id, { breakGlass: 'outage' }, ROOT)
  const undo = await core.undo(job)
  t.like(await reads.request(id), { state: 'published', undoneBy: undo })
  await core.undo(undo)
  t.like(await reads.request(id), { undoneBy: undefined })
  await core.stop()
})
