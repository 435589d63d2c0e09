import { setTimeout as sleep } from 'node:timers/promises'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { type NatsServer, startNats } from '../../../simulations/kit/nats-servers.ts'
import { testWith } from '../../../simulations/kit/test-with.ts'
import { silentLogger } from '../../ports/logger.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import { SeededRandom } from '../../ports/seeded-random.ts'
import { readAll, sampleDraft } from '../sample-records.test.kit.ts'
import { StreamJournal } from '../stream/stream-journal.ts'
import { awaitJetStream } from './open-jetstream.ts'
import { natsAddressOf } from './nats-address.ts'

const ROUNDS = process.env['KONOR_TEST'] === 'full' ? 10 : 1
const BETWEEN_MS = 1_500

const testWithNats = await testWith('nats-server')

testWithNats(
  'what three servers acknowledged stays, whichever is killed or stands still',
  async (t, path) => {
    t.timeout(10 * 60_000)
    const { servers, url } = await startNats(t, path, 3)
    const open = async (label: string): Promise<StreamJournal> => {
      const random = new SeededRandom(label)
      const ports = { clock: nodeClock, random, logger: silentLogger }
      const service = await awaitJetStream(natsAddressOf(url, { name: undefined }), label, ports)
      const journal = new StreamJournal({ service, clock: nodeClock, random })
      t.teardown(() => journal.close())
      return journal
    }
    const writer = await open('writer')
    const heard: string[] = []
    const follower = await open('follower')
    follower.follow(1, {
      onRecord: ({ id }) => void heard.push(id),
      onBeat() {},
      onBroken: error => t.fail(error.message),
    })
    const stopping = new AbortController()
    const appending = appendUntil(writer, stopping.signal)
    for (let round = 0; round < ROUNDS; round++) for (const server of servers) await trouble(server, round)
    stopping.abort()
    const acknowledged = await appending
    t.true(acknowledged.length > 10, `only ${acknowledged.length} were taken`)
    const there = (await readAll(await open('reader'))).map(({ id }) => id)
    t.deepEqual(there, acknowledged)
    while (heard.length < there.length) await sleep(50)
    t.deepEqual(heard, there)
  },
)

/** Killed and started again, or stopped for as long. */
async function trouble(server: NatsServer, round: number): Promise<void> {
  if (round % 2 === 0) await server.child.kill()
  else server.child.signal('SIGSTOP')
  await sleep(BETWEEN_MS)
  if (round % 2 === 0) server.start()
  else server.child.signal('SIGCONT')
  await sleep(2 * BETWEEN_MS)
}

/** Appends one record after the other; answers the ids of those that are known to be there, in order. */
async function appendUntil(journal: StreamJournal, signal: AbortSignal): Promise<readonly string[]> {
  const ids: string[] = []
  for (let n = 1; !signal.aborted; n++) {
    const draft = sampleDraft(n)
    const expectedSeq = ids.length
    try {
      await journal.append({ expectedSeq, records: [draft], blobs: [] })
    } catch (error) {
      if (!isKonorError(error)) throw error
      if ((await journal.find(draft.id)) === undefined) continue
    }
    ids.push(draft.id)
  }
  return ids
}
