import { createReadStream, existsSync, rmSync, statSync } from 'node:fs'
import { mkdtemp, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve as resolvePath } from 'node:path'
import process from 'node:process'
import { parseDuration } from '../../../actors/domain/duration.ts'
import { isInPod } from '../../lib/ports/node/in-pod.ts'
import { listBackups, pruneBackups, storeBackup } from '../../server/central/operations/backup-directory.ts'
import { writeSecret } from '../../server/central/keys/secret-file.ts'
import {
  type BackupKeys,
  decodeBackupStream,
  encodeBackupStream,
  isBackupStream,
} from '../../server/central/operations/backup-stream.ts'
import {
  backupKeysFile,
  describeSealedWithoutKeys,
  IDENTITY_FILES,
  KEY_FILES,
  keysIn,
  keysToBackUp,
  NO_CLUSTER_KEY,
  readBackupKeys,
  requireOutsideKeys,
} from '../../server/central/operations/backup-keys.ts'
import { locationsOf } from '../../server/central/operations/data-locations.ts'
import { type NatsAddress, natsAddressOf } from '../../journal/jetstream/nats-address.ts'
import { recordBackup } from '../../server/central/operations/last-backup.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { backupPaths, journalPaths } from '../../journal/journal-paths.ts'
import type { JournalReport } from '../../journal/verify-journal.ts'
import { closeAfter } from '../../lib/io/close-after.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import type { Session } from '../session.ts'
import { type JournalChecks, journalChecks } from './journal-checks.ts'
import { copyFromNats, dataDirOf, printReport } from './journal.ts'
import { checkTakeOverFlags, FROZEN_HELP, NO_FROZEN_HELP, type TakeOverFlags } from './take-over-flags.ts'
import type { CliCommand } from '../cli-command.ts'
import { invalidValue, usageError } from '../arguments.ts'
import type { CheckOptions } from '../../journal/blob-references.ts'
import type { Journal } from '../../journal/journal.ts'

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

interface DataOptions {
  readonly data?: string
}

interface BackupOptions extends DataOptions {
  readonly keep?: string
  readonly withoutValueKeys?: boolean
}

/** What to back up. */
interface Source {
  readonly dataDir: string
  readonly keyFiles: readonly string[]
}

/** Declares `konor backup` and `konor restore`. */
export function declareBackup(program: CliCommand): void {
  program
    .command('backup')
    .summary("back up central's journal to a file")
    .description(
      "Back up central's journal, including its archives and blobs, to FILE, and all its keys to FILE.keys. The backup is verified before FILE is created. With -, the command writes the journal and the keys as one stream to standard output. With --keep, it writes that stream to a new file in a directory. Central can keep running. If the journal is on NATS, use the data directory of any central.",
    )
    .argument('<file>', 'new backup file, - for standard output, or a directory with --keep')
    .option(
      '--keep <duration>',
      "add a backup to the directory, and delete this cluster's backups there that are older",
    )
    .option('--data <dir>', 'data directory')
    .option(
      '--without-value-keys',
      'omit values.keys, which decrypts sealed values; you must then store it yourself',
    )
    .example('konor backup monday.backup --data DIR', 'Back up before an upgrade')
    .example('konor backup - > monday.backup', 'Stream the journal and keys, for example from a container')
    .example('konor backup /mnt/backups --keep 14d', 'Back up from a daily timer')
    .next('konor journal verify FILE.')
    .run(async (session, file: string, options: BackupOptions) => {
      const dataDir = dataDirOf(options)
      const source = { dataDir, keyFiles: options.withoutValueKeys ? IDENTITY_FILES : KEY_FILES }
      const startedMs = nodeClock.wallMs()
      if (options.keep !== undefined) await backUpToDirectory(session, source, file, options.keep)
      else await (file === '-' ? backUpToOutput(session, source) : backUpToFile(session, source, file))
      if (file !== '-' && staysInPod(file, dataDir))
        return session.io.note(
          `warning: ${file} is lost together with central's pod or volume, so central does not count it as a backup. Set backup.schedule in the Helm chart, or run konor backup - > FILE`,
        )
      try {
        recordBackup(dataDir, startedMs)
      } catch (cause) {
        const { code } = cause as NodeJS.ErrnoException
        session.io.note(
          `the backup succeeded, but central cannot record its time: cannot write to ${dataDir} (${code})`,
        )
      }
    })
  declareRestore(program)
}

function declareRestore(program: CliCommand): void {
  program
    .command('restore')
    .summary('restore a backup into a data directory')
    .description(
      'Verify a backup and restore it as a new journal timeline. A central that starts on the restored data is in read-only recovery mode. It accepts no agents and no writes until a takeover.',
    )
    .argument('[file]', 'backup file, or - for standard input; omit it with --take-over to use existing data')
    .option('--data <dir>', 'data directory to create; it must be empty or not exist')
    .option('--take-over', 'end recovery mode, so that central accepts agents and writes at its next start')
    .option('--frozen', FROZEN_HELP)
    .option('--no-frozen', NO_FROZEN_HELP)
    .example(
      'konor restore monday.backup --data NEW-DIR',
      'Inspect a backup. The active central can keep running',
    )
    .example('konor restore monday.backup --data NEW-DIR --take-over', 'Replace a lost central')
    .example('konor restore - --data NEW-DIR < monday.backup', 'Restore a stream from konor backup -')
    .next('konor up --data NEW-DIR.')
    .run(async (session, file: string | undefined, options: DataOptions & TakeOverFlags) => {
      const { frozen } = options
      checkTakeOverFlags(options)
      const dataDir = dataDirOf(options)
      if (file !== undefined) await restoreInto(session, file, dataDir)
      else if (options.takeOver !== true) throw usageError('missing backup file: run konor restore FILE')
      else if (!existsSync(journalPaths(dataDir).database))
        throw new KonorError(
          'KONOR_JOURNAL_MISSING',
          `${dataDir} contains no journal: specify a backup file to restore`,
        )
      if (options.takeOver !== true)
        return session.io.note(
          'konor up --data DIR starts central in read-only recovery mode. Run konor diff to preview a takeover, then konor up --take-over to perform it',
        )
      const { writeTakeOver } = await import('../../server/central/history/start-mode.ts')
      await writeTakeOver(dataDir, frozen)
      session.io.note(
        'central takes over the nodes at its next start. Stop every other central of this cluster, then run konor up --data DIR',
      )
      session.io.note(
        frozen === false
          ? 'the takeover reverts every change since the backup. To prevent that, first run konor restore --take-over --data DIR'
          : frozen
            ? 'the cluster starts frozen. Apply your current manifests, check konor diff, then run konor thaw'
            : 'the cluster starts frozen, and thaws once every node has reported the restored values. Nodes with newer values keep them: check konor diff, apply those that must stay, then run konor thaw',
      )
    })
}

/** The image has no program that could copy a file out of the pod. Another device is another volume. */
function staysInPod(file: string, dataDir: string): boolean {
  const { dev } = statSync(isDirectory(file) ? file : dirname(file))
  const holdsFile = (place: string): boolean =>
    `${resolvePath(file)}/`.startsWith(`${resolvePath(place)}/`) && statSync(place).dev === dev
  return isInPod() && [dataDir, dirname(resolvePath(dataDir)), tmpdir()].some(holdsFile)
}

function isDirectory(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory()
}

async function backUpToDirectory(
  session: Session,
  source: Source,
  directory: string,
  keep: string,
): Promise<void> {
  const keepMs = parseDuration(keep)
  if (keepMs === undefined || keepMs === 0) throw invalidValue('--keep', 'a duration such as 14d', keep)
  if (!isDirectory(directory))
    throw usageError(`--keep needs a directory, and ${directory} is not one`, {
      help: 'Create it, or check that its volume is mounted.',
    })
  const { clusterIdIn } = await import('../../server/central/history/known-cluster.ts')
  const { withCodedErrors } = await import('../../journal/sqlite/journal-error.ts')
  const [cluster, wallMs] = [clusterIdIn(source.dataDir) ?? 'unknown', nodeClock.wallMs()]
  const file = await backUpToStream(session, source, stream =>
    withCodedErrors(`write a backup to ${directory}`, () =>
      storeBackup(directory, { cluster, wallMs }, stream),
    ),
  )
  const deleted = await withCodedErrors(`delete old backups in ${directory}`, () =>
    pruneBackups(directory, cluster, wallMs - keepMs),
  )
  if (deleted > 0)
    session.io.note(`deleted ${deleted} ${deleted === 1 ? 'backup' : 'backups'} older than ${keep}`)
  await session.print({ data: { file, deleted }, names: [file], text: () => `${file}\n` })
}

async function backUpToFile(session: Session, { dataDir, keyFiles }: Source, file: string): Promise<void> {
  if (!existsSync(dirname(file)))
    throw usageError(`cannot find the directory ${dirname(file)}`, {
      help: 'Create it, or choose another path for the backup.',
    })
  const keys = keysToBackUp(dataDir, backupKeysFile(file), keyFiles)
  const checks = await journalChecks(session.io, 'tail')
  const report = await copyJournal(session.io, dataDir, file, checks.options)
  const { withCodedErrors } = await import('../../journal/sqlite/journal-error.ts')
  const keyCount = await withCodedErrors(`write ${backupKeysFile(file)}`, () => keys.write())
  // Wrong keys fail the command, but the verified journal is still worth keeping.
  const saved = readBackupKeys(file)
  const { SqliteJournal } = await import('../../journal/sqlite-journal.ts')
  const sealedWithoutKeys = await closeAfter(
    await SqliteJournal.inspect(backupPaths(file)),
    async journal => {
      await checks.checkKeys(journal, saved)
      return await checks.countSealed(journal, saved)
    },
  )
  await printReport(session, { ...report, sealedWithoutKeys })
  session.io.note(`backed up ${dataDir}`)
  if (!('cluster.key' in saved)) session.io.note(NO_CLUSTER_KEY)
  if (keyCount > 0) session.io.note(`the keys are in ${backupKeysFile(file)}: store that file as a secret`)
  requireOutsideKeys(dataDir, keyFiles, saved)
}

async function backUpToOutput(session: Session, source: Source): Promise<void> {
  if (process.stdout.isTTY)
    throw usageError('standard output is a terminal, and a backup is binary', {
      help: 'Redirect it: `konor backup - > FILE`. With kubectl exec or docker exec, leave out -t.',
    })
  await backUpToStream(session, source, async stream => {
    for await (const chunk of stream) await writeOutput(chunk)
  })
}

async function backUpToStream<Result>(
  { io }: Session,
  { dataDir, keyFiles }: Source,
  write: (stream: AsyncIterable<Uint8Array>) => Promise<Result>,
): Promise<Result> {
  const checks = await journalChecks(io, 'tail')
  // The temporary file is unlinked before the first write, so an interrupted transfer leaves no copy.
  const { report, backup } = await withTemporaryFile(async file => ({
    report: await copyJournal(io, dataDir, file, {
      ...checks.options,
      checkIntact: journal => warnOfSealed(io, checks, journal, keysIn(dataDir, keyFiles)),
    }),
    backup: await open(file, 'r'),
  }))
  try {
    // Read the keys after the journal, so that they include every key that sealed one of its values.
    const keys = keysIn(dataDir, keyFiles)
    const result = await write(encodeBackupStream(backup, keys))
    io.note(`backed up ${dataDir} to sequence ${report.toSeq}, timeline ${report.timeline}`)
    if (report.isUnfinishedCopy === true) io.note('warning: the journal is an unfinished copy')
    const [included, absent] = [Object.keys(keys), keyFiles.filter(name => !(name in keys))]
    if (included.length > 0) io.note(`the backup contains ${included.join(', ')}: store it as a secret`)
    if (absent.length > 0) io.note(`not in ${dataDir}, so not in the backup: ${absent.join(', ')}`)
    if (!('cluster.key' in keys)) io.note(NO_CLUSTER_KEY)
    requireOutsideKeys(dataDir, keyFiles, keys)
    return result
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

async function warnOfSealed(
  io: Session['io'],
  checks: JournalChecks,
  journal: Journal,
  keys: BackupKeys,
): Promise<void> {
  const count = await checks.countSealed(journal, keys)
  if (count > 0) io.note(`warning: ${describeSealedWithoutKeys(count)}`)
}

/** A journal on NATS is copied to a temporary directory first. */
async function copyJournal(
  io: Session['io'],
  dataDir: string,
  file: string,
  checks: CheckOptions,
): Promise<JournalReport> {
  const locations = locationsOf(dataDir)
  const { log } = locations
  if (log === undefined) return backUpDirectory(dataDir, file, checks)
  return withTemporaryFile(async copy => {
    await copyFromNats(io, locations.needsLogin ? withLogin(log) : log, copy)
    return backUpDirectory(copy, file, checks)
  })
}

function withLogin(log: NatsAddress): NatsAddress {
  const url = process.env['KONOR_JOURNAL']
  const address = url ? natsAddressOf(url, { name: log.name }) : undefined
  if (address?.password !== undefined)
    return { ...log, ...address, requiresTls: !!(log.requiresTls || address.requiresTls) }
  throw usageError("central's NATS URL has credentials, and its data directory does not store them", {
    help: 'Set KONOR_JOURNAL to that URL, or start central with `--nats-password-file`.',
  })
}

async function backUpDirectory(dataDir: string, file: string, checks: CheckOptions): Promise<JournalReport> {
  const { backupDataDirectory } = await import('../../journal/backup.ts')
  try {
    return await backupDataDirectory(dataDir, file, checks)
  } catch (cause) {
    if (!isKonorError(cause, 'KONOR_JOURNAL_MISSING')) throw cause
    throw new KonorError(cause.code, cause.message, {
      cause,
      help: 'Specify the data directory with `--data DIR`. If the journal is on NATS, a central of this release must have run on that directory. Otherwise run `konor journal copy nats://HOST:PORT COPY-DIR` first, then back up COPY-DIR.',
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
    throw usageError('standard input is a terminal: run konor restore - < FILE')
  if (source !== '-' && isDirectory(source)) throw chooseBackup(source)
  // If the file is unreadable, `restoreFile` reports why.
  if (source !== '-' && !(await isBackupStream(source).catch(() => false)))
    return restoreFile(session, source, readBackupKeys(source), dataDir)
  await withTemporaryFile(async file => {
    const stream = source === '-' ? process.stdin : createReadStream(source)
    const { withCodedErrors } = await import('../../journal/sqlite/journal-error.ts')
    const keys = await withCodedErrors(`write ${file}`, () => decodeBackupStream(stream, file))
    await restoreFile(session, file, keys, dataDir)
  })
}

/** The newest backup may be that of an empty central that replaced a lost one, so the user must choose. */
function chooseBackup(directory: string): KonorError {
  const files = listBackups(directory).map(({ file }) => file)
  if (files.length === 0)
    return usageError(`${directory} is a directory without backups: specify a backup file`)
  return usageError(`${directory} is a directory: specify one of its backups`, {
    help: `Each name has the ID of its cluster and its time:\n${files.join('\n')}`,
  })
}

async function restoreFile(session: Session, file: string, keys: BackupKeys, dataDir: string): Promise<void> {
  const { restoreJournal } = await import('../../journal/restore.ts')
  const checks = await journalChecks(session.io, 'tail')
  let sealedWithoutKeys = 0
  const head = await restoreJournal(file, dataDir, {
    clock: nodeClock,
    random: nodeRandom,
    ...checks.options,
    async checkIntact(journal) {
      await checks.checkKeys(journal, keys)
      sealedWithoutKeys = await checks.countSealed(journal, keys)
    },
  })
  for (const name of KEY_FILES) {
    const encoded = keys[name]
    if (encoded !== undefined) await writeSecret(dataDir, name, Buffer.from(encoded, 'base64'))
  }
  const text = `restored to sequence ${head.seq}, now timeline ${head.timeline}\n`
  await session.print({ data: head, names: [`journal/${head.seq}`], text: () => text })
  if (!IDENTITY_FILES.some(name => name in keys))
    session.io.note(
      'the backup contains no keys: copy cluster.key and admin.key into the data directory before you start central',
    )
  if (sealedWithoutKeys > 0)
    session.io.note(
      `warning: ${describeSealedWithoutKeys(sealedWithoutKeys)}. Without it, central cannot decrypt them, and new nodes cannot start. Copy values.keys into ${dataDir} before you start central, or set those values again`,
    )
  session.io.note('changes accepted after the backup are not in the restored data')
  session.io.note(
    'API keys that were revoked or rotated after the backup are valid again: see konor key ls and konor key rotate',
  )
}
