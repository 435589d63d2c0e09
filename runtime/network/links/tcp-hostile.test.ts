import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import * as fc from 'fast-check'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type Link, type LinkServer, type ListenOptions, parseLinkAddress } from './link.ts'
import { createKeyPair, createSecretStream, type RawStream, type SecretStream } from './secret-stream.ts'
import { createTcpTransport } from './tcp-link.ts'
import type { TcpLimits } from './tcp-limits.ts'

const serverKeys = createKeyPair()
const clientKeys = createKeyPair()

interface Hosted {
  readonly server: LinkServer
  /** The links that the server opened and their close reasons, in order. */
  readonly links: Link[]
  readonly ends: (Error | undefined)[]
  readonly received: Uint8Array[]
}

async function host(
  t: ExecutionContext,
  options: Partial<ListenOptions> = {},
  limits: Partial<TcpLimits> = {},
): Promise<Hosted> {
  const hosted = { links: [] as Link[], ends: [] as (Error | undefined)[], received: [] as Uint8Array[] }
  const server = await createTcpTransport(limits).listen({
    address: '127.0.0.1:0',
    keyPair: serverKeys,
    connectionsMax: 1_000,
    handshakeTimeoutMs: 60_000,
    onLink(link) {
      hosted.links.push(link)
      void link.closed.then(reason => hosted.ends.push(reason))
      return {
        onMessage(message) {
          hosted.received.push(message)
          link.send(message)
        },
      }
    },
    ...options,
  })
  t.teardown(() => server.close())
  return { server, ...hosted }
}

function raw(t: ExecutionContext, address: string): Socket {
  const socket = connect(parseLinkAddress(address))
  socket.on('error', () => {})
  socket.resume()
  t.teardown(() => void socket.destroy())
  return socket
}

function dial(
  address: string,
  handler: (message: Uint8Array) => void = () => {},
  timeoutMs = 60_000,
): Promise<Link> {
  return createTcpTransport().dial({
    address,
    keyPair: clientKeys,
    remotePublicKey: serverKeys.publicKey,
    timeoutMs,
    handler: () => ({ onMessage: handler }),
  })
}

/** Asserts that a well-behaved client can connect, get a response and close. */
async function assertServes(t: ExecutionContext, address: string): Promise<void> {
  let take: (message: Uint8Array) => void = () => {}
  const answered = new Promise<Uint8Array>(resolve => (take = resolve))
  const link = await dial(address, message => take(message))
  link.send(Uint8Array.of(1, 2, 3))
  t.deepEqual([...(await answered)], [1, 2, 3])
  link.close()
  await link.closed
}

/** Connects with a valid key and completes the handshake. The caller may then write arbitrary bytes. */
async function connectAuthenticated(
  t: ExecutionContext,
  address: string,
): Promise<{ socket: Socket; stream: SecretStream }> {
  const socket = raw(t, address)
  await once(socket, 'connect')
  const stream = createSecretStream(true, socket as unknown as RawStream, {
    pattern: 'IK',
    keyPair: clientKeys,
    remotePublicKey: serverKeys.publicKey,
    enableSend: false,
  })
  stream.on('error', () => {})
  await new Promise<void>(resolve => stream.on('connect', resolve))
  return { socket, stream }
}

async function until(condition: () => boolean): Promise<void> {
  await pollUntil('the condition holds', condition)
}

/** Resolves when the connection closes for any reason. */
function closeOf(socket: Socket): Promise<void> {
  return new Promise(resolve => void socket.once('close', () => resolve()))
}

/** Returns the error code that closed the server's `count`th link. */
async function endOf({ ends }: Hosted, count = 1): Promise<string | undefined> {
  await until(() => ends.length >= count)
  const reason = ends[count - 1]
  return isKonorError(reason) ? reason.code : reason?.message
}

test('closes silent and slow-dripping connections at the handshake timeout', async t => {
  const { server, links } = await host(t, { handshakeTimeoutMs: 60 })
  const silent = raw(t, server.address)
  const slow = raw(t, server.address)
  const drops = setInterval(() => slow.write(Uint8Array.of(96)), 5)
  t.teardown(() => clearInterval(drops))
  // The header announces 96 bytes. Each further byte would reset an idle timer.
  slow.write(Uint8Array.of(96, 0, 0))
  await Promise.all([closeOf(silent), closeOf(slow)])
  await until(() => server.connections === 0)
  t.deepEqual(links, [])
})

test('closes a connection that sends arbitrary bytes, and keeps serving valid clients', async t => {
  const hosted = await host(t)
  const junk = fc.oneof(
    fc.uint8Array({ maxLength: 300 }),
    // A correctly sized request with random content, and a truncated one.
    fc.uint8Array({ minLength: 96, maxLength: 96 }).map(body => Uint8Array.of(96, 0, 0, ...body)),
    fc.uint8Array({ maxLength: 95 }).map(body => Uint8Array.of(96, 0, 0, ...body)),
    fc.constant(Uint8Array.from(Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'))),
  )
  await fc.assert(
    fc.property(junk, fc.nat(300), async (bytes, cut) => {
      const socket = raw(t, hosted.server.address)
      const closed = closeOf(socket)
      await once(socket, 'connect')
      socket.write(bytes.subarray(0, cut))
      socket.end(bytes.subarray(cut))
      await closed
    }),
    { numRuns: 150, seed: 1 },
  )
  await until(() => hosted.server.connections === 0)
  t.deepEqual(hosted.links, [])
  await assertServes(t, hosted.server.address)
})

test('closes immediately on a first frame length of 16 MiB', async t => {
  const { server, links } = await host(t)
  const socket = raw(t, server.address)
  const closed = closeOf(socket)
  socket.write(Uint8Array.of(255, 255, 255))
  await closed
  t.is(socket.bytesWritten, 3)
  t.deepEqual(links, [])
})

test('rejects oversized, forged and short messages from an authenticated peer', async t => {
  const cases = [
    { bytes: Uint8Array.of(255, 255, 255), code: 'KONOR_LINK_OVERSIZED' },
    { bytes: Uint8Array.of(5, 0, 0, 1, 2, 3, 4, 5), code: 'KONOR_LINK_MALFORMED' },
    { bytes: Uint8Array.of(20, 0, 0, ...new Uint8Array(20)), code: 'KONOR_LINK_BROKEN' },
  ]
  const hosted = await host(t)
  for (const [index, { bytes, code }] of cases.entries()) {
    const { socket, stream } = await connectAuthenticated(t, hosted.server.address)
    stream.write(Uint8Array.of(0))
    await until(() => hosted.links.length === index + 1)
    socket.write(bytes)
    t.is(await endOf(hosted, index + 1), code)
  }
  t.deepEqual(hosted.received, [])
  await assertServes(t, hosted.server.address)
})

test('opens no link without key confirmation, and rejects unknown frame kinds', async t => {
  const hosted = await host(t)
  for (const kind of [1, 2]) {
    const { socket, stream } = await connectAuthenticated(t, hosted.server.address)
    const closed = closeOf(socket)
    stream.write(Uint8Array.of(kind, 9))
    await closed
  }
  t.deepEqual(hosted.links, [])
  const { stream } = await connectAuthenticated(t, hosted.server.address)
  stream.write(Uint8Array.of(0))
  stream.write(Uint8Array.of(7, 9))
  t.is(await endOf(hosted), 'KONOR_LINK_MALFORMED')
})

test('a replayed session opens no link', async t => {
  const hosted = await host(t)
  const recorded: Uint8Array[] = []
  const proxy = await relay(t, hosted.server.address, bytes => (recorded.push(bytes.slice()), bytes))
  await assertServes(t, proxy)
  t.is(hosted.links.length, 1)
  const socket = raw(t, hosted.server.address)
  const closed = closeOf(socket)
  socket.write(Buffer.concat(recorded))
  await closed
  await until(() => hosted.server.connections === 0)
  t.is(hosted.links.length, 1)
})

test('a bit flipped in transit breaks the link and delivers nothing', async t => {
  const hosted = await host(t)
  let flip = false
  const proxy = await relay(t, hosted.server.address, bytes => {
    if (!flip) return bytes
    const changed = bytes.slice()
    changed[changed.length - 1] = (changed.at(-1) ?? 0) ^ 1
    return changed
  })
  const link = await dial(proxy)
  await until(() => hosted.links.length === 1)
  flip = true
  link.send(new Uint8Array(100).fill(7))
  t.is(await endOf(hosted), 'KONOR_LINK_BROKEN')
  await link.closed
  t.deepEqual(hosted.received, [])
})

test('a partial message times out', async t => {
  const hosted = await host(t, {}, { frameTimeoutMs: 40 })
  const { socket, stream } = await connectAuthenticated(t, hosted.server.address)
  stream.write(Uint8Array.of(0))
  await until(() => hosted.links.length === 1)
  socket.write(Uint8Array.of(0, 4, 0, 1, 2, 3))
  t.is(await endOf(hosted), 'KONOR_LINK_STALLED')
})

test('partial messages of all peers share one memory limit', async t => {
  const hosted = await host(t, {}, { unfinishedBytesMax: 600_000 })
  for (let peer = 0; peer < 3; peer++) {
    const { socket, stream } = await connectAuthenticated(t, hosted.server.address)
    stream.write(Uint8Array.of(0))
    await until(() => hosted.links.length === peer + 1)
    // Announces 250,000 bytes (little-endian) and sends one.
    socket.write(Uint8Array.of(0x90, 0xd0, 0x03, 1))
  }
  t.is(await endOf(hosted), 'KONOR_LINK_BUSY')
  t.is(hosted.ends.length, 1)
  t.is(hosted.server.connections, 2)
  await assertServes(t, hosted.server.address)
})

test('a connection that closes in mid-message or resets is a broken link', async t => {
  const hosted = await host(t)
  const cut = await connectAuthenticated(t, hosted.server.address)
  cut.stream.write(Uint8Array.of(0))
  await until(() => hosted.links.length === 1)
  cut.socket.end(Uint8Array.of(30, 0, 0, 1))
  t.is(await endOf(hosted), 'KONOR_LINK_BROKEN')
  const reset = await connectAuthenticated(t, hosted.server.address)
  reset.stream.write(Uint8Array.of(0))
  await until(() => hosted.links.length === 2)
  reset.socket.resetAndDestroy()
  t.is(await endOf(hosted, 2), 'KONOR_LINK_BROKEN')
})

test('at the handshake limit, the oldest handshake is evicted for a valid client', async t => {
  const { server } = await host(t, {}, { handshakesMax: 8 })
  const flood = Array.from({ length: 20 }, () => raw(t, server.address))
  const closed = flood.slice(0, 12).map(socket => closeOf(socket))
  await Promise.all(flood.map(socket => once(socket, 'connect')))
  await Promise.all(closed)
  await until(() => server.connections === 8)
  await assertServes(t, server.address)
})

test('valid clients evict unauthenticated connections at the connection limit', async t => {
  const { server } = await host(t, { connectionsMax: 4 })
  const flood = Array.from({ length: 4 }, () => raw(t, server.address))
  await Promise.all(flood.map(socket => once(socket, 'connect')))
  await until(() => server.connections === 4)
  const links = [await dial(server.address), await dial(server.address), await dial(server.address)]
  t.is(server.connections, 4)
  for (const link of links) t.true(link.send(Uint8Array.of(1)))
})

test('a flood of unfinished handshakes from another process blocks no valid client', async t => {
  const size = 700
  const connectionsMax = 400
  const { server } = await host(t, { connectionsMax }, { handshakesMax: 300 })
  const { port } = parseLinkAddress(server.address)
  const script = `
    const net = require('node:net')
    let open = 0
    for (let i = 0; i < ${size}; i++) {
      const socket = net.connect(${port}, '127.0.0.1', () => {
        if (i % 2) socket.write(Buffer.from([96, 0, 0, i & 255]))
        if (++open === ${size}) console.log('all')
      })
      socket.on('error', () => {})
    }`
  const flood = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(flood, 'exit')
  t.teardown(async () => {
    flood.kill('SIGKILL')
    await ended
  })
  const inTheRush = assertServes(t, server.address)
  await once(flood.stdout, 'data')
  await inTheRush
  for (let client = 0; client < 20; client++) {
    await assertServes(t, server.address)
    t.true(server.connections <= connectionsMax)
  }
})

test('a dialer distinguishes a foreign, silent or closing server and a wrong address', async t => {
  const foreign = await bare(t, socket => void socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'))
  await t.throwsAsync(dial(foreign), { code: 'KONOR_LINK_WRONG_PEER' })
  const silent = await bare(t, () => {})
  await t.throwsAsync(
    dial(silent, () => {}, 50),
    { code: 'KONOR_LINK_TIMEOUT' },
  )
  const closing = await bare(t, socket => void socket.end())
  await t.throwsAsync(dial(closing), { code: 'KONOR_LINK_REFUSED' })
  const resetting = await bare(t, socket => void socket.resetAndDestroy())
  await t.throwsAsync(dial(resetting), { code: 'KONOR_LINK_REFUSED' })
  await t.throwsAsync(dial('nowhere'), { code: 'KONOR_LINK_ADDRESS' })
})

async function bare(t: ExecutionContext, onSocket: (socket: Socket) => void): Promise<string> {
  const server = createServer({ allowHalfOpen: true }, socket => {
    socket.on('error', () => {})
    socket.resume()
    t.teardown(() => void socket.destroy())
    onSocket(socket)
  })
  return listening(t, server)
}

/** Starts a proxy that passes the client's bytes through `change`. */
async function relay(
  t: ExecutionContext,
  to: string,
  change: (bytes: Uint8Array) => Uint8Array,
): Promise<string> {
  const server = createServer(near => {
    const far = connect(parseLinkAddress(to))
    for (const [socket, other] of [
      [near, far],
      [far, near],
    ] as const) {
      socket.on('error', () => {})
      socket.on('close', () => other.destroy())
    }
    near.on('data', (bytes: Buffer) => far.write(change(bytes)))
    near.on('end', () => far.end())
    far.pipe(near)
  })
  return listening(t, server)
}

async function listening(t: ExecutionContext, server: Server): Promise<string> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => void server.close())
  const address = server.address()
  return `127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}`
}
