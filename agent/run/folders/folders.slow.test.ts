import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../../simulations/kit/child-program.test.kit.ts'
import { KONOR_MAIN } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { lenientClock, outcomes, setupRun, until } from '../command-run.test.kit.ts'
import type { Entries } from '../entries-as-environment.ts'
import { recoverFiles } from '../recover-files.ts'
import { fileSpecsOf } from '../run-command-options.ts'
import { syncFiles, type SyncFilesOptions } from '../sync-files.ts'

/** Lists files as `NAME=TEXT`, links as `NAME>TARGET`, and folders as `NAME/`. */
function listing(root: string, parent = ''): string[] {
  return fs
    .readdirSync(join(root, parent), { withFileTypes: true })
    .flatMap(entry => {
      const name = parent + entry.name
      if (entry.isDirectory()) return [`${name}/`, ...listing(root, `${name}/`)]
      const path = join(root, name)
      return entry.isFile() ? `${name}=${fs.readFileSync(path, 'utf8')}` : `${name}>${fs.readlinkSync(path)}`
    })
    .sort()
}

/** Manages the prefix `p`, which starts with the file `main`. Each change keeps that file. */
async function managing(t: ExecutionContext, options: Partial<SyncFilesOptions> = {}) {
  const run = await setupRun(t)
  const [root, stop] = [join(run.folder, 'etc'), new AbortController()]
  run.groups.activate('g', { 'p/main': 1 })
  const done = syncFiles({
    group: 'g',
    socket: run.path,
    files: [],
    folder: [`p=${root}`],
    settleMs: 0,
    clock: lenientClock,
    environment: { PATH: process.env['PATH'], ROOT: root, OUT: join(run.folder, 'out') },
    signal: stop.signal,
    print: () => {},
    ...options,
  })
  t.teardown(() => (stop.abort(), done))
  await until(() => outcomes(run).length > 0)
  const change = async (values: Entries, base: Entries = { 'p/main': 1 }): Promise<string> => {
    const activation = run.groups.activate('g', { ...base, ...values })
    await until(() => outcomes(run).length === activation)
    return outcomes(run).at(-1)?.replace(/^\d+ /, '') ?? ''
  }
  return { run, root, change, modeOf: (name: string) => fs.statSync(join(root, name)).mode & 0o777 }
}

test('a change has one check and one reload, and touches only paths with an entry', async t => {
  const hooks = { check: 'echo check >> "$OUT"', reload: 'echo "reload$P_MAIN" >> "$OUT"' }
  const { run, root, change } = await managing(t, hooks)
  fs.writeFileSync(join(root, 'own'), 'x')
  await change({ 'p/a': 2, 'p/b/c/d': 3 })
  t.deepEqual(listing(root), ['a=2', 'b/', 'b/c/', 'b/c/d=3', 'main=1', 'own=x'])
  await change({ 'p/a/x': 2, 'p/b': 3 })
  t.deepEqual(listing(root), ['a/', 'a/x=2', 'b=3', 'main=1', 'own=x'])
  await change({ 'p/a/x': 2, 'p/b': 3, unrelated: 1 })
  t.is(run.lines().join(' '), 'check reload check reload check reload check')
})

for (const hook of ['check', 'verify'])
  test(`a failed ${hook} restores files, links, modes and removed entries`, async t => {
    const { root, change, modeOf } = await managing(t, { [hook]: 'test ! -e "$ROOT/new/bad"' })
    fs.writeFileSync(join(root, 'own'), 'x')
    fs.symlinkSync('own', join(root, 'link'))
    fs.chmodSync(join(root, 'main'), 0o750)
    t.regex(await change({ 'p/own': 1, 'p/link': 2, 'p/new/bad': 3 }, {}), new RegExp(`^rejected .*${hook}`))
    t.deepEqual(listing(root), ['link>own', 'main=1', 'own=x'])
    t.is(await change({ 'p/next': 1 }), 'ok')
    t.deepEqual(listing(root), ['link>own', 'main=1', 'next=1', 'own=x'])
    t.is(modeOf('main'), 0o750)
  })

test('a key that is no path of its own rejects the revision', async t => {
  const { root, change } = await managing(t)
  fs.mkdirSync(join(root, 'own'))
  fs.symlinkSync('own', join(root, 'link'))
  for (const key of ['p/', 'p//a', 'p/./a', 'p/../a', 'p/link/a', 'p/own', 'p/main/a'])
    t.regex(await change({ 'p/main': 2, [key]: 1 }), new RegExp(`^rejected .*the key ${key} `))
  t.regex(await change({ other: 1 }, {}), /no entry below p\//)
  t.deepEqual(listing(root), ['link>own', 'main=1', 'own/'])
})

test('a new file inherits from its folder, unless it has a secret or a flag sets its mode', async t => {
  const resolve = ['test=echo hunter2']
  const { root, change, modeOf } = await managing(t, { resolve })
  fs.chmodSync(root, 0o750)
  if (process.getuid?.() === 0) fs.chownSync(root, 65_534, 65_534)
  const values = { 'p/d/plain': 1, 'p/key': { $secret: 'test:a' } }
  t.is(await change(values), 'ok')
  t.deepEqual(['d', 'd/plain', 'key'].map(modeOf), [0o750, 0o640, 0o600])
  t.is(fs.statSync(join(root, 'd/plain')).uid, fs.statSync(root).uid)
  await change({ 'p/d/plain': values['p/key'], 'p/key': 1 })
  t.deepEqual(['d/plain', 'key'].map(modeOf), [0o600, 0o640])
  const flagged = await managing(t, { resolve, fileMode: '0440' })
  await flagged.change(values)
  t.is(flagged.modeOf('key'), 0o440)
})

test('drift restores a deleted subfolder, and a file that became a link', async t => {
  const { run, root, change } = await managing(t, { onDrift: 'restore', reload: 'echo >> "$OUT"' })
  await change({ 'p/d/a': 1 })
  fs.renameSync(join(root, 'main'), join(root, 'own'))
  fs.symlinkSync('own', join(root, 'main'))
  fs.rmSync(join(root, 'd'), { recursive: true })
  await until(() => run.lines().length === 3)
  t.deepEqual(listing(root), ['d/', 'd/a=1', 'main=1', 'own=1'])
})

test('a link to an equal entry is no drift, and outlasts a rejected revision', async t => {
  const notes: string[] = []
  const verify = '! grep -qs bad "$ROOT/link"'
  const { root, change } = await managing(t, { verify, print: note => void notes.push(note) })
  fs.symlinkSync('main', join(root, 'link'))
  t.is(await change({ 'p/link': 1 }), 'ok')
  t.regex(await change({ 'p/link': 'bad' }), /^rejected/)
  t.deepEqual(listing(root), ['link>main', 'main=1'])
  fs.writeFileSync(join(root, 'link'), 'edited')
  const drift = (): string[] => notes.filter(note => note.includes('has drifted'))
  await until(() => drift().length > 0)
  t.regex(drift().join('\n'), /^\S+\/main has drifted[^\n]*$/)
})

test('after a kill, the next start leaves one whole revision', async t => {
  const run = await setupRun(t)
  const root = join(run.folder, 'etc')
  const start = (version: number): ChildProgram => {
    const entries = Array.from({ length: 300 }, (_, at) => [`p/f${at + version}`, version] as const)
    run.groups.activate('g', Object.fromEntries(entries))
    const flags = ['--group', 'g', '--socket', run.path, '--once', '--folder', `p=${root}`]
    return new ChildProgram(t, process.execPath, [KONOR_MAIN, 'run', ...flags])
  }
  await start(1).exited
  // The first kill comes with the first copy, and the second with the first replaced file.
  for (const [version, trigger] of [
    [2, /^\./],
    [3, /^f10$/],
  ] as const) {
    const program = start(version)
    const watcher = fs.watch(root, (_, name) => trigger.test(name ?? '') && program.signal('SIGKILL'))
    await program.exited
    watcher.close()
    await recoverFiles(fileSpecsOf({ group: 'g', folder: [`p=${root}`] }), message => t.fail(message))
    const versions = listing(root).map(line => line.at(-1))
    t.deepEqual([versions.length, new Set(versions).size], [300, 1])
  }
})

const testWithMounts =
  spawnSync('unshare', ['--mount', 'true']).status === 0
    ? test
    : testWithout('A small disk needs a mount namespace.')

testWithMounts('a full disk changes no file, and blocks no later change', async t => {
  const run = await setupRun(t)
  const script = `mount -t tmpfs -o size=128k tmpfs "$0" && XDG_STATE_HOME=$0 exec "$@" --folder "p=$0/etc"`
  const konor = [process.execPath, KONOR_MAIN, 'run', '--group', 'g', '--socket', run.path]
  run.groups.activate('g', { 'p/a': 1, 'p/b': 1 })
  const { pid } = new ChildProgram(t, 'unshare', ['--mount', 'sh', '-c', script, run.folder, ...konor])
  const root = `/proc/${pid}/root${run.folder}/etc`
  await until(() => outcomes(run).length === 1)
  run.groups.activate('g', { 'p/a': 2, 'p/d/large': 'x'.repeat(200_000) })
  await until(() => outcomes(run).length === 2)
  t.regex(outcomes(run)[1] ?? '', /rejected .*ENOSPC/)
  t.deepEqual(listing(root), ['a=1', 'b=1'])
  run.groups.activate('g', { 'p/a': 3 })
  await until(() => outcomes(run).length === 3)
  t.deepEqual(listing(root), ['a=3'])
  fs.writeFileSync(join(root, 'a'), 'x'.repeat(80_000))
  run.groups.activate('g', { 'p/a': 4 })
  await until(() => outcomes(run).length === 4)
  t.regex(outcomes(run)[3] ?? '', /rejected .*cannot save .*edits.*ENOSPC/)
  t.is(fs.statSync(join(root, 'a')).size, 80_000)
})
