import { randomUUID } from 'node:crypto'
import { open, readdir, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { closeAfter } from '../lib/io/close-after.ts'
import { inspectJournal } from './inspect-journal.ts'
import { corruptJournal } from './journal-errors.ts'
import { journalPaths } from './journal-paths.ts'
import { readSegmentFile } from './segment-file.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { hasCopyMark, isUnfinishedFirstCopy } from './sqlite/copy-mark.ts'
import { withCodedErrors } from './sqlite/journal-error.ts'
import { pathExists, openDatabase } from './sqlite/open-database.ts'
import { readSegments } from './sqlite/segments.ts'
import type { SqliteStore } from './sqlite/store.ts'
import { syncDirectory, syncFile } from './sync-directory.ts'
import { type JournalReport, verifyBackup } from './verify-journal.ts'
import type { CheckOptions } from './blob-references.ts'
import { unfinishedCopy } from './copy-journal.ts'
import { writeBackupEnd } from './sqlite/backup-end.ts'
import { readLast } from './sqlite/record-reader.ts'

/** Pages copied per step. A step blocks appends for about 0.25 ms. */
const PAGES_PER_STEP = 64
const PARTIAL_NAME = /\.partial(\.[\da-f-]{36})?(-wal|-journal)?$/

/**
 * Makes an online backup of a journal in one new file, including archived segments and blobs. Appends continue between
 * steps, and the backup contains those that precede its end. The file gets its final name only after it is complete,
 * verified and synced. Throws `KONOR_JOURNAL_TARGET_EXISTS`, `…_CORRUPT` (for the journal), `…_FULL` or `…_IO`.
 */
export function backupJournal(
  journal: SqliteJournal,
  targetFile: string,
  options: CheckOptions = {},
): Promise<JournalReport> {
  return makeBackup(copy => copy(journal), targetFile, options)
}

/**
 * Backs up the journal of a data directory, even while central runs on it. Central holds its snapshot only during the
 * copy, and not during the verification. Throws like `inspectJournal`.
 */
export function backupDataDirectory(
  dataDir: string,
  targetFile: string,
  options: CheckOptions = {},
): Promise<JournalReport> {
  const withSource: WithSource = copy =>
    inspectJournal(
      dataDir,
      async journal => {
        await refuseAbandoned(dataDir)
        return await copy(journal)
      },
      () => SqliteJournal.openToRead(dataDir, { mayBeUnfinished: true }),
    )
  return makeBackup(withSource, targetFile, options)
}

/** Calls `copy` with the open source. It throws if the copy is invalid, because the source changed meanwhile. */
type WithSource = <Result>(copy: (journal: SqliteJournal) => Promise<Result>) => Promise<Result>

async function makeBackup(
  withSource: WithSource,
  targetFile: string,
  options: CheckOptions,
): Promise<JournalReport> {
  // A second backup to the same name may begin while this one is verified. Neither may publish the other's file.
  const partial = `${targetFile}.partial.${randomUUID()}`
  const task = `write the backup ${targetFile}`
  try {
    const isUnfinishedCopy = await withSource(({ store }) =>
      withCodedErrors(task, async () => {
        await checkSource(store, targetFile)
        await removeStartingWith(`${targetFile}.partial`)
        // The backup contains plaintext values, so only the owner may read it, even while it is being written.
        await (await open(partial, 'wx', 0o600)).close()
        const startSeq = store.head.seq
        await copyDatabase(store, partial)
        await addSegmentsAndEnd(store, partial, startSeq)
        return await hasCopyMark(store.paths)
      }),
    )
    const report = await withCodedErrors(task, () => verifyAndRename(partial, targetFile, options))
    return isUnfinishedCopy ? { ...report, isUnfinishedCopy } : report
  } catch (error) {
    await removeStartingWith(partial)
    throw error
  }
}

/** Removes partial backups, and the files that SQLite has put beside them. */
async function removeStartingWith(prefix: string): Promise<void> {
  // If the directory is unreadable, the creation of the backup reports why.
  const names = await readdir(dirname(prefix)).catch(() => [])
  for (const name of names)
    if (name.startsWith(basename(prefix)) && PARTIAL_NAME.test(name))
      await rm(join(dirname(prefix), name), { force: true })
}

async function checkSource({ paths, openProblem }: SqliteStore, targetFile: string): Promise<void> {
  if (await pathExists(targetFile))
    throw new KonorError('KONOR_JOURNAL_TARGET_EXISTS', `${targetFile} already exists: specify a new file`)
  if (openProblem !== undefined) throw openProblem
  // A backup has no copy mark, so it would pass for a complete journal.
  if (await isUnfinishedFirstCopy(paths)) throw unfinishedCopy(`in ${dirname(paths.database)}`)
}

async function verifyAndRename(
  partial: string,
  targetFile: string,
  options: CheckOptions,
): Promise<JournalReport> {
  const report = await verifyBackup(partial, options)
  if (report.problemCount > 0) {
    const what = report.problems[0]?.message ?? ''
    throw corruptJournal(`no backup was created because the journal is damaged: ${what}`, {
      problems: report.problems,
    })
  }
  await syncFile(partial)
  await rename(partial, targetFile)
  await syncDirectory(dirname(targetFile))
  return report
}

async function refuseAbandoned(dataDir: string): Promise<void> {
  const { abandoned } = journalPaths(dataDir)
  if (!(await pathExists(abandoned))) return
  throw new KonorError(
    'KONOR_JOURNAL_MISSING',
    `the journal of ${dataDir} has moved to NATS, and its SQLite journal is outdated (to back that up anyway, delete ${abandoned})`,
  )
}

/** Copies through the journal's own connection, so that SQLite carries over writes made between steps. */
async function copyDatabase({ connection, turns }: SqliteStore, file: string): Promise<void> {
  const copy = await turns.run(() => connection.startCopy(file))
  try {
    while (!(await turns.run(() => copy.step(PAGES_PER_STEP)))) continue
  } finally {
    await turns.run(() => copy.finish())
  }
}

async function addSegmentsAndEnd(store: SqliteStore, file: string, startSeq: number): Promise<void> {
  await closeAfter(await openDatabase(file, { create: false }), async connection => {
    await writeBackupEnd(connection, Math.max(startSeq, (await readLast(connection))?.seq ?? 0))
    for (const segment of await readSegments(connection)) {
      const bytes = await readSegmentFile(store.paths.segments, segment)
      await connection.run('INSERT INTO archive (from_seq, bytes) VALUES (?, ?)', [segment.fromSeq, bytes])
    }
  })
}
