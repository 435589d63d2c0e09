import test from 'ava'
import { ADMIN, TestCore } from '../../../core/leader/core.test.kit.ts'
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
