import test from 'ava'
import { DIGEST_BUCKETS } from './messages.ts'
import { addressOf, from, gossip, deliver, ID, memberAmong, PROOF, updateOf } from './member.test.kit.ts'

test('an accuser of an earlier incarnation does not count for the death of a later one', t => {
  const member = memberAmong([ID.b, ID.c, ID.d, ID.e])
  deliver(member, from(ID.e), gossip(updateOf('suspect', ID.d, { accusers: [ID.e] })))
  deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { incarnation: 1, accusers: [ID.b, ID.c] })))
  t.like(member.get(ID.d), { status: 'dead', incarnation: 1, accusers: [ID.b, ID.c] })
})

test('an incarnation learned only from a packet gives a different view until the signed record arrives', t => {
  const [unsigned, notified] = [memberAmong([ID.b, ID.d], true), memberAmong([ID.b, ID.d], true)]
  const record = updateOf('alive', ID.d, {
    incarnation: 1,
    address: 'dd:1',
    metaHash: 'new',
    signature: PROOF,
  })
  deliver(unsigned, from(ID.d, 1), gossip())
  deliver(notified, from(ID.b), gossip(record))
  t.like(unsigned.get(ID.d), { incarnation: 1, address: addressOf(ID.d) })
  t.not(unsigned.viewHash, notified.viewHash)
  // The unsigned record is not forwarded either, because its subject would treat it as forged.
  const buckets = Array.from<number>({ length: DIGEST_BUCKETS }).fill(0)
  const { outputs } = deliver(unsigned, from(ID.b), { kind: 'digest', viewHash: 0, buckets })
  const [sync] = outputs.map(output => (output.kind === 'stream' ? output.message : undefined))
  t.false(sync?.kind === 'sync' && sync.records.some(({ id }) => id === ID.d))
  deliver(unsigned, from(ID.b), { kind: 'sync', buckets: [], records: [record], wantsAnswer: false })
  t.like(unsigned.get(ID.d), { incarnation: 1, address: 'dd:1', metaHash: 'new' })
  t.is(unsigned.viewHash, notified.viewHash)
})

test('a joining member that was declared dead is notified, so that it can refute', t => {
  const member = memberAmong([ID.b, ID.c, ID.d], true)
  deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { accusers: [ID.b, ID.c] })))
  const record = updateOf('alive', ID.d, { address: addressOf(ID.d), signature: PROOF })
  const { outputs } = deliver(member, from(ID.d), { kind: 'join', record })
  const notified = gossip(updateOf('dead', ID.d, { accusers: [ID.b, ID.c] }))
  t.deepEqual(outputs, [{ kind: 'datagram', to: addressOf(ID.d), message: notified }])
})

test('an isolated member keeps pinging the members that it lost', t => {
  const member = memberAmong([ID.b])
  deliver(member, from(ID.b), gossip(updateOf('dead', ID.b, { accusers: [ID.b, ID.c] })))
  const asked: number[] = []
  for (let nowMs = 1_000; nowMs <= 300_000; nowMs += 1_000) {
    const { outputs } = member.step({ kind: 'tick', nowMs, loopLagMs: 0 })
    if (outputs.some(output => output.kind === 'datagram' && output.to === addressOf(ID.b))) asked.push(nowMs)
  }
  t.true(asked.length > 5, `${asked}`)
})

test("a former member's record is not reaped when a long pause ends while it is a candidate", t => {
  const member = memberAmong([ID.b, ID.c, ID.d], true)
  deliver(member, from(ID.b), gossip(updateOf('dead', ID.d, { accusers: [ID.b, ID.c] })))
  const claim = updateOf('alive', ID.d, { incarnation: 1, address: addressOf(ID.d) })
  deliver(member, from(ID.b), gossip(claim), 20)
  t.like(member.get(ID.d), { status: 'candidate', joined: true })
  const { events } = member.step({ kind: 'tick', nowMs: 3_600_000, loopLagMs: 3_599_000 })
  t.false(events.some(({ type }) => type === 'MEMBER_REAPED'))
  t.not(member.get(ID.d), undefined)
})
