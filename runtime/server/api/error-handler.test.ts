import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import test from 'ava'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { handleClientError } from './error-handler.ts'

test('a client that never closes its side cannot hold the connection open', async t => {
  const server = createServer({ allowHalfOpen: true }, socket =>
    handleClientError(new Error('no method'), socket, nodeRandom),
  )
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const client = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  t.teardown(() => client.destroy())
  let answer = ''
  client.setEncoding('utf8').on('data', (text: string) => (answer += text))
  await once(client, 'end')
  t.regex(answer, /^HTTP\/1\.1 400 .*KONOR_API_INVALID_REQUEST/s)
  server.close()
  await once(server, 'close')
})
