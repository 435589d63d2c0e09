import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { nodeRandom } from '../lib/ports/node/node-random.ts'
import { VirtualClock } from '../lib/ports/virtual-clock.ts'
import { backupDataDirectory, backupJournal } from './backup.ts'
import { compactJournal } from './compact.ts'
import { LIVE_RECORDS_MIN } from './retention.ts'
import { throwsCode } from './throws-code.test.kit.ts'
import { restoreJournal } from './restore.ts'
import { fillJournal, readAll, sampleBlob, sampleDraft } from './sample-records.test.kit.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { temporaryDirectory } from './temporary-directory.test.kit.ts'
import { verifyBackup, verifyDataDirectory } from './verify-journal.ts'

async function openIn(t: ExecutionContext, dataDir: string): Promise<SqliteJournal> {
  const journal = await SqliteJournal.open(dataDir)
  t.teardown(() => journal.close())
  return journal
}

const blob = sampleBlob(1, 50_000)
/** The clock is frozen, so only randomness distinguishes two restores. */
const ports = { clock: new VirtualClock(), random: nodeRandom }

/** Creates a journal with archived segments, a blob and a checkpoint. */
async function populatedJournal(t: ExecutionContext, dataDir: string): Promise<SqliteJournal> {
  const journal = await openIn(t, dataDir)
  await fillJournal(journal, 400 + LIVE_RECORDS_MIN, 512)
  const { seq } = await journal.head()
  await journal.append({ expectedSeq: seq, records: [sampleDraft(seq + 1)], blobs: [blob] })
  await journal.putCheckpoint({
    seq: 350,
    stateHash: digestOfBytes(Uint8Array.of(1)),
    state: Uint8Array.of(1),
  })
  await compactJournal(journal, { segmentRecords: 150 })
  return journal
}

test('a backup restores all of its content into a new timeline', async t => {
  const [dataDir, elsewhere] = [await temporaryDirectory(t), await temporaryDirectory(t)]
  const journal = await populatedJournal(t, dataDir)
  const [before, head] = [await readAll(journal), await journal.head()]
  const file = join(elsewhere, 'journal.backup')
  const report = await backupJournal(journal, file)
  t.is(report.toSeq, head.seq)
  t.deepEqual(await readdir(elsewhere), ['journal.backup'])

  const target = join(elsewhere, 'restored')
  const restored = await restoreJournal(file, target, ports)
  const { timeline } = restored
  t.true(timeline > head.timeline)
  t.deepEqual(restored, { ...head, timeline })
  t.deepEqual(await readdir(target), ['journal'])
  const again = await openIn(t, target)
  t.true(isDeepStrictEqual(await readAll(again), before))
  t.deepEqual(await again.getBlob(blob.digest), blob.bytes)
  t.is((await again.getCheckpoint())?.seq, 350)
  t.deepEqual(await again.head(), restored)
  const ended = [sampleDraft(head.seq + 1)]
  await throwsCode(
    t,
    'KONOR_JOURNAL_CONFLICT',
    again.append({ expectedSeq: head.seq, records: ended, blobs: [] }),
  )
  await again.append({ expectedSeq: head.seq, records: ended.map(one => ({ ...one, timeline })), blobs: [] })
  await again.close()
  const verified = await verifyDataDirectory(target)
  t.is(verified.problemCount, 0, JSON.stringify(verified.problems))
  t.is(verified.timeline, timeline)

  const second = join(elsewhere, 'second.backup')
  await backupDataDirectory(target, second)
  t.true((await restoreJournal(second, join(elsewhere, 'again'), ports)).timeline > timeline)
})

test('two restores of one backup start different timelines', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await openIn(t, dataDir)
  await fillJournal(journal, 3)
  const file = join(dataDir, 'journal.backup')
  await backupJournal(journal, file)
  // The timelines also differ when the clock is a day ahead or behind.
  const clocks = [0, 86_400_000, -86_400_000].map(ms => {
    const clock = new VirtualClock()
    clock.jumpWallBy(ms)
    return clock
  })
  const heads = await Promise.all(
    clocks.map((clock, index) =>
      restoreJournal(file, join(dataDir, `restored-${index}`), { ...ports, clock }),
    ),
  )
  t.is(new Set(heads.map(({ timeline }) => timeline)).size, clocks.length)
  t.is(new Set(heads.map(({ hash }) => hash)).size, 1)
  for (const { timeline } of heads) t.true(timeline > 1)
})

test('appends continue during a backup, which contains a complete prefix of them', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await populatedJournal(t, dataDir)
  const { seq: seqBefore } = await journal.head()
  const file = join(dataDir, 'journal.backup')
  let done = false
  const backup = backupJournal(journal, file).finally(() => {
    done = true
  })
  let appended = 0
  for (; !done; appended += 3) await fillJournal(journal, 3)
  const report = await backup
  t.true(appended > 3)
  t.true(report.toSeq >= seqBefore)
  t.is(report.problemCount, 0)
  const restored = await restoreJournal(file, join(dataDir, 'restored'), ports)
  const [original] = await readAll(journal, restored.seq, restored.seq)
  t.is(original?.hash, restored.hash)
})

test('a backup never overwrites a file, and a restore never overwrites a directory', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await openIn(t, dataDir)
  await fillJournal(journal, 3)
  const file = join(dataDir, 'journal.backup')
  await writeFile(file, 'precious')
  await throwsCode(t, 'KONOR_JOURNAL_TARGET_EXISTS', backupJournal(journal, file))
  t.is(await readFile(file, 'utf8'), 'precious')
  await backupJournal(journal, join(dataDir, 'good.backup'))
  await throwsCode(
    t,
    'KONOR_JOURNAL_TARGET_EXISTS',
    restoreJournal(join(dataDir, 'good.backup'), dataDir, ports),
  )
  await throwsCode(
    t,
    'KONOR_JOURNAL_MISSING',
    restoreJournal(join(dataDir, 'none'), join(dataDir, 'new'), ports),
  )
  await throwsCode(t, 'KONOR_JOURNAL_LOCKED', backupDataDirectory(dataDir, join(dataDir, 'other.backup')))
})

test('a restore that was interrupted by a crash starts over', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await openIn(t, dataDir)
  await fillJournal(journal, 3)
  const file = join(dataDir, 'journal.backup')
  await backupJournal(journal, file)
  const target = join(dataDir, 'restored')
  await mkdir(join(target, 'restoring', 'journal'), { recursive: true })
  await writeFile(join(target, 'restoring', 'journal', 'journal.db'), 'half')
  t.is((await restoreJournal(file, target, ports)).seq, 3)
  t.deepEqual(await readdir(target), ['journal'])
})

test('a damaged, truncated or foreign backup restores nothing', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await populatedJournal(t, dataDir)
  const file = join(dataDir, 'journal.backup')
  await backupJournal(journal, file)
  const bytes = await readFile(file)
  const target = join(dataDir, 'restored')
  const at = bytes.indexOf('record-1200')
  const flipped = Buffer.from(bytes)
  flipped[at + 40] = (flipped[at + 40] ?? 0) ^ 4
  for (const [damaged, code] of [
    [flipped, 'KONOR_JOURNAL_CORRUPT'],
    [bytes.subarray(0, bytes.length / 2), 'KONOR_JOURNAL_CORRUPT'],
    [
      Buffer.from('a text that is long enough to be looked at, and is no database at all'.repeat(100)),
      'KONOR_JOURNAL_FOREIGN',
    ],
    [Buffer.alloc(0), 'KONOR_JOURNAL_CORRUPT'],
  ] as const) {
    await writeFile(file, damaged)
    await throwsCode(t, code, restoreJournal(file, target, ports))
    t.deepEqual(await readdir(target), [])
  }
})

test('a backup of a damaged journal fails and leaves no file', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await populatedJournal(t, dataDir)
  await journal.store.connection.run("UPDATE record SET payload = x'00' WHERE seq = 900")
  const file = join(dataDir, 'journal.backup')
  const error = await t.throwsAsync(backupJournal(journal, file))
  t.like(error, { code: 'KONOR_JOURNAL_CORRUPT' })
  t.deepEqual(await readdir(dataDir), ['journal'])
})

test('verifies a backup without a data directory', async t => {
  const dataDir = await temporaryDirectory(t)
  const journal = await populatedJournal(t, dataDir)
  const file = join(dataDir, 'journal.backup')
  await backupJournal(journal, file)
  const { seq, hash } = await journal.head()
  t.like(await verifyBackup(file), {
    records: seq,
    fromSeq: 1,
    toSeq: seq,
    headHash: hash,
    timeline: 1,
    firstEpoch: 1,
    lastEpoch: 1,
    segments: 2,
    blobs: 1,
    checkpoints: 1,
    problemCount: 0,
  })
})
