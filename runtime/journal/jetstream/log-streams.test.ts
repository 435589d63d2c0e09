import { jetstreamManager } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { GENESIS } from '../record-hash.ts'
import { encodeMessage } from '../stream/stream-message.ts'
import { throwsCode } from '../throws-code.test.kit.ts'
import { type LogNames, logNames } from './log-names.ts'
import { logStream, valueStream } from './log-streams.ts'
import { natsAddressOf } from './nats-address.ts'
import { openJetStream } from './open-jetstream.ts'
import { openStreamToCopy } from './open-to-copy.ts'

const testWithNats = testWith('nats-server')

testWithNats('a reader creates no stream, and a writer replaces no lost one', async (t, program) => {
  const { url } = await startNats(t, program, 1)
  const connection = await connect({ servers: url })
  t.teardown(() => connection.close())
  const { streams } = await jetstreamManager(connection)
  const ports = { clock: nodeClock, random: nodeRandom, logger: silentLogger }
  await throwsCode(t, 'KONOR_JOURNAL_MISSING', openStreamToCopy(natsAddressOf(url, { name: 'typo' }), ports))
  t.deepEqual(await streams.names().next(), [])

  const losses: Record<string, (names: LogNames) => Promise<unknown>> = {
    log: ({ log }) => streams.delete(log),
    values: ({ values }) => streams.delete(values),
    purged: ({ log }) => streams.purge(log),
    recreated: names => streams.delete(names.values).then(() => streams.add(valueStream(names))),
  }
  const bytes = encodeMessage(GENESIS, 0, { kind: 'rows', rows: [] }, { valuesAfter: 1, isCopying: false })
  for (const [name, lose] of Object.entries(losses)) {
    const open = () => openJetStream(natsAddressOf(url, { name }), 'test', silentLogger)
    // A first start that crashed has left one empty stream.
    await streams.add(logStream(logNames(name)))
    const service = await open()
    t.teardown(() => service.close())
    await service.put('key', bytes)
    await service.publish({ messageId: 'first', expectedSeq: 0, bytes })
    t.true((await service.status()).hasQuorum, name)
    await lose(logNames(name))
    const remaining = await streams.names().next()
    t.like(await service.status(), { hasQuorum: false, isMissing: true }, name)
    await throwsCode(t, 'KONOR_JOURNAL_LOST', open())
    t.deepEqual(await streams.names().next(), remaining, name)
  }
})
