import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import test from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'

const RUNS = [{ name: 'good' }, { name: 'bad' }, { name: 'interrupted' }]

test('the full suite repeats failed runs, resumes the rest, and passes only when all have passed', async t => {
  const { openRunRecord } = await import(pathToFileURL('.ci/run-record.mjs').href)
  const file = join(tempDir(t), 'results')
  const first = openRunRecord(file, [])
  first.add('good', 'passed')
  first.add('bad', 'failed')
  const pass = (...args: string[]) => {
    const record = openRunRecord(file, args)
    const names = (record.select(RUNS) as typeof RUNS).map(({ name }) => name)
    for (const name of names) record.add(name, 'passed')
    return [names, record.summary().hasPassed]
  }
  t.deepEqual(pass('--failed'), [['bad'], false])
  t.deepEqual(pass('--resume'), [['interrupted'], true])
  t.deepEqual(pass('go'), [['good'], true])
  t.deepEqual(pass('--resume', '--failed'), [[], true])
  openRunRecord(file, [])
  t.deepEqual(pass('--resume'), [['good', 'bad', 'interrupted'], true])
})

test('flaky and skipped runs fail nothing, and a later command can start them', async t => {
  const { openRunRecord } = await import(pathToFileURL('.ci/run-record.mjs').href)
  const file = join(tempDir(t), 'results')
  const record = openRunRecord(file, [])
  record.select(RUNS)
  for (const [index, { name }] of RUNS.entries()) record.add(name, ['passed', 'flaky', 'skipped'][index])
  t.true(record.summary().hasPassed)
  t.regex(record.summary().text, /^2 of 3 runs passed\. The deadline left 1 skipped/)
  const selected = ['--failed', '--resume'].map(flag => openRunRecord(file, [flag]).select(RUNS))
  t.deepEqual(selected, [[{ name: 'bad' }], [{ name: 'interrupted' }]])
})

test('the shards together have each run once, and an interrupted shard keeps no earlier result', async t => {
  const { openRunRecord } = await import(pathToFileURL('.ci/run-record.mjs').href)
  const file = join(tempDir(t), 'results')
  const select = (...args: string[]) => {
    const record = openRunRecord(file, args)
    return RUNS.flatMap(run => record.select([run]) as typeof RUNS).map(({ name }) => name)
  }
  t.deepEqual([select('--shard=1/2'), select('--shard=2/2')], [['good', 'interrupted'], ['bad']])
  const whole = openRunRecord(file, [])
  for (const { name } of RUNS) whole.add(name, 'passed')
  select('--shard=2/2')
  t.deepEqual(select('--resume'), ['bad'])
})

test('a misspelled name fails the suite, also beside a correct one', async t => {
  const { openRunRecord } = await import(pathToFileURL('.ci/run-record.mjs').href)
  const record = openRunRecord(join(tempDir(t), 'results'), ['good', 'bda'])
  for (const { name } of record.select(RUNS)) record.add(name, 'passed')
  t.deepEqual(record.summary(), { text: "No run's name begins with bda.", hasPassed: false })
})

test('a suite without a run fails', async t => {
  const { openRunRecord } = await import(pathToFileURL('.ci/run-record.mjs').href)
  const record = openRunRecord(join(tempDir(t), 'results'), ['--shard=4/4'])
  t.deepEqual(record.select(RUNS), [])
  t.deepEqual(record.summary(), { text: 'Found no run.', hasPassed: false })
})

test("the suite of a release fails before any run if that release's build has no test", t => {
  const folder = tempDir(t)
  const commit = execFileSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' }).trim()
  // The script reuses these builds, so it installs nothing.
  for (const variant of ['mixed', 'unchanged'])
    for (const name of ['node_modules/empty', 'build/runtime/cli/main.js']) {
      const path = join(folder, `konor-release-${commit}-${variant}`, name)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, '')
    }
  const { status, stdout, stderr } = spawnSync(process.execPath, [resolve('.ci/test-release.mjs'), commit], {
    cwd: folder,
    env: { ...process.env, TMPDIR: folder },
    encoding: 'utf8',
  })
  t.regex(stderr, /^Found no test of /)
  t.deepEqual({ status, stdout }, { status: 1, stdout: '' })
})
