import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test from 'ava'
import { VirtualClock } from '../ports/virtual-clock.ts'
import { type DeliveryResult, postJson, postOverHttp } from './delivery.ts'

test('reports a permanent Slack error by name, and no other text from a receiver', async t => {
  const server = createServer(({ url = '' }, response) => {
    const [, status, body] = url.split('/')
    response.writeHead(Number(status)).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const answerTo = (path: string): Promise<DeliveryResult> => {
    const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`)
    const delivery = { url, headers: {}, body: '{}', signal: new AbortController().signal }
    return postJson(postOverHttp, delivery, new VirtualClock())
  }
  t.like(await answerTo('/404/no_service'), { outcome: 'it returned 404 (no_service)', isPermanent: true })
  t.deepEqual(await answerTo('/404/hunter2'), { isTaken: false, outcome: 'it returned 404', status: 404 })
  t.is((await answerTo('/500/no_service')).isPermanent, undefined)
})
