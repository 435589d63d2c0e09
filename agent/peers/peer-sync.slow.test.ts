import test from 'ava'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import {
  PEER_POLL_DELAY_MS,
  PEER_POLL_INTERVAL_MS,
  encodeProof,
  openRequest,
  PEER_CHUNK_BYTES,
  type SealedRequest,
  sealChunk,
} from './peer-messages.ts'
import { PeerWorld, type Signed, forged, keyOf, nothing, signed } from './peers.test.kit.ts'

const one = signed(1, { limit: 1 })
const two = signed(2, { limit: 2, big: 'x'.repeat(3 * PEER_CHUNK_BYTES) })
const GROUPS = [{ group: 'web', key: keyOf('web') }]

interface Lie {
  /** The signed revision that it offers. */
  readonly proof?: Signed['proof']
  /** The chunks that it returns for a bundle. */
  readonly bundle?: (question: SealedRequest) => Iterable<Uint8Array>
}

/** Adds a group member that sends arbitrary responses. */
const liar = (world: PeerWorld, name: string, { proof, bundle }: Lie): void =>
  world.addFakePeer(name, async function* (payload) {
    const question = openRequest(payload, GROUPS)
    if (question === undefined) return
    if (question.question.ask === 'bundle') yield* bundle?.(question) ?? []
    else if (proof !== undefined) yield sealChunk(question, 0, encodeProof(proof), world.random)
  })

/** Returns the correct chunks of a bundle. */
const piecesOf = (world: PeerWorld, bytes: Uint8Array) =>
  function* (question: SealedRequest): Generator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += PEER_CHUNK_BYTES)
      yield sealChunk(
        question,
        at / PEER_CHUNK_BYTES,
        bytes.subarray(at, at + PEER_CHUNK_BYTES),
        world.random,
      )
  }

test('a node that lost central polls peers after a delay, adopts a newer signed revision and shares it', async t => {
  const world = new PeerWorld(t)
  const [a, b] = [await world.node('a'), await world.node('b')]
  await a.receiveCommitted(one)
  await b.receiveCommitted(one)
  await a.receiveCommitted(two)
  b.disconnect()
  world.clock.advanceBy(PEER_POLL_DELAY_MS - 1)
  t.is(world.asked.length, 0, 'a brief link loss causes no peer requests')
  await world.until('b serves 2', () => b.revision() === 2)
  t.true(b.groups.state('web')?.stale)
  t.like(b.peers.stats, { taken: 1, fetched: 1, refused: {} })
  await pollUntil('it is applied', () => b.record?.active?.outcome === 'applied')
  t.deepEqual(b.groups.proofOf('web'), two.proof)
  // A third node with no state gets it from the second.
  a.peers.stop()
  world.addFakePeer('a', nothing)
  const c = await world.node('c')
  c.disconnect()
  await world.until('c serves 2', () => c.revision() === 2)
  t.is(b.peers.stats.bundlesServed, 1)
})

test('peers are not polled while central is reachable, and polling stops when the link is up again', async t => {
  const world = new PeerWorld(t)
  const [a, b] = [await world.node('a'), await world.node('b')]
  await a.receiveCommitted(two)
  await b.receiveCommitted(one)
  world.clock.advanceBy(10 * PEER_POLL_INTERVAL_MS)
  b.disconnect()
  await b.connect()
  world.clock.advanceBy(10 * PEER_POLL_INTERVAL_MS)
  t.deepEqual(world.asked, [])
  t.is(b.revision(), 1)
})

test('a revision that central did not sign for this group, or that is outdated, changes nothing', async t => {
  const world = new PeerWorld(t)
  const node = await world.node('node', ['web', 'db'])
  await node.receiveCommitted(two)
  const later = signed(2, { limit: 2, big: 'x'.repeat(3 * PEER_CHUNK_BYTES) }, { epoch: 5 })
  await node.receiveCommitted(later)
  const { proof } = signed(3, { limit: 3 }, { epoch: 5 })
  const altered = Uint8Array.from(proof.signature)
  altered[9] = (altered[9] ?? 0) ^ 1
  const lies: Record<string, Signed['proof']> = {
    'of another cluster': signed(3, {}, { cluster: 'c2', epoch: 5 }).proof,
    'of another group': signed(3, {}, { group: 'db', epoch: 5 }).proof,
    'by another key': { ...forged(3, {}).proof, epoch: 5 },
    'with another revision': { ...proof, revision: 4 },
    'with another timeline': { ...proof, timeline: 2 },
    'with another digest': { ...proof, digest: one.proof.digest },
    'with an altered signature': { ...proof, signature: altered },
    'with no signature': { ...proof, signature: new Uint8Array() },
    'below the fence': signed(3, {}, { epoch: 4 }).proof,
    'of an earlier timeline': signed(3, {}, { timeline: 0, epoch: 9 }).proof,
    'replayed and older': signed(1, { limit: 1 }, { epoch: 5 }).proof,
  }
  for (const [name, lie] of Object.entries(lies)) liar(world, name, { proof: lie })
  node.disconnect()
  const counted = () => Object.values(node.peers.stats.refused).reduce((sum, count) => sum + count, 0)
  await world.until('each peer was contacted', () => new Set(world.asked).size === Object.keys(lies).length)
  await world.until('and refused', () => counted() > 30)
  t.is(node.revision(), 2)
  t.is(node.groups.state('db'), undefined)
  t.is(node.record?.activation, 1)
  t.deepEqual(node.groups.proofOf('web'), later.proof)
  t.is(node.peers.stats.taken, 0)
  t.deepEqual(Object.keys(node.peers.stats.refused).toSorted(), [
    'KONOR_AGENT_BAD_PROOF',
    'KONOR_AGENT_FENCED',
  ])
  const { timeline, epoch } = node.store.state
  t.deepEqual([timeline, epoch], [1, 5])
})

test('a peer that sends wrong bytes costs one attempt, and the next peer supplies the bundle', async t => {
  const world = new PeerWorld(t)
  const node = await world.node('node')
  await node.receiveCommitted(one)
  const { proof, bytes } = two
  const flipped = Uint8Array.from(bytes)
  flipped[70_000] = (flipped[70_000] ?? 0) ^ 1
  const otherSeal = { sealKey: new Uint8Array(32).fill(7) }
  const lies: Lie[] = [
    { bundle: piecesOf(world, flipped) },
    { bundle: piecesOf(world, bytes.subarray(0, PEER_CHUNK_BYTES)) },
    { bundle: piecesOf(world, Buffer.concat([bytes, bytes, bytes])) },
    { bundle: question => [...piecesOf(world, bytes)(question)].toReversed() },
    { bundle: question => piecesOf(world, bytes)({ ...question, ...otherSeal }) },
    { bundle: question => [...piecesOf(world, bytes)(question)].map(piece => piece.subarray(1)) },
    { bundle: () => [new Uint8Array()] },
  ]
  for (const [index, lie] of lies.entries()) liar(world, `liar ${index}`, { ...lie, proof })
  node.disconnect()
  const counted = () => node.peers.stats.refused['KONOR_AGENT_BAD_PEER'] ?? 0
  await world.until('all were tried', () => counted() >= 2 * lies.length)
  t.is(node.revision(), 1)
  liar(world, 'honest', { proof, bundle: piecesOf(world, bytes) })
  await world.until('one is honest', () => node.revision() === 2)
  t.deepEqual(node.record?.refused, [], 'a failed peer fetch does not count against the revision')
})

test("an impossible size, multiple signed revisions or noise count as the peer's fault", async t => {
  const world = new PeerWorld(t)
  const node = await world.node('node')
  await node.receiveCommitted(one)
  const huge = signed(3, {}, { sizeBytes: 2 ** 40 }).proof
  liar(world, 'huge', { proof: huge })
  world.addFakePeer('noise', async function* () {
    yield world.random.bytes(200)
  })
  world.addFakePeer('twice', async function* (payload) {
    const question = openRequest(payload, GROUPS)
    for (const index of [0, 0])
      if (question) yield sealChunk(question, index, encodeProof(two.proof), world.random)
  })
  world.addFakePeer('hangs', async function* () {
    await new Promise<void>(resolve => world.clock.startTimer(10_000, resolve))
    yield* nothing()
    throw new RangeError('a defect of the network, not a coded error')
  })
  node.disconnect()
  await world.until('all peers are contacted', () => {
    const { refused } = node.peers.stats
    return (refused['KONOR_AGENT_BAD_PEER'] ?? 0) > 6 && (refused['other'] ?? 0) > 2
  })
  t.is(node.revision(), 1)
  t.is(node.peers.stats.taken, 0)
})

test("an invalid signature on central's desired state is dropped, but the desired state applies", async t => {
  const world = new PeerWorld(t)
  const node = await world.node('node')
  const { generation, bytes } = one
  node.fromCentral.set(generation.digest, bytes)
  await node.connect()
  const desire = { group: 'web', timeline: 1, epoch: 1, retry: 0, removed: false, candidate: null }
  const { signature } = forged(1, { limit: 1 }).proof
  await node.groups.desired({ ...desire, committed: generation }, undefined, signature)
  await pollUntil('it is applied', () => node.record?.active?.outcome === 'applied')
  t.is(node.groups.proofOf('web'), undefined)
  t.is(node.record?.proof, null)
})

test('a candidate is never shared with peers, either as a signed revision or by digest', async t => {
  const world = new PeerWorld(t)
  const [a, b] = [await world.node('a'), await world.node('b')]
  await a.receiveCommitted(one)
  await b.receiveCommitted(one)
  const { generation, bytes } = two
  a.fromCentral.set(generation.digest, bytes)
  const timeouts = { prepareTimeoutMs: 1_000, applyTimeoutMs: 1_000 }
  const candidate = { ...generation, ...timeouts, activate: true }
  const desire = { group: 'web', timeline: 1, epoch: 1, retry: 0, removed: false }
  await a.groups.desired({ ...desire, committed: one.generation, candidate })
  await pollUntil('a runs the candidate', () => a.revision() === 2)
  await b.groups.desired({ ...desire, committed: one.generation, candidate })
  b.disconnect()
  await world.until('b has been requesting it for a long time', () => world.asked.length > 20)
  t.is(b.revision(), 1)
  t.is(a.peers.stats.bundlesServed, 0)
  // The bundle is shared as soon as central has signed it.
  await a.groups.desired(
    { ...desire, committed: generation, candidate: null },
    undefined,
    two.proof.signature,
  )
  await world.until('b runs what is committed', () => b.revision() === 2)
})

test('a node that lacks the committed bundle fetches it from a peer or from central', async t => {
  const world = new PeerWorld(t)
  const [a, b] = [await world.node('a'), await world.node('b')]
  await a.receiveCommitted(two)
  await b.receiveCommitted(one)
  const desire = { group: 'web', timeline: 1, epoch: 1, retry: 0, removed: false, candidate: null }
  await b.groups.desired({ ...desire, committed: two.generation }, undefined, two.proof.signature)
  b.disconnect()
  await world.until('b has the bytes', () => b.revision() === 2)
  t.like(b.peers.stats, { taken: 0, fetched: 1 })
  const three = signed(3, { limit: 3 })
  await b.connect()
  const received = b.groups.desired({ ...desire, committed: three.generation })
  b.disconnect()
  await received
  await world.until('no peer has it', () => world.asked.length > 30)
  t.is(b.revision(), 2)
  b.fromCentral.set(three.generation.digest, three.bytes)
  await b.connect()
  await pollUntil('central has', () => b.revision() === 3)
})

test('a non-member gets no response and learns nothing from a request', async t => {
  const world = new PeerWorld(t)
  const [a, b] = [await world.node('a', ['db']), await world.node('b')]
  await b.receiveCommitted(two)
  const received: Uint8Array[] = []
  world.addFakePeer('ear', async function* (payload) {
    received.push(payload)
    yield* nothing()
  })
  a.disconnect()
  b.disconnect()
  await world.until('all have asked', () => received.length >= 4)
  t.is(a.peers.stats.answered + b.peers.stats.answered, 0)
  t.is(a.peers.stats.proofsServed + b.peers.stats.proofsServed, 0)
  t.deepEqual(a.peers.stats.refused, {})
  for (const payload of received) {
    const text = Buffer.from(payload)
    t.false(text.includes('web') || text.includes('db') || text.includes(two.generation.digest))
    t.is(openRequest(payload, [{ group: 'web', key: keyOf('guess') }]), undefined)
  }
  t.is(new Set(received.map(payload => Buffer.from(payload).toString('hex'))).size, received.length)
})
