import { createHash, randomBytes } from 'node:crypto'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import * as http from 'node:http'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { testOnLinux, testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { HELD_MAX, MOVE_AFTER_MS, PortRelay, REDIAL_MS } from './port-relay.ts'
import { SPARE_PORTS_MIN } from './program-socket.ts'
import { HOLD_MS, IDLE_MS, type RelayConnection, UNANSWERED_MS } from './relay-connection.ts'

const GET = 'GET / HTTP/1.1\r\nHost: shop\r\n\r\n'
const POST = 'POST / HTTP/1.1\r\nHost: shop\r\nContent-Length: 2\r\n\r\nab'

async function listening(t: ExecutionContext, server: Server) {
  const sockets = new Set<Socket>()
  server.on('connection', socket => sockets.add(socket.on('error', () => undefined)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const kill = () => [server.close(), ...[...sockets].map(socket => socket.destroy())]
  t.teardown(() => void kill())
  return { address: { host: '127.0.0.1', port: (server.address() as AddressInfo).port } as const, kill }
}

function serving(t: ExecutionContext, handle: http.RequestListener) {
  return listening(t, http.createServer(handle))
}

/** The relay's clock moves only through `advance`, so a slow machine passes no limit. */
async function startRelay(t: ExecutionContext, host = '127.0.0.1') {
  const [port, counted, faults] = [await freePort(), [] as string[], [] as unknown[]]
  let nowMs = 0
  const relay = new PortRelay({
    clock: { ...nodeClock, monotonicMs: () => nowMs },
    revision: () => 1,
    onRequest({ method, target }, status) {
      if (target === '/fault') throw new Error('a bug')
      counted.push(`${method} ${status}`)
    },
    onOtherProtocol: () => counted.push('other'),
    onFault: thrown => faults.push(thrown),
  })
  relay.speaksHttp = true
  const held = new Set<RelayConnection>()
  const [hold, release] = [relay.hold.bind(relay), relay.release.bind(relay)]
  relay.hold = one => (held.add(one), hold(one))
  relay.release = one => (held.delete(one), release(one))
  await relay.listen(port, host)
  t.teardown(async () => {
    const closed = relay.close()
    nowMs += IDLE_MS
    await closed
  })
  const send = (text: string) => client(t, port, text, host)
  return { relay, port, counted, faults, held, send, advance: (ms: number) => void (nowMs += ms) }
}

function client(t: ExecutionContext, port: number, text: string, host = '127.0.0.1') {
  const socket = connect({ port, host, noDelay: true }).setEncoding('latin1')
  let received = ''
  socket.on('data', (more: string) => (received += more)).on('error', () => undefined)
  socket.write(text, 'latin1')
  t.teardown(() => void socket.destroy())
  const closed = new Promise<string>(resolve => socket.once('close', () => resolve(received)))
  const receives = (pattern: RegExp) => pollUntil(`it receives ${pattern}`, () => pattern.test(received))
  return { socket, closed, receives }
}

/** Returns what the program has seen of the request. */
const echo: http.RequestListener = (request, response) => {
  response.sendDate = false
  let body = ''
  request.setEncoding('latin1').on('data', (text: string) => (body += text))
  request.on('end', () => {
    const seen = JSON.stringify([request.method, request.url, request.rawHeaders, body, request.rawTrailers])
    if (request.url === '/empty') return void response.writeHead(204).end()
    if (request.url === '/hints') response.writeEarlyHints({ link: '</a.css>; rel=preload' })
    if (request.url !== '/trailers') return void response.setHeader('x-MiXed', ['a', 'b']).end(seen)
    response.writeHead(200, { trailer: 'x-sum' }).write(seen)
    response.addTrailers({ 'x-sum': '1' })
    response.end()
  })
}

const CASES = {
  'a read': GET,
  'a write': POST,
  HEAD: 'HEAD / HTTP/1.1\r\nHost: shop\r\n\r\n',
  'no content': 'GET /empty HTTP/1.1\r\nHost: shop\r\n\r\n',
  'early hints': 'GET /hints HTTP/1.1\r\nHost: shop\r\n\r\n',
  trailers:
    'POST /trailers HTTP/1.1\r\nHost: shop\r\nTransfer-Encoding: chunked\r\n\r\n2;x\r\nab\r\n0\r\nX-Sum: 2\r\n\r\n',
  Expect: 'PUT / HTTP/1.1\r\nHost: shop\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\nab',
  'header case and bytes': 'GET /%C3%a4 HTTP/1.1\r\nhOsT:  shop \r\nA: \xff\r\nA: 2\r\n\r\n',
  '40 kB of headers': `GET / HTTP/1.1\r\nHost: shop\r\nCookie: ${'a'.repeat(40_000)}\r\n\r\n`,
  'HTTP/1.0': 'GET / HTTP/1.0\r\n\r\n',
  'an absolute target': 'GET http://shop/a HTTP/1.1\r\nHost: shop\r\n\r\n',
  'an extra line break': `${POST}\r\n`,
  pipelining: GET + POST + GET,
}

for (const [name, text] of Object.entries(CASES))
  test(`${name}: the client and the program see the same bytes as without the relay`, async t => {
    const { address } = await listening(t, http.createServer({ maxHeaderSize: 64_000 }, echo))
    const { relay, port } = await startRelay(t)
    relay.serve(address)
    const all = text.includes('HTTP/1.0')
      ? text
      : `${text}GET / HTTP/1.1\r\nHost: shop\r\nConnection: close\r\n\r\n`
    const direct = await client(t, address.port, all).closed
    t.regex(direct, /HTTP\/1\.1 200 /)
    t.is(await client(t, port, all).closed, direct)
    const slow = client(t, port, '')
    for (let at = 0, size = 1; at < all.length; at += size, size = all.length > 999 ? 997 : 1 + (at % 7))
      await new Promise(resolve =>
        slow.socket.write(all.slice(at, at + size), 'latin1', () => setImmediate(resolve)),
      )
    t.is(await slow.closed, direct)
  })

test('large bodies arrive whole in both directions, also at a reader that pauses', async t => {
  const { address } = await serving(t, (request, response) => void request.pipe(response))
  const { relay, port, counted } = await startRelay(t)
  relay.serve(address)
  const sent = randomBytes(32 * 1024 * 1024)
  const upload = http.request({ port, host: '127.0.0.1', method: 'PUT', agent: false }).end(sent)
  const hash = createHash('sha256')
  for await (const chunk of (await once(upload, 'response'))[0] as AsyncIterable<Buffer>) {
    hash.update(chunk)
    await new Promise(setImmediate)
  }
  t.is(hash.digest('hex'), createHash('sha256').update(sent).digest('hex'))
  t.deepEqual(counted, ['PUT 200'])
})

test('the answer of a program that refuses an upload and closes reaches the client', async t => {
  const script = `net.createServer(socket => socket.once('data', () => {
    socket.write('HTTP/1.1 413 Too Large\\r\\nContent-Length: 0\\r\\n\\r\\n', () => socket.destroy())
  })).listen(0, '127.0.0.1', function () { console.log(this.address().port) })`
  const [port] = await new ChildProgram(t, process.execPath, ['-e', script]).waitForOutput(/\d+/)
  const { relay, send, counted } = await startRelay(t)
  relay.serve({ host: '127.0.0.1', port: Number(port) })
  const upload = `PUT / HTTP/1.1\r\nContent-Length: 8000000\r\n\r\n${'a'.repeat(8_000_000)}`
  // The connection stays open if the relay has read the whole upload before the program closes.
  for (let round = 0; round < 20; round++) await send(upload).receives(/^HTTP\/1\.1 413 /)
  t.deepEqual(new Set(counted), new Set(['PUT 413']))
})

test('a running request finishes on the old program, and new ones wait for the next', async t => {
  const running: http.ServerResponse[] = []
  const old = await serving(
    t,
    (request, response) => void (request.method === 'GET' ? response.end('old') : running.push(response)),
  )
  const { relay, send, held, counted, advance } = await startRelay(t)
  relay.serve(old.address)
  const [idle, busy] = [send(GET), send(POST)]
  await idle.receives(/old$/)
  await pollUntil('the write runs', () => running.length === 1)
  const drained = relay.drain(8_000).then(old.kill)
  idle.socket.write(POST)
  const late = send(POST)
  await pollUntil('both wait', () => held.size === 2)
  advance(7_000)
  running[0]?.end('finished')
  await Promise.all([busy.receives(/finished$/), drained])
  relay.serve((await serving(t, (_, response) => void response.end('new'))).address)
  await Promise.all([idle.receives(/new$/), late.receives(/new$/)])
  t.deepEqual(counted, ['GET 200', 'POST 200', 'POST 200', 'POST 200'])
})

test('a long poll moves to the next program, and a write is never repeated', async t => {
  const seen: unknown[] = []
  const old = await serving(t, ({ method }) => void seen.push(method))
  const { relay, send, held, counted, advance } = await startRelay(t)
  relay.serve(old.address)
  const [read, write] = [send(GET), send(POST)]
  await pollUntil('both run', () => seen.length === 2)
  const drained = relay.drain(8_000)
  advance(MOVE_AFTER_MS)
  await pollUntil('the read waits', () => held.size === 1)
  advance(8_000)
  await drained.then(old.kill)
  t.is(await write.closed, '')
  relay.serve((await serving(t, ({ method }, response) => void response.end(method))).address)
  await read.receives(/GET$/)
  t.deepEqual(counted, ['POST 0', 'GET 200'])
})

test('a read that the program drops is repeated once, and a cut answer counts as a failure', async t => {
  const seen: unknown[] = []
  const { address } = await serving(t, ({ url, socket }, response) => {
    seen.push(url)
    if (url === '/cut') response.writeHead(200, { 'content-length': 9 }).write('a', () => socket.destroy())
    else socket.destroy()
  })
  const { relay, send, counted } = await startRelay(t)
  relay.serve(address)
  t.is(await send(GET).closed, '')
  t.regex(await send(GET.replace('/', '/cut')).closed, /\r\n\r\na$/)
  t.deepEqual(
    [seen, counted],
    [
      ['/', '/', '/cut'],
      ['GET 0', 'GET 0'],
    ],
  )
})

test('WebSockets and event streams pass, and end before a restart', async t => {
  const server = http.createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: 1\n\n')
  })
  server.on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n')
    socket.pipe(socket)
  })
  const { relay, send, counted } = await startRelay(t)
  relay.serve((await listening(t, server)).address)
  const socket = send(
    'GET / HTTP/1.1\r\nHost: shop\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n\x81early',
  )
  await socket.receives(/\x81early$/)
  socket.socket.write('\n\nlate')
  await socket.receives(/\n\nlate$/)
  const events = send(GET)
  await events.receives(/data: 1/)
  await Promise.all([relay.drain(8_000), socket.closed, events.closed])
  t.deepEqual(counted, ['GET 101', 'GET 200'])
})

test('a hang counts as a failure when its client leaves, or after a minute', async t => {
  const seen: unknown[] = []
  const { relay, send, counted, advance } = await startRelay(t)
  relay.serve((await serving(t, ({ method }) => void seen.push(method))).address)
  const [leaving, uploading] = [send(GET), send(POST.slice(0, -1).replace('POST', 'PUT')), send(POST)]
  await pollUntil('all run', () => seen.length === 3)
  advance(5_000)
  for (const { socket } of [uploading, leaving]) socket?.destroy()
  await pollUntil('one has failed', () => counted.length > 0)
  advance(UNANSWERED_MS)
  await pollUntil('the other has failed', () => counted.length > 1)
  t.deepEqual(counted, ['GET 0', 'POST 0'])
})

test('a client that only ends its input gets its answer, and one that has left is not served', async t => {
  const { relay, send, held, counted, advance } = await startRelay(t)
  const left = send(POST)
  await pollUntil('it waits', () => held.size === 1)
  advance(5_000)
  left.socket.destroy()
  await pollUntil('it is dropped', () => held.size === 0)
  relay.serve((await serving(t, (_, response) => void response.end('ok'))).address)
  const reading = send(GET)
  reading.socket.end()
  t.regex(await reading.closed, /ok$/)
  t.deepEqual(counted, ['POST 0', 'GET 200'])
})

test('a request waits for 30 seconds, and only 10,000 wait', async t => {
  const { relay, send, held, counted, advance } = await startRelay(t)
  const first = send(GET)
  await pollUntil('it waits', () => held.size === 1)
  const others = Array.from({ length: HELD_MAX - 1 }, () => ({ refuse() {} }) as unknown as RelayConnection)
  for (const other of others) relay.hold(other)
  t.regex(await send(GET).closed, /^HTTP\/1\.1 503 [^]*too many/)
  advance(HOLD_MS)
  t.regex(await first.closed, /^HTTP\/1\.1 503 [^]*Retry-After[^]*did not start/)
  t.deepEqual(counted, ['GET 503', 'GET 503'])
})

test('a program with a small backlog gets every held request', async t => {
  const script = `http.createServer((_, response) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2); response.end('ok')
  }).listen({ port: 0, host: '127.0.0.1', backlog: 1 }, function () { console.log(this.address().port) })`
  const [port] = await new ChildProgram(t, process.execPath, ['-e', script]).waitForOutput(/\d+/)
  const { relay, send, held, counted } = await startRelay(t)
  const clients = Array.from({ length: 100 }, () => send(POST))
  await pollUntil('all wait', () => held.size === clients.length)
  relay.serve({ host: '127.0.0.1', port: Number(port) })
  await Promise.all(clients.map(({ receives }) => receives(/ok$/)))
  t.is(counted.length, clients.length)
})

test('a busy relay keeps a connection that the program has accepted meanwhile', async t => {
  const { relay, send, held } = await startRelay(t)
  let accepted = 0
  const { address } = await listening(
    t,
    http.createServer(echo).on('connection', () => accepted++),
  )
  const waiting = send(GET)
  await pollUntil('it waits', () => held.size === 1)
  setImmediate(() => {
    relay.serve(address)
    process.nextTick(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * REDIAL_MS))
  })
  await waiting.receives(/200 OK/)
  t.is(accepted, 1)
})

test('ambiguous framing gets 400, and a fault ends only its connection', async t => {
  const seen: unknown[] = []
  const { relay, send, faults } = await startRelay(t)
  relay.serve((await serving(t, ({ url }, response) => void response.end(`${seen.push(url)}`))).address)
  const other = send(GET)
  await other.receives(/1$/)
  for (const text of [POST.replace('Host', 'Transfer-Encoding: chunked\r\nHost'), 'hello\n\n'])
    t.regex(await send(text).closed, /^HTTP\/1\.1 400 /)
  await send(GET.replace('/', '/fault')).closed
  other.socket.write(GET)
  await other.receives(/3$/)
  t.deepEqual([seen, faults.map(String)], [['/', '/fault', '/'], ['Error: a bug']])
})

test('another protocol passes unchanged, also if its server speaks first', async t => {
  const { address } = await listening(
    t,
    createServer(socket => void (socket.write('220 hello\r\n'), socket.pipe(socket))),
  )
  const { relay, send, counted } = await startRelay(t)
  relay.serve(address)
  await send('\x16\x03\x01 secret').receives(/ secret$/)
  relay.speaksHttp = false
  await send('PING\r\n').receives(/PING\r\n$/)
  await send('').receives(/^220 hello\r\n$/)
  t.true(counted.every(one => one === 'other'))
})

test('a client that connects in advance is still read as HTTP', async t => {
  const [server, { relay, send, counted }] = [http.createServer(echo), await startRelay(t)]
  relay.serve((await listening(t, server)).address)
  relay.speaksHttp = false
  const early = send('')
  await once(server, 'connection')
  early.socket.write(GET)
  await early.receives(/200 OK/)
  t.deepEqual(counted, ['GET 200'])
})

test('a stop closes the port and idle connections, and lets a running request finish', async t => {
  const running: http.ServerResponse[] = []
  const { relay, send, advance } = await startRelay(t)
  relay.serve((await serving(t, (_, response) => void running.push(response))).address)
  const [idle, busy] = [send(''), send(GET)]
  await pollUntil('it runs', () => running.length === 1)
  const stopped = relay.stop(8_000)
  t.deepEqual(await Promise.all([idle.closed, send(GET).closed]), ['', ''])
  advance(7_000)
  running[0]?.end('finished')
  t.regex(await busy.closed, /finished$/)
  await stopped
})

test('a stop waits until a slow client has taken the end of its answer', async t => {
  const { relay, port, send, counted } = await startRelay(t)
  relay.serve((await serving(t, (_, response) => void response.end(`${'a'.repeat(15_000)}end`))).address)
  let accepted: Socket | undefined
  const onSocket = (message: unknown) => {
    if (Object(message).socket.localPort === port) accepted = Object(message).socket
  }
  subscribe('net.server.socket', onSocket)
  t.teardown(() => void unsubscribe('net.server.socket', onSocket))
  const slow = send('')
  slow.socket.pause()
  for (let sent = 1; !accepted?.writableLength; sent++) {
    slow.socket.write(GET)
    while (counted.length < sent) await new Promise(setImmediate)
  }
  const closed = relay.close()
  setImmediate(() => slow.socket.resume())
  t.is((await slow.closed).split('aend').length - 1, counted.length)
  await closed
})

test('a connection outlives the idle timeout of the program, and ends after its own', async t => {
  const { relay, send, advance } = await startRelay(t)
  const sockets: Socket[] = []
  relay.serve(
    (await serving(t, ({ socket }, response) => void response.end(`${sockets.push(socket)}`))).address,
  )
  const idle = send(GET)
  for (const answer of [/1$/, /2$/]) {
    await idle.receives(answer)
    await once(sockets.at(-1)?.end() ?? idle.socket, 'close')
    if (sockets.length === 1) idle.socket.write(POST)
  }
  await pollUntil('it is closed', () => (advance(IDLE_MS), idle.socket.closed))
  t.regex(await idle.closed, /2$/)
})

const outside = Object.values(networkInterfaces())
  .flat()
  .find(one => one?.internal === false && one.family === 'IPv4')?.address
const testWithAddress = outside === undefined ? testWithout('this host has only loopback') : test

testWithAddress('a client that is not on loopback never looks local to the program', async t => {
  const { relay, send } = await startRelay(t, outside)
  const { address } = await serving(t, ({ socket, headers }, response) => {
    response.end(`${socket.remoteAddress} for ${String(headers['x-forwarded-for'])}`)
  })
  relay.serve(address)
  const answer = await send('GET / HTTP/1.0\r\nX-Forwarded-For: 127.0.0.1\r\n\r\n').closed
  t.is(answer.split('\r\n').at(-1), `${outside} for 127.0.0.1, ${outside}`)
})

const testWithReuse: typeof testOnLinux = process.platform === 'linux' ? testWithAddress : testOnLinux

for (const [protocol, text] of Object.entries({ HTTP: GET, TLS: '\x16\x03\x01' }))
  testWithReuse(`remote clients of ${protocol} that close first do not use up the local ports`, async t => {
    const ports = new Set<number | undefined>()
    const program = createServer({ allowHalfOpen: true }, socket => {
      ports.add(socket.remotePort)
      socket.resume().on('end', () => socket.end('HTTP/1.1 204 No Content\r\n\r\n'))
    })
    const { relay, send } = await startRelay(t, outside)
    relay.serve((await listening(t, program)).address)
    const exchange = async () => {
      const { socket, closed } = send(text)
      socket.end()
      t.regex(await closed, /204/)
    }
    for (let round = 0; round < 4 * SPARE_PORTS_MIN; round++) await exchange()
    t.true(ports.size < 2 * SPARE_PORTS_MIN, `${ports.size} ports`)
    // Another process may take a spare port.
    for (const port of ports) {
      const taker = createServer().on('error', () => undefined)
      t.teardown(() => void taker.close())
      await Promise.allSettled([once(taker.listen(port, outside), 'listening')])
    }
    await exchange()
  })
