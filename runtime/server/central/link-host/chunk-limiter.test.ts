import test from 'ava'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import type { BlobServer } from '../../../network/links/blob-transfer.ts'
import type { Link } from '../../../network/links/link.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { ChunkLimiter } from './chunk-limiter.ts'
import { CHUNKS_AT_ONCE_MAX } from './link-host-options.ts'

test('limits the chunks in flight, passes each slot on and leaks none', async t => {
  let fetches = 0
  const blobs = { serve: async () => void fetches++ } as unknown as BlobServer
  const drains: (() => void)[] = []
  const link = { drained: () => new Promise<void>(resolve => drains.push(resolve)) } as unknown as Link
  const limiter = new ChunkLimiter(blobs, new VirtualClock())
  const message = { t: 'fetch', digest: digestOf('any'), offset: 0 } as const
  const all = CHUNKS_AT_ONCE_MAX * 3
  const served = Array.from({ length: all }, () => limiter.serve(link, message))
  for (let drained = 0; drained < all; drained++) {
    while (drains.length === 0) await new Promise(resolve => setImmediate(resolve))
    t.true(limiter.inFlight <= CHUNKS_AT_ONCE_MAX)
    drains.shift()?.()
  }
  await Promise.all(served)
  t.deepEqual([fetches, limiter.inFlight], [all, 0])
})
