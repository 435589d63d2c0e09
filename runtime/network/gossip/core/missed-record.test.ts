import test from 'ava'
import { DIGEST_BUCKETS } from './messages.ts'
import { addressOf, from, gossip, hear, ID, memberAmong, PROOF, says } from './member.test.kit.ts'

test('a member that accused a former life is no witness of the death of a later one', t => {
  const member = memberAmong([ID.b, ID.c, ID.d, ID.e])
  hear(member, from(ID.e), gossip(says('suspect', ID.d, { accusers: [ID.e] })))
  hear(member, from(ID.b), gossip(says('dead', ID.d, { incarnation: 1, accusers: [ID.b, ID.c] })))
  t.like(member.get(ID.d), { status: 'dead', incarnation: 1, accusers: [ID.b, ID.c] })
})

test('a life that was heard of by a packet alone is another view until the record of its member comes', t => {
  const [heard, told] = [memberAmong([ID.b, ID.d], true), memberAmong([ID.b, ID.d], true)]
  const record = says('alive', ID.d, { incarnation: 1, address: 'dd:1', metaHash: 'new', signature: PROOF })
  hear(heard, from(ID.d, 1), gossip())
  hear(told, from(ID.b), gossip(record))
  t.like(heard.get(ID.d), { incarnation: 1, address: addressOf(ID.d) })
  t.not(heard.viewHash, told.viewHash)
  // Nor is that life passed on: its member would take it for forged.
  const buckets = Array.from<number>({ length: DIGEST_BUCKETS }).fill(0)
  const { outputs } = hear(heard, from(ID.b), { kind: 'digest', viewHash: 0, buckets })
  const [sync] = outputs.map(output => (output.kind === 'stream' ? output.message : undefined))
  t.false(sync?.kind === 'sync' && sync.records.some(({ id }) => id === ID.d))
  hear(heard, from(ID.b), { kind: 'sync', buckets: [], records: [record], wantsAnswer: false })
  t.like(heard.get(ID.d), { incarnation: 1, address: 'dd:1', metaHash: 'new' })
  t.is(heard.viewHash, told.viewHash)
})

test('a member that asks to join and was called dead before is told so, and can object', t => {
  const member = memberAmong([ID.b, ID.c, ID.d], true)
  hear(member, from(ID.b), gossip(says('dead', ID.d, { accusers: [ID.b, ID.c] })))
  const record = says('alive', ID.d, { address: addressOf(ID.d), signature: PROOF })
  const { outputs } = hear(member, from(ID.d), { kind: 'join', record })
  const told = gossip(says('dead', ID.d, { accusers: [ID.b, ID.c] }))
  t.deepEqual(outputs, [{ kind: 'datagram', to: addressOf(ID.d), message: told }])
})

test('a member that lost sight of others asks for them again and again', t => {
  const member = memberAmong([ID.b])
  hear(member, from(ID.b), gossip(says('dead', ID.b, { accusers: [ID.b, ID.c] })))
  const asked: number[] = []
  for (let nowMs = 1_000; nowMs <= 300_000; nowMs += 1_000) {
    const { outputs } = member.step({ kind: 'tick', nowMs, loopLagMs: 0 })
    if (outputs.some(output => output.kind === 'datagram' && output.to === addressOf(ID.b))) asked.push(nowMs)
  }
  t.true(asked.length > 5, `${asked}`)
})

test('a former member stays buried when a long standstill ends while another calls it back', t => {
  const member = memberAmong([ID.b, ID.c, ID.d], true)
  hear(member, from(ID.b), gossip(says('dead', ID.d, { accusers: [ID.b, ID.c] })))
  const claim = says('alive', ID.d, { incarnation: 1, address: addressOf(ID.d) })
  hear(member, from(ID.b), gossip(claim), 20)
  t.like(member.get(ID.d), { status: 'candidate', joined: true })
  const { events } = member.step({ kind: 'tick', nowMs: 3_600_000, loopLagMs: 3_599_000 })
  t.false(events.some(({ type }) => type === 'MEMBER_REAPED'))
  t.not(member.get(ID.d), undefined)
})
