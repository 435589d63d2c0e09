import test from 'ava'
import * as fc from 'fast-check'
import {
  DISTINCT_PER_CATEGORY_MAX,
  countRepeats,
  FORGET_AFTER_MS,
  INFO_REPEATS_MAX,
  REMINDERS,
} from './counting-logger.ts'
import { type Logger, silentLogger } from './logger.ts'
import { VirtualClock } from './virtual-clock.ts'

type Line = Readonly<Record<string, unknown>> & { readonly repeated?: number }

function setUp() {
  const clock = new VirtualClock()
  const lines: Line[] = []
  const collecting = (bound: object): Logger => {
    const write = (fields: object, message: string) => void lines.push({ ...bound, ...fields, message })
    return { ...silentLogger, info: write, warn: write, error: write, child: collecting }
  }
  const logger = countRepeats(collecting({}), clock)
  const pass = (ms: number): void => {
    clock.advanceBy(ms)
    logger.flushDue()
  }
  return { lines, logger, pass, total: () => lines.reduce((sum, { repeated = 1 }) => sum + repeated, 0) }
}

test('a node that is rejected for a day logs one line and about one count per hour', t => {
  const { lines, logger, pass } = setUp()
  for (let attempt = 0; attempt < 86_400 / 5; attempt++) {
    logger.warn({ code: 'UNKNOWN', from: `10.0.0.7:${30_000 + attempt}`, attempt }, 'refused')
    pass(5_000)
  }
  t.deepEqual(lines[0], { code: 'UNKNOWN', from: '10.0.0.7:30000', attempt: 0, message: 'refused' })
  t.like(lines[1], { repeated: 11, attempt: 11 })
  t.true(lines.length <= 24 + 7)
})

test('a thousand nodes with the same problem share a count, and a new problem is logged at once', t => {
  const { lines, logger, pass } = setUp()
  for (let node = 0; node < 1_000; node++) logger.child({ node: `n${node}` }).warn({ code: 'A' }, 'refused')
  t.is(lines.length, DISTINCT_PER_CATEGORY_MAX + 1)
  logger.warn({ code: 'B' }, 'refused')
  t.like(lines.at(-1), { code: 'B' })
  pass(REMINDERS.minMs)
  t.like(lines.at(-1), { node: 'n999', repeated: 1_000 - DISTINCT_PER_CATEGORY_MAX - 1, various: true })
  pass(FORGET_AFTER_MS)
  logger.warn({ code: 'A', node: 'back' }, 'refused')
  t.like(lines.at(-1), { node: 'back', repeated: undefined })
})

test('info lines are suppressed only when an identical line floods', t => {
  const { lines, logger } = setUp()
  for (let revision = 0; revision < 100; revision++) logger.info({ revision }, 'applied')
  for (let awayMs = 0; awayMs < 100; awayMs++) logger.info({ node: 'n1', awayMs }, 'linked')
  t.is(lines.length, 100 + INFO_REPEATS_MAX)
})

test('every line is either written or included in exactly one count', async t => {
  const step = fc.record({
    level: fc.constantFrom('info', 'warn', 'error'),
    node: fc.nat(2 * DISTINCT_PER_CATEGORY_MAX),
    times: fc.nat(2 * INFO_REPEATS_MAX),
    thenMs: fc.oneof(fc.constant(0), fc.nat(2 * FORGET_AFTER_MS)),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), steps => {
      const { logger, pass, total } = setUp()
      for (const { level, node, times, thenMs } of steps) {
        for (let time = 0; time < times; time++) logger[level]({ node: `n${node}` }, 'trouble')
        pass(thenMs)
      }
      logger.flushAll()
      t.is(
        total(),
        steps.reduce((sum, { times }) => sum + times, 0),
      )
    }),
  )
})
