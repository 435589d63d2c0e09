import test from 'ava'
import type { GroupReport } from '../../actors/domain/report.ts'
import { encodeAgentMessage } from '../../runtime/network/links/link-codec.ts'
import { LINK_MESSAGE_BYTES_MAX } from '../../runtime/network/links/link.ts'
import type { ReportMessage } from '../../runtime/network/links/protocol.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import {
  REPORT_COALESCE_MS,
  REPORT_DETAILS_MS,
  REPORT_BATCH_GROUPS,
  REPORT_TRANSIENT_MS,
  REPORT_RESEND_MS,
  REPORTS_IN_FLIGHT_MAX,
  Reporter,
} from './reporter.ts'

function reportOf(group: string, activation: number): GroupReport {
  return { group, active: 1, digest: null, activation, progress: null, fallback: null, processes: 0 }
}

function setUp(names: readonly string[]) {
  const clock = new VirtualClock()
  const activations = new Map(names.map(name => [name, 0]))
  const sent: ReportMessage[] = []
  const room = { left: Infinity }
  let seq = 0
  const reporter = new Reporter({
    groups: () => [...activations.keys()],
    report: group => reportOf(group, activations.get(group) ?? -1),
    traceparent: () => undefined,
    nextSeq: () => ++seq,
    send(message) {
      if (room.left <= 0) return false
      room.left--
      sent.push(message)
      return true
    },
    clock,
  })
  const change = (group: string): void => {
    activations.set(group, (activations.get(group) ?? 0) + 1)
    reporter.changed(group)
  }
  const takeSent = (): string[] =>
    sent.splice(0).map(({ groups }) => groups.map(one => `${one.group}${one.activation}`).join(' '))
  return { clock, reporter, change, said: takeSent, sent, room }
}

test('all groups are reported on link-up in bounded messages, and none before', t => {
  const names = Array.from({ length: REPORT_BATCH_GROUPS + 1 }, (_, index) => `g${index}`)
  const { clock, reporter, sent, change } = setUp(names)
  change('g0')
  clock.advanceBy(REPORT_COALESCE_MS)
  t.is(sent.length, 0)
  reporter.linkUp()
  t.deepEqual(
    sent.map(message => message.groups.length),
    [REPORT_BATCH_GROUPS, 1],
  )
})

test('simultaneous changes share one message with the latest state of each group', t => {
  const { clock, reporter, change, said: takeSent, sent } = setUp(['a', 'b'])
  reporter.linkUp()
  reporter.recorded(sent[0]?.seq ?? 0)
  takeSent()
  for (const group of ['a', 'b', 'a', 'a']) change(group)
  clock.advanceBy(REPORT_COALESCE_MS)
  t.deepEqual(takeSent(), ['a3 b1'])
})

test('a lone change is sent without delay, and changes that follow it share one message', t => {
  const { clock, reporter, change, said: takeSent, sent } = setUp(['a', 'b', 'c'])
  reporter.linkUp()
  reporter.recorded(sent[0]?.seq ?? 0)
  takeSent()
  for (const group of ['a', 'b', 'c']) {
    change(group)
    clock.advanceBy(1)
  }
  t.deepEqual(takeSent(), ['a1'])
  clock.advanceBy(REPORT_COALESCE_MS)
  t.deepEqual(takeSent(), ['b1 c1'])
})

test('an unrecorded report is resent with the latest state and a higher sequence until recorded', t => {
  const { clock, reporter, change, sent } = setUp(['a'])
  reporter.linkUp()
  const first = sent.splice(0)[0]
  clock.advanceBy(REPORT_RESEND_MS)
  const second = sent.splice(0)[0]
  t.true((second?.seq ?? 0) > (first?.seq ?? 0))
  t.false(reporter.isQuiet)
  reporter.recorded(second?.seq ?? 0)
  t.true(reporter.isQuiet)
  clock.advanceBy(REPORT_RESEND_MS * 3)
  t.is(sent.length, 0)
  t.is(clock.pending, 0)
  change('a')
  reporter.linkDown()
  clock.advanceBy(REPORT_COALESCE_MS)
  t.is(sent.length, 0)
  reporter.linkUp()
  t.is(sent[0]?.groups[0]?.activation, 1)
})

test('a group with an unrecorded message waits, and then sends its latest state', t => {
  const { clock, reporter, change, said: takeSent, sent } = setUp(['a', 'b'])
  reporter.linkUp()
  const first = sent[0]?.seq ?? 0
  takeSent()
  for (const _ of [1, 2, 3]) {
    change('a')
    clock.advanceBy(REPORT_COALESCE_MS)
  }
  t.deepEqual(takeSent(), [])
  reporter.recorded(first)
  t.deepEqual(takeSent(), ['a3'])
  change('b')
  clock.advanceBy(REPORT_COALESCE_MS)
  t.deepEqual(takeSent(), ['b1'], 'another group is not held up')
})

test('in-flight messages are limited, and a recorded one frees a slot', t => {
  const count = REPORT_BATCH_GROUPS * (REPORTS_IN_FLIGHT_MAX + 1)
  const { reporter, sent } = setUp(Array.from({ length: count }, (_, index) => `g${index}`))
  reporter.linkUp()
  t.is(sent.length, REPORTS_IN_FLIGHT_MAX)
  reporter.recorded(sent[0]?.seq ?? 0)
  t.is(sent.length, REPORTS_IN_FLIGHT_MAX + 1)
})

test('a message that a full link rejects is sent when the link drains', t => {
  const { reporter, room, said: takeSent } = setUp(['a'])
  room.left = 0
  reporter.linkUp()
  t.deepEqual(takeSent(), [])
  room.left = 1
  reporter.flush()
  t.deepEqual(takeSent(), ['a0'])
})

test('process details are sent once a second, or together with a state change', t => {
  const { clock, reporter, change, said: takeSent } = setUp(['a'])
  reporter.linkUp()
  reporter.recorded(1)
  takeSent()
  for (let times = 0; times < 1_000; times++) reporter.changed('a', 'detail')
  clock.advanceBy(REPORT_DETAILS_MS - 1)
  t.deepEqual(takeSent(), [])
  clock.advanceBy(1)
  t.deepEqual(takeSent(), ['a0'])
  reporter.recorded(2)
  reporter.changed('a', 'detail')
  change('a')
  clock.advanceBy(REPORT_COALESCE_MS)
  t.deepEqual(takeSent(), ['a1'])
  reporter.recorded(3)
  clock.advanceBy(REPORT_DETAILS_MS)
  t.deepEqual(takeSent(), [])
})

test('large process reports are split across messages', t => {
  const clock = new VirtualClock()
  const program = { process: 'p', instance: 'i', revision: 1, state: 'refused', sinceMs: 0 } as const
  const programs = Array.from({ length: 16 }, () => ({ ...program, said: '€'.repeat(1_024) }))
  const sizes: number[] = []
  const reporter = new Reporter({
    groups: () => Array.from({ length: REPORT_BATCH_GROUPS }, (_, index) => `g${index}`),
    report: group => ({ ...reportOf(group, 1), programs }),
    traceparent: () => undefined,
    nextSeq: () => sizes.length + 1,
    send: message => sizes.push(encodeAgentMessage(message).length) > 0,
    clock,
  })
  reporter.linkUp()
  t.true(Math.max(...sizes) <= LINK_MESSAGE_BYTES_MAX)
  t.true(sizes.length > 1 && sizes.length < REPORTS_IN_FLIGHT_MAX)
})

test('a transient state is reported only if it persists', t => {
  const { clock, reporter, change, said: takeSent } = setUp(['a'])
  reporter.linkUp()
  reporter.recorded(1)
  takeSent()
  reporter.changed('a', 'passing')
  clock.advanceBy(REPORT_TRANSIENT_MS / 2)
  change('a')
  clock.advanceBy(REPORT_COALESCE_MS)
  reporter.recorded(2)
  clock.advanceBy(REPORT_TRANSIENT_MS)
  t.deepEqual(takeSent(), ['a1'])
  reporter.changed('a', 'passing')
  clock.advanceBy(REPORT_TRANSIENT_MS)
  t.deepEqual(takeSent(), ['a1'])
})
