import test from 'ava'
import { addressOf, deliver, from, gossip, memberAmong, updateOf } from './member.test.kit.ts'
import { messageSizeBytes } from './message-size.ts'
import { DATAGRAM_BYTES_MAX, type Message } from './messages.ts'
import type { Member } from './member.ts'
import type { StepResult } from './step.ts'
import { PRESETS } from './config.ts'

const { fanout, gossipIntervalMs } = PRESETS.lan
const ROUND_BYTES = fanout * DATAGRAM_BYTES_MAX
const IDS = Array.from({ length: 400 }, (_, index) => (index + 1).toString(16).padStart(32, '0'))
const PEER = IDS[0] ?? ''

/** Feeds a member 100 new updates per gossip interval and a ping every `pingMs`. Returns the datagrams it sends. */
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
      const refute = (id: string) => updateOf('alive', id, { incarnation: nowMs + 1, address: addressOf(id) })
      results.push(deliver(member, from(PEER), gossip(...IDS.slice(1, 101).map(refute)), nowMs))
    }
    if (nowMs % pingMs === 0)
      results.push(deliver(member, from(PEER), { kind: 'ping', seq: 1, localHealth: 0, updates: [] }, nowMs))
    if (member.nextWakeMs <= nowMs) results.push(member.step({ kind: 'tick', nowMs, loopLagMs: 0 }))
    for (const output of results.flatMap(({ outputs }) => outputs))
      if (output.kind === 'datagram') sent.push(output.message)
  }
  return sent
}

test('a burst of updates costs one full round per gossip interval, including early rounds and acks', t => {
  const intervals = 25
  const sent = storm({ untilMs: intervals * gossipIntervalMs, pingMs: 500 })
  const bytes = sent.reduce((sum, message) => sum + messageSizeBytes(message), 0)
  t.true(bytes <= (intervals + 2) * ROUND_BYTES, `${bytes} bytes`)
  t.true(bytes >= (intervals - 2) * ROUND_BYTES, `${bytes} bytes`)
})

test('a member past its budget answers every ping, and resumes its rounds soon after the pings end', t => {
  const member = memberAmong(IDS)
  const flooded = storm({ member, untilMs: 2_000, pingMs: 10 })
  t.is(flooded.filter(({ kind }) => kind === 'ack').length, 200)
  const afterwards = storm({ member, fromMs: 2_000, untilMs: 2_000 + 3 * gossipIntervalMs, pingMs: 60_000 })
  t.true(afterwards.some(({ kind }) => kind === 'gossip'))
})
