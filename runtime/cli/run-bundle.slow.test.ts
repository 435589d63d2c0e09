import { execFile } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

const RUN_BUNDLE = new URL('run-bundle.js', import.meta.url).href

/** Installs a single-bundle program that prints a word. */
function installed(t: ExecutionContext, env: NodeJS.ProcessEnv = {}) {
  const folder = tempDir(t)
  const main = join(folder, 'main.mjs')
  const start = `await runBundle(new URL('bundle.js', import.meta.url), 'main')`
  writeFileSync(main, `import { runBundle } from '${RUN_BUNDLE}'\n${start}`)
  const say = (word: string): void =>
    writeFileSync(join(folder, 'bundle.js'), `(async function () { process.stdout.write('${word}') })`)
  say('one')
  return {
    say,
    run: async (...args: string[]) =>
      (await promisify(execFile)(process.execPath, [main, ...args], { env })).stdout,
    caches: () =>
      readdirSync(folder)
        .filter(name => name.endsWith('.cache'))
        .map(name => join(folder, name)),
  }
}

test('the first run that does real work writes the code cache, and later runs use it', async t => {
  const { run, caches } = installed(t)
  await run('--help')
  t.deepEqual(caches(), [])
  await run()
  const [cache = ''] = caches()
  const { mtimeMs } = statSync(cache)
  t.is(await run(), 'one')
  t.is(statSync(cache).mtimeMs, mtimeMs)
})

test('ignores the cache of an older bundle of the same length', async t => {
  const { run, say } = installed(t)
  await run()
  say('two')
  t.is(await run(), 'two')
})

test('ignores a corrupt cache, and runs without a cache that it cannot write', async t => {
  const { run, caches } = installed(t)
  await run()
  const [cache = ''] = caches()
  const damaged = readFileSync(cache)
  damaged.write('bad', damaged.indexOf('one'))
  writeFileSync(cache, damaged)
  t.is(await run(), 'one')
  t.notDeepEqual(readFileSync(cache), damaged)
  // A folder at that path also blocks root, which permissions do not.
  rmSync(cache)
  mkdirSync(cache)
  t.is(await run(), 'one')
})

test('stores the cache in NODE_COMPILE_CACHE instead of the installation', async t => {
  const folder = tempDir(t)
  const { run, caches } = installed(t, { NODE_COMPILE_CACHE: folder })
  await run()
  t.deepEqual(caches(), [])
  t.true(readdirSync(folder).some(name => name.endsWith('.cache')))
})

test('ignores a NODE_COMPILE_CACHE folder that other users can write', async t => {
  const folder = tempDir(t)
  chmodSync(folder, 0o1777)
  const { run, caches } = installed(t, { NODE_COMPILE_CACHE: folder })
  t.is(await run(), 'one')
  t.false(readdirSync(folder).some(name => name.endsWith('.cache')))
  t.is(caches().length, 1)
})

test('does not write the cache through a symlink', async t => {
  const { run, caches } = installed(t)
  await run()
  const [cache = ''] = caches()
  const other = join(tempDir(t), 'other')
  writeFileSync(other, 'kept')
  rmSync(cache)
  symlinkSync(other, cache)
  t.is(await run(), 'one')
  t.is(readFileSync(other, 'utf8'), 'kept')
})
