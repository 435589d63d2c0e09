import test from 'ava'
import * as fc from 'fast-check'
import {
  CLUSTER,
  deliver,
  GROUP_KEY,
  NACK,
  openedWithGroupKey,
  OTHER_KEY,
  PING,
  sealedByInsider,
  testMember,
  exchange,
} from './channel-world.test.kit.ts'
import { DATAGRAM_BYTES_MAX } from '../core/messages.ts'
import { createKeyring } from './keyring.ts'
import { encodeBody } from './packet-body.ts'
import { PacketSealer } from './packet-sealer.ts'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import { AMPLIFICATION_MAX, SOURCE_BURST_PACKETS } from './wire-limits.ts'

/** The everyday suite runs a tenth of the inputs, and the full suite all of them. */
const SCALE = process.env['KONOR_TEST'] === 'full' ? 10 : 1

test('two unknown members complete a handshake, and the request that started it arrives', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  const flown = exchange(a, b, PING)
  t.deepEqual(b.received, [PING])
  // A challenge, echo and challenge, echo, and the ping.
  t.is(flown.length, 4)
  t.is(a.channel.stats.sessionsKnown, 1)
  t.is(b.channel.stats.sessionsKnown, 1)
  t.is(exchange(b, a, PING).length, 1)
  t.deepEqual(a.received, [PING])
  const receipt = a.receipts.at(-1)
  t.is(receipt?.verdict === 'message' ? receipt.sender.id : '', b.identity.id)
  t.is(receipt?.verdict === 'message' ? receipt.sender.address : '', 'b:7602')
})

test('sends only a handshake to an unknown address, whatever the message', t => {
  const a = testMember('a')
  const datagram = a.channel.seal(NACK, 'b:7602', 0)
  t.is(openedWithGroupKey(datagram)?.message.kind, 'handshake')
})

test('no message from an unverified session reaches the core', t => {
  const b = testMember('b')
  for (const message of [PING, NACK]) {
    const receipt = b.channel.receive(sealedByInsider(testMember('a'), message), 'a:7602', 0)
    t.is(receipt.verdict === 'refused' ? receipt.reason : '', 'unproven')
    t.is(receipt.replies.length, 1)
  }
  t.is(b.channel.stats.sessionsKnown, 0)
})

test('rejects every replayed datagram, from any address', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  const flown = [...exchange(a, b, PING), ...exchange(a, b, NACK), ...exchange(b, a, PING)]
  const received = [a.received.length, b.received.length]
  for (const flight of flown)
    for (const from of [flight.from, 'elsewhere:1']) {
      const receipt = flight.to.channel.receive(flight.datagram, from, 1)
      t.is(receipt.verdict === 'refused' ? receipt.reason : receipt.verdict, 'replayed')
    }
  t.deepEqual([a.received.length, b.received.length], received)
})

test('a recorded session has no effect on a restarted process', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  const recording = [...exchange(a, b, PING), ...exchange(a, b, NACK)].filter(({ to }) => to === b)
  const again = testMember('b', { seed: 'second start' })
  for (const flight of recording) deliver({ ...flight, to: again }, 5)
  t.deepEqual(again.received, [])
  t.is(again.channel.stats.sessionsKnown, 0)
})

test('a replayed echo does not revive an evicted session', t => {
  const [a, b] = [testMember('a'), testMember('b', { sessionsMax: 1 })]
  const recording = exchange(a, b, PING).filter(({ to }) => to === b)
  exchange(testMember('c'), b, PING)
  t.is(b.channel.stats.sessionsKnown, 1)
  const received = b.received.length
  for (const flight of recording) deliver(flight, 1)
  t.is(b.received.length, received)
  t.is(b.channel.stats.sessionsAdmitted, 2)
  // The live session itself is admitted again.
  exchange(a, b, { ...PING, seq: 8 }, 2)
  t.is(b.received.length, received + 1)
})

test('rejects any flipped bit and any truncated packet', async t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const datagram = a.channel.seal(NACK, b.address, 0)
  await fc.assert(
    fc.property(fc.nat(datagram.length * 8 - 1), bit => {
      const changed = Uint8Array.from(datagram)
      changed[bit >> 3] = (changed[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      return b.channel.receive(changed, a.address, 0).verdict === 'refused'
    }),
    { numRuns: 100 * SCALE },
  )
  for (let length = 0; length < datagram.length; length++)
    t.is(b.channel.receive(datagram.subarray(0, length), a.address, 0).verdict, 'refused')
  t.is(b.channel.receive(datagram, a.address, 0).verdict, 'message')
})

test('rejects another cluster with the same key, and another key', t => {
  const b = testMember('b')
  const foreign = testMember('x', { clusterId: 'c-other' })
  const keyless = testMember('y', { groupKey: OTHER_KEY })
  t.like(b.channel.receive(foreign.channel.seal(PING, b.address, 0), 'x:1', 0), { reason: 'unsealed' })
  t.like(b.channel.receive(keyless.channel.seal(PING, b.address, 0), 'y:1', 0), { reason: 'unknown-key' })
  t.is(b.channel.stats.packetsSealed, 0)
})

test('a session at a new address must first prove that it is reachable there', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const moved = { ...a, address: 'a:9000' }
  const before = b.received.length
  const receipt = b.channel.receive(a.channel.seal(NACK, b.address, 0), 'thief:1', 0)
  t.like(receipt, { reason: 'unproven' })
  exchange(moved, b, { ...PING, seq: 9 })
  t.is(b.received.length, before + 1)
  t.is([...b.channel.peers()][0]?.address, 'a:9000')
  t.is(b.channel.stats.sessionsKnown, 1)
})

test('a holder of the group key cannot impersonate another member', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const mallory = testMember('m')
  exchange(mallory, b, PING)
  const received = b.received.length
  // Mallory's session claims the ID of `a`. The challenge requires a proof that only the key of `a` can create.
  const context = Buffer.from(CLUSTER)
  const sealer = new PacketSealer(createKeyring([GROUP_KEY]), new SeededRandom('mallory'))
  const speaker = { id: a.identity.id, epoch: 1, incarnation: 0 }
  const lie = (message: Parameters<typeof encodeBody>[1]) =>
    sealer.seal(encodeBody(speaker, message), context)
  const asked = b.channel.receive(lie(NACK), 'm:2', 0)
  t.is(asked.replies.length, 1)
  const stolen = mallory.channel.receive(asked.replies[0] ?? new Uint8Array(), b.address, 0)
  t.is(stolen.verdict, 'handshake')
  const proof = mallory.identity.prove(Buffer.from('anything'))
  const key = sealer.publicKey
  const echo = b.channel.receive(lie({ kind: 'handshake', key, echo: new Uint8Array(16), proof }), 'm:2', 0)
  t.like(echo, { reason: 'disproven' })
  t.is(b.received.length, received)
})

test('replies to an unverified sender are at most three times the size of its packet', async t => {
  const b = testMember('b')
  const context = Buffer.from(CLUSTER)
  const big = 2 ** 53 - 1
  const keyring = createKeyring([GROUP_KEY])
  await t.notThrowsAsync(
    fc.assert(
      fc.property(
        fc.constantFrom(
          PING,
          NACK,
          { kind: 'handshake' as const, key: new Uint8Array(32), challenge: new Uint8Array(16) },
          { kind: 'handshake' as const, key: new Uint8Array(32) },
          { kind: 'error' as const, code: 'version' },
        ),
        fc.constantFrom(0, big),
        fc.nat(1_000_000),
        (message, epoch, seed) => {
          const sealer = new PacketSealer(keyring, new SeededRandom(seed))
          const speaker = { id: '00'.repeat(16), epoch, incarnation: epoch }
          const datagram = sealer.seal(encodeBody(speaker, message), context)
          const { replies } = b.channel.receive(datagram, `${seed}:1`, 0)
          const totalBytes = replies.reduce((sum, reply) => sum + reply.length, 0)
          return totalBytes <= AMPLIFICATION_MAX * datagram.length
        },
      ),
    ),
  )
})

test('rate-limits unknown sessions per host without delaying known ones', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const keyring = createKeyring([GROUP_KEY])
  let answered = 0
  for (let n = 0; n < 1_000; n++) {
    const sealer = new PacketSealer(keyring, new SeededRandom(n))
    const body = encodeBody({ id: '00'.repeat(16), epoch: 1, incarnation: 0 }, NACK)
    answered += b.channel.receive(sealer.seal(body, Buffer.from(CLUSTER)), `a:${n}`, 0).replies.length
  }
  t.true(answered > 0 && answered <= SOURCE_BURST_PACKETS)
  t.is(b.channel.stats.refused.limited, 1_000 - answered)
  t.is(b.channel.stats.sessionsKnown, 1)
  t.is(exchange(a, b, NACK).length, 1)
  t.deepEqual(b.received, [PING, NACK])
})

test('responds to another version with a version error that is no larger than the packet', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  const datagram = Uint8Array.from(a.channel.seal({ ...PING, heartbeat: new Uint8Array(90) }, b.address, 0))
  datagram[2] = 9
  const receipt = b.channel.receive(datagram, a.address, 0)
  t.like(receipt, { reason: 'version' })
  t.is(receipt.replies.length, 1)
  t.true((receipt.replies[0]?.length ?? 0) <= datagram.length)
  const received = a.channel.receive(receipt.replies[0] ?? new Uint8Array(), b.address, 0)
  // An authentic error from an unknown session is counted but never answered.
  t.is(received.replies.length, 0)
})

test('seal throws for a message that does not fit in a datagram', t => {
  const a = testMember('a')
  const update = { state: 'alive', id: 'ab'.repeat(16), epoch: 1, incarnation: 0 } as const
  const gossip = (count: number) => ({
    kind: 'gossip' as const,
    updates: Array.from({ length: count }, () => update),
  })
  t.throws(() => a.channel.seal(gossip(60), 'b:1', 0), { code: 'KONOR_GOSSIP_OVERSIZED' })
  t.true(a.channel.seal(gossip(40), 'b:1', 0).length <= DATAGRAM_BYTES_MAX)
})

test('random and mutated datagrams never throw and are never accepted', async t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const datagram = a.channel.seal(PING, b.address, 0)
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.uint8Array({ maxLength: 1_300 }),
        fc
          .array(fc.tuple(fc.nat(datagram.length - 1), fc.nat(255)), { minLength: 1, maxLength: 8 })
          .map(changes => {
            const changed = Uint8Array.from(datagram)
            for (const [at, byte] of changes) changed[at] = (changed[at] ?? 0) ^ byte
            return changed
          })
          .filter(changed => Buffer.compare(changed, datagram) !== 0),
      ),
      fc.nat(100_000),
      (bytes, nowMs) => b.channel.receive(bytes, a.address, nowMs).verdict === 'refused',
    ),
    { numRuns: 200 * SCALE },
  )
  t.is(b.received.length, 1)
  t.is(b.channel.stats.sessionsKnown, 1)
})

test('repeated restarts and handshakes leave one session per peer', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  for (let n = 0; n < 20; n++) {
    const restarted = testMember('b', { seed: `start ${n}` })
    exchange(a, restarted, { ...PING, seq: n }, n)
    t.deepEqual(restarted.received, [{ ...PING, seq: n }])
    exchange(restarted, a, { ...PING, seq: 100 + n }, n)
    t.like(a.received.at(-1), { seq: 100 + n })
  }
  t.is(a.channel.stats.sessionsKnown, 1)
  t.is(b.received.length, 0)
})
