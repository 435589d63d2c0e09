import { execFile, spawnSync } from 'node:child_process'
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { findProjectRoot } from './project-files.ts'

const program = join(findProjectRoot(), '.ci', 'closing-line.mjs')

/** Returns the summary line and exit code for a test log and its run's exit code. */
async function close(t: ExecutionContext, log: string, status: number, env: { readonly CI?: string } = {}) {
  const file = join(tempDir(t), 'log')
  writeFileSync(file, log)
  return new Promise<readonly [line: string | undefined, code: number]>(resolve => {
    const child = execFile(
      process.execPath,
      [program, file, `${status}`],
      { env: { ...process.env, CI: env.CI ?? '' } },
      (_error, stdout) => resolve([stdout.trimEnd().split('\n').at(-1), child.exitCode ?? -1]),
    )
  })
}

test('reports a run in which all tests passed', async t => {
  t.deepEqual(await close(t, '  ✔ a › b\n  ─\n\n  12 tests passed\n', 0), ['12 passed, 0 failed', 0])
  t.deepEqual(await close(t, '\u001B[32m1 test passed\u001B[39m\n', 0), ['1 passed, 0 failed', 0])
})

test('sums failures of all kinds and counts the tests that passed', async t => {
  const log = '  ✔ a\n  ✔ b (2ms)\n  ✘ [fail]: c\n\n  1 test failed\n  1 uncaught exception\n'
  t.deepEqual(await close(t, log, 1), ['2 passed, 2 failed', 1])
  const abandoned = '  ✔ a\n  ✘ 3 tests remaining in build/a.test.js\n\n  1 test passed\n'
  t.deepEqual(await close(t, abandoned, 1), ['1 passed, 3 failed', 1])
})

test('repeats the failed tests above the summary', t => {
  const file = join(tempDir(t), 'log')
  writeFileSync(file, '  ✘ [fail]: early\n  1 test failed\n  ✔ late\n  1 test passed\n')
  const { stdout } = spawnSync(process.execPath, [program, file, '1'], { encoding: 'utf8' })
  t.is(stdout, 'Failures:\n  ✘ [fail]: early\n1 passed, 1 failed\n')
})

const FAILING_TESTS = `import test from 'ava'
test('waits', async () => { throw new Error('timed out\\nCall log:\\n  - waiting for a link\\n  - fourth') })
test('waits again', async () => { throw new TypeError('no such field') })
test('differs', t => t.deepEqual({ a: 1, b: 2, c: 3, d: 4 }, { a: 1, b: 2, c: 3, d: 5 }))
test('crashes', () => new Promise(() => setTimeout(() => { throw new Error('in a timer') })))
`

test('each failure has its location and the first lines of its error', t => {
  const cwd = tempDir(t)
  symlinkSync(join(findProjectRoot(), 'node_modules'), join(cwd, 'node_modules'))
  writeFileSync(join(cwd, 'package.json'), '{}')
  writeFileSync(join(cwd, 'a.test.mjs'), FAILING_TESTS)
  const run = (...args: readonly string[]): string =>
    spawnSync(process.execPath, args, { cwd, encoding: 'utf8' }).stdout
  writeFileSync(join(cwd, 'log'), run('node_modules/.bin/ava', '--serial', 'a.test.mjs'))
  t.deepEqual(run(program, 'log', '1').split('\n').slice(0, 9), [
    'Failures:',
    '  ✘ [fail]: waits Rejected promise returned by test',
    '      a.test.mjs:2: Error: timed out | Call log: | - waiting for a link',
    '  ✘ [fail]: waits again Rejected promise returned by test',
    '      a.test.mjs:3: TypeError: no such field',
    '  ✘ [fail]: differs',
    '      a.test.mjs:4: Difference (- actual, + expected): | - d: 4, | + d: 5,',
    '  Uncaught exception in a.test.mjs',
    '      a.test.mjs:5: Error: in a timer',
  ])
})

test('a run that exits before its tests or has none fails', async t => {
  t.deepEqual(await close(t, 'src/a.ts: error TS2322\n', 2), ['0 passed, 1 failed', 2])
  t.deepEqual(await close(t, '', 0), ['0 passed, 1 failed', 1])
})

test('a nonzero exit fails the run even if all tests passed', async t => {
  t.deepEqual(await close(t, '  5 tests passed\n', 124), ['5 passed, 1 failed', 124])
})

test('reports skipped tests, and fails on them under CI', async t => {
  const log = '  5 tests passed\n  2 tests skipped\n'
  t.deepEqual(await close(t, log, 0), ['5 passed, 0 failed, 2 skipped', 0])
  t.deepEqual(await close(t, log, 0, { CI: 'true' }), ['5 passed, 0 failed, 2 skipped', 1])
})

test('runs that the deadline left out count as skipped, and do not fail CI', t => {
  const file = join(tempDir(t), 'log')
  writeFileSync(file, '  5 tests passed\n')
  const env = { ...process.env, CI: 'true' }
  const closed = spawnSync(process.execPath, [program, file, '0', '3'], { env, encoding: 'utf8' })
  t.like(closed, { stdout: '5 passed, 0 failed, 3 skipped\n', status: 0 })
})
