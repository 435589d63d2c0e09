import { once } from 'node:events'
import { createServer, connect, type Socket } from 'node:net'
import test from 'ava'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../../../simulations/kit/teardown-context.test.kit.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { createKeyring } from '../wire/keyring.ts'
import { createMemberIdentity } from '../wire/member-identity.ts'
import { PacketSealer } from '../wire/packet-sealer.ts'
import { STREAM_NONCE_BYTES, StreamSeal } from '../wire/stream-seal.ts'
import { REPLY_BYTES_MAX, REQUEST_BYTES_MAX } from '../wire/wire-limits.ts'
import { FrameStream } from './frame-stream.ts'
import { GossipStreams } from './gossip-streams.ts'
import { nodeSockets } from './node-sockets.ts'
import { RequestDispatcher, type RequestHandler } from './request-dispatcher.ts'
import {
  REQUESTS_IN_MAX,
  REQUESTS_IN_PER_MEMBER_MAX,
  MEMBER_REQUESTS_PER_SECOND,
  REQUESTS_OUT_MAX,
} from './udp-limits.ts'

const GROUP_KEY = new SeededRandom('requests').bytes(32)
const LOOPBACK = '127.0.0.1'
const FRAME_BYTES_MAX = 2_048

function credentialsOf(name: string) {
  const identity = createMemberIdentity(new SeededRandom(name).bytes(32))
  const keyring = createKeyring([GROUP_KEY])
  const sealer = new PacketSealer(keyring, nodeRandom)
  return { clusterId: 'c', identity, keyring, sealer, self: () => ({ epoch: 1, incarnation: 0 }) }
}

/** Starts a member with a clock that the test controls. */
async function open(t: TeardownContext, name: string, clock: Clock = nodeClock) {
  const credentials = credentialsOf(name)
  const time = { nowMs: 0 }
  const dispatcher = new RequestDispatcher(() => time.nowMs)
  const ports = { sockets: nodeSockets, clock, random: nodeRandom }
  const options = { ...ports, credentials, onMessage: () => {}, dispatcher, progressTimeoutMs: 10_000 }
  const streams = await GossipStreams.listen({ host: LOOPBACK, port: 0 }, options)
  t.teardown(() => streams.close())
  const ask = async (of: { address: string }, what = 'echo', payload = Uint8Array.of(1)) => {
    const pieces: Uint8Array[] = []
    for await (const piece of streams.request(of.address, { name: what, payload })) pieces.push(piece)
    return pieces
  }
  return {
    id: credentials.identity.id,
    streams,
    dispatcher: dispatcher,
    time,
    ask,
    address: `${LOOPBACK}:${streams.port}`,
  }
}

/** Returns a handler that yields one piece and then waits until it is released. */
function held(): { handler: RequestHandler; begun: () => number; ended: () => number; release: () => void } {
  let [begun, ended] = [0, 0]
  let release = (): void => {}
  const released = new Promise<void>(resolve => (release = resolve))
  return {
    begun: () => begun,
    ended: () => ended,
    release,
    async *handler() {
      begun++
      try {
        yield Uint8Array.of(1)
        await released
      } finally {
        ended++
      }
    },
  }
}

test('a response arrives in zero or more pieces, and the handler sees the requester', async t => {
  const [a, b] = [await open(t, 'a'), await open(t, 'b')]
  const requesters: string[] = []
  b.dispatcher.serve('echo', async function* (payload, from) {
    requesters.push(from.id)
    for (let n = 0; n < 40; n++) yield Buffer.alloc(REPLY_BYTES_MAX, (payload[0] ?? 0) + n)
  })
  b.dispatcher.serve('nothing', async function* () {})
  const pieces = await a.ask(b, 'echo', Uint8Array.of(7))
  t.is(pieces.length, 40)
  t.true(pieces.every((piece, n) => piece.length === REPLY_BYTES_MAX && piece[99] === 7 + n))
  t.deepEqual(requesters, [a.id])
  t.deepEqual(await a.ask(b, 'nothing', Buffer.alloc(REQUEST_BYTES_MAX)), [])
  t.is(b.streams.stats.requestsServed, 2)
  // Membership probes still work.
  t.is((await a.streams.probe(b.address, 10_000)).id, b.id)
})

test('an unknown name is rejected with a code, and a failing handler closes only its own stream', async t => {
  const [a, b] = [await open(t, 'a'), await open(t, 'b')]
  const refused = { code: 'KONOR_GOSSIP_REQUEST_REFUSED', message: /unknown/ }
  await t.throwsAsync(a.ask(b, 'who-is-this'), refused)
  b.dispatcher.serve('bad', async function* () {
    yield Uint8Array.of(1)
    throw new RangeError('no')
  })
  await t.throwsAsync(a.ask(b, 'bad'), { code: 'KONOR_GOSSIP_STREAM' })
  await t.throwsAsync(a.ask(b, 'bad'), { code: 'KONOR_GOSSIP_STREAM' })
  await t.throwsAsync(a.ask(b, 'echo', Buffer.alloc(REQUEST_BYTES_MAX + 1)), { code: 'KONOR_GOSSIP_STREAM' })
  t.is((await a.streams.probe(b.address, 10_000)).id, b.id)
})

test('limits concurrent requests per member and in total', async t => {
  const server = await open(t, 'server')
  const wait = held()
  server.dispatcher.serve('wait', wait.handler)
  const members = await Promise.all(
    Array.from({ length: REQUESTS_IN_MAX / REQUESTS_IN_PER_MEMBER_MAX + 1 }, (_, n) => open(t, `m${n}`)),
  )
  const [first, ...others] = members
  if (first === undefined) return t.fail()
  const mine = Array.from({ length: REQUESTS_IN_PER_MEMBER_MAX }, () => first.ask(server, 'wait'))
  await pollUntil('mine are served', () => wait.begun() === REQUESTS_IN_PER_MEMBER_MAX)
  await t.throwsAsync(first.ask(server, 'wait'), { message: /busy/ })
  const theirs = others.flatMap(one =>
    Array.from({ length: REQUESTS_IN_PER_MEMBER_MAX }, () => one.ask(server, 'wait')),
  )
  const settled = Promise.allSettled(theirs)
  await pollUntil('it is full', () => wait.begun() === REQUESTS_IN_MAX)
  await pollUntil('the rest is refused', () => server.streams.stats.requestsRefused === 3)
  wait.release()
  t.is((await settled).filter(({ status }) => status === 'rejected').length, REQUESTS_IN_PER_MEMBER_MAX)
  await Promise.all(mine)
  t.is(wait.ended(), REQUESTS_IN_MAX)
})

test('rate-limits a member without affecting others, and recovers over time', async t => {
  const [a, b, server] = [await open(t, 'a'), await open(t, 'b'), await open(t, 'server')]
  server.dispatcher.serve('echo', async function* (payload) {
    yield payload
  })
  for (let n = 0; n < MEMBER_REQUESTS_PER_SECOND; n++) t.is((await a.ask(server)).length, 1)
  await t.throwsAsync(a.ask(server), { message: /rate/ })
  t.is((await b.ask(server)).length, 1)
  server.time.nowMs += 1_000
  t.is((await a.ask(server)).length, 1)
})

test('a disconnect ends the response, and outgoing requests are limited', async t => {
  const [a, server] = [await open(t, 'a'), await open(t, 'server')]
  const wait = held()
  server.dispatcher.serve('endless', async function* () {
    for await (const piece of wait.handler(Uint8Array.of(), { id: a.id, epoch: 1, incarnation: 0 }))
      for (;;) yield Buffer.concat([piece, Buffer.alloc(REPLY_BYTES_MAX - 1)])
  })
  for await (const piece of a.streams.request(server.address, {
    name: 'endless',
    payload: Uint8Array.of(),
  })) {
    t.is(piece.length, REPLY_BYTES_MAX)
    break
  }
  await pollUntil('the handler was notified', () => wait.ended() === 1)
  const asking = Array.from({ length: REQUESTS_OUT_MAX + 1 }, () => a.ask({ address: `${LOOPBACK}:1` }))
  const outcomes = await Promise.allSettled(asking)
  t.true(outcomes.every(({ status }) => status === 'rejected'))
  t.is(a.streams.stats.streamsRefused, 1)
})

test('a stream times out if the peer stops reading or never responds', async t => {
  // Advance time only after the handshakes. On a loaded machine, they would otherwise time out first.
  const clock = new VirtualClock()
  const inTime = (what: string, holds: () => boolean) =>
    pollUntil(what, () => {
      clock.advanceBy(1_000)
      return holds()
    })
  const [a, mute, server] = [await open(t, 'a', clock), await open(t, 'mute'), await open(t, 'server', clock)]
  const wait = held()
  mute.dispatcher.serve('wait', wait.handler)
  let isRefused = false
  const asked = a.ask(mute, 'wait').finally(() => (isRefused = true))
  const refusal = t.throwsAsync(asked, { code: 'KONOR_GOSSIP_STREAM', message: /timed out/ })
  await pollUntil('the handler has begun', () => wait.begun() === 1)
  await inTime('the asker gave up', () => isRefused)
  await refusal
  wait.release()
  await pollUntil('the handler was notified', () => wait.ended() === 1)
  let isOver = false
  server.dispatcher.serve('endless', async function* () {
    try {
      for (;;) yield Buffer.alloc(REPLY_BYTES_MAX)
    } finally {
      isOver = true
    }
  })
  const patient = await open(t, 'patient')
  const answer = patient.streams.request(server.address, { name: 'endless', payload: Uint8Array.of() })
  t.is((await answer.next()).done, false)
  await inTime('the server gave up', () => isOver)
  await answer.return()
})

/** Starts a member that completes the handshake and then responds as the test specifies. */
async function startFaultyPeer(
  t: TeardownContext,
  answer: (seal: StreamSeal, stream: FrameStream) => void,
): Promise<string> {
  const sockets = new Set<Socket>()
  const serve = async (socket: Socket): Promise<void> => {
    sockets.add(socket)
    const stream = new FrameStream(socket, { take: () => true, release: () => {} }, nodeClock)
    const peerNonce = await stream.read(STREAM_NONCE_BYTES)
    const nonce = nodeRandom.bytes(STREAM_NONCE_BYTES)
    stream.write(nonce)
    const seal = new StreamSeal(credentialsOf('liar'), 'acceptor', peerNonce, nonce)
    stream.writeFrame(seal.hello())
    seal.openHello(await stream.readFrame(FRAME_BYTES_MAX))
    await stream.readFrame(FRAME_BYTES_MAX)
    answer(seal, stream)
  }
  const server = createServer(socket => void serve(socket).catch(() => {})).listen(0, LOOPBACK)
  await once(server, 'listening')
  t.teardown(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  const address = server.address()
  return `${LOOPBACK}:${address !== null && typeof address === 'object' ? address.port : 0}`
}

test('reordered, duplicate, altered, mistyped or oversized pieces close the stream with a coded error', async t => {
  const a = await open(t, 'a')
  const piece = (index: number) => ({ index, outcome: 'more' as const, bytes: Uint8Array.of(index) })
  const lies: ((seal: StreamSeal, stream: FrameStream) => void)[] = [
    (seal, stream) => stream.writeFrame(seal.reply(piece(1))),
    (seal, stream) => [0, 0].forEach(index => stream.writeFrame(seal.reply(piece(index)))),
    (seal, stream) => stream.writeFrame(seal.reply(piece(0)).fill(1, 30)),
    (seal, stream) => stream.writeFrame(seal.request({ name: 'echo', payload: Uint8Array.of() })),
    (seal, stream) => stream.writeFrame(seal.hello()),
    (_, stream) => stream.write(Buffer.from('ffffffff', 'hex')),
    (seal, stream) => {
      stream.writeFrame(seal.reply(piece(0)))
      stream.end()
    },
  ]
  for (const lie of lies) {
    const address = await startFaultyPeer(t, lie)
    await t.throwsAsync(a.ask({ address }), { code: 'KONOR_GOSSIP_STREAM' })
  }
  t.is(a.streams.stats.streamsFailed, lies.length)
})

test('callers that hang in the handshake or send garbage do not affect others', async t => {
  const [a, server] = [await open(t, 'a'), await open(t, 'server')]
  server.dispatcher.serve('echo', async function* (payload) {
    yield payload
  })
  for (let n = 0; n < 8; n++) {
    const socket = connect(server.streams.port, LOOPBACK).on('error', () => {})
    t.teardown(() => socket.destroy())
    await once(socket, 'connect')
    socket.write(nodeRandom.bytes(n % 2 === 0 ? STREAM_NONCE_BYTES : 3))
  }
  t.deepEqual(
    (await a.ask(server)).map(piece => [...piece]),
    [[1]],
  )
})
