import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { outcomes, setupRun, type Run, until } from './command-run.test.kit.ts'
import { syncFiles, type SyncFilesOptions } from './sync-files.ts'

function sync(run: Run, files: readonly string[], more: Partial<SyncFilesOptions> = {}): Promise<void> {
  const { signal } = new AbortController()
  return syncFiles({ group: 'g', socket: run.path, files, signal, print: () => {}, ...more })
}

test('without a command, applied means written, and a failed write leaves every file unchanged', async t => {
  const run = await setupRun(t)
  const [all, one] = [join(run.folder, 'all.json'), join(run.folder, 'motd')]
  const held = () => [JSON.parse(readFileSync(all, 'utf8')), readFileSync(one, 'utf8')]
  const stop = new AbortController()
  t.teardown(() => stop.abort())
  run.groups.activate('g', { motd: 'one' })
  const kept = sync(run, [all, `motd=${one}`], { signal: stop.signal })
  await until(() => outcomes(run).length === 1)
  t.deepEqual(held(), [{ motd: 'one' }, 'one'])
  t.is(statSync(all).mode & 0o007, 0)
  run.groups.activate('g', { other: 2 })
  await until(() => outcomes(run).length === 2)
  t.regex(outcomes(run)[1] ?? '', /^2 rejected .*the group has no entry motd/)
  t.deepEqual(held(), [{ motd: 'one' }, 'one'])
  run.groups.activate('g', { motd: 'three' })
  await until(() => outcomes(run)[2] === '3 ok')
  t.deepEqual(held(), [{ motd: 'three' }, 'three'])
  stop.abort()
  await kept
  t.is(run.groups.count('bye'), 1)
})

test('once exits when the files are written, or fails with the reason', async t => {
  const run = await setupRun(t)
  const file = join(run.folder, 'all.json')
  run.groups.activate('g', { a: 1 })
  const failing = sync(run, [file, join(run.path, 'below-a-socket', 'all.yaml')], { once: true })
  await t.throwsAsync(failing, { code: 'KONOR_RUN_FILE_FAILED' })
  t.false(existsSync(file))
  await sync(run, [file], { once: true })
  t.deepEqual(JSON.parse(readFileSync(file, 'utf8')), { a: 1 })
  await t.throwsAsync(sync(run, []), { code: 'KONOR_RUN_USAGE' })
})

test('--file-keys selects entries, and --file reads a key with a colon as one key', async t => {
  const run = await setupRun(t)
  const [some, one] = [join(run.folder, 'some.json'), join(run.folder, 'one.json')]
  run.groups.activate('g', { a: 1, b: 2, 'keys:a': 'raw' })
  await sync(run, [`keys:a=${one}`], { once: true, fileKeys: [`a,removed=${some}`] })
  t.deepEqual([JSON.parse(readFileSync(some, 'utf8')), readFileSync(one, 'utf8')], [{ a: 1 }, 'raw'])
  for (const wrong of [some, '=a.json', 'a=a.conf'])
    await t.throwsAsync(sync(run, [], { fileKeys: [wrong] }), { message: /^--file-keys .*specify A,B=PATH/ })
})

test('it exits if the first files cannot be written', async t => {
  const run = await setupRun(t)
  run.groups.activate('g', { a: 1 })
  await t.throwsAsync(sync(run, [join(run.path, 'below-a-socket', 'all.json')]), {
    code: 'KONOR_RUN_FILE_FAILED',
  })
})

test('it reports when updates pause and when they resume', async t => {
  const run = await setupRun(t)
  const [stop, printed] = [new AbortController(), [] as string[]]
  run.groups.activate('g', { a: 1 })
  const done = sync(run, [join(run.path, '..', 'kept.json')], {
    signal: stop.signal,
    print: line => void printed.push(line),
  })
  await run.groups.until(() => outcomes(run).length === 1)
  run.groups.setStale('g', 1)
  await until(() => printed.some(line => line.includes('updates are paused')))
  run.groups.setStale('g', undefined)
  await until(() => printed.at(-1) === 'receiving updates again')
  stop.abort()
  await t.notThrowsAsync(done)
})
