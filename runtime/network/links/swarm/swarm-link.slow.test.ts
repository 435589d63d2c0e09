import { createHash } from 'node:crypto'
import test from 'ava'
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

testLinkConformance(test, 'swarm', () => ({ transport, address: '127.0.0.1:0', concurrentLinks: 20 }))
