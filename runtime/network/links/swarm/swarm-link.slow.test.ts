import { createHash } from 'node:crypto'
import test from 'ava'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { testLinkConformance } from '../conformance.test.kit.ts'
import { startLoopbackDht } from './loopback-dht.test.kit.ts'
import { createSwarmTransport } from './swarm-link.ts'

const dht = await startLoopbackDht()
const transport = createSwarmTransport({
  bootstrap: dht.bootstrap,
  logger: silentLogger,
  // Servers with the same key are distinguished by address here.
  topicOf: ({ address }) => createHash('sha256').update(address).digest(),
})
test.after.always(async () => {
  await transport.close()
  await dht.close()
})

/** The DHT aborts about one of 1,000 concurrent hole punches. An agent then dials again, and so do these tests. */
const dial: typeof transport.dial = options =>
  transport.dial(options).catch((thrown: unknown) => {
    if (!isKonorError(thrown, 'KONOR_LINK_UNREACHABLE')) throw thrown
    return transport.dial(options)
  })

testLinkConformance(test, 'swarm', () => ({
  transport: { ...transport, dial },
  address: '127.0.0.1:0',
  concurrentLinks: 20,
}))
