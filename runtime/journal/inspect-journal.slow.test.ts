import { existsSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { backupDataDirectory } from './backup.ts'
import { inspectJournal } from './inspect-journal.ts'
import { readAll } from './sample-records.test.kit.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { temporaryDirectory } from './temporary-directory.test.kit.ts'
import { throwsCode } from './throws-code.test.kit.ts'
import { verifyBackup, verifyDataDirectory, verifyJournal } from './verify-journal.ts'
import { startWriter, type WriterProcess } from './writer-process.test.kit.ts'

/** Waits until a record beyond `seq` is acknowledged, and returns its sequence number. */
async function acknowledgedAfter({ lines }: WriterProcess, seq: number): Promise<number> {
  for (;;) {
    // Not `for await`, because leaving that loop would close the iterator.
    const { done, value } = await lines.next()
    if (done === true) throw new Error('the writer has ended')
    const [event, text] = value.split(' ')
    if (event === 'acknowledged' && Number(text) > seq) return Number(text)
  }
}

test('verifies and backs up a journal while another process writes to it', async t => {
  const directory = await temporaryDirectory(t)
  const [dataDir, backup] = [join(directory, 'data'), join(directory, 'night.backup')]
  const writer = startWriter(t, { dataDir, batch: 3, payloadBytes: 3_000, servesSnapshots: true })
  const before = await acknowledgedAfter(writer, 150)
  t.like(await verifyDataDirectory(dataDir), { problemCount: 0 })

  const report = await inspectJournal(dataDir, async journal => {
    const { seq } = await journal.head()
    t.true(seq >= before)
    // More than the log normally holds between two checkpoints, which are suspended meanwhile.
    await acknowledgedAfter(writer, seq + 2_000)
    t.is((await readAll(journal)).length, seq, 'the inspected snapshot does not change')
    await throwsCode(t, 'KONOR_JOURNAL_BUSY', verifyDataDirectory(dataDir))
    return verifyJournal(journal)
  })
  t.is(report.problemCount, 0, JSON.stringify(report.problems))

  t.true((await backupDataDirectory(dataDir, backup)).toSeq > report.toSeq)
  t.is((await verifyBackup(backup)).problemCount, 0)
  await acknowledgedAfter(writer, report.toSeq + 2_000)
  await writer.kill()
  const journal = await SqliteJournal.open(dataDir)
  t.is((await verifyJournal(journal)).problemCount, 0)
  await journal.close()
})

test('a snapshot read is invalid if the writer dies during it', async t => {
  const directory = await temporaryDirectory(t)
  const [dataDir, backup] = [join(directory, 'data'), join(directory, 'night.backup')]
  const writer = startWriter(t, { dataDir, batch: 1, servesSnapshots: true })
  await acknowledgedAfter(writer, 10)
  await throwsCode(t, 'KONOR_JOURNAL_BUSY', inspectJournal(dataDir, writer.kill))
  t.false(existsSync(backup))
  t.like(await backupDataDirectory(dataDir, backup), { problemCount: 0 })
})

test('a journal is locked if its writer offers no snapshots', async t => {
  const dataDir = await temporaryDirectory(t)
  await acknowledgedAfter(startWriter(t, { dataDir, batch: 1 }), 1)
  await throwsCode(t, 'KONOR_JOURNAL_LOCKED', verifyDataDirectory(dataDir))
})
