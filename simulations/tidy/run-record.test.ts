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
