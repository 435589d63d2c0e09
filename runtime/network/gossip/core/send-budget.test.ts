import test from 'ava'
import { addressOf, deliver, from, gossip, memberAmong, PROOF, updateOf } from './member.test.kit.ts'
import { messageSizeBytes } from './message-size.ts'
import { DATAGRAM_BYTES_MAX, type Message } from './messages.ts'
import type { Member } from './member.ts'
import type { StepResult } from './step.ts'
import { PRESETS, retransmitLimit } from './config.ts'

const { fanout, gossipIntervalMs } = PRESETS.lan
const ROUND_BYTES = fanout * DATAGRAM_BYTES_MAX
const IDS = Array.from({ length: 400 }, (_, index) => (index + 1).toString(16).padStart(32, '0'))
const PEER = IDS[0] ?? ''

/** Feeds a member 100 new suspicions per gossip interval and a ping every `pingMs`. Returns the datagrams it sends. */
function storm({
  fromMs = 0,
  untilMs,
  pingMs,
  member = memberAmong(IDS),
}: {
  fromMs?: number
  untilMs: number
  pingMs: number
  member?: Member
}): Message[] {
  const sent: Message[] = []
  for (let nowMs = fromMs; nowMs < untilMs; nowMs++) {
    const results: StepResult[] = []
    if (nowMs % gossipIntervalMs === 0) {
      const accuse = (id: string) => updateOf('suspect', id, { incarnation: nowMs + 1, accusers: [PEER] })
      results.push(deliver(member, from(PEER), gossip(...IDS.slice(1, 101).map(accuse)), nowMs))
    }
    if (nowMs % pingMs === 0)
      results.push(deliver(member, from(PEER), { kind: 'ping', seq: 1, localHealth: 0, updates: [] }, nowMs))
    if (member.nextWakeMs <= nowMs) results.push(member.step({ kind: 'tick', nowMs, loopLagMs: 0 }))
    for (const output of results.flatMap(({ outputs }) => outputs))
      if (output.kind === 'datagram') sent.push(output.message)
  }
  return sent
}

function totalBytes(messages: readonly Message[]): number {
  return messages.reduce((sum, message) => sum + messageSizeBytes(message), 0)
}

test('a burst of accusations costs one full round per gossip interval, including early rounds and acks', t => {
  const intervals = 25
  const sent = storm({ untilMs: intervals * gossipIntervalMs, pingMs: 500 })
  const bytes = totalBytes(sent)
  t.true(bytes <= (intervals + 2) * ROUND_BYTES, `${bytes} bytes`)
  t.true(bytes >= (intervals - 2) * ROUND_BYTES, `${bytes} bytes`)
})

test('a member past its budget answers every ping, with few updates', t => {
  const intervals = 10
  const sent = storm({ untilMs: intervals * gossipIntervalMs, pingMs: 10 })
  t.is(sent.filter(({ kind }) => kind === 'ack').length, 200)
  const loaded = sent.filter(message => 'updates' in message && message.updates.length > 1)
  t.true(totalBytes(loaded) <= (intervals + 2) * ROUND_BYTES, `${totalBytes(loaded)} bytes`)
})

test('a member past its budget still broadcasts an application event in its next round', t => {
  const member = memberAmong(IDS)
  storm({ member, untilMs: 1_000, pingMs: 1 })
  const event: Message = { kind: 'event', lamport: 1, author: PEER, name: 'deploy', payload: PROOF }
  deliver(member, from(PEER), event, 1_000)
  const sent = storm({ member, fromMs: 1_000, untilMs: 1_001 + gossipIntervalMs, pingMs: 1 })
  t.is(sent.filter(({ kind }) => kind === 'event').length, fanout)
})

test('a member past its budget sends a refutation as often as an idle member does', t => {
  const member = memberAmong(IDS)
  storm({ member, untilMs: 1_000, pingMs: 100 })
  const id = IDS.at(-1) ?? ''
  deliver(
    member,
    from(PEER),
    gossip(updateOf('alive', id, { incarnation: 1, address: addressOf(id) })),
    1_000,
  )
  const sent = storm({ member, fromMs: 1_000, untilMs: 3_000, pingMs: 100 })
  const copies = sent
    .flatMap(message => ('updates' in message ? message.updates : []))
    .filter(update => update.id === id)
  t.is(copies.length, retransmitLimit(PRESETS.lan, member.liveCount))
})

test('a leaving member past its budget announces the leave, and does not spin after its deadline', t => {
  const member = memberAmong(IDS)
  // These deaths go before the leave, and use up the budget of several rounds.
  const deaths = IDS.slice(2, 300).map(id => updateOf('dead', id, { accusers: IDS.slice(0, 2) }))
  deliver(member, from(PEER), gossip(...deaths))
  member.step({ kind: 'leave', nowMs: 10 })
  let ticks = 0
  let isAnnounced = false
  for (let nowMs = 60_000; nowMs < Infinity && ticks < 100; nowMs = member.nextWakeMs, ticks++) {
    const { outputs } = member.step({ kind: 'tick', nowMs, loopLagMs: 0 })
    isAnnounced ||= JSON.stringify(outputs).includes('"left"')
  }
  t.true(isAnnounced)
  t.is(member.nextWakeMs, Infinity)
})
