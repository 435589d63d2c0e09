import { appendFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import test from 'ava'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { countsPoller } from '../socket/serve-groups.test.kit.ts'
import {
  SETTLE_MS,
  linesOf,
  outcomes,
  setupRun,
  settlingClock,
  until,
  lenientClock,
} from './command-run.test.kit.ts'
import { RESTARTS_MAX, STEADY_MS } from './restart-budget.ts'

/** A service that writes its value and process ID and keeps running. */
const SERVICE = 'echo "$RATE_LIMIT $$" >> "$OUT"; exec sleep 600'

/** The restart delay of the second of two instances. It differs from all other timeouts. */
const TURN_MS = 7_077

const valuesOf = (lines: readonly string[]): string[] => lines.map(line => line.split(' ')[0] ?? '')

/** Passes jittered backoff delays to `pause`. They are fractional, while timeouts are whole milliseconds. */
function clockWithPauses(pause: Clock['startTimer']): Clock {
  const startTimer: Clock['startTimer'] = (delayMs, fire) =>
    (Number.isInteger(delayMs) ? lenientClock.startTimer : pause)(delayMs, fire)
  return { ...lenientClock, startTimer }
}

/** Kills the instance that wrote the last line. */
function crash(lines: readonly string[]): void {
  process.kill(Number(lines.at(-1)?.split(' ')[1]), 'SIGKILL')
}

test('an instance that crashes during its staggered delay restarts with the change and receives the next', async t => {
  const run = await setupRun(t)
  const outs = ['one', 'other'].map(name => join(run.folder, name))
  run.groups.activate('g', { 'rate-limit': 1 })
  // The second instance would wait for seconds.
  const done = outs.map(out =>
    run.start(SERVICE, { spreadMs: 60_000, environment: { ...process.env, OUT: out } }),
  )
  const have = (value: string): boolean[] => outs.map(out => valuesOf(linesOf(out)).includes(value))
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => have('1').every(Boolean))
  for (const next of [2, 3]) {
    run.groups.activate('g', { 'rate-limit': next })
    await until(() => have(String(next)).some(Boolean))
    const waiting = outs[have(String(next)).indexOf(false)]
    if (waiting !== undefined) crash(linesOf(waiting))
    await run.groups.until(() => outcomes(run).filter(one => one === `${next} ok`).length === 2)
    await until(() => have(String(next)).every(Boolean))
  }
  t.is(run.groups.count('registered'), 2, 'the agent was there all the time')
  run.groups.activate('g', { 'rate-limit': 4 })
  await until(() => have('4').some(Boolean))
  run.signals.emit('SIGTERM')
  t.deepEqual(await Promise.all(done), [128 + 15, 128 + 15], 'one that waits ends, too')
})

test('a crashed service is restarted even if it briefly cannot start', async t => {
  const run = await setupRun(t)
  const program = join(run.folder, 'program')
  await writeFile(program, `#!/bin/sh\n${SERVICE}\n`, { mode: 0o755 })
  run.groups.activate('g', { 'rate-limit': 1 })
  const printed: string[] = []
  const done = run.start('', { command: [program], print: line => printed.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  await rename(program, `${program}.old`)
  crash(run.lines())
  await until(() => printed.some(line => line.includes('cannot start')))
  await rename(`${program}.old`, program)
  await until(() => run.lines().length === 2)
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('a crashed service restarts with its previous values if it rejected the served revision', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(SERVICE, { check: '[ "$RATE_LIMIT" != 2 ]' })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).length === 2)
  crash(run.lines())
  await until(() => run.lines().length === 2)
  t.deepEqual(valuesOf(run.lines()), ['1', '1'])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('a service gives up only after its retry budget is spent, and reports why', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const printed: string[] = []
  let pausedMs = 0
  const clock = clockWithPauses((delayMs, fire) => {
    pausedMs += delayMs
    return lenientClock.startTimer(1, fire)
  })
  const script = 'while [ ! -e "$OUT.away" ]; do sleep 0.01; done; echo crash >> "$OUT"; exit 4'
  const done = run.start(script, { clock, print: line => printed.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  await writeFile(join(run.folder, 'out.away'), '')
  t.is(await done, 4)
  t.is(run.lines().length, 1 + RESTARTS_MAX)
  t.true(pausedMs > 60_000, `a database restart takes longer than ${pausedMs} ms`)
  t.regex(printed.at(-1) ?? '', /giving up after 10 failed restarts in a row: .*exited with 4/)
})

test('rejected changes that are each rolled back do not count as consecutive crashes', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const pauses: number[] = []
  let lives = 1
  const clock = settlingClock(
    run,
    () => lives,
    (delayMs, fire) => {
      // The rollback arrives before the process would restart with the bad values.
      if (Number.isInteger(delayMs)) return lenientClock.startTimer(delayMs, fire)
      pauses.push(delayMs)
      return () => undefined
    },
  )
  const script = '[ "$RATE_LIMIT" = 2 ] && exit 3; echo up >> "$OUT"; exec sleep 600'
  const done = run.start(script, { clock, settleMs: SETTLE_MS })
  await run.groups.until(() => outcomes(run).includes('1 ok'))
  for (let refused = 0; refused < 3; refused++) {
    lives++
    const bad = run.groups.activate('g', { 'rate-limit': 2 })
    await run.groups.until(() => outcomes(run).includes(`${bad} rejected exited 3`))
    const good = run.groups.activate('g', { 'rate-limit': 1 })
    await run.groups.until(() => outcomes(run).includes(`${good} ok`))
  }
  t.is(pauses.length, 3)
  t.true(Math.max(...pauses) <= 250, `each pause is the first of its backoff sequence: ${pauses.join(', ')}`)
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('a change that arrives while the executable is briefly missing is applied when it returns', async t => {
  const run = await setupRun(t)
  const program = join(run.folder, 'program')
  await writeFile(program, `#!/bin/sh\n${SERVICE}\n`, { mode: 0o755 })
  run.groups.activate('g', { 'rate-limit': 1 })
  const printed: string[] = []
  const done = run.start('', { command: [program], print: line => printed.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  await rename(program, `${program}.old`)
  run.groups.activate('g', { 'rate-limit': 2 })
  await until(() => printed.some(line => line.includes('waiting for its file')))
  await rename(`${program}.old`, program)
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 2)
  t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
  t.deepEqual(valuesOf(run.lines()), ['1', '2'])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('rejected values count as applied once the process runs steadily with them', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = `[ "$RATE_LIMIT" = 2 ] && [ ! -e "$OUT.failed" ] && touch "$OUT.failed" && exit 3; ${SERVICE}`
  let lives = 1
  const clock = settlingClock(
    run,
    () => lives,
    (delayMs, fire) => lenientClock.startTimer(delayMs === STEADY_MS ? 1 : delayMs, fire),
  )
  const done = run.start(script, { clock, settleMs: SETTLE_MS })
  await run.groups.until(() => outcomes(run).length === 1)
  lives++
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).length === 3)
  t.deepEqual(outcomes(run), ['1 ok', '2 rejected exited 3', '2 ok'])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('the access log still counts after a restart that kept the connection', async t => {
  const run = await setupRun(t)
  const { ask } = countsPoller(run.groups)
  const accessLog = join(run.folder, 'access.log')
  await writeFile(accessLog, '')
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = `[ "$RATE_LIMIT" = 2 ] && [ ! -e "$OUT.failed" ] && touch "$OUT.failed" && exit 3; ${SERVICE}`
  let lives = 1
  const clock = settlingClock(
    run,
    () => lives,
    (delayMs, fire) => lenientClock.startTimer(delayMs === STEADY_MS ? 1 : delayMs, fire),
  )
  const done = run.start(script, { clock, settleMs: SETTLE_MS, accessLog })
  await run.groups.until(() => outcomes(run).length === 1)
  lives++
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).includes('2 ok'))
  t.is(run.groups.count('registered'), 1)

  await ask()
  await appendFile(accessLog, 'GET /orders 500\n')
  t.deepEqual(await ask(), [{ revision: 2, total: 1, failed: 1 }])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('an instance never receives values that are rolled back during its staggered delay', async t => {
  const run = await setupRun(t)
  const outs = ['one', 'other'].map(name => join(run.folder, name))
  run.groups.activate('g', { 'rate-limit': 1 })
  let beginTurn: (() => void) | undefined
  const clock: Clock = {
    ...lenientClock,
    startTimer(delayMs, fire) {
      if (delayMs !== TURN_MS) return lenientClock.startTimer(delayMs, fire)
      beginTurn = fire
      return () => undefined
    },
  }
  const done = outs.map(out =>
    run.start(SERVICE, { clock, spreadMs: 2 * TURN_MS, environment: { ...process.env, OUT: out } }),
  )
  const values = (): string[] => outs.map(out => valuesOf(linesOf(out)).join(' '))
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => values().every(one => one === '1'))
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).includes('2 ok'))
  await until(() => beginTurn !== undefined)
  run.groups.activate('g', { 'rate-limit': 1 })
  await run.groups.until(() => outcomes(run).includes('3 ok'))
  beginTurn?.()
  await run.groups.until(() => outcomes(run).filter(one => one === '3 ok').length === 2)
  t.deepEqual(values().toSorted(), ['1', '1 2 1'])
  run.signals.emit('SIGTERM')
  t.deepEqual(await Promise.all(done), [128 + 15, 128 + 15])
})
