import { digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import { startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { copyJournal } from '../copy-journal.ts'
import type { Blob } from '../journal.ts'
import { sampleDraft } from '../sample-records.test.kit.ts'
import { openSqliteToCopy } from '../sqlite-to-copy.ts'
import { createInstantClock } from '../stream/instant-clock.test.kit.ts'
import { StreamJournal } from '../stream/stream-journal.ts'
import { natsAddressOf } from './nats-address.ts'
import { openJetStream } from './open-jetstream.ts'

testWith('nats-server')(
  'a copy preserves small deltas, and writes nothing if it cannot fit',
  async (t, program) => {
    const random = new SeededRandom('space')
    const source = await openSqliteToCopy(tempDir(t), true)
    t.teardown(() => source.journal.close())
    const first = Uint8Array.from(random.bytes(3_000))
    const blobs: Blob[] = []
    for (let seq = 0; seq < 60; seq++) {
      const [bytes, like] = [first.with(0, seq), blobs.at(-1)?.digest]
      blobs.push({ digest: digestOfBytes(bytes), bytes, ...(like && { like }) })
      await source.journal.append({
        expectedSeq: seq,
        records: [sampleDraft(seq + 1)],
        blobs: blobs.slice(-1),
      })
    }
    const target = async (limit: number) => {
      const { url } = await startNats(t, program, 1, { jetstream: `max_file_store: ${Math.floor(limit)}` })
      const service = await openJetStream(natsAddressOf(url, { name: undefined }), 'test', silentLogger)
      const journal = new StreamJournal({ service, clock: createInstantClock(), random })
      t.teardown(() => journal.close())
      return {
        journal,
        usedBytes: async () => (await service.usage(undefined))?.[0]?.usedBytes ?? NaN,
        copy: () =>
          copyJournal(source, journal, {
            checkSize: async size => void t.is(await service.checkSpace(size), undefined),
          }),
      }
    }
    const large = await target((blobs.length * first.length) / 2)
    await large.copy()
    for (const { digest, bytes } of blobs) t.deepEqual(await large.journal.getBlob(digest), bytes)
    const small = await target((await large.usedBytes()) * 0.85)
    await t.throwsAsync(small.copy, { code: 'KONOR_JOURNAL_FULL' })
    t.is(await small.usedBytes(), 0)
  },
)
