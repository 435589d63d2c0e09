import test from 'ava'
import { encodeAgentMessage } from '../../runtime/network/links/link-codec.ts'
import { LINK_MESSAGE_BYTES_MAX } from '../../runtime/network/links/link.ts'
import { LINK_MEASURED_MEANS_MAX } from '../../runtime/network/links/message-bounds.ts'
import type { MeasuredMessage } from '../../runtime/network/links/protocol.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { MEASURED_EVERY_MS, MEASURED_FIRST_MS, Measurements } from './measurements.ts'

function prepared() {
  const clock = new VirtualClock()
  const said: MeasuredMessage[] = []
  const central = { isThere: true }
  const send = (message: MeasuredMessage): boolean => {
    if (central.isThere) said.push(message)
    return central.isThere
  }
  return { clock, said, central, measurements: new Measurements({ clock, send }) }
}

const measured = (value: number, revision = 1) => ({ group: 'g', revision, metrics: { errorRate: value } })

test('central hears the first soon, the rest every ten seconds, and nothing where there is nothing new', t => {
  const { clock, said, measurements } = prepared()
  measurements.take(measured(1))
  measurements.take(measured(2))
  measurements.take(measured(9, 2))
  clock.advanceBy(MEASURED_FIRST_MS)
  t.deepEqual(said.splice(0), [
    {
      t: 'measured',
      overMs: MEASURED_FIRST_MS,
      means: [
        { group: 'g', revision: 1, metric: 'errorRate', count: 2, mean: 1.5 },
        { group: 'g', revision: 2, metric: 'errorRate', count: 1, mean: 9 },
      ],
    },
  ])
  measurements.take(measured(3))
  measurements.take(measured(3, 2))
  clock.advanceBy(MEASURED_EVERY_MS - 1)
  t.is(said.length, 0)
  clock.advanceBy(1)
  t.is(said.length, 1)
  t.is(clock.pending, 0)
  measurements.take(measured(3))
  measurements.take(measured(3, 3))
  clock.advanceBy(MEASURED_FIRST_MS)
  t.is(said.length, 2, 'a new revision does not wait')
})

test('while central is away it is all one sum, told with its age', t => {
  const { clock, said, central, measurements } = prepared()
  central.isThere = false
  measurements.take(measured(1))
  clock.advanceBy(60_000)
  measurements.take(measured(3))
  central.isThere = true
  clock.advanceBy(MEASURED_EVERY_MS)
  t.like(said, [{ means: [{ count: 2, mean: 2 }] }])
  t.true((said[0]?.overMs ?? 0) >= 60_000)
})

test('past the bound a further measurement is refused, and what is held fits in a message', t => {
  const { said, measurements } = prepared()
  const group = 'g'.repeat(128)
  const metricOf = (index: number) => `m${String(index).padStart(63, '0')}`
  for (let index = 0; index < LINK_MEASURED_MEANS_MAX; index++)
    measurements.take({ group, revision: Number.MAX_SAFE_INTEGER, metrics: { [metricOf(index)]: 0.1 } })
  t.throws(() => measurements.take(measured(1)), { code: 'KONOR_SOCKET_REPORT_REFUSED' })
  measurements.take({ group, revision: Number.MAX_SAFE_INTEGER, metrics: { [metricOf(0)]: 0.1 } })
  measurements.stop()
  t.is(said.length, 1)
  for (const message of said) t.true(encodeAgentMessage(message).length < LINK_MESSAGE_BYTES_MAX)
})
