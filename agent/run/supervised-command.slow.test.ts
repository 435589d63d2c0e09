import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { testOnLinux } from '../../simulations/kit/test-with.test.kit.ts'
import { outcomes, setupRun, SERVICE, SETTLE_MS, settlingClock, until } from './command-run.test.kit.ts'
import { syncFiles } from './sync-files.ts'

const LOOP = 'echo "$RATE_LIMIT" >> "$OUT"; while :; do sleep 0.01; done'

function isAlive(pid: number): boolean {
  return /^\s*[^Z\s]/.test(spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout)
}

testOnLinux('the stop signal is used for a restart and instead of SIGTERM', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(`trap 'echo usr1 >> "$OUT"; exit 0' USR1; ${LOOP}`, { stopSignal: 'USR1' })
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  await until(() => run.lines().includes('2'))
  run.signals.emit('SIGTERM')
  t.is(await done, 0)
  t.deepEqual(run.lines(), ['1', 'usr1', '2', 'usr1'])
})

test('a kill after the grace period is reported to the user and to the agent', async t => {
  const run = await setupRun(t)
  const notes: string[] = []
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = `[ "$RATE_LIMIT" = 1 ] && trap "" TERM; ${LOOP}`
  const done = run.start(script, { graceMs: 50, print: line => notes.push(line) })
  await until(() => run.lines().length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  await until(() => outcomes(run).includes('2 ok'))
  // On a slow machine, a note about the wait for the agent comes first.
  const note = notes.find(line => !line.startsWith('waiting for an agent'))
  t.regex(note ?? '', /^sh did not stop within 0.05 s of SIGTERM and was killed with SIGKILL/)
  const statuses = run.groups.events.flatMap(one => (one.what === 'status' ? [one.status] : []))
  t.deepEqual(statuses, [{ state: 'running', said: note }])
  run.signals.emit('SIGTERM')
  await done
})

testOnLinux('a daemon is reported even if it has cleared its environment', async t => {
  const run = await setupRun(t)
  const notes: string[] = []
  run.groups.activate('g', { a: 1 })
  const script = 'env -i sleep 600 >/dev/null 2>&1 & echo $! >> "$OUT"'
  t.is(await run.start(script, { print: line => notes.push(line) }), 0)
  const pid = Number(run.lines()[0])
  t.teardown(() => void process.kill(pid))
  t.regex(notes.join('\n'), new RegExp(`sh daemonized: .* left process ${pid} in the background`))
})

test('a change that makes the process daemonize is rejected, and the daemon is stopped', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const script = `[ "$RATE_LIMIT" = 2 ] && { sleep 600 & echo $! >> "$OUT"; exit 0; }; ${SERVICE}`
  let lives = 1
  const done = run.start(script, { clock: settlingClock(run, () => lives), settleMs: SETTLE_MS })
  await until(() => outcomes(run).length === 1)
  lives = -1
  run.groups.activate('g', { 'rate-limit': 2 })
  await until(() => outcomes(run).length === 2 && run.lines().length === 3)
  t.regex(outcomes(run)[1] ?? '', /^2 rejected sh daemonized/)
  t.false(isAlive(Number(run.lines()[1])))
  t.is(run.lines()[2], '1')
  run.signals.emit('SIGTERM')
  t.is(await done, 128 + 15)
})

test('no variable hides a list of a .properties file from Spring Boot', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { hosts: ['a'], none: null, port: 1 })
  const file = join(run.folder, 'application.properties')
  await run.start('echo "${HOSTS-unset} ${NONE-unset} $PORT" >> "$OUT"', { file })
  t.deepEqual(run.lines(), ['unset unset 1'])
})

test('a mistyped first start outside a rollout leaves with bye and rejects nothing', async t => {
  const run = await setupRun(t, { mayWithdraw: () => true })
  run.groups.activate('g', { a: 1 })
  t.is(await run.start('exit 7', { settleMs: 60_000 }), 7)
  for (const [options, code] of [
    [{ check: 'exit 1' }, 'KONOR_RUN_CHECK_FAILED'],
    [{ verify: 'exit 127' }, 'KONOR_RUN_VERIFY_FAILED'],
    [{ file: `typo=${join(run.folder, 'a')}` }, 'KONOR_SOCKET_KEY_UNKNOWN'],
  ] as const)
    await t.throwsAsync(run.start(SERVICE, options), { code })
  const { signal } = new AbortController()
  const reloading = syncFiles({ group: 'g', socket: run.path, files: [], reload: 'exit 1', signal })
  await t.throwsAsync(reloading, { code: 'KONOR_RUN_RELOAD_FAILED' })
  t.deepEqual([outcomes(run), run.groups.count('bye'), run.groups.count('disconnected')], [[], 5, 0])
})

test('a crash after a successful start is a disconnect, even outside a rollout', async t => {
  const run = await setupRun(t, { mayWithdraw: () => true })
  run.groups.activate('g', { a: 1 })
  const done = run.start('echo $$ >> "$OUT"; exec sleep 600')
  await until(() => outcomes(run).length === 1 && run.lines().length === 1)
  process.kill(Number(run.lines()[0]), 'SIGKILL')
  await until(() => run.groups.count('disconnected') === 1)
  t.is(run.groups.count('bye'), 0)
  run.signals.emit('SIGTERM')
  await done
})

testOnLinux(
  'a change is rejected if the program ignores the signal, and its rollback is applied',
  async t => {
    const run = await setupRun(t)
    const file = join(run.folder, 'app.conf')
    run.groups.activate('g', { conf: 'old' })
    const script = 'trap "" HUP; echo up >> "$OUT"; exec sleep 600'
    const done = run.start(script, { onChange: 'signal:HUP', file: `conf=${file}` })
    await until(() => outcomes(run).length === 1 && run.lines().length === 1)
    run.groups.activate('g', { conf: 'new' })
    await until(() => outcomes(run).length === 2)
    t.is(readFileSync(file, 'utf8'), 'old')
    run.groups.activate('g', { conf: 'old' })
    await until(() => outcomes(run).length === 3)
    t.regex(outcomes(run).join('\n'), /^1 ok\n2 rejected sh ignores SIGHUP.*\n3 ok$/)
    run.signals.emit('SIGTERM')
    await done
  },
)
