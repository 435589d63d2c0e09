import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import { noteBackup } from '../../central/operations/last-backup.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { journalPaths } from '../../journal/journal-paths.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import { nodeRandom } from '../../ports/node/node-random.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../verb.ts'
import { unreadableFile } from '../../../actors/vocabulary/errors/unreadable-file.ts'
import { dataDirOf, printReport } from './journal.ts'

interface DataOptions {
  readonly data?: string
}

/** `konor backup` and `konor restore`. */
export function declareBackup(program: Command): void {
  const backup = program
    .command('backup')
    .summary('copy the journal of a central into one file')
    .description(
      'Copies the journal with its archives and blobs into FILE, verified before it appears, and the keys into FILE.keys. The central may run.',
    )
    .argument('<file>', 'a file that does not exist yet')
    .option('--data <dir>', 'the data directory')
    .action(async (file: string, options: DataOptions, command: Command) => {
      const session = await openSession(command)
      const { backupDataDirectory } = await import('../../journal/backup.ts')
      const dataDir = dataDirOf(options)
      const keys = keysToBackUp(dataDir, keysOfBackup(file))
      const beganMs = nodeClock.wallMs()
      await printReport(session, await backupDataDirectory(dataDir, file))
      session.io.note(`of the central in ${dataDir}`)
      if (keys.write() > 0)
        session.io.note(
          `its keys are in ${keysOfBackup(file)}: whoever has them is this central; sealed values need values.keys, too`,
        )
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
    examples: [['konor backup monday.backup --data DIR', 'before an upgrade']],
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
    .argument('[file]', 'a backup; with --take-over alone, the data directory is there already')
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
    ],
    next: 'konor up --data NEW-DIR.',
  })
}

async function restoreInto(session: Session, file: string, dataDir: string): Promise<void> {
  const { restoreJournal } = await import('../../journal/restore.ts')
  const head = await restoreJournal(file, dataDir, { clock: nodeClock, random: nodeRandom })
  const text = `restored to sequence ${head.seq}, now timeline ${head.timeline}\n`
  await session.print({ data: head, names: [`journal/${head.seq}`], text: () => text })
  if (!restoreKeys(keysOfBackup(file), dataDir))
    session.io.note('the backup has no keys: copy cluster.key and admin.key here before the central starts')
  session.io.note('sealed values need values.keys of the old data directory here')
  session.io.note('what was acknowledged after the backup is gone')
  session.io.note(
    'API keys that were revoked or rotated since are good again: see konor key ls, and konor key rotate',
  )
}

/** What a central's data directory holds beside its journal: without them its agents and callers do not know it. */
const KEY_FILES = ['cluster.key', 'admin.key'] as const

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
  const found = KEY_FILES.filter(name => existsSync(join(dataDir, name)))
  const keys = Object.fromEntries(found.map(name => [name, readKeys(join(dataDir, name)).toString('base64')]))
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

/** Puts the keys of a backup into a data directory that has none. Answers whether there were any. */
function restoreKeys(file: string, dataDir: string): boolean {
  if (!existsSync(file)) return false
  const text = readKeys(file).toString('utf8')
  let keys: unknown
  try {
    keys = JSON.parse(text)
  } catch (cause) {
    throw new KonorError('KONOR_CLI_FILE_UNREADABLE', `${file} does not hold the keys of a central`, {
      cause,
      help: 'It stands beside each backup, as `konor backup` wrote it. Take it from there anew.',
    })
  }
  for (const name of KEY_FILES) {
    const encoded = (keys as Readonly<Record<string, unknown>>)[name]
    if (typeof encoded === 'string')
      writeFileSync(join(dataDir, name), Buffer.from(encoded, 'base64'), { mode: 0o600, flag: 'wx' })
  }
  return true
}

function readKeys(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    throw unreadableFile(`cannot read ${file}`, cause)
  }
}
