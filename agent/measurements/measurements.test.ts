import test from 'ava'
import { encodeAgentMessage } from '../../runtime/network/links/link-codec.ts'
import { LINK_MESSAGE_BYTES_MAX } from '../../runtime/network/links/link.ts'
import { LINK_MEASURED_MEANS_MAX } from '../../actors/domain/message-bounds.ts'
import type { MeasuredMessage } from '../../runtime/network/links/protocol.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { SEND_INTERVAL_MS, FIRST_SEND_MS, Measurements } from './measurements.ts'

function setup() {
  const clock = new VirtualClock()
  const sent: MeasuredMessage[] = []
  const central = { isThere: true }
  const send = (message: MeasuredMessage): boolean => {
    if (central.isThere) sent.push(message)
    return central.isThere
  }
  return { clock, said: sent, central, measurements: new Measurements({ clock, send }) }
}

const measured = (value: number, revision = 1) => ({ group: 'g', revision, metrics: { errorRate: value } })

test('the first measurement is sent early, later ones every ten seconds, and nothing when idle', t => {
  const { clock, said: sent, measurements } = setup()
  measurements.record(measured(1))
  measurements.record(measured(2))
  clock.advanceBy(FIRST_SEND_MS)
  t.deepEqual(sent.splice(0), [
    {
      t: 'measured',
      overMs: FIRST_SEND_MS,
      means: [{ group: 'g', revision: 1, metric: 'errorRate', count: 2, mean: 1.5 }],
    },
  ])
  measurements.record(measured(3))
  clock.advanceBy(SEND_INTERVAL_MS - 1)
  t.is(sent.length, 0)
  clock.advanceBy(1)
  t.is(sent.length, 1)
  t.is(clock.pending, 0)
})

test('the first report of a new revision is sent early, and contains no older samples', t => {
  const { clock, said: sent, measurements } = setup()
  measurements.record(measured(1))
  clock.advanceBy(FIRST_SEND_MS)
  measurements.record(measured(2))
  clock.advanceBy(8_000)
  measurements.record(measured(9, 2))
  measurements.record(measured(3))
  clock.advanceBy(FIRST_SEND_MS)
  t.like(sent.slice(1), [
    { overMs: 8_000, means: [{ revision: 1, count: 1, mean: 2 }] },
    {
      overMs: FIRST_SEND_MS,
      means: [
        { revision: 2, count: 1, mean: 9 },
        { revision: 1, count: 1, mean: 3 },
      ],
    },
  ])
})

test('measurements during an outage are merged into one sum and reported with their age', t => {
  const { clock, said: sent, central, measurements } = setup()
  central.isThere = false
  measurements.record(measured(1))
  clock.advanceBy(60_000)
  measurements.record(measured(3))
  central.isThere = true
  clock.advanceBy(SEND_INTERVAL_MS)
  t.like(sent, [{ means: [{ count: 2, mean: 2 }] }])
  t.true((sent[0]?.overMs ?? 0) >= 60_000)
})

test('a measurement beyond the limit is rejected, and the retained ones fit in one message', t => {
  const { said: sent, measurements } = setup()
  const group = 'g'.repeat(128)
  const metricOf = (index: number) => `m${String(index).padStart(63, '0')}`
  for (let index = 0; index < LINK_MEASURED_MEANS_MAX; index++)
    measurements.record({ group, revision: Number.MAX_SAFE_INTEGER, metrics: { [metricOf(index)]: 0.1 } })
  t.throws(() => measurements.record(measured(1)), { code: 'KONOR_SOCKET_REPORT_REFUSED' })
  measurements.record({ group, revision: Number.MAX_SAFE_INTEGER, metrics: { [metricOf(0)]: 0.1 } })
  measurements.stop()
  t.is(sent.length, 1)
  for (const message of sent) t.true(encodeAgentMessage(message).length < LINK_MESSAGE_BYTES_MAX)
})
