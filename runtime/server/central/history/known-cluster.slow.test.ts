import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { SqliteJournal } from '../../../journal/sqlite-journal.ts'

const LOST = { code: 'KONOR_JOURNAL_LOST' }

test('central refuses a missing, empty or foreign journal, and starts on its own again', async t => {
  const [dataDir, other, saved] = [tempDir(t), tempDir(t), tempDir(t)]
  for (const one of [dataDir, other]) await (await startTestCentral(t, { dataDir: one })).close()
  const journal = join(dataDir, 'journal')
  const start = () => startTestCentral(t, { dataDir })
  cpSync(journal, saved, { recursive: true })
  rmSync(journal, { recursive: true })
  const files = readdirSync(dataDir)
  await t.throwsAsync(start, LOST)
  t.deepEqual(readdirSync(dataDir), files)

  await (await SqliteJournal.open(dataDir)).close()
  await t.throwsAsync(start, LOST)
  cpSync(join(other, 'journal'), journal, { recursive: true })
  await t.throwsAsync(start, { code: 'KONOR_JOURNAL_OTHER_CLUSTER' })

  for (const name of ['cluster.id', 'journal']) rmSync(join(dataDir, name), { recursive: true })
  await t.throwsAsync(start, LOST, 'earlier releases wrote no cluster.id')
  cpSync(saved, journal, { recursive: true })
  await start()
  t.true(readdirSync(dataDir).includes('cluster.id'))
})

test('a first start that fails before the bootstrap can be repeated', async t => {
  const dataDir = tempDir(t)
  const hit = (point: string): void => {
    if (point === 'journal.before-commit') throw new Error('crash')
  }
  await t.throwsAsync(startTestCentral(t, { dataDir, faults: { hit } }))
  await t.notThrowsAsync(startTestCentral(t, { dataDir }))
})

test('a running central accepts no write into a deleted journal, and stops', async t => {
  const dataDir = tempDir(t)
  let cause: unknown
  const { root } = await startTestCentral(t, { dataDir, onDeposed: reason => void (cause = reason) })
  rmSync(join(dataDir, 'journal'), { recursive: true })
  t.true((await root('PUT', 'config/app/limit', { value: 1 })).status >= 500)
  await pollUntil('central stops', () => cause !== undefined)
  t.like(cause, LOST)
})
