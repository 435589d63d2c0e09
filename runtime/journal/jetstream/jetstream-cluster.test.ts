import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type NatsServer, startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { readAll, sampleDraft } from '../sample-records.test.kit.ts'
import { StreamJournal } from '../stream/stream-journal.ts'
import { awaitJetStream } from './open-jetstream.ts'
import { natsAddressOf } from './nats-address.ts'

const ROUNDS = process.env['KONOR_TEST'] === 'full' ? 10 : 1
/** More than one, because the first response after a fault may already have been in flight. */
const APPENDS_PER_PHASE = 3
/** A NATS election takes up to nine seconds and may need to be repeated. */
const ELECTIONS = { timeoutMs: 120_000 }

const testWithNats = testWith('nats-server')

testWithNats(
  'three servers retain acknowledged records when any one is killed or paused',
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
    const received: string[] = []
    const follower = await open('follower')
    follower.follow(1, {
      onRecord: ({ id }) => void received.push(id),
      onHeartbeat() {},
      onBroken: error => t.fail(error.message),
    })
    const stopping = new AbortController()
    t.teardown(() => stopping.abort())
    const acknowledged: string[] = []
    const appending = appendUntil(writer, acknowledged, stopping.signal)
    const awaitProgress = (when: string): Promise<unknown> => {
      const enough = acknowledged.length + APPENDS_PER_PHASE
      const taken = pollUntil(`appends are taken ${when}`, () => acknowledged.length >= enough, ELECTIONS)
      return Promise.race([taken, appending])
    }
    await awaitProgress('by all three')
    for (let round = 0; round < ROUNDS; round++)
      for (const server of servers) await disrupt(server, round, awaitProgress)
    stopping.abort()
    await appending
    const there = (await readAll(await open('reader'))).map(({ id }) => id)
    t.deepEqual(there, acknowledged)
    await pollUntil('the follower has received all records', () => received.length >= there.length, ELECTIONS)
    t.deepEqual(received, there)
  },
)

/** Kills or pauses a server until the other two have accepted appends without it, then restores it. */
async function disrupt(server: NatsServer, round: number, awaitProgress: (when: string) => Promise<unknown>) {
  if (round % 2 === 0) await server.child.kill()
  else server.child.signal('SIGSTOP')
  await awaitProgress(`without the server at ${server.port}`)
  if (round % 2 === 0) {
    server.start()
    await server.child.waitForOutput(/Server is ready/)
  } else server.child.signal('SIGCONT')
  await awaitProgress('when it is back')
}

/** Appends records sequentially, and adds the IDs of confirmed ones to `ids`. */
async function appendUntil(journal: StreamJournal, ids: string[], signal: AbortSignal): Promise<void> {
  for (let n = 1; !signal.aborted; n++) {
    const draft = sampleDraft(n)
    try {
      await journal.append({ expectedSeq: ids.length, records: [draft], blobs: [] })
    } catch (error) {
      if (!isKonorError(error)) throw error
      const find = async () => ({ seq: await journal.find(draft.id) })
      const { seq } = await pollUntil('the journal reports the outcome of an append', find, ELECTIONS)
      if (seq === undefined) continue
    }
    ids.push(draft.id)
  }
}
