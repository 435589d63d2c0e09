import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { backupPaths, type JournalPaths } from './journal-paths.ts'
import type { JournalRecord } from './journal.ts'
import { inspectJournal } from './inspect-journal.ts'
import { type ChainEnd, GENESIS, linkProblem } from './record-hash.ts'
import { decodeSegment } from './segment-file.ts'
import { SqliteJournal } from './sqlite-journal.ts'
import { missingBlobs, ROWS_PER_STATEMENT, scanBlobs } from './sqlite/blobs.ts'
import { verifiedCheckpoint } from './sqlite/checkpoints.ts'
import { type Connection, digestIn } from './sqlite/connection.ts'
import { hasCopyMark, isAbandoned } from './sqlite/copy-mark.ts'
import type { Anchor } from './sqlite/meta.ts'
import { isInline, loadRecord, readPage } from './sqlite/record-reader.ts'
import { readSegmentBytes } from './sqlite/segments.ts'
import type { SqliteStore } from './sqlite/store.ts'
import { type CheckOptions, describeMissingBlob, inBatches } from './blob-references.ts'
import { endImpliedByBlobs, readBackupEnd } from './sqlite/backup-end.ts'

/** Maximum number of problems listed in a report. Further ones are only counted. */
export const PROBLEMS_LISTED_MAX = 100

export interface JournalProblem {
  /** The sequence number at or after which the problem is, if any. */
  readonly seq?: number
  readonly message: string
}

/** The result of a full verification. The journal is intact if `problemCount` is 0 and nothing is unverified. */
export interface JournalReport {
  /** Number of records that exist and link to their predecessor. */
  readonly records: number
  /** The expected range of sequence numbers. `toSeq` is 0 for an empty journal. */
  readonly fromSeq: number
  readonly toSeq: number
  /** The end of dropped history. Absent if the history is complete. */
  readonly anchor?: Anchor
  /** A copy into the journal has not finished, so its content may be valid but is incomplete. */
  readonly isUnfinishedCopy?: true
  /** Central has moved to NATS, so this journal lacks all later changes. */
  readonly isOutdated?: true
  /** See `CheckOptions.onUnverified`. */
  readonly unverified?: readonly string[]
  readonly headHash: Digest
  readonly timeline: number
  readonly firstEpoch: number
  readonly lastEpoch: number
  readonly segments: number
  readonly blobs: number
  readonly checkpoints: number
  readonly problemCount: number
  readonly problems: readonly JournalProblem[]
}

/**
 * Verifies the hash and link of every live and archived record, the digest of every blob and segment, the seal of
 * every checkpoint, and SQLite's own structures. Lists damage instead of stopping at it. Appends may continue, but
 * wait during SQLite's integrity check. With `references`, also lists each referenced blob that is missing.
 */
export async function verifyJournal(
  journal: SqliteJournal,
  options: CheckOptions = {},
): Promise<JournalReport> {
  const { store } = journal
  const problems = new Problems()
  if (store.openProblem !== undefined) problems.add(store.openProblem.message, seqOf(store.openProblem))
  const head = await journal.head()
  const unverified: string[] = []
  const onUnverified = (message: string): void => {
    unverified.push(message)
    options.onUnverified?.(message)
  }
  await verifyStructure(store, problems)
  if (!('witness' in store.paths)) await problems.during(() => verifyBackupEnd(store, problems, onUnverified))
  const chain = await verifyChain(store, head.seq, problems)
  const checkpoints = await verifyCheckpoints(store, head.seq, problems)
  // A replay of damaged records would only repeat their problem.
  if (problems.count === 0)
    await problems.during(() => verifyReferences(journal, head.seq, problems, { ...options, onUnverified }))
  const blobs = await verifyBlobs(store, problems, options)
  if (problems.count === 0) await options.checkIntact?.(journal)
  const { anchor } = store.meta
  return {
    ...chain,
    fromSeq: anchor.seq + 1,
    toSeq: head.seq,
    ...(anchor.seq === 0 ? {} : { anchor }),
    ...((await hasCopyMark(store.paths)) ? { isUnfinishedCopy: true } : {}),
    ...((await isAbandoned(store.paths)) ? { isOutdated: true } : {}),
    ...(unverified.length > 0 ? { unverified } : {}),
    headHash: head.hash,
    timeline: head.timeline,
    lastEpoch: head.epoch,
    segments: store.segments.length,
    blobs,
    checkpoints,
    problemCount: problems.count,
    problems: problems.listed,
  }
}

/** Verifies the journal of a data directory, even while central runs on it. Throws like `inspectJournal`. */
export function verifyDataDirectory(dataDir: string, options: CheckOptions = {}): Promise<JournalReport> {
  return inspectJournal(dataDir, journal => verifyJournal(journal, options))
}

/** Verifies a backup file, including its segments. */
export function verifyBackup(file: string, options: CheckOptions = {}): Promise<JournalReport> {
  return verifyFiles(backupPaths(file), options)
}

async function verifyFiles(paths: JournalPaths, options: CheckOptions = {}): Promise<JournalReport> {
  const journal = await SqliteJournal.inspect(paths)
  try {
    return await verifyJournal(journal, options)
  } finally {
    await journal.close()
  }
}

class Problems {
  readonly listed: JournalProblem[] = []
  count = 0

  add(message: string, seq?: number): void {
    this.count++
    if (this.listed.length < PROBLEMS_LISTED_MAX)
      this.listed.push({ message, ...(seq === undefined ? {} : { seq }) })
  }

  /** Runs `work`. On corruption, lists the problem and returns undefined. Rethrows other errors. */
  async during<T>(work: () => Promise<T>, seq?: number): Promise<T | undefined> {
    try {
      return await work()
    } catch (error) {
      if (!isKonorError(error, 'KONOR_JOURNAL_CORRUPT')) throw error
      this.add(error.message, seqOf(error) ?? seq)
      return undefined
    }
  }
}

/** Runs SQLite's integrity check. A missing index entry would hide a record from `find`. */
async function verifyStructure({ connection, turns }: SqliteStore, problems: Problems): Promise<void> {
  const rows = await problems.during(() =>
    turns.run(() => connection.all(`PRAGMA integrity_check(${PROBLEMS_LISTED_MAX})`)),
  )
  for (const row of rows ?? []) {
    const message = String(row['integrity_check'])
    if (message !== 'ok') problems.add(`the database is damaged: ${message}`)
  }
}

/** A hash chain without its last records is still valid. */
async function verifyBackupEnd(
  { connection, head, turns }: SqliteStore,
  problems: Problems,
  onUnverified: (message: string) => void,
): Promise<void> {
  const recorded = await turns.run(() => readBackupEnd(connection))
  const endSeq = recorded ?? (await turns.run(() => endImpliedByBlobs(connection)))
  if (head.seq >= endSeq) return
  const found = `the backup ends at record ${head.seq}`
  if (recorded === undefined) onUnverified(`${found}, but contains values of later records`)
  else problems.add(`${found}, but was written up to record ${recorded}`, head.seq + 1)
}

async function verifyChain(
  store: SqliteStore,
  lastSeq: number,
  problems: Problems,
): Promise<{ records: number; firstEpoch: number }> {
  const { anchor } = store.meta
  let end: ChainEnd = { ...GENESIS, seq: anchor.seq, hash: anchor.hash }
  let records = 0
  let firstEpoch = 0
  while (end.seq < lastSeq) {
    const { links, ...skipped } = await linksAfter(store, end, lastSeq, problems)
    end = skipped.end
    for (const link of links) {
      const problem = linkProblem(end, {
        ...link,
        prevHash: link.seq === end.seq + 1 ? link.prevHash : end.hash,
      })
      if (problem === undefined) records++
      else problems.add(problem, link.seq)
      if (firstEpoch === 0) firstEpoch = link.epoch
      // Continue from the record as stored, so that one damaged record counts as one problem.
      end = link
    }
    if (links.length === 0 && end.seq < lastSeq) {
      problems.add(`records ${end.seq + 1} to ${lastSeq} are missing`, end.seq + 1)
      break
    }
  }
  return { records, firstEpoch }
}

interface Links {
  /** The predecessor of the first of `links`. It is beyond the requested end if a segment is damaged. */
  readonly end: ChainEnd
  readonly links: readonly JournalRecord[]
}

/**
 * Returns the next records after `end`, omitting damaged ones: one segment, or one page of rows up to a large record.
 */
async function linksAfter(
  store: SqliteStore,
  end: ChainEnd,
  lastSeq: number,
  problems: Problems,
): Promise<Links> {
  const { connection, paths, turns } = store
  // Locate the records within the queued operation, because compaction changes rows and segments together.
  const found = await turns.run(async () => {
    const segment = store.segments.find(({ toSeq }) => toSeq > end.seq)
    if (segment === undefined) return { links: await rowsAfter(connection, end, lastSeq, problems) }
    return {
      segment,
      bytes: await problems.during(() => readSegmentBytes(connection, paths.segments, segment)),
    }
  })
  if (found.segment === undefined) return { end, links: found.links }
  const { segment, bytes } = found
  const records = bytes && (await problems.during(() => decodeSegment(segment, bytes)))
  if (records !== undefined) return { end, links: records.filter(({ seq }) => seq > end.seq) }
  // The problem is already listed. Check the following records against the segment's expected last hash.
  const skipped = { ...GENESIS, seq: segment.toSeq, hash: segment.lastHash }
  return linksAfter(store, skipped, lastSeq, problems)
}

async function rowsAfter(
  connection: Connection,
  end: ChainEnd,
  lastSeq: number,
  problems: Problems,
): Promise<JournalRecord[]> {
  const rows = await problems.during(() => readPage(connection, end.seq + 1, lastSeq), end.seq + 1)
  const links: JournalRecord[] = []
  let prevHash = end.hash
  for (const row of rows ?? []) {
    const stored = await problems.during(() => loadRecord(connection, row))
    if (stored === undefined) continue
    links.push({ ...stored, prevHash })
    prevHash = stored.hash
    if (!isInline(row)) break
  }
  return links
}

async function verifyCheckpoints(store: SqliteStore, headSeq: number, problems: Problems): Promise<number> {
  const { connection, meta, turns } = store
  const rows = await problems.during(() =>
    turns.run(() => connection.all('SELECT seq FROM checkpoint ORDER BY seq')),
  )
  let anchored = meta.anchor.seq === 0
  for (const { seq } of rows ?? []) {
    if (typeof seq !== 'number' || seq > headSeq) {
      problems.add(`a checkpoint refers to record ${String(seq)}, which does not exist`)
      continue
    }
    const row = await problems.during(() =>
      turns.run(() => connection.get('SELECT * FROM checkpoint WHERE seq = ?', [seq])),
    )
    const whole = await problems.during(async () => row && verifiedCheckpoint(row, seq), seq)
    if (whole === undefined) problems.add(`the checkpoint at record ${seq} is damaged`, seq)
    else if (seq === meta.anchor.seq) anchored = true
  }
  if (!anchored) problems.add(`the checkpoint at the anchor ${meta.anchor.seq} is missing`, meta.anchor.seq)
  return rows?.length ?? 0
}

async function verifyReferences(
  journal: SqliteJournal,
  toSeq: number,
  problems: Problems,
  options: CheckOptions,
): Promise<void> {
  const { connection, meta, turns } = journal.store
  const all = options.references?.(journal, { fromSeq: meta.anchor.seq, toSeq }, options) ?? []
  for await (const batch of inBatches(all, ROWS_PER_STATEMENT)) {
    const digests = batch.map(({ digest }) => digest)
    const missing = await turns.run(() => missingBlobs(connection, digests))
    for (const one of batch) if (missing.includes(one.digest)) problems.add(describeMissingBlob(one), one.seq)
  }
}

async function verifyBlobs(
  store: SqliteStore,
  problems: Problems,
  { onProgress }: CheckOptions,
): Promise<number> {
  let blobs = 0
  await problems.during(async () => {
    for await (const { row, line } of scanBlobs(store)) {
      blobs++
      onProgress?.('blobs verified', blobs)
      if (line === undefined)
        await problems.during(async () =>
          problems.add(`blob ${digestIn(row, 'digest')} does not match its digest`),
        )
    }
  })
  return blobs
}

function seqOf(error: KonorError): number | undefined {
  const { seq } = error.details
  return typeof seq === 'number' ? seq : undefined
}
