import test from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { ReportAnswers } from './answers.ts'
import { ServedStates } from './served-states.ts'
import type { Measured } from './session-context.ts'
import { REPORTS_PER_SECOND_MAX } from './socket-limits.ts'
import { MemoryGroups } from './memory-groups.test.kit.ts'

function prepared() {
  const clock = new VirtualClock()
  const taken: Measured[] = []
  const groups = new MemoryGroups().join('g').join('empty')
  groups.activate('g', { a: 1 })
  const answers = new ReportAnswers({
    service: groups,
    states: new ServedStates(groups),
    clock,
    logger: silentLogger,
    faults: noFaults,
    onMeasured: measured => void taken.push(measured),
    holders: new Map(),
    buffered: { bytes: 0 },
  })
  return { clock, taken, answers }
}

const report = { op: 'report', id: 1, group: 'g', revision: undefined, metrics: { errorRate: 0.5 } } as const

test('without a revision a report is of what is served', t => {
  const { taken, answers } = prepared()
  answers.answer(report)
  answers.answer({ ...report, revision: 7 })
  answers.answer({ ...report, group: 'empty' })
  t.deepEqual(
    taken.map(({ revision }) => revision),
    [1, 7],
  )
})

test('what cannot be a measurement is refused, and nothing of its report is taken', t => {
  const { taken, answers } = prepared()
  const many = Object.fromEntries(Array.from({ length: 65 }, (_, index) => [`m${index}`, 1]))
  for (const metrics of [{ ok: 1, 'not ok': 1 }, { rate: '1' }, { '': 1 }, many])
    t.throws(() => answers.answer({ ...report, metrics }), { code: 'KONOR_SOCKET_REPORT_REFUSED' })
  t.throws(() => answers.answer({ ...report, group: 'other' }), { code: 'KONOR_SOCKET_GROUP_UNKNOWN' })
  t.deepEqual(taken, [])
})

test('a process that reports too often is told to sum up, until the second is over', t => {
  const { clock, answers } = prepared()
  for (let count = 0; count < REPORTS_PER_SECOND_MAX; count++) answers.answer(report)
  t.throws(() => answers.answer(report), { code: 'KONOR_SOCKET_REPORTS_FAST' })
  clock.advanceBy(1_000)
  t.notThrows(() => answers.answer(report))
})
