import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { readOnlyView, testWithSmallDisk as test } from '../../simulations/kit/small-disk.test.kit.ts'
import { backupDataDirectory } from './backup.ts'
import { journalPaths } from './journal-paths.ts'
import { inspectJournal } from './inspect-journal.ts'
import { fillJournal, readAll } from './sample-records.test.kit.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { openSqliteToCopy } from './sqlite-to-copy.ts'
import { temporaryDirectory } from './temporary-directory.test.kit.ts'
import { throwsCode } from './throws-code.test.kit.ts'
import { verifyBackup, verifyDataDirectory } from './verify-journal.ts'
import { startWriter } from './writer-process.test.kit.ts'

/** Returns a directory and a read-only mount of it. */
async function twoViews(t: ExecutionContext): Promise<readonly [string, string]> {
  const directory = await temporaryDirectory(t)
  return [directory, await readOnlyView(t, directory)]
}

async function fill(dataDir: string): Promise<void> {
  const journal = await SqliteJournal.open(dataDir)
  await fillJournal(journal, 5)
  await journal.close()
}

test('reads a journal and its backup on a read-only disk without creating files', async (t: ExecutionContext) => {
  const [dataDir, readOnly] = await twoViews(t)
  await fill(dataDir)
  t.like(await verifyDataDirectory(readOnly), { toSeq: 5, problemCount: 0 })
  t.like(await backupDataDirectory(readOnly, join(dataDir, 'one.backup')), { toSeq: 5 })
  t.like(await verifyBackup(join(readOnly, 'one.backup')), { toSeq: 5, problemCount: 0 })
  const { journal } = await openSqliteToCopy(readOnly, false)
  t.is((await readAll(journal)).length, 5)
  await journal.close()
  await t.throwsAsync(backupDataDirectory(readOnly, join(readOnly, 'two.backup')), {
    message: /cannot write the backup .*read-only file system/,
  })
  await t.throwsAsync(SqliteJournal.open(readOnly), { message: /read-only/ })
})

test("on a read-only disk, reads a running central's snapshot and the log left by a crash", async (t: ExecutionContext) => {
  const [dataDir, readOnly] = await twoViews(t)
  const writer = startWriter(t, { dataDir, batch: 1, servesSnapshots: true })
  while (!String((await writer.lines.next()).value).startsWith('acknowledged 20')) continue
  await throwsCode(t, 'KONOR_JOURNAL_LOCKED', SqliteJournal.inspect(journalPaths(readOnly)))
  t.like(await verifyDataDirectory(readOnly), { problemCount: 0 })
  await writer.kill()
  // One more run, whose records are only in the write-ahead log.
  const last = startWriter(t, { dataDir, batch: 1 })
  while (!String((await last.lines.next()).value).startsWith('acknowledged')) continue
  await last.kill()
  const files = readdirSync(journalPaths(dataDir).directory)
  t.true(files.includes('journal.db-wal'))
  const report = await verifyDataDirectory(readOnly)
  const backup = await backupDataDirectory(readOnly, join(dataDir, 'crash.backup'))
  t.deepEqual(readdirSync(journalPaths(dataDir).directory), files)
  t.deepEqual(report, await verifyDataDirectory(dataDir), 'the same as after a recovery on the disk')
  t.like(backup, { headHash: report.headHash, problemCount: 0 })
})

test('a read on a read-only disk is invalid if a central wrote during it', async (t: ExecutionContext) => {
  const [dataDir, readOnly] = await twoViews(t)
  await fill(dataDir)
  const started: SqliteJournal[] = []
  const start = async () => started.push(await SqliteJournal.open(dataDir))
  await throwsCode(t, 'KONOR_JOURNAL_BUSY', inspectJournal(readOnly, start))
  for (const journal of started) await journal.close()
})
