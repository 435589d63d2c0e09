import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import test from 'ava'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import {
  SERVICE,
  SETTLE_MS,
  outcomes,
  prepared,
  settlingClock,
  until,
  patientClock,
} from './command-run.test.kit.ts'

test('a command gets the entries and its code is the answer', async t => {
  const run = await prepared(t)
  run.groups.activate('g', { 'rate-limit': 7, list: [1] })
  t.is(await run.start('echo "$RATE_LIMIT $LIST" >> "$OUT"; exit 0'), 0)
  t.deepEqual(run.lines(), ['7 [1]'])
  t.is(run.groups.count('bye'), 1)
  t.deepEqual(outcomes(run), ['1 ok'])
})

test('a first start that crashes is rejected in a rollout, and its code is the answer, without bye', async t => {
  const run = await prepared(t)
  run.groups.isRollingOut = true
  run.groups.activate('g', { a: 1 })
  t.is(await run.start('echo "no such region" >&2; exit 7', { settleMs: 60_000 }), 7)
  t.deepEqual(outcomes(run), ['1 rejected exited 7: no such region'])
  await run.groups.until(() => run.groups.count('disconnected') === 1)
  t.is(run.groups.count('bye'), 0)
})

test('a first start that crashes while nothing is rolled out is told with its last lines', async t => {
  const run = await prepared(t)
  run.groups.activate('g', { a: 1 })
  t.is(await run.start('echo "no such region" >&2; exit 7', { settleMs: 60_000 }), 7)
  await run.groups.until(() => run.groups.count('disconnected') === 1)
  t.deepEqual(outcomes(run), [])
  const [status] = run.groups.happenings.flatMap(one => (one.what === 'status' ? [one.status] : []))
  t.deepEqual(status, { state: 'failed', said: 'exited 7: no such region' })
})

test('a program that is not there has no opinion on values, and is not missed', async t => {
  const run = await prepared(t)
  run.groups.isRollingOut = true
  run.groups.activate('g', { a: 1 })
  await t.throwsAsync(run.start('', { command: ['/nowhere/biling'] }), { code: 'KONOR_RUN_START_FAILED' })
  t.deepEqual(outcomes(run), [])
  t.is(run.groups.count('bye'), 1)
})

test('a change restarts the command and counts when the new one lived', async t => {
  const run = await prepared(t)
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

test('a change that the new command does not survive is rejected, and the next one is taken', async t => {
  const run = await prepared(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  // It lives well with everything but 2.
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

test('values that the check refuses touch neither the command nor its file', async t => {
  const run = await prepared(t)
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

test('a job that ends well while a change is checked is not started again', async t => {
  const run = await prepared(t)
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

test('a first start that the check refuses leaves the files as the user had them', async t => {
  const run = await prepared(t)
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

test('a service that crashes leaves without bye and is started again as a new instance', async t => {
  const run = await prepared(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  // The first one waits to be told to crash; the second lives on.
  const script = `echo start >> "$OUT"; [ "$(grep -c start "$OUT")" = 1 ] || exec sleep 600
    while [ ! -e "$OUT.crash" ]; do sleep 0.01; done; exit 9`
  const done = run.start(script, { file: join(run.folder, 'values.json') })
  await run.groups.until(() => outcomes(run).length === 1)
  t.deepEqual(JSON.parse(readFileSync(join(run.folder, 'values.json'), 'utf8')), { 'rate-limit': 1 })
  await writeFile(join(run.folder, 'out.crash'), '')
  await run.groups.until(() => run.groups.count('registered') === 2)
  await until(() => run.lines().length === 2)
  t.is(run.groups.count('disconnected'), 1)
  const instances = run.groups.happenings.flatMap(one => (one.what === 'registered' ? [one.instance] : []))
  t.is(new Set(instances).size, 2)
  run.signals.emit('SIGINT')
  t.is(await done, 128 + 2)
})

test('a signal on change reaches the command, after the file was written', async t => {
  const run = await prepared(t)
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

test('with none the command is left alone, and it is told what it cannot have', async t => {
  const run = await prepared(t)
  run.groups.activate('g', { 'rate-limit': 1, own: 'a' })
  const told: string[] = []
  const file = `own=${join(run.folder, 'own.txt')}`
  const done = run.start(SERVICE, { onChange: 'none', file, say: line => told.push(line) })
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
  const [atStart = '', later = '', ...more] = told.filter(line => line.includes('--file'))
  t.regex(atStart, /^the program reads environment variables only at startup/)
  t.regex(later, /^rate-limit changed, but no --file contains it/)
  t.deepEqual(more, [])
  run.signals.emit('SIGTERM')
  await done
})

test('a value that no variable can hold is in the file alone, and named once', async t => {
  const run = await prepared(t)
  const file = join(run.folder, 'values.json')
  const large = 'x'.repeat(200_000)
  run.groups.activate('g', { 'rate-limit': 1, large })
  const told: string[] = []
  const done = run.start(SERVICE, { file, say: line => told.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  run.groups.activate('g', { 'rate-limit': 2, large })
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 2)
  t.deepEqual(outcomes(run), ['1 ok', '2 ok'])
  t.deepEqual(run.lines(), ['1', '2'])
  t.deepEqual(JSON.parse(readFileSync(file, 'utf8')), { 'rate-limit': 2, large })
  t.is(told.filter(line => line.includes('large')).length, 1)
  run.signals.emit('SIGTERM')
  await done
})

test('a collision is refused before the start, and later costs only the change', async t => {
  const run = await prepared(t)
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

test('a command that does not heed SIGTERM is ended after the grace time', async t => {
  const run = await prepared(t)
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
  // Orders that come at once are one; a later one means it.
  await until(() => {
    run.signals.emit('SIGTERM')
    return hasEnded
  })
  t.is(await done, 128 + 9)
})

test('a program that answers SIGQUIT with its threads lives on, and takes what comes', async t => {
  const run = await prepared(t)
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
})

test('a program that ends of SIGQUIT has ended as it was told', async t => {
  const run = await prepared(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = `trap 'exit 2' QUIT; echo "$RATE_LIMIT" >> "$OUT"; while :; do sleep 0.01; done`
  // However slow the machine is, the program ends at once.
  const done = run.start(script, { clock: { ...patientClock, monotonicMs: () => 0 } })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  let code: number | undefined
  void done.then(itsOwn => (code = itsOwn))
  run.signals.emit('SIGQUIT')
  await until(() => code !== undefined || run.lines().length === 2)
  t.deepEqual([code, run.lines(), run.groups.count('bye')], [2, ['1'], 1])
})

test('the command goes on while the agent is away, and that is said', async t => {
  const run = await prepared(t)
  const said: string[] = []
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(SERVICE, { say: line => void said.push(line) })
  await run.groups.until(() => outcomes(run).length === 1)
  await until(() => run.lines().length === 1)
  await run.server.close()
  run.groups.activate('g', { 'rate-limit': 2 })
  await run.restart()
  await run.groups.until(() => outcomes(run).length === 2)
  await until(() => run.lines().length === 2)
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
  t.regex(said.join('\n'), /updates are paused[^]*receiving updates again/)
})

test('an order to end does not wait for an agent that is away', async t => {
  const run = await prepared(t)
  await run.server.close()
  const timers = new Set<symbol>()
  const clock: Clock = {
    ...patientClock,
    startTimer(delayMs, fire) {
      const timer = Symbol(`${delayMs} ms`)
      timers.add(timer)
      const cancel = patientClock.startTimer(delayMs, () => {
        timers.delete(timer)
        fire()
      })
      return () => {
        timers.delete(timer)
        cancel()
      }
    },
  }
  const told: string[] = []
  const done = run.start(SERVICE, { clock, say: line => told.push(line) })
  await until(() => told.length === 1)
  run.signals.emit('SIGINT')
  t.is(await done, 128 + 2)
  t.deepEqual([...timers], [], 'nothing keeps the process alive')
  t.deepEqual(told, ['waiting for an agent that serves group g'])
})

test('while the agent is away it starts with the values of the last run', async t => {
  const run = await prepared(t)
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

test('what cannot run says so with its code', async t => {
  const run = await prepared(t)
  await t.throwsAsync(run.start('', { startTimeoutMs: 1 }), { code: 'KONOR_RUN_NO_REVISION' })
  run.groups.activate('g', { a: 1 })
  const nowhere = { command: ['/nowhere/at-all'] }
  await t.throwsAsync(run.start('', nowhere), { code: 'KONOR_RUN_START_FAILED' })
  await t.throwsAsync(run.start('', { command: [] }), { code: 'KONOR_RUN_USAGE' })
  await t.throwsAsync(run.start('', { file: 'a.txt' }), { code: 'KONOR_RUN_USAGE' })
  await t.throwsAsync(run.start('', { onChange: 'signal:NONE' }), { code: 'KONOR_RUN_USAGE' })
})

test('what a command writes to its report file is reported', async t => {
  const taken: unknown[] = []
  const run = await prepared(t, { onMeasured: measured => void taken.push(measured) })
  run.groups.activate('g', { a: 1 })
  const script = 'while :; do echo errorRate=0.5 >> "$KONOR_REPORT"; sleep 0.1; done'
  const done = run.start(script, { report: true })
  await until(() => taken.length > 0)
  run.signals.emit('SIGTERM')
  await done
  t.deepEqual(taken[0], { group: 'g', revision: 1, metrics: { errorRate: 0.5 } })
})
