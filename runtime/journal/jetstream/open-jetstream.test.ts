import { createServer } from 'node:net'
import test from 'ava'
import { startNats } from '../../../simulations/kit/nats-servers.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { type Logger, silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { throwsCode } from '../throws-code.test.kit.ts'
import { awaitJetStream } from './open-jetstream.ts'
import { natsAddressOf } from './nats-address.ts'

const testWithNats = testWith('nats-server')

const ports = (logger: Logger) => ({ clock: nodeClock, random: new SeededRandom('await'), logger })

testWithNats('waits for servers that start later, and logs the wait once', async (t, path) => {
  const { servers, url } = await startNats(t, path, 1)
  const [server] = servers
  await server?.child.kill()
  const messages: string[] = []
  const logger = { ...silentLogger, warn: (_: object, message: string) => void messages.push(message) }
  const opening = awaitJetStream(natsAddressOf(url, { name: undefined }), 'test', ports(logger))
  await pollUntil('the wait is logged', () => messages.length > 0)
  t.regex(messages[0] ?? '', /no NATS server is reachable at .*: .*refused; retrying for 30 s/)
  server?.start()
  const service = await opening
  await service.close()
  t.is(messages.filter(message => message.includes('retrying for')).length, 1)
})

test('does not retry after the server rejects the credentials', async t => {
  let connections = 0
  const server = createServer(socket => {
    connections++
    socket.on('error', () => {})
    socket.write('INFO {"server_id":"x","version":"2.15.3","auth_required":true,"max_payload":1048576}\r\n')
    socket.once('data', () => socket.end("-ERR 'Authorization Violation'\r\n"))
  })
  await new Promise<void>(resolve => void server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  const address = server.address()
  const port = typeof address === 'object' ? address?.port : undefined
  const refused = awaitJetStream(
    natsAddressOf(`nats://127.0.0.1:${port}`, { name: undefined }),
    'test',
    ports(silentLogger),
  )
  await throwsCode(t, 'KONOR_JOURNAL_DENIED', refused)
  t.is(connections, 1)
})
