import { createReadStream, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdtemp, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import type { Command } from 'commander'
import { RING_FILE } from '../../central/keys/ring-file.ts'
import { writeSecret } from '../../central/keys/secret-file.ts'
import {
  type BackupKeys,
  decodeBackupStream,
  encodeBackupStream,
  isBackupStream,
  parseKeys,
} from '../../central/operations/backup-stream.ts'
import { noteBackup } from '../../central/operations/last-backup.ts'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { journalPaths } from '../../journal/journal-paths.ts'
import type { JournalReport } from '../../journal/verify-journal.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import { nodeRandom } from '../../ports/node/node-random.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'
import { unreadableFile } from '../../../actors/vocabulary/errors/unreadable-file.ts'
import { dataDirOf, printReport } from './journal.ts'

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

interface DataOptions {
  readonly data?: string
}

/** `konor backup` and `konor restore`. */
export function declareBackup(program: Command): void {
  const backup = program
    .command('backup')
    .summary('copy the journal of a central into one file')
    .description(
      'Copies the journal with its archives and blobs into FILE, verified before it appears, and the keys into FILE.keys. With - it writes one stream to standard output, which contains the journal and all keys, including values.keys. The central may run.',
    )
    .argument('<file>', 'a file that does not exist yet, or - for standard output')
    .option('--data <dir>', 'the data directory')
    .action(async (file: string, options: DataOptions, command: Command) => {
      const session = await openSession(command)
      const dataDir = dataDirOf(options)
      const beganMs = nodeClock.wallMs()
      await (file === '-' ? backUpToOutput(session, dataDir) : backUpToFile(session, dataDir, file))
      try {
        noteBackup(dataDir, beganMs)
      } catch (cause) {
        const { code } = cause as NodeJS.ErrnoException
        session.io.note(
          `the backup is good, but central will not know of it: cannot write to ${dataDir} (${code})`,
        )
      }
    })
  teach(backup, {
    examples: [
      ['konor backup monday.backup --data DIR', 'before an upgrade'],
      ['konor backup - > monday.backup', 'one stream with the keys, as from a container'],
    ],
    next: 'konor journal verify FILE.',
  })
  declareRestore(program)
}

function declareRestore(program: Command): void {
  const restore = program
    .command('restore')
    .summary('make a data directory out of a backup')
    .description(
      'Verifies the backup, then restores it as a new timeline. A central on it only looks: it answers reads, and takes no node and no write until it is told to take over.',
    )
    .argument('[file]', 'a backup, or - for standard input; omit it with --take-over to use existing data')
    .option('--data <dir>', 'the data directory to make: empty or absent')
    .option('--take-over', 'let the next start on this data take the nodes')
    .action(
      async (
        file: string | undefined,
        options: DataOptions & { readonly takeOver?: boolean },
        command: Command,
      ) => {
        const session = await openSession(command)
        const dataDir = dataDirOf(options)
        if (file !== undefined) await restoreInto(session, file, dataDir)
        else if (options.takeOver !== true)
          throw new KonorError('KONOR_CLI_USAGE', 'name the backup: konor restore FILE')
        else if (!existsSync(journalPaths(dataDir).database))
          throw new KonorError(
            'KONOR_JOURNAL_MISSING',
            `${dataDir} holds no journal: name the backup to restore there`,
          )
        if (options.takeOver !== true)
          return session.io.note(
            'konor up --data DIR starts a central that only looks; konor diff shows what taking over would change, and konor up --take-over does it',
          )
        const { writeTakeOver } = await import('../../central/history/arrival-file.ts')
        await writeTakeOver(dataDir)
        session.io.note(
          'the next start takes the nodes over: stop every other central of this cluster, then konor up --data DIR',
        )
      },
    )
  teach(restore, {
    examples: [
      ['konor restore monday.backup --data NEW-DIR', 'to look at it, also beside the central that lives'],
      ['konor restore monday.backup --data NEW-DIR --take-over', 'the central is lost'],
      ['konor restore - --data NEW-DIR < monday.backup', 'the stream that konor backup - wrote'],
    ],
    next: 'konor up --data NEW-DIR.',
  })
}

async function backUpToFile(session: Session, dataDir: string, file: string): Promise<void> {
  const keys = keysToBackUp(dataDir, keysOfBackup(file))
  await printReport(session, await copyJournal(dataDir, file))
  session.io.note(`of the central in ${dataDir}`)
  if (keys.write() > 0)
    session.io.note(
      `its keys are in ${keysOfBackup(file)}: store that file as a secret; sealed values need values.keys, too`,
    )
}

async function backUpToOutput({ io }: Session, dataDir: string): Promise<void> {
  if (process.stdout.isTTY)
    throw new KonorError('KONOR_CLI_USAGE', 'standard output is a terminal, and a backup is binary', {
      help: 'Redirect it: `konor backup - > FILE`. With kubectl exec or docker exec, leave out -t.',
    })
  // The temporary file is unlinked before the first write, so an interrupted transfer leaves no copy.
  const { report, backup } = await withTemporaryFile(async file => ({
    report: await copyJournal(dataDir, file),
    backup: await open(file, 'r'),
  }))
  try {
    // Read after the journal, so that they include every key that sealed one of its values.
    const keys = keysIn(dataDir, STREAM_KEY_FILES)
    for await (const chunk of encodeBackupStream(backup, keys)) await writeOutput(chunk)
    io.note(`backed up ${dataDir} to sequence ${report.toSeq}, timeline ${report.timeline}`)
    if (report.isUnfinishedCopy === true) io.note('warning: the journal is an unfinished copy')
    const [included, absent] = [Object.keys(keys), STREAM_KEY_FILES.filter(name => !(name in keys))]
    if (included.length > 0) io.note(`the backup contains ${included.join(', ')}: store it as a secret`)
    if (absent.length > 0) io.note(`not in ${dataDir}, so not in the backup: ${absent.join(', ')}`)
  } finally {
    await backup.close()
  }
}

/** Other commands exit with 0 when their reader closes the pipe. An incomplete backup must fail. */
function writeOutput(chunk: Uint8Array): Promise<void> {
  process.stdout.removeAllListeners('error').on('error', () => {})
  return new Promise((resolve, reject) => {
    process.stdout.write(chunk, cause => {
      if (!cause) return resolve()
      const message = `the backup is incomplete: cannot write to standard output (${cause.message})`
      const help = 'Discard the output. Check the command or the disk that receives it, then try again.'
      reject(new KonorError('KONOR_JOURNAL_IO', message, { cause, help }))
    })
  })
}

async function copyJournal(dataDir: string, file: string): Promise<JournalReport> {
  const { backupDataDirectory } = await import('../../journal/backup.ts')
  try {
    return await backupDataDirectory(dataDir, file)
  } catch (cause) {
    if (!isKonorError(cause, 'KONOR_JOURNAL_MISSING')) throw cause
    throw new KonorError(cause.code, cause.message, {
      cause,
      help: 'Name the data directory with `--data DIR`. If the journal is on NATS, run `konor journal copy nats://HOST:PORT DIR` first, then back up DIR.',
    })
  }
}

async function withTemporaryFile<Result>(use: (file: string) => Promise<Result>): Promise<Result> {
  const folder = await mkdtemp(join(tmpdir(), 'konor-backup-')).catch((cause: NodeJS.ErrnoException) => {
    throw new KonorError('KONOR_JOURNAL_IO', `cannot create a folder in ${tmpdir()} (${cause.code})`, {
      cause,
      help: 'Set TMPDIR to a writable folder with space for one copy of the journal.',
    })
  })
  const remove = (): void => rmSync(folder, { recursive: true, force: true })
  const interrupted = (signal: NodeJS.Signals): void => {
    remove()
    process.kill(process.pid, signal)
  }
  for (const signal of STOP_SIGNALS) process.once(signal, interrupted)
  try {
    return await use(join(folder, 'backup'))
  } finally {
    for (const signal of STOP_SIGNALS) process.off(signal, interrupted)
    remove()
  }
}

async function restoreInto(session: Session, source: string, dataDir: string): Promise<void> {
  if (source === '-' && process.stdin.isTTY)
    throw new KonorError('KONOR_CLI_USAGE', 'standard input is a terminal: run konor restore - < FILE')
  // The restore of a file reports why that file cannot be read.
  if (source !== '-' && !(await isBackupStream(source).catch(() => false)))
    return restoreFile(session, source, keysBeside(source), dataDir)
  await withTemporaryFile(async file => {
    const stream = source === '-' ? process.stdin : createReadStream(source)
    const { withCodedErrors } = await import('../../journal/sqlite/journal-error.ts')
    const keys = await withCodedErrors(`write ${file}`, () => decodeBackupStream(stream, file))
    await restoreFile(session, file, keys, dataDir)
  })
}

async function restoreFile(session: Session, file: string, keys: BackupKeys, dataDir: string): Promise<void> {
  const { restoreJournal } = await import('../../journal/restore.ts')
  const head = await restoreJournal(file, dataDir, { clock: nodeClock, random: nodeRandom })
  for (const name of STREAM_KEY_FILES) {
    const encoded = keys[name]
    if (encoded !== undefined) await writeSecret(dataDir, name, Buffer.from(encoded, 'base64'))
  }
  const text = `restored to sequence ${head.seq}, now timeline ${head.timeline}\n`
  await session.print({ data: head, names: [`journal/${head.seq}`], text: () => text })
  if (!KEY_FILES.some(name => name in keys))
    session.io.note('the backup has no keys: copy cluster.key and admin.key here before the central starts')
  if (!(RING_FILE in keys)) session.io.note('sealed values need values.keys of the old data directory here')
  session.io.note('what was acknowledged after the backup is gone')
  session.io.note(
    'API keys that were revoked or rotated since are good again: see konor key ls, and konor key rotate',
  )
}

/** What a central's data directory holds beside its journal: without them its agents and callers do not know it. */
const KEY_FILES = ['cluster.key', 'admin.key'] as const
/** A stream is the only way out of a container, so it also carries the keys of sealed values. */
const STREAM_KEY_FILES = [...KEY_FILES, RING_FILE]

/** Where the keys of a backup are: beside it. */
function keysOfBackup(backup: string): string {
  return `${backup}.keys`
}

/** The keys of one data directory, on their way into a backup. */
export interface KeysToBackUp {
  /** Writes them, readable by their owner only. Answers how many there were. */
  write(): number
}

/**
 * Reads the keys before anything is copied, and throws `KONOR_JOURNAL_TARGET_EXISTS` when `file` holds others: a backup
 * without its keys is found out when it is needed. The same keys may be there from the backup before.
 */
export function keysToBackUp(dataDir: string, file: string): KeysToBackUp {
  const keys = keysIn(dataDir, KEY_FILES)
  const found = Object.keys(keys)
  const text = `${JSON.stringify(keys, null, 2)}\n`
  const isThere = existsSync(file)
  if (isThere && found.length > 0 && readKeys(file).toString('utf8') !== text)
    throw new KonorError(
      'KONOR_JOURNAL_TARGET_EXISTS',
      `${file} is there already, with other keys: they may belong to an older backup. Name a new file, or move it away`,
    )
  return {
    write() {
      if (found.length > 0 && !isThere) writeFileSync(file, text, { mode: 0o600, flag: 'wx' })
      return found.length
    },
  }
}

function keysIn(dataDir: string, names: readonly string[]): BackupKeys {
  const found = names.filter(name => existsSync(join(dataDir, name)))
  return Object.fromEntries(found.map(name => [name, readKeys(join(dataDir, name)).toString('base64')]))
}

/** The keys in the file beside a backup; none if that file is absent. */
function keysBeside(backup: string): BackupKeys {
  const file = keysOfBackup(backup)
  const keys = existsSync(file) ? parseKeys(readKeys(file)) : {}
  if (keys !== undefined) return keys
  throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} does not hold the keys of a central`, {
    help: '`konor backup` writes this file beside each backup. Copy it from there again.',
  })
}

function readKeys(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}
