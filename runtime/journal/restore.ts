import { constants } from 'node:fs'
import { copyFile, mkdir, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../lib/ports/clock.ts'
import type { Random } from '../lib/ports/random.ts'
import { corruptJournal } from './journal-errors.ts'
import type { JournalHead } from './journal.ts'
import { backupPaths, type DataPaths, journalPaths } from './journal-paths.ts'
import { newTimeline } from './new-timeline.ts'
import { writeSegmentBytes } from './segment-file.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { HeadWitness } from './sqlite/head-witness.ts'
import { withCodedErrors } from './sqlite/journal-error.ts'
import { writeMeta } from './sqlite/meta.ts'
import { pathExists } from './sqlite/open-database.ts'
import { readSegmentBytes } from './sqlite/segments.ts'
import { syncDirectory } from './sync-directory.ts'
import { verifyJournal } from './verify-journal.ts'
import type { CheckOptions } from './blob-references.ts'

/** Staging directory inside the target. A crash leaves it behind, and the next restore recreates it. */
const STAGE = 'restoring'

/**
 * Creates a data directory from a backup and returns its head. The backup is verified first. Throws
 * `KONOR_JOURNAL_CORRUPT` and restores nothing if it is damaged, and `KONOR_JOURNAL_TARGET_EXISTS` unless the target
 * is empty or absent.
 *
 * The journal starts a new timeline, which `head` reports and the next record carries. It signals to agents that
 * writes acknowledged after the backup are lost. The timeline is unique, even among restores of the same backup.
 *
 * The database file and write-ahead log of a damaged data directory also work as a backup, if their remaining content
 * is intact.
 */
export function restoreJournal(
  backupFile: string,
  dataDir: string,
  ports: RestorePorts,
): Promise<JournalHead> {
  return withCodedErrors(`restore ${backupFile}`, () => restore(backupFile, dataDir, ports))
}

/** Sources for this restore's unique timeline ID, and the options of its verification. */
export interface RestorePorts extends CheckOptions {
  readonly clock: Clock
  readonly random: Random
}

async function restore(backupFile: string, dataDir: string, ports: RestorePorts): Promise<JournalHead> {
  if (!(await pathExists(backupFile))) {
    throw new KonorError('KONOR_JOURNAL_MISSING', `backup ${backupFile} not found`)
  }
  await assertEmpty(dataDir)
  const stageDir = join(dataDir, STAGE)
  await rm(stageDir, { recursive: true, force: true })
  const stage = journalPaths(stageDir)
  await mkdir(stage.directory, { recursive: true, mode: 0o700 })
  try {
    // Do not open the backup itself. SQLite would create files next to it, and the medium may be read-only.
    await copyFile(backupFile, stage.database, constants.COPYFILE_FICLONE)
    // A backup has no write-ahead log, but that of a killed central holds the newest records.
    const { writeAheadLog } = backupPaths(backupFile)
    if (await pathExists(writeAheadLog)) await copyFile(writeAheadLog, stage.writeAheadLog)
    await beginTimeline(stage, backupPaths(backupFile).segments, ports)
    const journal = await SqliteJournal.open(stageDir, { create: false })
    const head = await journal.head()
    await journal.close()
    await syncDirectory(stage.directory)
    await rename(stage.directory, journalPaths(dataDir).directory)
    await syncDirectory(dataDir)
    return head
  } finally {
    await rm(stageDir, { recursive: true, force: true })
  }
}

/** Verifies the staged copy, extracts its segments and starts a new timeline in it. */
async function beginTimeline(
  stage: DataPaths,
  segmentsDirectory: string,
  ports: RestorePorts,
): Promise<void> {
  const journal = await SqliteJournal.inspect({ ...backupPaths(stage.database), segments: segmentsDirectory })
  try {
    await assertIntact(journal, ports)
    const { connection, head, meta, segments } = journal.store
    for (const segment of segments) {
      const bytes = await readSegmentBytes(connection, segmentsDirectory, segment)
      await mkdir(stage.segments, { recursive: true, mode: 0o700 })
      await writeSegmentBytes(stage.segments, segment, bytes)
    }
    await connection.transaction(async () => {
      await connection.exec('DELETE FROM archive')
      await writeMeta(connection, { ...meta, timeline: newTimeline(head.timeline, ports) })
    })
    HeadWitness.start(stage.witness, head).close()
  } finally {
    await journal.close()
  }
}

async function assertIntact(journal: SqliteJournal, options: CheckOptions): Promise<void> {
  const { problemCount, problems } = await verifyJournal(journal, options)
  if (problemCount === 0) return
  throw corruptJournal(
    `nothing was restored because the backup is damaged: ${problems[0]?.message ?? ''}. Use an older backup`,
    { problemCount, problems },
  )
}

async function assertEmpty(dataDir: string): Promise<void> {
  await mkdir(dataDir, { recursive: true, mode: 0o700 })
  const names = (await readdir(dataDir)).filter(name => name !== STAGE)
  if (names.length === 0) return
  throw new KonorError('KONOR_JOURNAL_TARGET_EXISTS', `${dataDir} is not empty: restore into a new directory`)
}
