import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import test from 'ava'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import type { TeardownContext } from '../../../../simulations/kit/teardown-context.test.kit.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import type { Message, Update } from '../core/messages.ts'
import { createKeyring } from '../wire/keyring.ts'
import { createMemberIdentity, memberIdOf } from '../wire/member-identity.ts'
import type { PacketSender } from '../wire/packet-body.ts'
import { PacketSealer } from '../wire/packet-sealer.ts'
import { GossipStreams } from './gossip-streams.ts'
import { nodeSockets } from './node-sockets.ts'
import { RequestDispatcher } from './request-dispatcher.ts'
import { STREAMS_OUT_MAX } from './udp-limits.ts'

const GROUP_KEY = new SeededRandom('streams').bytes(32)
const LOOPBACK = '127.0.0.1'

interface End {
  readonly id: string
  readonly streams: GossipStreams
  readonly address: string
  readonly received: { readonly message: Message; readonly speaker: PacketSender }[]
}

async function open(t: TeardownContext, name: string, groupKey = GROUP_KEY): Promise<End> {
  const identity = createMemberIdentity(new SeededRandom(name).bytes(32))
  const keyring = createKeyring([groupKey])
  const received: End['received'] = []
  const self = () => ({ epoch: 1, incarnation: 2 })
  const sealer = new PacketSealer(keyring, nodeRandom)
  const streams = await GossipStreams.listen(
    { host: LOOPBACK, port: 0 },
    {
      credentials: { clusterId: 'c-streams', identity, keyring, sealer, self },
      sockets: nodeSockets,
      clock: nodeClock,
      random: nodeRandom,
      onMessage: (message, speaker) => received.push({ message, speaker }),
      dispatcher: new RequestDispatcher(() => 0),
    },
  )
  t.teardown(() => streams.close())
  return { id: identity.id, streams, address: `${LOOPBACK}:${streams.port}`, received: received }
}

/** Starts a server that is not a member, and returns its port. */
async function listen(t: TeardownContext, answer: (socket: Socket) => void): Promise<number> {
  const server = createServer(answer).listen(0, LOOPBACK)
  await once(server, 'listening')
  t.teardown(() => void server.close())
  const address = server.address()
  return address !== null && typeof address === 'object' ? address.port : 0
}

test('a probe returns the authenticated identity of the peer', async t => {
  const [a, b] = [await open(t, 'a'), await open(t, 'b')]
  t.deepEqual(await a.streams.probe(b.address, 10_000), { id: b.id, epoch: 1, incarnation: 2 })
  t.is(b.received.length, 0)
  t.is(b.streams.stats.streamsIn, 1)
})

test('a one-megabyte message arrives intact with its sender', async t => {
  const [a, b] = [await open(t, 'a'), await open(t, 'b')]
  const record = (index: number): Update => {
    const signature = new Uint8Array(96).fill(index)
    const id = memberIdOf(signature.subarray(0, 32))
    return { state: 'alive', id, epoch: index, incarnation: 0, address: `10.0.0.1:${index}`, signature }
  }
  const message: Message = {
    kind: 'welcome',
    records: Array.from({ length: 8_000 }, (_, index) => record(index)),
  }
  await a.streams.send(b.address, message)
  // The peer has accepted it when `send` resolves.
  t.is(b.received.length, 1)
  t.is(b.received[0]?.speaker.id, a.id)
  t.deepEqual(b.received[0]?.message, message)
})

test('a member without the key can neither connect nor accept connections', async t => {
  const [a, stranger] = [await open(t, 'a'), await open(t, 'x', new SeededRandom('guess').bytes(32))]
  await t.throwsAsync(stranger.streams.probe(a.address, 10_000), { code: 'KONOR_GOSSIP_STREAM' })
  await t.throwsAsync(a.streams.send(stranger.address, { kind: 'welcome', records: [] }), {
    code: 'KONOR_GOSSIP_STREAM',
  })
  t.is(a.received.length + stranger.received.length, 0)
})

test('an absent, silent or garbage-sending peer each causes a coded error', async t => {
  const a = await open(t, 'a')
  const gone = await open(t, 'gone')
  await gone.streams.close()
  await t.throwsAsync(a.streams.probe(gone.address, 10_000), { code: 'KONOR_GOSSIP_STREAM' })
  await t.throwsAsync(a.streams.probe('nowhere', 10_000), { code: 'KONOR_GOSSIP_ADDRESS' })
  const babble = (socket: Socket): void => void socket.on('error', () => {}).write(Buffer.alloc(64, 7))
  for (const answer of [() => {}, babble]) {
    const port = await listen(t, answer)
    await t.throwsAsync(a.streams.probe(`${LOOPBACK}:${port}`, 300), { code: 'KONOR_GOSSIP_STREAM' })
  }
})

test('limits concurrent outgoing streams', async t => {
  const a = await open(t, 'a')
  const port = await listen(t, socket => void socket.on('error', () => {}))
  const probes = Array.from({ length: STREAMS_OUT_MAX + 8 }, () =>
    a.streams.probe(`${LOOPBACK}:${port}`, 500),
  )
  const outcomes = await Promise.allSettled(probes)
  t.true(outcomes.every(({ status }) => status === 'rejected'))
  t.is(a.streams.stats.streamsRefused, 8)
})

test('a peer that disconnects midway or sends random bytes leaks nothing', async t => {
  const [a, b] = [await open(t, 'a'), await open(t, 'b')]
  const random = new SeededRandom('noise')
  for (let n = 0; n < 40; n++) {
    const socket = connect(b.streams.port, LOOPBACK).on('error', () => {})
    await once(socket, 'connect')
    socket.write(random.bytes(random.integer(600)))
    socket.end()
  }
  await pollUntil('all of them failed', () => b.streams.stats.streamsFailed === 40)
  t.is((await a.streams.probe(b.address, 10_000)).id, b.id)
})
