import test from 'ava'
import * as fc from 'fast-check'
import { SeededRandom } from '../../../lib/ports/seeded-random.ts'
import type { Message } from '../core/messages.ts'
import {
  deliver,
  type InFlightDatagram,
  NACK,
  openedWithGroupKey,
  OTHER_KEY,
  PING,
  sealedByInsider,
  type TestMember,
  testMember,
  exchange,
} from './channel-world.test.kit.ts'
import { keyIdOf } from './packet-cipher.ts'
import { createSessionKey } from './session-keys.ts'
import { AMPLIFICATION_MAX, COUNTER_MAX } from './wire-limits.ts'

const ACK: Message = {
  kind: 'ack',
  seq: 7,
  viewHash: 1,
  loopLagMs: 0,
  updates: [],
  heartbeat: Uint8Array.of(1),
}
const GOSSIP: Message = {
  kind: 'gossip',
  updates: [{ state: 'dead', id: 'ab'.repeat(16), epoch: 1, incarnation: 0, accusers: [] }],
}

test("an insider at another member's address cannot send messages in its name", t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const before = [...b.channel.peers()].map(peer => ({ ...peer }))
  for (const message of [
    ACK,
    GOSSIP,
    PING,
    NACK,
    { kind: 'join', record: { state: 'alive', id: a.identity.id, epoch: 2, incarnation: 0 } } as const,
  ]) {
    const datagram = sealedByInsider(a, message, 2 ** 40)
    const receipt = b.channel.receive(datagram, a.address, 5)
    t.like(receipt, { verdict: 'refused', reason: 'unproven' })
    const repliedBytes = receipt.replies.reduce((sum, { length }) => sum + length, 0)
    t.true(repliedBytes <= AMPLIFICATION_MAX * datagram.length)
    // Setting the pair key flag does not help either.
    const marked = Uint8Array.from(datagram)
    marked[3] = 2
    t.like(b.channel.receive(marked, a.address, 5), { verdict: 'refused', reason: 'unsealed' })
  }
  t.deepEqual(b.received, [PING])
  t.deepEqual([...b.channel.peers()], before)
  // The forged counters did not lock out the victim's session.
  t.is(exchange(a, b, NACK, 6).length, 1)
  t.deepEqual(b.received, [PING, NACK])
})

test('an insider that relays handshakes cannot choose keys or counters', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  const knock = a.channel.seal(PING, b.address, 0)
  const [answer = new Uint8Array()] = b.channel.receive(knock, a.address, 0).replies
  const [echo = new Uint8Array()] = a.channel.receive(answer, b.address, 0).replies
  const handshake = openedWithGroupKey(echo)?.message
  if (handshake?.kind !== 'handshake') return t.fail('an echo')
  const mallory = testMember('m')
  const thiefs = createSessionKey(new SeededRandom('thief').bytes(32)).publicKey
  for (const forged of [
    sealedByInsider(a, handshake, COUNTER_MAX),
    sealedByInsider(a, { ...handshake, key: thiefs }, 2),
  ])
    t.like(b.channel.receive(forged, a.address, 0), { reason: 'disproven' })
  // The proof that `a` signed for `b` is useless for any other member.
  t.is(mallory.channel.receive(echo, a.address, 0).verdict, 'refused')
  t.is(b.channel.stats.sessionsKnown, 0)
  t.is(b.channel.receive(echo, a.address, 0).verdict, 'handshake')
  t.is(b.channel.stats.sessionsKnown, 1)
})

test('an insider that obtains a signed echo for its own address cannot move the session there', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  // It gets a cookie for its address from `b` by posing as `a`, and then the signature of `a` by posing as `b`.
  const asked = b.channel.receive(sealedByInsider(a, PING), 'm:1', 0).replies[0] ?? new Uint8Array()
  const cookie = openedWithGroupKey(asked)?.message
  if (cookie?.kind !== 'handshake') return t.fail('a challenge')
  const signed = a.channel.receive(sealedByInsider(b, cookie), 'm:1', 0).replies[0] ?? new Uint8Array()
  const handshake = openedWithGroupKey(signed)?.message
  t.true(handshake?.kind === 'handshake' && handshake.proof !== undefined)
  t.is(b.channel.receive(signed, 'm:1', 0).verdict, 'handshake')
  t.is(b.channel.addressOf(a.identity.id), a.address)
  t.is(exchange(a, b, NACK, 1).length, 1)
  t.is(exchange(b, a, NACK, 1).length, 1)
  t.deepEqual(b.received, [PING, NACK])
})

test('the handshakes of two members that both changed address terminate', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const [aThere, bThere] = [
    { ...a, address: 'a:2' },
    { ...b, address: 'b:2' },
  ]
  t.true(exchange(aThere, bThere, { ...PING, seq: 8 }, 1_000).length <= 12)
  t.deepEqual(b.received.at(-1), { ...PING, seq: 8 })
  t.is(exchange(bThere, aThere, NACK, 2_000).length, 1)
  t.deepEqual(a.received, [NACK])
})

test('only handshakes use the group key, and no third member can decrypt later packets', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  const flown = [...exchange(a, b, PING), ...exchange(b, a, ACK), ...exchange(a, b, GOSSIP)]
  const kinds = flown.map(({ datagram }) => openedWithGroupKey(datagram)?.message.kind)
  t.deepEqual(kinds, ['handshake', 'handshake', 'handshake', ...Array<undefined>(3).fill(undefined)])
  // Not even with the group key and its own session with each.
  const mallory = testMember('m')
  exchange(mallory, b, PING)
  exchange(mallory, a, PING)
  for (const { datagram, from } of flown.slice(3))
    t.is(mallory.channel.receive(datagram, from, 0).verdict, 'refused')
})

/** Both sides send at the same instant, and some datagrams are lost. */
function converse(a: TestMember, b: TestMember, lost: () => boolean, nowMs: number): number {
  const queue: InFlightDatagram[] = [
    { from: a.address, to: b, datagram: a.channel.seal(PING, b.address, nowMs) },
    { from: b.address, to: a, datagram: b.channel.seal(PING, a.address, nowMs) },
  ]
  let flown = 0
  for (let flight = queue.shift(); flight !== undefined; flight = queue.shift()) {
    flown++
    if (flown > 60) throw new Error('The peers exchange packets forever.')
    if (lost()) continue
    const [from, to] = flight.to === b ? [b, a] : [a, b]
    for (const datagram of deliver(flight, nowMs)) queue.push({ from: from.address, to, datagram })
  }
  return flown
}

test('simultaneous handshakes deliver both messages and establish the session', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  t.true(converse(a, b, () => false, 0) <= 12)
  t.true(a.received.length > 0 && b.received.length > 0)
  t.is(
    converse(a, b, () => false, 1_000),
    2,
  )
})

test('handshakes succeed with 30 % packet loss, across restarts', async t => {
  await t.notThrowsAsync(
    fc.assert(
      fc.property(fc.nat(1_000_000), seed => {
        const random = new SeededRandom(seed)
        const lost = () => random.fraction() < 0.3
        const a = testMember('a', { seed: String(seed) })
        for (const start of [1, 2, 3]) {
          const b = testMember('b', { seed: `${seed} ${start}` })
          const received = a.received.length
          for (
            let second = 0;
            second < 40 && (a.received.length === received || b.received.length === 0);
            second++
          )
            converse(a, b, lost, start * 100_000 + second * 1_000)
          // One round without loss, so that a side that lacks the session learns of it.
          converse(a, b, () => false, start * 100_000 + 50_000)
          if (converse(a, b, () => false, start * 100_000 + 51_000) !== 2) return false
          if (a.received.length === received || b.received.length === 0) return false
        }
        return a.channel.stats.sessionsKnown === 1
      }),
      { numRuns: 60 },
    ),
  )
})

test('a member repeats the handshake with a restarted peer and loses no request', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  const again = testMember('b', { seed: 'second start' })
  t.is(exchange(a, again, { ...PING, seq: 8 }, 10).length, 5)
  t.deepEqual(again.received, [{ ...PING, seq: 8 }])
  t.is(exchange(again, a, PING, 11).length, 1)
  t.is(a.channel.stats.sessionsKnown, 1)
})

test('recognizes a member that responds from an address other than the one contacted', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  const asked = { ...b, address: 'b-other-door:7602' }
  const send = (message: Message, nowMs: number) => {
    const queue = [{ from: a.address, to: b, datagram: a.channel.seal(message, asked.address, nowMs) }]
    for (let flight = queue.shift(); flight !== undefined; flight = queue.shift()) {
      const [from, to] = flight.to === b ? [b, a] : [a, b]
      for (const datagram of deliver(flight, nowMs)) queue.push({ from: from.address, to, datagram })
    }
  }
  send(PING, 0)
  send({ ...PING, seq: 8 }, 1_000)
  t.deepEqual(b.received, [{ ...PING, seq: 8 }])
  // First contact at its source address, then a request to its other address.
  const c = testMember('c')
  exchange(c, b, PING, 2_000)
  const knock = c.channel.seal(PING, asked.address, 3_000)
  for (const datagram of deliver({ from: c.address, to: b, datagram: knock }, 3_000))
    deliver({ from: b.address, to: c, datagram }, 3_000)
  deliver({ from: c.address, to: b, datagram: c.channel.seal(NACK, asked.address, 4_000) }, 4_000)
  t.deepEqual(b.received.at(-1), NACK)
})

test('a member that was rotated out also loses its pair keys', t => {
  const [a, b] = [testMember('a'), testMember('b')]
  exchange(a, b, PING)
  a.keyring.install(OTHER_KEY)
  a.keyring.use(keyIdOf(OTHER_KEY))
  const receipt = b.channel.receive(a.channel.seal(PING, b.address, 1), a.address, 1)
  t.like(receipt, { reason: 'unknown-key', replies: [] })
  b.keyring.install(OTHER_KEY)
  t.is(exchange(a, b, NACK, 2).length, 1)
  t.deepEqual(b.received, [PING, NACK])
})

test('key agreement rejects a low-order or malformed public key', t => {
  const key = createSessionKey(new SeededRandom('x').bytes(32))
  t.is(key.agree(new Uint8Array(32)), undefined)
  t.is(key.agree(new Uint8Array(31)), undefined)
  const other = createSessionKey(new SeededRandom('y').bytes(32))
  t.deepEqual(key.agree(other.publicKey), other.agree(key.publicKey))
})
