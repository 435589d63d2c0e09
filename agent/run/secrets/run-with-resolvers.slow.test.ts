import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import {
  lenientClock,
  linesOf,
  outcomes,
  type Run,
  SETTLE_MS,
  settlingClock,
  setupRun,
  until,
} from '../command-run.test.kit.ts'
import type { Entries } from '../entries-as-environment.ts'
import { OutputMask } from '../output-mask.ts'
import { runOnce } from '../run-once.ts'
import { syncFiles } from '../sync-files.ts'

const SERVICE = 'echo "$PASSWORD" >> "$OUT"; exec sleep 600'

function reference(name: string): { password: { $secret: string } } {
  return { password: { $secret: `store:${name}` } }
}

/** Activates a candidate after the process has validated it, as a rollout does. */
async function rollOut({ groups }: Run, values: Entries): Promise<void> {
  const activation = groups.prepare('g', values)
  await until(() => groups.acknowledgements('g').some(one => one.activation === activation))
  groups.activate('g', values)
}

/** The store has one file per secret, and is unavailable while the file `down` exists. */
async function setup(t: ExecutionContext) {
  const run = await setupRun(t)
  const notes: string[] = []
  const put = (name: string, value: string): void => writeFileSync(join(run.folder, name), `${value}\n`)
  const script = `cd ${run.folder}; [ ! -e down ] || exit 75; cat "\${KONOR_SECRET_REF#store:}" 2>/dev/null`
  const options = {
    group: 'g',
    socket: run.path,
    clock: lenientClock,
    resolve: [`store=${script}`],
    print: (line: string) => void notes.push(line),
  }
  put('a', 'alpha-secret')
  put('b', 'beta-secret')
  run.groups.activate('g', reference('a'))
  const isWaiting = (): boolean => notes.some(line => line.includes('waiting for the secret password'))
  return { run, notes, put, options, isWaiting, recover: () => rmSync(join(run.folder, 'down')) }
}

test('a command receives secrets, and keeps them when a reference cannot be resolved', async t => {
  const { run, options } = await setup(t)
  const done = run.start(SERVICE, options)
  await until(() => outcomes(run).length === 1 && run.lines().length === 1)
  run.groups.activate('g', reference('missing'))
  await until(() => outcomes(run).length === 2)
  t.regex(
    outcomes(run)[1] ?? '',
    /^2 rejected cannot resolve the secret password \(store:missing\): .* exited 1/,
  )
  run.groups.activate('g', reference('a'))
  await until(() => outcomes(run).includes('3 ok'))
  t.deepEqual(run.lines(), ['alpha-secret'])
  run.signals.emit('SIGTERM')
  await done
})

test('while the store is down, a change waits, and a restart and a rollback use memory', async t => {
  const { run, options, put, isWaiting, recover } = await setup(t)
  const pid = join(run.folder, 'pid')
  const done = run.start(`echo $$ > ${pid}; ${SERVICE}`, options)
  await until(() => outcomes(run).includes('1 ok') && run.lines().length === 1)
  put('down', '')
  run.groups.activate('g', reference('b'))
  await until(isWaiting)
  process.kill(Number(readFileSync(pid, 'utf8')), 'SIGKILL')
  await until(() => run.lines().length === 2)
  t.false(outcomes(run).some(outcome => outcome.startsWith('2')))
  recover()
  await until(() => outcomes(run).includes('2 ok') && run.lines().length === 3)
  put('down', '')
  run.groups.activate('g', reference('a'))
  await until(() => outcomes(run).includes('3 ok') && run.lines().length === 4)
  t.deepEqual(run.lines(), ['alpha-secret', 'alpha-secret', 'beta-secret', 'alpha-secret'])
  run.signals.emit('SIGTERM')
  await done
})

test('a rejection masks the secret, and a retry reads the corrected one', async t => {
  const { run, options, put, notes } = await setup(t)
  const file = join(run.folder, 'password')
  const stop = new AbortController()
  const check = `! grep beta ${file}`
  const done = syncFiles({ ...options, files: [`password=${file}`], check, signal: stop.signal })
  await until(() => outcomes(run).includes('1 ok'))
  run.groups.activate('g', reference('b'))
  await until(() => outcomes(run).length === 2)
  t.regex(outcomes(run)[1] ?? '', /^2 rejected the check .*•••/s)
  t.notRegex([...outcomes(run), ...notes].join('\n'), /beta-secret/)
  put('b', 'corrected')
  run.groups.activate('g', reference('b'))
  await until(() => outcomes(run).includes('3 ok'))
  t.is(readFileSync(file, 'utf8'), 'corrected')
  stop.abort()
  await done
})

test('a first start waits for the store, and ends on an unresolvable reference', async t => {
  const { run, options, put, isWaiting, recover } = await setup(t)
  const file = join(run.folder, 'app.env')
  const once = { ...options, files: [file], once: true, signal: new AbortController().signal }
  put('down', '')
  const done = syncFiles(once)
  await until(isWaiting)
  t.false(existsSync(file))
  recover()
  await done
  t.regex(readFileSync(file, 'utf8'), /alpha-secret/)
  run.groups.activate('g', { password: { $secret: 'other://x' } })
  const error = { code: 'KONOR_SECRET_UNRESOLVED', message: /no --resolve option handles/ }
  await t.throwsAsync(syncFiles(once), error)
  await t.throwsAsync(run.start(SERVICE, options), error)
})

test('a template receives the secret', async t => {
  const { run, options } = await setup(t)
  const [source, file] = [join(run.folder, 'template'), join(run.folder, 'app.conf')]
  writeFileSync(source, 'password {{ values.password }}')
  const { signal } = new AbortController()
  await syncFiles({ ...options, files: [], template: [`${source}=${file}`], once: true, signal })
  t.is(readFileSync(file, 'utf8'), 'password alpha-secret')
})

test('a one-off command receives secrets but not the Vault token', async t => {
  const { run, options, put } = await setup(t)
  const out = join(run.folder, 'out')
  const environment = { PATH: process.env['PATH'], VAULT_ADDR: 'http://127.0.0.1:1', VAULT_TOKEN: 'token' }
  const command = ['sh', '-c', `echo "$PASSWORD/$VAULT_TOKEN" > ${out}`]
  const once = {
    ...options,
    resolve: [...options.resolve, 'vault'],
    command,
    environment,
    signals: run.signals,
  }
  t.is(await runOnce(once), 0)
  t.deepEqual(linesOf(out), ['alpha-secret/'])
  put('down', '')
  await t.throwsAsync(runOnce({ ...once, startTimeoutMs: 0 }), { code: 'KONOR_SECRET_UNAVAILABLE' })
})

test('an invalid --resolve is refused before anything starts', async t => {
  for (const [resolve, environment, message] of [
    [['keyvault'], {}, /accepts vault or SCHEME=COMMAND/],
    [['a= '], {}, /accepts vault or SCHEME=COMMAND/],
    [['a=x', 'A=y'], {}, /names a twice/],
    [['vault'], { VAULT_TOKEN: 'x' }, /needs VAULT_ADDR/],
    [['vault'], { VAULT_ADDR: 'https://vault.invalid' }, /needs VAULT_TOKEN or/],
  ] as const) {
    const socket = join((await setupRun(t)).folder, 'none')
    await t.throwsAsync(runOnce({ group: 'g', socket, command: ['true'], resolve, environment }), { message })
  }
})

test('the command of another scheme does not receive the Vault token', async t => {
  const { run, options } = await setup(t)
  const environment = { VAULT_ADDR: 'http://127.0.0.1:1', VAULT_TOKEN: 'token' }
  const resolve = ['vault', 'store=echo "${VAULT_TOKEN-unset}"']
  const [file, { signal }] = [join(run.folder, 'file'), new AbortController()]
  await syncFiles({ ...options, resolve, environment, files: [`password=${file}`], once: true, signal })
  t.is(readFileSync(file, 'utf8'), 'unset')
})

test('a corrected secret reaches a command, and a bad one is undone, under the same digest', async t => {
  const { run, options, put } = await setup(t)
  const done = run.start(SERVICE, { ...options, health: 'false', verify: '[ "$PASSWORD" != wrong-secret ]' })
  await until(() => outcomes(run).includes('1 ok') && run.lines().length === 1)
  put('a', 'corrected')
  await rollOut(run, reference('a'))
  await until(() => outcomes(run).includes('2 ok') && run.lines().at(-1) === 'corrected')
  put('a', 'wrong-secret')
  const before = run.lines().length
  await rollOut(run, reference('a'))
  await until(() => outcomes(run).length === 3 && run.lines().slice(before).includes('corrected'))
  t.regex(outcomes(run)[2] ?? '', /^3 rejected/)
  run.signals.emit('SIGTERM')
  await done
})

test('a corrected secret reaches a --reload command under the same digest', async t => {
  const { run, options, put } = await setup(t)
  const stop = new AbortController()
  const reload = `echo "$PASSWORD" >> ${run.folder}/out`
  const done = syncFiles({ ...options, files: [], reload, health: 'false', signal: stop.signal })
  await until(() => outcomes(run).includes('1 ok'))
  put('a', 'corrected')
  await rollOut(run, reference('a'))
  await until(() => outcomes(run).includes('2 ok'))
  stop.abort()
  await done
  t.deepEqual(run.lines(), ['alpha-secret', 'corrected'])
})

test('a service without --resolve masks the secrets of another service', async t => {
  const { run, options } = await setup(t)
  const file = join(run.folder, 'file')
  const once = { ...options, once: true, signal: new AbortController().signal }
  await syncFiles({ ...once, files: [`password=${file}`] })
  await t.throwsAsync(syncFiles({ ...once, resolve: [], files: [], reload: `cat ${file}; exit 1` }), {
    message: /exited 1: •••$/,
  })
})

test('output is withheld while another service has files with secrets that it cannot read yet', async t => {
  const { run, options, put, isWaiting, recover } = await setup(t)
  const file = join(run.folder, 'file')
  put('file', 'from-the-last-run')
  put('down', '')
  const once = { ...options, once: true, outputMask: new OutputMask(), signal: new AbortController().signal }
  const quote = () =>
    t.throwsAsync(
      syncFiles({ ...once, resolve: [], process: 'other', files: [], reload: `cat ${file}; exit 1` }),
    )
  const done = syncFiles({ ...once, files: [`password=${file}`] })
  await until(isWaiting)
  const { message } = await quote()
  recover()
  await done
  t.regex(message, /exited 1 \(its output may contain a secret/)
  t.regex((await quote()).message, /exited 1: •••$/)
})

test('the output of a start from the last run is not reported', async t => {
  const { run, options, put, isWaiting } = await setup(t)
  const file = join(run.folder, 'app.env')
  put('app.env', 'PASSWORD=earlier-secret')
  put('down', '')
  await run.server.close()
  const script = `echo "$PASSWORD"; echo $$ >> "$OUT"; exec sleep 600`
  const done = run.start(script, { ...options, file, settleMs: 0 })
  await until(() => run.lines().length === 1)
  await run.restart()
  await until(isWaiting)
  process.kill(Number(run.lines()[0]), 'SIGKILL')
  const failure = (): string | undefined =>
    run.groups.events.flatMap(one =>
      one.what === 'status' && one.status.state === 'failed' ? [one.status.said] : [],
    )[0]
  await until(() => failure() !== undefined)
  t.is(failure(), 'was killed by SIGKILL')
  run.signals.emit('SIGTERM')
  await done
})

test('--allow-secret refuses other references, and an unused one is omitted', async t => {
  const { run, options, notes } = await setup(t)
  const file = join(run.folder, 'file')
  const once = { ...options, files: [`password=${file}`], once: true, signal: new AbortController().signal }
  run.groups.activate('g', { ...reference('a'), unused: { $secret: 'store:b' } })
  await syncFiles({ ...once, allowSecret: ['store:a'] })
  t.is(readFileSync(file, 'utf8'), 'alpha-secret')
  t.regex(notes.join('\n'), /omits unused/)
  await t.throwsAsync(syncFiles({ ...once, allowSecret: ['store:b'] }), { message: /does not allow/ })
})

test('a program that cannot use the files of the last run starts when the store is back', async t => {
  const { run, options, put, notes, recover } = await setup(t)
  put('app.env', 'PASSWORD=earlier')
  put('down', '')
  // The wait for the agent has the same length, so it must not expire on a slow machine.
  const startTimer = (delayMs: number, fire: () => void) =>
    lenientClock.startTimer(delayMs !== 2_000 ? delayMs : notes.length > 0 ? 0 : 60_000, fire)
  // The first start must not count as settled, however long it takes to fail.
  const clock = settlingClock(run, () => 2, startTimer)
  const script = `echo "$PASSWORD" >> "$OUT"; [ "$PASSWORD" != earlier ] && exec sleep 600`
  const done = run.start(script, {
    ...options,
    clock,
    settleMs: SETTLE_MS,
    file: join(run.folder, 'app.env'),
  })
  await until(() => notes.includes('sh exited 1'))
  recover()
  await until(() => outcomes(run).includes('1 ok') && run.lines().length === 2)
  t.deepEqual(run.lines(), ['earlier', 'alpha-secret'])
  run.signals.emit('SIGTERM')
  await done
})

test('an entry does not choose the program that a hook runs', async t => {
  const { run, options, notes } = await setup(t)
  writeFileSync(join(run.folder, 'grep'), '#!/bin/sh\n', { mode: 0o755 })
  run.groups.activate('g', { PATH: run.folder, 'node-options': '--version', 'ld-sdk-key': 'k' })
  const reload = 'grep -q x /dev/null; exit "$?${NODE_OPTIONS:+0}${LD_SDK_KEY:+7}"'
  const { signal } = new AbortController()
  await t.throwsAsync(syncFiles({ ...options, files: [], reload, once: true, signal }), {
    message: /exited 17$/,
  })
  t.regex(notes.join('\n'), /hooks do not receive NODE_OPTIONS, PATH/)
})
