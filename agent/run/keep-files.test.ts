import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { outcomes, prepared, type Run, until } from './command-run.test.kit.ts'
import { keepFiles, type KeepFilesOptions } from './keep-files.ts'

function keep(run: Run, files: readonly string[], more: Partial<KeepFilesOptions> = {}): Promise<void> {
  const { signal } = new AbortController()
  return keepFiles({ group: 'g', socket: run.path, files, signal, say: () => {}, ...more })
}

test('without a command applied means written, and values that cannot be written leave every file as it was', async t => {
  const run = await prepared(t)
  const [all, one] = [join(run.folder, 'all.json'), join(run.folder, 'motd')]
  const held = () => [JSON.parse(readFileSync(all, 'utf8')), readFileSync(one, 'utf8')]
  const stop = new AbortController()
  t.teardown(() => stop.abort())
  run.groups.activate('g', { motd: 'one' })
  const kept = keep(run, [all, `motd=${one}`], { signal: stop.signal })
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

test('once ends when the files are written, or with why they are not', async t => {
  const run = await prepared(t)
  const file = join(run.folder, 'all.json')
  run.groups.activate('g', { a: 1 })
  const failing = keep(run, [file, join(run.folder, 'nowhere', 'all.yaml')], { once: true })
  await t.throwsAsync(failing, { code: 'KONOR_RUN_FILE_FAILED' })
  t.false(existsSync(file))
  await keep(run, [file], { once: true })
  t.deepEqual(JSON.parse(readFileSync(file, 'utf8')), { a: 1 })
  await t.throwsAsync(keep(run, []), { code: 'KONOR_RUN_USAGE' })
})

test('it ends when the first files cannot be written, and does not wait without any', async t => {
  const run = await prepared(t)
  run.groups.activate('g', { a: 1 })
  await t.throwsAsync(keep(run, [join(run.folder, 'nowhere', 'all.json')]), { code: 'KONOR_RUN_FILE_FAILED' })
})

test('it says when its files get no changes any more, and when they do again', async t => {
  const run = await prepared(t)
  const [stop, said] = [new AbortController(), [] as string[]]
  run.groups.activate('g', { a: 1 })
  const done = keep(run, [join(run.path, '..', 'kept.json')], {
    signal: stop.signal,
    say: line => void said.push(line),
  })
  await run.groups.until(() => outcomes(run).length === 1)
  run.groups.setStale('g', 1)
  await until(() => said.some(line => line.includes('updates are paused')))
  run.groups.setStale('g', undefined)
  await until(() => said.at(-1) === 'receiving updates again')
  stop.abort()
  await t.notThrowsAsync(done)
})
