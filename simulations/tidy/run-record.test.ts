import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import test from 'ava'
import { tempDir } from '../kit/temp-dir.test.kit.ts'

const RUNS = [{ name: 'good' }, { name: 'bad' }, { name: 'interrupted' }]

test('the full suite repeats failed runs, resumes the rest, and passes only when all have passed', async t => {
  const { openRunRecord } = await import(pathToFileURL('.ci/run-record.mjs').href)
  const file = join(tempDir(t), 'results')
  const first = openRunRecord(file, [])
  first.add('good', true)
  first.add('bad', false)
  const pass = (...args: string[]) => {
    const record = openRunRecord(file, args)
    const names = (record.select(RUNS) as typeof RUNS).map(({ name }) => name)
    for (const name of names) record.add(name, true)
    return [names, record.summary().hasPassed]
  }
  t.deepEqual(pass('--failed'), [['bad'], false])
  t.deepEqual(pass('--resume'), [['interrupted'], true])
  t.deepEqual(pass('go'), [['good'], true])
  t.deepEqual(pass('--resume', '--failed'), [[], true])
  openRunRecord(file, [])
  t.deepEqual(pass('--resume'), [['good', 'bad', 'interrupted'], true])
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
  for (const { name } of RUNS) whole.add(name, true)
  select('--shard=2/2')
  t.deepEqual(select('--resume'), ['bad'])
})

test('a misspelled name fails the suite, also beside a correct one', async t => {
  const { openRunRecord } = await import(pathToFileURL('.ci/run-record.mjs').href)
  const record = openRunRecord(join(tempDir(t), 'results'), ['good', 'bda'])
  for (const { name } of record.select(RUNS)) record.add(name, true)
  t.deepEqual(record.summary(), { text: "No run's name begins with bda.", hasPassed: false })
})
