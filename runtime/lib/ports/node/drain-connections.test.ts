import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import test from 'ava'
import { trackConnections } from './drain-connections.ts'
import { nodeClock } from './node-clock.ts'

async function serverWithRequest() {
  const server = createServer().listen(0, '127.0.0.1')
  const connections = trackConnections(server)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const silent = connect(port, '127.0.0.1').resume()
  const answer = fetch(`http://127.0.0.1:${port}`).then(
    one => one.text(),
    () => 'cut off',
  )
  const [, response] = (await once(server, 'request')) as [unknown, ServerResponse]
  const stop = (limitMs: number) =>
    Promise.all([once(server.close(), 'close'), connections.drain(limitMs), once(silent, 'close')])
  return { answer, response, stop }
}

test('a stopping server finishes a slow response, and then closes a silent connection', async t => {
  const { answer, response, stop } = await serverWithRequest()
  nodeClock.startTimer(600, () => response.end('done'))
  await stop(Infinity)
  t.is(await answer, 'done')
})

test('a stopping server abandons a request at its deadline', async t => {
  const { answer, stop } = await serverWithRequest()
  await stop(0)
  t.is(await answer, 'cut off')
})
