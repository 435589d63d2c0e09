import { hasSubscribers } from 'node:diagnostics_channel'
import { EventEmitter, once } from 'node:events'
import { connect as connectHttp2, constants, createServer, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import express from 'express'
import Fastify from 'fastify'
import { bucketOf, countFrom, type Durations } from '../../actors/domain/durations.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { serveCounting } from '../socket/serve-groups.test.kit.ts'
import { connect, type ConnectOptions } from './connect.ts'
import { createTestClient } from './test-client.ts'

async function startShop(t: ExecutionContext, options: Partial<ConnectOptions> = {}) {
  const agent = await serveCounting(t)
  const konor = await connect({ group: 'g', socket: agent.path, ...options })
  t.teardown(() => konor.close())
  const app = Fastify({ forceCloseConnections: true })
  const held = new EventEmitter()
  app.get('/throws', () => Promise.reject(new Error('no database')))
  app.get('/held', (_, reply) => void held.emit('response', reply.hijack().raw))
  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  t.teardown(() => app.close())
  const get = (path: string, init?: RequestInit) =>
    fetch(url + path, init)
      .then(one => one.text())
      .catch(String)
  await agent.ask()
  return { ...agent, konor, get, held }
}

async function timed(ask: Awaited<ReturnType<typeof serveCounting>>['ask']): Promise<Durations> {
  const counts = await ask()
  return (counts !== 'unreachable' && counts[0]?.durations) || []
}

test.serial('the SDK counts the requests of a Fastify server, except probes', async t => {
  const { get, ask } = await startShop(t, { ignorePaths: ['/a.b/'] })
  for (const path of ['/healthz?full', '/actuator/health', '/ping', '/a.b', '/a.b/c']) await get(path)
  await get('/throws', { headers: { 'user-agent': 'kube-probe/1.30' } })
  t.deepEqual(await ask(), [])
  for (const path of ['/throws', '/healthy-food', '/live/scores', '/axb']) await get(path)
  t.deepEqual(await ask(), [{ revision: 1, total: 4, failed: 1, refused: 3 }])
})

for (const [name, isStreaming, isClientLeaving, failed] of [
  ['a reset fails', false, false, 1],
  ['an abandoned request fails', false, true, 1],
  ['a stream that the server breaks fails', true, false, 1],
  ['a stream that the client leaves succeeds', true, true, 0],
] as const)
  test.serial(`${name}, under the revision at its start`, async t => {
    const { get, ask, held, groups, konor } = await startShop(t)
    const client = new AbortController()
    void get('/held', { signal: client.signal })
    const [response] = await once(held, 'response')
    if (isStreaming) response.write('data')
    // A listener that never returns must not delay the answers.
    konor.onChange(() => new Promise(() => undefined))
    groups.activate('g', { a: 2 })
    await ask()
    if (isClientLeaving) client.abort()
    else response.socket.destroy()
    await once(response, 'close')
    t.deepEqual([konor.snapshot.revision, await ask()], [2, [{ revision: 1, total: 1, failed }]])
  })

test.serial('HTTP/2 requests count where Node.js publishes them', async t => {
  const { ask } = await startShop(t)
  const app = Fastify({ http2: true }).get('/throws', () => Promise.reject(new Error('no database')))
  const session = connectHttp2(await app.listen({ host: '127.0.0.1', port: 0 }))
  for (const path of ['/', '/throws', '/health'])
    await once(session.request({ ':path': path }).resume(), 'close')
  session.close()
  await app.close()
  t.deepEqual(await ask(), [{ revision: 1, total: 2, failed: 1, refused: 1 }])
})

test.serial('a gRPC call counts once by its status, also if the program calls countRequest', async t => {
  const { ask, konor } = await startShop(t)
  const server = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    const [, place, code] = String(headers[':path']).split('/')
    stream.resume().on('close', () => server.emit('ended'))
    if (place === 'header') return stream.respond({ 'grpc-status': code }, { endStream: true })
    stream.respond({}, { waitForTrailers: true })
    if (place !== 'endless')
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': code })).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const session = connectHttp2(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.teardown(() => session.close(() => server.close()))
  const call = (path: string, type = 'application/grpc') => {
    const request = session.request({ ':path': path, 'content-type': type }).resume()
    if (path === '/endless') request.on('response', () => request.close(constants.NGHTTP2_CANCEL))
    return once(server, 'ended')
  }
  for (const place of ['header', 'trailer']) {
    for (let code = 0; code <= 16; code++) {
      await call(`/${place}/${code}`)
      if (place === 'trailer') konor.countRequest(code !== 13)
    }
    t.deepEqual(await ask(), [{ revision: 1, total: 17, failed: 6, refused: 10 }])
  }
  await call('/grpc.health.v1.Health/0')
  await call('/header/0', 'application/grpc-web')
  await call('/endless')
  t.deepEqual(await ask(), [{ revision: 1, total: 1, failed: 0, refused: 1 }])

  await ask({ durations: true })
  for (const code of [0, 0, 5, 13]) await call(`/trailer/${code}`)
  await call('/header/0', 'text/plain')
  t.is(countFrom(await timed(ask)), 3, 'two calls and one HTTP/2 request succeeded')
  await call('/trailer/0')
  konor.countRequest(true, { durationMs: 5 })
  t.is(countFrom(await timed(ask)), 1, 'the program timed the same call')
})

test.serial('countRequest ignores a duration that is no finite number', async t => {
  const { ask, konor } = await startShop(t)
  await ask({ durations: true })
  for (const durationMs of [NaN, Infinity, '5', 5n, null, Symbol('5'), 5])
    konor.countRequest(true, { durationMs: durationMs as number })
  const durations = await timed(ask)
  t.deepEqual([countFrom(durations), durations[bucketOf(5)]], [1, 1])
})

test.serial('countRequest works without automatic counting, and in a test client', async t => {
  const { get, ask, konor } = await startShop(t, { countRequests: false })
  const fake = createTestClient()
  await get('/throws')
  for (const client of [konor, fake]) for (const ok of [true, true, false]) client.countRequest(ok)
  t.deepEqual(await ask(), [{ revision: 1, total: 3, failed: 1 }])
  t.deepEqual(fake.requests, { total: 3, failed: 1 })
})

test.serial('a stop or a lost connection ends the counting', async t => {
  const { get, ask, stopCounting, server } = await startShop(t)
  const unsubscribed = () => pollUntil('counting ends', () => !hasSubscribers('http.server.request.start'))
  await get('/throws')
  stopCounting()
  await unsubscribed()
  t.deepEqual(await ask(), [])
  await server.close()
  await unsubscribed()
})

test.serial('a route has the template of Fastify, or else its path without IDs', async t => {
  const { ask } = await startShop(t)
  const app = Fastify().post('/carts/:id/pay', () => Promise.reject(new Error('wrong key')))
  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  t.teardown(() => app.close())
  await ask({ routes: true })
  for (const path of ['/carts/ana/pay', '/carts/17/pay?card=1', '/old/17'])
    await (await fetch(url + path, { method: 'POST' })).text()
  t.like((await ask())[0], {
    routes: [
      { route: 'POST /carts/:id/pay', total: 2, failed: 2 },
      { path: 'POST /old/*', total: 1, failed: 0, refused: 1 },
    ],
  })
})

test.serial('an Express route has one name, whether it succeeds or throws', async t => {
  const { ask } = await startShop(t)
  const handler = (request: { url: string }, response: { end(): void }): void => {
    if (request.url.includes('fail')) throw new Error('wrong key')
    response.end()
  }
  const app = express().set('env', 'test').get('/cart/:id', handler)
  app.use('/shops/:shop/orders', express.Router().get('/', handler).get('/:id', handler))
  const server = app.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  await ask({ routes: true })
  for (const path of ['/cart/ana', '/shops/7/orders', '/shops/8/orders/ana'])
    for (const query of ['', '?fail'])
      await (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}${query}`)).text()
  t.like((await ask())[0], {
    routes: [
      { route: 'GET /cart/:id', total: 2, failed: 1 },
      { route: 'GET .../', path: 'GET /shops/*/orders', total: 2, failed: 1 },
      { route: 'GET .../:id', path: 'GET /shops/*/orders', total: 2, failed: 1 },
    ],
  })
})
