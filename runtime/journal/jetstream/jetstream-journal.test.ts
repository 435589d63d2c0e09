import test, { type ExecutionContext } from 'ava'
import { type NatsServers, startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { needSystemProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { journalConformance } from '../conformance.test.kit.ts'
import { historyConformance } from '../history-conformance.test.kit.ts'
import { StreamJournal } from '../stream/stream-journal.ts'
import { natsAddressOf } from './nats-address.ts'
import { openJetStream } from './open-jetstream.ts'

/**
 * Speeds up retries for missing data, which wait for a partitioned server to catch up. No server is partitioned here.
 */
const SPEEDUP = 8

const fastClock: Clock = {
  monotonicMs: () => nodeClock.monotonicMs() * SPEEDUP,
  wallMs: () => nodeClock.wallMs(),
  startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs / SPEEDUP, fire),
}

const program = needSystemProgram('nats-server')

if (program.path === undefined) testWithout(program.missing)('the journal works on a real server', () => {})
else {
  const { path } = program
  const ends: (() => void | Promise<void>)[] = []
  test.after.always(async () => {
    for (const end of ends.toReversed()) await end()
  })
  let started: Promise<NatsServers> | undefined
  let journals = 0
  const makeJournal = async (t: ExecutionContext) => {
    const { url } = await (started ??= startNats({ teardown: end => void ends.push(end) }, path, 1))
    const name = `j${++journals}`
    const open = async (): Promise<StreamJournal> => {
      const service = await openJetStream(natsAddressOf(url, { name }), 'test', silentLogger)
      const journal = new StreamJournal({ service, clock: fastClock, random: new SeededRandom(name) })
      t.teardown(() => journal.close().catch(() => {}))
      return journal
    }
    return { journal: await open(), reopen: open }
  }
  journalConformance(test, makeJournal)
  historyConformance(test, async t => {
    const { journal, reopen } = await makeJournal(t)
    return { history: journal.history, reopen: async () => (await reopen()).history }
  })
}
