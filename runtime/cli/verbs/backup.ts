import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { noteBackup } from '../../central/last-backup.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { journalPaths } from '../../journal/journal-paths.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import { nodeRandom } from '../../ports/node/node-random.ts'
import { keysOfBackup, keysToBackUp, restoreKeys } from '../key-files.ts'
import { openSession, type Session } from '../session.ts'
import { teach } from '../teach.ts'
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
