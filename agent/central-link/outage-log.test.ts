import test from 'ava'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { REMINDERS } from '../../runtime/lib/ports/counting-logger.ts'
import { type Logger, silentLogger } from '../../runtime/lib/ports/logger.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { OutageLog } from './outage-log.ts'

const refused = new KonorError('KONOR_LINK_UNREACHABLE', 'no connection')

interface Line {
  readonly level: 'info' | 'warn'
  readonly fields: object
  readonly message: string
}

function setUp() {
  const clock = new VirtualClock()
  const lines: Line[] = []
  const attempts: object[] = []
  const logger: Logger = {
    ...silentLogger,
    child: () => logger,
    debug: (fields, message) => void (message === 'reconnect to central scheduled' && attempts.push(fields)),
    info: (fields, message) => void lines.push({ level: 'info', fields, message }),
    warn: (fields, message) => void lines.push({ level: 'warn', fields, message }),
  }
  return { clock, lines, attempts, log: new OutageLog(logger, clock) }
}

const attempt = (reason: Error | undefined, wasUp = false) => ({ reason, retryInMs: 5_000, wasUp })

test('a week without central logs few warnings, and one debug line per attempt', t => {
  const { clock, lines, attempts, log } = setUp()
  const weekMs = 7 * 86_400_000
  const everyMs = 30_000
  for (let atMs = 0; atMs < weekMs; atMs += everyMs) {
    log.down(attempt(refused))
    clock.advanceBy(everyMs)
  }
  t.is(attempts.length, weekMs / everyMs)
  const [first, ...reminders] = lines
  t.is(first?.message, 'cannot reach central; serving stored revisions and retrying')
  t.deepEqual(first?.fields, { code: 'KONOR_LINK_UNREACHABLE', reason: 'no connection' })
  t.true(reminders.every(({ message }) => message === first?.message))
  t.like(reminders[0]?.fields, { repeated: REMINDERS.minMs / everyMs })
  t.true(reminders.length <= weekMs / REMINDERS.maxMs + 6)
  t.true(reminders.length >= weekMs / REMINDERS.maxMs - 1)
})

test('each new reason within an outage is logged once', t => {
  const { lines, log } = setUp()
  log.down(attempt(undefined, true))
  for (let round = 0; round < 3; round += 1) {
    log.down(attempt(refused))
    log.down(attempt(new KonorError('KONOR_LINK_WRONG_PEER', 'another key'), true))
  }
  t.deepEqual(
    lines.map(({ fields }) => (fields as { code: string }).code),
    ['closed', 'KONOR_LINK_UNREACHABLE', 'KONOR_LINK_WRONG_PEER'],
  )
})

test('a welcome ends the outage and logs its duration, and the next outage is logged in full', t => {
  const { clock, lines, log } = setUp()
  log.welcomed('central:7601')
  log.down(attempt(undefined, true))
  clock.advanceBy(1_500)
  log.down(attempt(refused))
  clock.advanceBy(1_500)
  log.welcomed('central:7601')
  log.down(attempt(undefined, true))
  t.deepEqual(
    lines.map(({ level }) => level),
    ['info', 'warn', 'warn', 'info', 'warn'],
  )
  t.deepEqual(lines[0]?.fields, { central: 'central:7601' })
  t.deepEqual(lines[3]?.fields, { central: 'central:7601', awayMs: 3_000, attempts: 2 })
})
