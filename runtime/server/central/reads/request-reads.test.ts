import test from 'ava'
import { ADMIN, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { writesOf } from '../writes/writes.test.kit.ts'
import { DecodedBlobs } from './decoded-blobs.ts'
import { createRequestReads } from './request-reads.ts'

test('a list of requests loads their manifests one after the other', async t => {
  const engine = await TestEngine.start()
  const writes = writesOf(engine)
  for (const title of ['one', 'two', 'three'])
    await writes.createRequest(
      { title, changes: [{ path: '/a', set: { title }, remove: [] }], sources: [] },
      ADMIN,
    )
  let [open, most] = [0, 0]
  const blobs = new DecodedBlobs(async digest => {
    most = Math.max(most, ++open)
    const bytes = await engine.leader.getBlob(digest)
    open--
    return bytes
  })
  const { items } = await createRequestReads(engine.leader, blobs).requests({ limit: 10 }, {})
  t.deepEqual([items.length, most], [3, 1])
  await engine.stop()
})
