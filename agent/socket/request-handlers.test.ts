import test from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { ReportHandler } from './request-handlers.ts'
import { ServedStates } from './served-states.ts'
import type { Measured } from './session-context.ts'
import { REPORTS_PER_SECOND_MAX } from './socket-limits.ts'
import { MemoryGroups } from './memory-groups.test.kit.ts'

function setup() {
  const clock = new VirtualClock()
  const taken: Measured[] = []
  const groups = new MemoryGroups().join('g').join('empty')
  groups.activate('g', { a: 1 })
  const handler = new ReportHandler({
    service: groups,
    states: new ServedStates(groups),
    clock,
    logger: silentLogger,
    faults: noFaults,
    onMeasured: measured => void taken.push(measured),
    holders: new Map(),
    buffered: { bytes: 0 },
  })
  return { clock, taken, answers: handler }
}

const report = { op: 'report', id: 1, group: 'g', metrics: { errorRate: 0.5 } } as const

test('a report without a revision applies to the served revision', t => {
  const { taken, answers: handler } = setup()
  handler.handle(report)
  handler.handle({ ...report, revision: 7 })
  handler.handle({ ...report, group: 'empty' })
  t.deepEqual(
    taken.map(({ revision }) => revision),
    [1, 7],
  )
})

test('an invalid measurement rejects its whole report', t => {
  const { taken, answers: handler } = setup()
  const many = Object.fromEntries(Array.from({ length: 65 }, (_, index) => [`m${index}`, 1]))
  for (const metrics of [{ ok: 1, 'not ok': 1 }, { rate: '1' }, { '': 1 }, many])
    t.throws(() => handler.handle({ ...report, metrics }), { code: 'KONOR_SOCKET_REPORT_REFUSED' })
  t.throws(() => handler.handle({ ...report, group: 'other' }), { code: 'KONOR_SOCKET_GROUP_UNKNOWN' })
  t.deepEqual(taken, [])
})

test('a process that reports too often is rejected until the second is over', t => {
  const { clock, answers: handler } = setup()
  for (let count = 0; count < REPORTS_PER_SECOND_MAX; count++) handler.handle(report)
  t.throws(() => handler.handle(report), { code: 'KONOR_SOCKET_REPORTS_FAST' })
  clock.advanceBy(1_000)
  t.notThrows(() => handler.handle(report))
})
