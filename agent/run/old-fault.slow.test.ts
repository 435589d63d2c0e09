import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import ava, { type ExecutionContext } from 'ava'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { lenientClock, outcomes, SETTLE_MS, setupRun, until } from './command-run.test.kit.ts'
import type { RunCommandOptions } from './run-command-options.ts'
import { syncFiles } from './sync-files.ts'

const test = ava.serial

const IS_UP = '[ ! -e "$OUT.down" ]'
const WORKS = `${IS_UP} && [ "$CONF" != typo ]`
const LOAD = 'echo "$CONF" >> "$OUT"'
const STARTS = `${LOAD}; ${WORKS} || exit 3`

/** Runs `konor run` on the value `bad`. Without a script, it has no command. A restart waits for `recover`. */
async function incident(t: ExecutionContext, hooks: Partial<RunCommandOptions>, script?: string) {
  const run = await setupRun(t)
  const [file, out] = [join(run.folder, 'conf'), join(run.folder, 'out')]
  const backoffs = new Set<() => void>()
  const startTimer: Clock['startTimer'] = (delayMs, fire) => {
    if (Number.isInteger(delayMs)) return lenientClock.startTimer(delayMs === 5_000 ? 20 : delayMs, fire)
    backoffs.add(fire)
    return () => backoffs.delete(fire)
  }
  const options = { settleMs: script ? 500 : 0, clock: { ...lenientClock, startTimer }, ...hooks }
  const start = (): (() => Promise<unknown>) => {
    const ending = new AbortController()
    const own = {
      group: 'g',
      socket: run.path,
      files: [`copy=${file}`],
      signal: ending.signal,
      print: () => {},
    }
    const environment = { ...process.env, OUT: out }
    const done = script ? run.start(script, options) : syncFiles({ ...options, ...own, environment })
    const stop = () => (ending.abort(), run.signals.emit('SIGTERM'), done)
    t.teardown(async () => void (await stop()))
    return stop
  }
  const change = async (conf: string, kind?: 'immediate'): Promise<string | undefined> => {
    const activation = run.groups.activate('g', { conf, copy: conf }, kind && { kind })
    const outcome = () => outcomes(run).find(one => one.startsWith(`${activation} `))
    await until(() => outcome() !== undefined)
    return outcome()?.replace(/^\d+ /, '')
  }
  const first = change('bad')
  const stop = start()
  await first
  const untilBroken = () => until(() => run.groups.unhealthy !== undefined)
  return {
    run,
    backoffs,
    start,
    stop,
    change,
    untilBroken,
    content: () => readFileSync(file, 'utf8'),
    mitigate: (conf: string) => change(conf, 'immediate'),
    fail: () => writeFileSync(`${out}.down`, ''),
    async recover() {
      await untilBroken()
      rmSync(`${out}.down`)
      for (const fire of backoffs) fire()
      await until(() => run.groups.unhealthy === undefined)
    },
  }
}

for (const script of [undefined, `${LOAD}; exec sleep 600`])
  test(`${script ? 'restart' : 'reload'}: a mitigation stays if --verify already failed`, async t => {
    const hooks = { verify: WORKS, ...(script ? {} : { reload: LOAD }) }
    const { run, fail, mitigate, recover } = await incident(t, hooks, script)
    fail()
    t.is(await mitigate('one'), 'ok')
    t.is(await mitigate('two'), 'ok')
    await recover()
    t.deepEqual(run.lines(), ['bad', 'one', 'two'])
    t.is(await mitigate('typo'), 'rejected the --verify command exited 1')
  })

test('a hung program does not hold a mitigation back', async t => {
  const { run, fail, mitigate } = await incident(t, { reload: LOAD, verify: `${IS_UP} || sleep 600` })
  fail()
  t.is(await mitigate('fix'), 'ok')
  t.deepEqual(run.lines(), ['bad', 'fix'])
})

test('a mitigation stays if the daemon is down, also across a restart of konor run', async t => {
  const { run, fail, mitigate, recover, content, stop, start } = await incident(t, {
    reload: `${WORKS} && ${LOAD}`,
  })
  t.is(await mitigate('typo'), 'rejected the --reload command exited 1')
  fail()
  t.is(await mitigate('one'), 'ok')
  t.is(content(), 'one')
  await stop()
  const second = mitigate('two')
  start()
  t.is(await second, 'ok')
  await recover()
  t.deepEqual([content(), run.lines().at(-1)], ['two', 'two'])
})

test('an urgent value that kills a verified daemon is rejected, but its rollback is not', async t => {
  const reload = `[ "$CONF" != typo ] || touch "$OUT.down"; ${IS_UP}`
  const { mitigate, content, recover } = await incident(t, { reload, verify: IS_UP })
  t.is(await mitigate('typo'), 'rejected the --reload command exited 1')
  t.is(content(), 'bad')
  t.is(await mitigate('bad'), 'ok')
  await recover()
})

test('an old fault does not excuse a failed --check', async t => {
  const { fail, mitigate, recover } = await incident(t, { verify: IS_UP, check: '[ "$CONF" != typo ]' })
  fail()
  t.is(await mitigate('fix'), 'ok')
  t.is(await mitigate('typo'), 'rejected the check exited 1')
  await recover()
})

test('a mitigation ends the restart backoff of a crashing program', async t => {
  const script = `${STARTS}; while ${IS_UP}; do sleep 0.02; done; exit 3`
  const { run, backoffs, fail, mitigate, recover } = await incident(t, {}, script)
  fail()
  await until(() => backoffs.size > 0)
  t.is(await mitigate('one'), 'ok')
  t.is(await mitigate('two'), 'ok')
  await recover()
  t.deepEqual(run.lines(), ['bad', 'one', 'two', 'two'])
})

test('a failed start rejects a mitigation only if the earlier values still start', async t => {
  const { run, fail, mitigate, recover } = await incident(t, {}, `${STARTS}; exec sleep 600`)
  t.is(await mitigate('typo'), 'rejected exited 3')
  fail()
  t.is(await mitigate('fix'), 'ok')
  await recover()
  t.deepEqual(run.lines(), ['bad', 'typo', 'bad', 'fix', 'bad', 'fix', 'fix'])
  t.is(run.groups.count('disconnected'), 0, 'the agent would fall back after three crashes')
})

test('a correction does not wait for the rollback to settle', async t => {
  let isSettling = (): boolean => false
  const clock: Clock = {
    ...lenientClock,
    startTimer: (delayMs, fire) =>
      delayMs === SETTLE_MS && isSettling() ? () => {} : lenientClock.startTimer(delayMs % SETTLE_MS, fire),
  }
  const hooks = { clock, settleMs: SETTLE_MS, check: WORKS }
  const { run, mitigate } = await incident(t, hooks, `${LOAD}; exec sleep 600`)
  t.is(await mitigate('typo'), 'rejected the check exited 1')
  let settles = 0
  isSettling = () => ++settles === 1
  run.groups.activate('g', { conf: 'bad', copy: 'bad' }, { kind: 'immediate' })
  await until(() => settles === 1)
  run.groups.prepare('g', { conf: 'fix', copy: 'fix' })
  await until(() => run.groups.acknowledgements('g').some(({ phase }) => phase === 'prepare'))
  t.is(await mitigate('fix'), 'ok')
})

for (const script of [undefined, `${LOAD}; exec sleep 600`])
  test(`${script ? 'restart' : 'reload'}: a revision that an outage rejected is retried after it`, async t => {
    const hooks = { verify: WORKS, ...(script ? {} : { reload: LOAD }) }
    const { run, fail, change, recover } = await incident(t, hooks, script)
    fail()
    t.is(await change('next'), 'rejected the --verify command exited 1')
    await recover()
    await until(() => outcomes(run).includes('2 ok'))
    t.deepEqual(run.lines(), ['bad', 'next', 'bad', 'next'])
  })
