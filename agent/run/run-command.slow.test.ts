import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import test from 'ava'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import {
  SERVICE,
  SETTLE_MS,
  outcomes,
  setupRun,
  settlingClock,
  until,
  lenientClock,
} from './command-run.test.kit.ts'
import { testOnLinux } from '../../simulations/kit/test-with.test.kit.ts'

test('a command receives the entries, and its exit code is returned', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 7, list: [1] })
  t.is(await run.start('echo "$RATE_LIMIT $LIST" >> "$OUT"; exit 0'), 0)
  t.deepEqual(run.lines(), ['7 [1]'])
  t.is(run.groups.count('bye'), 1)
  t.deepEqual(outcomes(run), ['1 ok'])
})

test('a crash at first start during a rollout is a rejection, returns the exit code and sends no bye', async t => {
  const run = await setupRun(t)
  run.groups.isRollingOut = true
  run.groups.activate('g', { a: 1 })
  t.is(await run.start('echo "no such region" >&2; exit 7', { settleMs: 60_000 }), 7)
  t.deepEqual(outcomes(run), ['1 rejected exited 7: no such region'])
  await run.groups.until(() => run.groups.count('disconnected') === 1)
  t.is(run.groups.count('bye'), 0)
})

test('a crash at first start outside a rollout is reported with the last output', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { a: 1 })
  t.is(await run.start('echo "no such region" >&2; exit 7', { settleMs: 60_000 }), 7)
  await run.groups.until(() => run.groups.count('disconnected') === 1)
  t.deepEqual(outcomes(run), [])
  const [status] = run.groups.events.flatMap(one => (one.what === 'status' ? [one.status] : []))
  t.deepEqual(status, { state: 'failed', said: 'exited 7: no such region' })
})

test('a missing executable rejects nothing and leaves with bye', async t => {
  const run = await setupRun(t)
  run.groups.isRollingOut = true
  run.groups.activate('g', { a: 1 })
  await t.throwsAsync(run.start('', { command: ['/nowhere/biling'] }), { code: 'KONOR_RUN_START_FAILED' })
  t.deepEqual(outcomes(run), [])
  t.is(run.groups.count('bye'), 1)
})

test('a script without its interpreter is not reported as missing', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { a: 1 })
  const script = join(run.folder, 'entry.sh')
  await writeFile(script, '#!/nowhere/sh\n', { mode: 0o755 })
  await t.throwsAsync(run.start('', { command: [script] }), {
    code: 'KONOR_RUN_START_FAILED',
    message: /entry\.sh exists, but its interpreter does not/,
  })
  await t.throwsAsync(run.start('', { command: [`${script}x`] }), { message: /ENOENT$/ })
})

test('a change restarts the command and is applied once the new process settles', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(SERVICE)
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 2)
  t.deepEqual(run.lines(), ['1', '2'])
  t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
  t.is(run.groups.count('bye'), 1)
})

test('a change that crashes the new process is rejected, and the next change is applied', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  // The command accepts every value except 2.
  const script = '[ "$RATE_LIMIT" = 2 ] && exit 3; echo "$RATE_LIMIT" >> "$OUT"; exec sleep 600'
  let lives = 1
  const clock = settlingClock(run, () => lives)
  const done = run.start(script, { clock, settleMs: SETTLE_MS })
  await run.groups.until(() => outcomes(run).length === 1)
  lives++
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).length === 2)
  run.groups.activate('g', { 'rate-limit': 1 })
  await run.groups.until(() => outcomes(run).includes('3 ok'))
  t.is(outcomes(run)[1], '2 rejected exited 3')
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
  t.deepEqual(run.lines().at(-1), '1')
})

test('values that fail the check affect neither the command nor its file', async t => {
  const run = await setupRun(t)
  const file = join(run.folder, 'values.json')
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(SERVICE, { file, check: `[ "$RATE_LIMIT" != 2 ] && grep -q "$RATE_LIMIT" ${file}` })
  await run.groups.until(() => outcomes(run).length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).length === 2)
  t.is(outcomes(run)[1], '2 rejected the check exited 1')
  t.deepEqual(JSON.parse(readFileSync(file, 'utf8')), { 'rate-limit': 1 })
  run.groups.activate('g', { 'rate-limit': 3 })
  await run.groups.until(() => outcomes(run).length === 3)
  await until(() => run.lines().length === 2)
  t.deepEqual(run.lines(), ['1', '3'])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('a job that exits successfully while a change is being checked is not restarted', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = 'echo "$RATE_LIMIT" >> "$OUT"; while [ ! -e "$OUT.done" ]; do sleep 0.01; done'
  const check = '[ "$RATE_LIMIT" = 1 ] || { echo checking >> "$OUT"; touch "$OUT.done"; sleep 1; }'
  const done = run.start(script, { check })
  await run.groups.until(() => outcomes(run).length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  t.is(await done, 0)
  t.deepEqual(run.lines(), ['1', 'checking'])
  t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
})

test("a failed check at first start leaves the user's files unchanged", async t => {
  const run = await setupRun(t)
  const [own, none] = [join(run.folder, 'own.json'), join(run.folder, 'none.env')]
  const bytes = Buffer.from([0x6f, 0x77, 0x6e, 0xff])
  await writeFile(own, bytes)
  run.groups.activate('g', { 'rate-limit': 1 })
  const start = run.start(SERVICE, {
    file: [own, none],
    check: `grep -q 1 ${own} && grep -q 1 ${none} && exit 3`,
  })
  await t.throwsAsync(start, { code: 'KONOR_RUN_CHECK_FAILED' })
  t.deepEqual(outcomes(run), ['1 rejected the check exited 3'])
  t.deepEqual(readFileSync(own), bytes)
  t.false(existsSync(none))
})

test('a crashed service disconnects without bye and restarts as a new instance', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  // The first instance waits for the trigger to crash. The second keeps running.
  const script = `echo start >> "$OUT"; [ "$(grep -c start "$OUT")" = 1 ] || exec sleep 600
    while [ ! -e "$OUT.crash" ]; do sleep 0.01; done; exit 9`
  const done = run.start(script, { file: join(run.folder, 'values.json') })
  await run.groups.until(() => outcomes(run).length === 1)
  t.deepEqual(JSON.parse(readFileSync(join(run.folder, 'values.json'), 'utf8')), { 'rate-limit': 1 })
  await writeFile(join(run.folder, 'out.crash'), '')
  await run.groups.until(() => run.groups.count('registered') === 2)
  await until(() => run.lines().length === 2)
  t.is(run.groups.count('disconnected'), 1)
  const instances = run.groups.events.flatMap(one => (one.what === 'registered' ? [one.instance] : []))
  t.is(new Set(instances).size, 2)
  run.signals.emit('SIGINT')
  t.is(await done, 128 + 2)
})

testOnLinux('the change signal reaches the command after the file is written', async t => {
  const run = await setupRun(t)
  const file = join(run.folder, 'values.env')
  run.groups.activate('g', { a: 'one' })
  const script = `trap 'cat ${file} >> "$OUT"' HUP; echo ready >> "$OUT"; while :; do sleep 0.01; done`
  const done = run.start(script, { onChange: 'signal:HUP', file })
  await until(() => run.lines().includes('ready'))
  await run.groups.until(() => outcomes(run).length === 1)
  run.groups.activate('g', { a: 'two' })
  await until(() => run.lines().includes('A=two'))
  await run.groups.until(() => outcomes(run).length === 2)
  t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('with none the command keeps running, and a warning names the changes that it cannot see', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1, own: 'a' })
  const printed: string[] = []
  const file = `own=${join(run.folder, 'own.txt')}`
  const done = run.start(SERVICE, { onChange: 'none', file, print: line => printed.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  for (const changed of [
    { 'rate-limit': 1, own: 'b' },
    { 'rate-limit': 2, own: 'b' },
  ]) {
    const activation = run.groups.activate('g', changed)
    await run.groups.until(() => outcomes(run).length === activation)
  }
  await until(() => run.lines().length === 1)
  t.deepEqual(run.lines(), ['1'])
  const [atStart = '', later = '', ...more] = printed.filter(line => line.includes('--file'))
  t.regex(atStart, /^the program reads environment variables only at startup/)
  t.regex(later, /^rate-limit changed, but no --file or --template contains it/)
  t.deepEqual(more, [])
  run.signals.emit('SIGTERM')
  await done
})

test('a value too large for a variable is only in the file, with one warning', async t => {
  const run = await setupRun(t)
  const file = join(run.folder, 'values.json')
  const large = 'x'.repeat(200_000)
  run.groups.activate('g', { 'rate-limit': 1, large })
  const printed: string[] = []
  const done = run.start(SERVICE, { file, print: line => printed.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  run.groups.activate('g', { 'rate-limit': 2, large })
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 2)
  t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
  t.deepEqual(run.lines(), ['1', '2'])
  t.deepEqual(JSON.parse(readFileSync(file, 'utf8')), { 'rate-limit': 2, large })
  t.is(printed.filter(line => line.includes('large')).length, 1)
  run.signals.emit('SIGTERM')
  await done
})

test('a name collision fails the start, and later rejects only that change', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'a-b': 1, 'a.b': 2 })
  await t.throwsAsync(run.start(SERVICE), { code: 'KONOR_RUN_ENV_COLLISION' })
  t.regex(outcomes(run)[0] ?? '', /1 rejected the keys/)
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(SERVICE)
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { 'a-b': 1, 'a.b': 2 })
  await run.groups.until(() => outcomes(run).length === 3)
  t.regex(outcomes(run)[2] ?? '', /3 rejected the keys/)
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
  t.deepEqual(run.lines(), ['1'])
})

test('a command that ignores SIGTERM is killed after the grace period', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = 'trap "" TERM; echo "$RATE_LIMIT" >> "$OUT"; while :; do sleep 0.01; done'
  const done = run.start(script, { graceMs: 50 })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 2)
  let hasEnded = false
  void done.finally(() => (hasEnded = true))
  // Signals in quick succession count as one. A later one forces the kill.
  await until(() => {
    run.signals.emit('SIGTERM')
    return hasEnded
  })
  t.is(await done, 128 + 9)
})

testOnLinux('a stop request is announced before the command receives its signal', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { a: 1 })
  const trap = 'echo signaled >> "$OUT"; exit 3'
  const script = `trap '${trap}' TERM; echo started >> "$OUT"; while :; do sleep 0.01; done`
  const announcedAfter: (readonly string[])[] = []
  const done = run.start(script, { onCleanEnd: () => void announcedAfter.push(run.lines()) })
  await until(() => outcomes(run).length === 1 && run.lines().length === 1)
  run.signals.emit('SIGTERM')
  t.deepEqual(announcedAfter, [['started']])
  t.is(await done, 3)
  t.deepEqual(run.lines(), ['started', 'signaled'])
})

test('a stop request right after a crash is no clean end', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const ends: string[] = []
  await run.start('exit 3', {
    print: line => line.includes('exited 3') && queueMicrotask(() => run.signals.emit('SIGTERM')),
    onCleanEnd: () => ends.push('clean'),
    onFailedEnd: reason => ends.push(reason),
  })
  t.deepEqual(ends, ['exited 3'])
})

testOnLinux(
  'a process that dumps its threads on SIGQUIT keeps running and receives later changes',
  async t => {
    const run = await setupRun(t)
    run.groups.activate('g', { 'rate-limit': 1 })
    const script = `trap 'echo threads >> "$OUT"' QUIT; trap 'sleep 0.3; echo bye >> "$OUT"; exit 0' TERM
    echo "$RATE_LIMIT" >> "$OUT"; while :; do sleep 0.01; done`
    const done = run.start(script)
    await run.groups.until(() => outcomes(run).length === 1)
    await until(() => run.lines().length === 1)
    run.signals.emit('SIGQUIT')
    await until(() => run.lines().length === 2)
    run.groups.activate('g', { 'rate-limit': 2 })
    await run.groups.until(() => outcomes(run).length === 2)
    await until(() => run.lines().length === 4)
    run.signals.emit('SIGTERM')
    t.is(await done, 0)
    t.deepEqual(run.lines(), ['1', 'threads', 'bye', '2', 'bye'])
  },
)

testOnLinux('an exit caused by SIGQUIT counts as a requested stop', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = `trap 'exit 2' QUIT; echo "$RATE_LIMIT" >> "$OUT"; while :; do sleep 0.01; done`
  // Freeze the clock so that the exit counts as immediate on a slow machine.
  const done = run.start(script, { clock: { ...lenientClock, monotonicMs: () => 0 } })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  let code: number | undefined
  void done.then(itsOwn => (code = itsOwn))
  run.signals.emit('SIGQUIT')
  await until(() => code !== undefined || run.lines().length === 2)
  t.deepEqual([code, run.lines(), run.groups.count('bye')], [2, ['1'], 1])
})

test('the command keeps running while the agent is unreachable, and a note is printed', async t => {
  const run = await setupRun(t)
  const printed: string[] = []
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(SERVICE, { print: line => void printed.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  await run.server.close()
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.restart()
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 2)
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
  t.regex(printed.join('\n'), /updates are paused[^]*receiving updates again/)
})

test('a stop signal does not wait for an unreachable agent', async t => {
  const run = await setupRun(t)
  await run.server.close()
  const timers = new Set<symbol>()
  const clock: Clock = {
    ...lenientClock,
    startTimer(delayMs, fire) {
      const timer = Symbol(`${delayMs} ms`)
      timers.add(timer)
      const cancel = lenientClock.startTimer(delayMs, () => {
        timers.delete(timer)
        fire()
      })
      return () => {
        timers.delete(timer)
        cancel()
      }
    },
  }
  const printed: string[] = []
  const done = run.start(SERVICE, { clock, print: line => printed.push(line) })
  await until(() => printed.length === 1)
  run.signals.emit('SIGINT')
  t.is(await done, 128 + 2)
  t.deepEqual([...timers], [], 'nothing keeps the process alive')
  t.deepEqual(printed, ['waiting for an agent that serves group g'])
})

test('the command starts with the values of the last run if the agent is unreachable', async t => {
  const run = await setupRun(t)
  const file = join(run.folder, 'values.json')
  await writeFile(file, '{\n  "rate-limit": 5\n}\n')
  await run.server.close()
  const done = run.start(SERVICE, { file })
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { 'rate-limit': 5 })
  await run.restart()
  await run.groups.until(() => outcomes(run).includes('1 ok'))
  run.groups.activate('g', { 'rate-limit': 6 })
  await until(() => run.lines().length === 2)
  t.deepEqual(run.lines(), ['5', '6'])
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('a command that cannot run throws a coded error', async t => {
  const run = await setupRun(t)
  await t.throwsAsync(run.start('', { startTimeoutMs: 1 }), { code: 'KONOR_RUN_NO_REVISION' })
  run.groups.activate('g', { a: 1 })
  const nowhere = { command: ['/nowhere/at-all'] }
  await t.throwsAsync(run.start('', nowhere), { code: 'KONOR_RUN_START_FAILED' })
  await t.throwsAsync(run.start('', { command: [] }), { code: 'KONOR_RUN_USAGE' })
  await t.throwsAsync(run.start('', { file: 'a.txt' }), { code: 'KONOR_RUN_USAGE' })
  await t.throwsAsync(run.start('', { onChange: 'signal:NONE' }), { code: 'KONOR_RUN_USAGE' })
})

test('measurements that a command writes to its report file are reported', async t => {
  const taken: unknown[] = []
  const run = await setupRun(t, { onMeasured: measured => void taken.push(measured) })
  run.groups.activate('g', { a: 1 })
  const script = 'while :; do echo errorRate=0.5 >> "$KONOR_REPORT"; sleep 0.1; done'
  const done = run.start(script, { report: true })
  await until(() => taken.length > 0)
  run.signals.emit('SIGTERM')
  await done
  t.deepEqual(taken[0], { group: 'g', revision: 1, metrics: { errorRate: 0.5 } })
})
