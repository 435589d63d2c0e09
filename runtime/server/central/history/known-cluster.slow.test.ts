import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { openKernel } from '../../../core/leader/open-kernel.ts'
import { backupDataDirectory } from '../../../journal/backup.ts'
import { copyJournal } from '../../../journal/copy-journal.ts'
import { openSqliteToCopy } from '../../../journal/sqlite-to-copy.ts'
import { closeAfter } from '../../../lib/io/close-after.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { REGISTRY } from '../../../modules.ts'
import { KnownCluster } from './known-cluster.ts'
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

test('a takeover creates no cluster', async t => {
  const parent = tempDir(t)
  const dataDir = join(parent, 'mistyped')
  const takeOver = () => startTestCentral(t, { dataDir, takeOver: true })
  await t.throwsAsync(takeOver, { code: 'KONOR_JOURNAL_MISSING' })
  t.deepEqual(readdirSync(parent), [])
  await (await SqliteJournal.open(dataDir)).close()
  await t.throwsAsync(takeOver, { code: 'KONOR_JOURNAL_MISSING' })
  await t.notThrowsAsync(startTestCentral(t, { dataDir }))
})

test('a backup rejects the SQLite journal after a move to NATS, until central moves back', async t => {
  const [dataDir, current] = [tempDir(t), tempDir(t)]
  const run = async () => (await startTestCentral(t, { dataDir })).close()
  await run()
  cpSync(dataDir, current, { recursive: true })
  const source = await openSqliteToCopy(current, false)
  t.teardown(() => source.journal.close())
  const { kernel } = await openKernel(REGISTRY, source.journal)
  const copyBack = async () => closeAfter(await SqliteJournal.open(dataDir), to => copyJournal(source, to))
  const backUp = () => backupDataDirectory(dataDir, join(tempDir(t), 'backup'))
  for (const moveBack of [copyBack, run]) {
    await new KnownCluster({ dataDir, logger: silentLogger }, 'nats').remember(kernel.state)
    await t.throwsAsync(backUp, { code: 'KONOR_JOURNAL_MISSING', message: /moved to NATS/ })
    await moveBack()
    await t.notThrowsAsync(backUp)
  }
})
