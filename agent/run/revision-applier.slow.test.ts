import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, readlinkSync, rmdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import ava, { type ExecutionContext } from 'ava'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { outcomes, lenientClock, setupRun, SERVICE, until } from './command-run.test.kit.ts'
import { syncFiles, type SyncFilesOptions } from './sync-files.ts'

// These tests start many hooks from one event loop. If they overlap, each timeout has to cover the work of all.
const test = ava.serial

/** Shortens the pause before a failed reload or verification is repeated. */
const eagerClock: Clock = {
  ...lenientClock,
  startTimer: (delayMs, fire) => lenientClock.startTimer(delayMs === 5_000 ? 20 : delayMs, fire),
}

/** `konor run` without a command. `$FILE` has the entry `conf`, and `$OUT` is for the hooks. */
async function reloading(
  t: ExecutionContext,
  options: Partial<SyncFilesOptions>,
  path = process.env['PATH'],
) {
  const run = await setupRun(t)
  const [file, out] = [join(run.folder, 'app.conf'), join(run.folder, 'out')]
  writeFileSync(file, 'good')
  const stop = new AbortController()
  const notes: string[] = []
  run.groups.activate('g', { conf: 'good' })
  const done = syncFiles({
    group: 'g',
    socket: run.path,
    files: [`conf=${file}`],
    settleMs: 20,
    environment: { PATH: path, FILE: file, OUT: out },
    clock: eagerClock,
    signal: stop.signal,
    print: line => void notes.push(line),
    ...options,
  })
  t.teardown(() => (stop.abort(), done))
  await until(() => outcomes(run).length > 0)
  const change = async (conf: string, more = {}): Promise<string> => {
    const activation = run.groups.activate('g', { conf, ...more })
    const outcome = (): string | undefined => outcomes(run).find(one => one.startsWith(`${activation} `))
    await until(() => outcome() !== undefined)
    return outcome()?.replace(/^\d+ /, '') ?? ''
  }
  return { run, file, out, notes, change }
}

const RELOAD = 'echo "$(cat "$FILE")" >> "$OUT"'

test('a failed verification restores the file and reloads before the rollback arrives', async t => {
  const { run, file, change } = await reloading(t, { reload: RELOAD, verify: '! grep -q bad "$FILE"' })
  t.is(await change('bad'), 'rejected the --verify command exited 1')
  t.is(readFileSync(file, 'utf8'), 'good')
  t.deepEqual(run.lines(), ['good', 'bad', 'good'])
  t.is(await change('good'), 'ok')
  t.is(run.lines().length, 3, 'the rollback needs no further reload')
  t.is(await change('better'), 'ok')
})

test('a failed reload rejects the revision with its output, and restores the file', async t => {
  const reload = `${RELOAD}; ! grep -q bad "$FILE" || { echo port in use >&2; exit 3; }`
  const { run, change } = await reloading(t, { reload })
  t.is(await change('bad'), 'rejected the --reload command exited 3: port in use')
  t.deepEqual(run.lines(), ['good', 'bad', 'good'])
})

test('a failed restore is retried, and blames no other writer', async t => {
  // A folder in the file's place makes every write fail.
  const verify = '! grep -qs bad "$FILE" || { rm "$FILE"; mkdir "$FILE"; }; test -f "$FILE"'
  const { run, file, notes, change } = await reloading(t, { reload: RELOAD, verify })
  t.regex(await change('bad'), /^rejected/)
  await until(() => notes.some(note => note.includes('has drifted')))
  rmdirSync(file)
  await until(() => notes.some(note => note.includes('no longer drifted')))
  t.deepEqual(run.lines(), ['good', 'bad', 'good'])
  t.notRegex(notes.join('\n'), /outside konor run/)
})

test('the rollback after a failed check does not reload the process', async t => {
  const { run, change } = await reloading(t, { reload: RELOAD, check: 'grep -qv bad "$FILE"' })
  t.is(await change('bad'), 'rejected the check exited 1')
  t.is(await change('good'), 'ok')
  t.deepEqual(run.lines(), ['good'])
})

test('a broken check blocks new content, but no rollback to earlier content, also after a restart', async t => {
  const run = await setupRun(t)
  const [file, broken] = [join(run.folder, 'conf'), join(run.folder, 'broken')]
  const start = (conf: string, other: number, how?: 'marked' | 'stale'): Promise<void> => {
    run.groups.activate('g', { conf, other }, how === 'marked' ? { kind: 'immediate' } : undefined)
    if (how === 'stale') run.groups.setStale('g', 1)
    const options = { files: [`conf=${file}`], check: `test ! -e ${broken}`, once: true, print: () => {} }
    return syncFiles({ group: 'g', socket: run.path, signal: new AbortController().signal, ...options })
  }
  await start('good', 1)
  await start('fatal', 1)
  writeFileSync(broken, '')
  await t.throwsAsync(start('new', 1, 'marked'), { code: 'KONOR_RUN_CHECK_FAILED' })
  await start('good', 2, 'marked')
  t.is(readFileSync(file, 'utf8'), 'good')
  await t.throwsAsync(start('good', 3, 'stale'), { code: 'KONOR_RUN_CHECK_FAILED' })
  // An agent that has not reached central since its start cannot mark a rollback.
  await start('fatal', 1, 'stale')
  t.is(readFileSync(file, 'utf8'), 'fatal')
})

test('an ordinary change to earlier content is checked, also without a bake', async t => {
  const { out, change } = await reloading(t, { check: 'test ! -e "$OUT"' })
  t.is(await change('better'), 'ok')
  writeFileSync(out, '')
  t.is(await change('good'), 'rejected the check exited 1')
  t.is(await change('better'), 'ok', 'the last good revision')
})

test('earlier files are checked if the reload command receives a new variable', async t => {
  const { change } = await reloading(t, { reload: 'true', check: '! env | grep -q =unusable' })
  t.is(await change('better'), 'ok')
  t.is(await change('good', { port: 'unusable' }), 'rejected the check exited 1')
})

test('a verification is retried within the settle time', async t => {
  const verify = 'echo attempt >> "$OUT"; [ "$(grep -c attempt "$OUT")" -gt 1 ]'
  const { run } = await reloading(t, { verify, settleMs: 1_000 })
  t.deepEqual(outcomes(run), ['1 ok'])
})

test('a verification that passes only before the process has reloaded rejects the revision', async t => {
  let nowMs = 0
  // Time advances only while the applier waits, so there is always a second attempt.
  const clock: Clock = {
    ...lenientClock,
    monotonicMs: () => nowMs,
    startTimer: (delayMs, fire) => lenientClock.startTimer(delayMs, () => ((nowMs += delayMs), fire())),
  }
  const verify = 'grep -q good "$FILE" || mkdir "$OUT.once" 2>/dev/null'
  const { change } = await reloading(t, { verify, clock, settleMs: 600 })
  t.is(await change('bad'), 'rejected the --verify command exited 1')
})

test('a reload that fails while the service starts is retried, and the rejection is withdrawn', async t => {
  const { run, out } = await reloading(t, { reload: 'test -e "$OUT"' })
  writeFileSync(out, '')
  await until(() => outcomes(run).length === 2)
  t.deepEqual(outcomes(run), ['1 rejected the --reload command exited 1', '1 ok'])
})

test('a verification that fails at the start is retried without another reload', async t => {
  const verify = 'echo >> "$OUT.attempts"; [ "$(wc -l < "$OUT.attempts")" -gt 3 ]'
  const { run } = await reloading(t, { reload: RELOAD, verify, settleMs: 0 })
  await until(() => outcomes(run).includes('1 ok'))
  t.deepEqual(run.lines(), ['good'])
})

test('a reload needs no file, and gets the entries as variables', async t => {
  const { run, change } = await reloading(t, {
    files: [],
    reload: 'echo "$CONF" >> "$OUT"; [ "$CONF" != bad ]',
  })
  t.regex(await change('bad'), /^rejected/)
  t.deepEqual(run.lines(), ['good', 'bad', 'good'])
})

test('a check that reads KONOR_NEW_FILE runs while the real file is unchanged', async t => {
  const check = 'echo "$(cat "$KONOR_NEW_FILE") $(cat "$FILE") $KONOR_NEW_FILE" >> "$OUT"'
  const { run, change } = await reloading(t, { check })
  t.is(await change('better'), 'ok')
  const [next, real, stagedPath = ''] = run.lines().at(-1)?.split(' ') ?? []
  t.deepEqual([next, real, existsSync(stagedPath)], ['better', 'good', false])
})

test('without a mount namespace the check reads the replaced file, with a warning', async t => {
  const check = 'read -r line < "$FILE"; [ "$line" != bad ]'
  const { file, notes, change } = await reloading(t, { check }, '/nowhere')
  t.regex(notes.join('\n'), /--check runs after the files are replaced.*KONOR_NEW_FILE/)
  t.is(await change('bad'), 'rejected the check exited 1')
  t.is(readFileSync(file, 'utf8'), 'good')
})

const asUser = process.getuid?.() === 0 ? [] : ['--map-current-user', '--keep-caps']
const testWithNamespace =
  spawnSync('unshare', ['--mount', ...asUser, 'true']).status === 0
    ? test
    : testWithout('This machine allows no mount namespace, so isolated checks are not tested.')

/**
 * Starts a server that returns a file as processes outside the check see it. Returns a shell command that queries it.
 */
async function serveFile(t: ExecutionContext, file: () => string): Promise<string> {
  const server = createServer((_, response) => response.end(readFileSync(file())))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return `${process.execPath} -e 'http.get("${url}", { agent: false }, body => body.pipe(process.stdout))'`
}

testWithNamespace('a check reads new content at the real path while others read the old', async t => {
  let path = ''
  const fetchCommand = await serveFile(t, () => path)
  const check = `grep -q good "$FILE" || { echo "$(cat "$FILE") $(${fetchCommand})" >> "$OUT"; exit 1; }`
  const { run, file, change } = await reloading(t, { check })
  path = file
  t.is(await change('bad'), 'rejected the check exited 1')
  t.deepEqual(run.lines(), ['bad good'])
})

testWithNamespace('a check that has another process read the file still checks new content', async t => {
  let path = '/dev/null'
  const { file, change } = await reloading(t, { check: `[ "$(${await serveFile(t, () => path)})" != bad ]` })
  path = file
  t.is(await change('bad'), 'rejected the check exited 1')
  t.is(readFileSync(file, 'utf8'), 'good')
})

testWithNamespace('a check that cannot work in a namespace runs on the replaced file', async t => {
  const check = `[ "$(readlink /proc/self/ns/mnt)" = ${readlinkSync('/proc/self/ns/mnt')} ]`
  const { notes, change } = await reloading(t, { check })
  t.is(await change('better'), 'ok')
  t.regex(notes.join('\n'), /--check runs after the files are replaced/)
})

testWithNamespace('a check that reads the file before it fails in a namespace still works', async t => {
  const isOutside = `[ "$(readlink /proc/self/ns/mnt)" = ${readlinkSync('/proc/self/ns/mnt')} ]`
  const { file, change } = await reloading(t, { check: `grep -qv bad "$FILE" && ${isOutside}` })
  t.is(await change('better'), 'ok')
  t.is(await change('bad'), 'rejected the check exited 1')
  t.is(readFileSync(file, 'utf8'), 'better')
})

testWithNamespace('a check that fails everywhere does not expose the new content', async t => {
  const check = 'grep -qv bad "$FILE" && [ ! -e "$OUT" ]'
  const { out, notes, change } = await reloading(t, { check })
  writeFileSync(out, '')
  t.is(await change('bad'), 'rejected the check exited 1')
  t.notRegex(notes.join('\n'), /--check runs after the files are replaced/)
})

test('a restarted command that fails verification runs with the previous values again', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const verify = 'until grep -q "$RATE_LIMIT" "$OUT"; do sleep 0.01; done 2>/dev/null; [ "$RATE_LIMIT" != 2 ]'
  const done = run.start(SERVICE, { verify })
  await until(() => outcomes(run).length === 1)
  run.groups.activate('g', { 'rate-limit': 2 })
  await until(() => outcomes(run).length === 2 && run.lines().length === 3)
  run.groups.activate('g', { 'rate-limit': 1 })
  await until(() => outcomes(run).length === 3)
  t.deepEqual(outcomes(run), ['1 ok', '2 rejected the --verify command exited 1', '3 ok'])
  t.deepEqual(run.lines(), ['1', '2', '1'])
  run.signals.emit('SIGTERM')
  await done
})

for (const onChange of ['restart', 'signal:HUP'])
  test(`${onChange}: with --verify, a change that makes the command exit with 0 is rejected`, async t => {
    const run = await setupRun(t)
    run.groups.activate('g', { 'rate-limit': 1 })
    const script = `[ "$RATE_LIMIT" = 2 ] && exit 0
      trap 'exit 0' HUP; echo "$RATE_LIMIT" >> "$OUT"; while :; do sleep 0.01; done`
    // The verification of the change ends only when the command has exited.
    const verify = `until [ -s "$OUT" ]; do sleep 0.01; done
      [ "$RATE_LIMIT" = 1 ] || { while [ ! -e "$OUT.exit" ]; do sleep 0.01; done; sleep 0.1; exit 1; }`
    const done = run.start(`trap 'touch "$OUT.exit"' EXIT; ${script}`, { onChange, verify })
    await until(() => outcomes(run).length === 1)
    run.groups.activate('g', { 'rate-limit': 2 })
    await until(() => outcomes(run).length === 2)
    t.regex(outcomes(run)[1] ?? '', /^2 rejected .*--verify/)
    await until(() => run.lines().length === 2)
    t.deepEqual(run.lines(), ['1', '1'])
    run.signals.emit('SIGTERM')
    await done
  })

test('a command that is slow to start keeps running until it passes verification', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { 'rate-limit': 1 })
  const done = run.start(SERVICE, { verify: 'test -e "$OUT.ready"', clock: eagerClock })
  await until(() => outcomes(run).length === 1 && run.lines().length === 1)
  writeFileSync(join(run.folder, 'out.ready'), '')
  await until(() => outcomes(run).length === 2)
  t.deepEqual(outcomes(run), ['1 rejected the --verify command exited 1', '1 ok'])
  t.deepEqual(run.lines(), ['1'])
  run.signals.emit('SIGTERM')
  await done
})

test('an unresolved secret reference is named once, without its target', async t => {
  const { notes, change } = await reloading(t, { reload: 'true' })
  for (const conf of ['one', 'two'])
    await change(conf, { db: { password: { $secret: 'vault://kv/db#main' } } })
  t.deepEqual(
    notes.filter(line => line.includes('$secret')),
    ['unresolved $secret in db.password: the program receives the reference, not the secret'],
  )
})
