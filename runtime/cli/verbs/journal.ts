import type { Command } from 'commander'
import process from 'node:process'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { CopySource } from '../../journal/copy-journal.ts'
import type { JournalReport } from '../../journal/verify-journal.ts'
import { silentLogger } from '../../ports/logger.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import { nodeRandom } from '../../ports/node/node-random.ts'
import { ExitWith } from '../run-program.ts'
import { openSession, type Session } from '../session.ts'
import { defaultDataDir } from '../settings/default-paths.ts'
import { teach } from '../verb.ts'

const UNFINISHED = 'UNFINISHED: sound as far as it goes, but `konor journal copy` did not get to its end'

interface DataOptions {
  readonly data?: string
}

export function declareJournal(program: Command): void {
  const journal = program.command('journal').summary('verify, export or copy a journal')
  journal.description('Looks into the journal of a data directory, or of a backup, without changing it.')
  declareVerify(journal)
  declareExport(journal)
  declareCopy(journal)
  teach(journal, {
    examples: [['konor journal verify --data DIR', 'every record, link and blob']],
    next: 'konor backup FILE.',
  })
}

function declareVerify(journal: Command): void {
  const verify = journal
    .command('verify')
    .summary('check every record; exit 1 when something is damaged')
    .argument('[backup]', 'a backup file, instead of a data directory')
    .option('--data <dir>', 'the data directory')
    .action(async (backup: string | undefined, options: DataOptions, command: Command) => {
      const session = await openSession(command)
      const { verifyBackup, verifyDataDirectory } = await import('../../journal/verify-journal.ts')
      const report =
        backup === undefined ? await verifyDataDirectory(dataDirOf(options)) : await verifyBackup(backup)
      await printReport(session, report)
      if (report.problemCount > 0 || report.isUnfinishedCopy === true) throw new ExitWith(1)
    })
  teach(verify, {
    examples: [
      ['konor journal verify --data DIR', 'of a central, running or stopped'],
      ['konor journal verify monday.backup', 'a backup'],
    ],
    next: 'konor restore FILE --data DIR, when it is damaged.',
  })
}

function declareExport(journal: Command): void {
  const verb = journal
    .command('export')
    .summary('records as JSON lines')
    .option('--data <dir>', 'the data directory')
    .option('--from <seq>', 'the first sequence')
    .option('--to <seq>', 'the last sequence')
    .action(async (options: DataOptions & { from?: string; to?: string }, command: Command) => {
      const { io } = await openSession(command)
      const [from, to] = [sequence('--from', options.from), sequence('--to', options.to)]
      const { lookInto } = await import('../../journal/look-into.ts')
      const { exportJournal } = await import('../../journal/export-journal.ts')
      await lookInto(dataDirOf(options), async opened => {
        for await (const line of exportJournal(opened, from, to)) await io.outWhenRead(line)
      })
    })
  teach(verb, {
    examples: [['konor journal export --data DIR --from 100 | jq .payload', 'what was recorded since 100']],
    next: 'konor journal verify.',
  })
}

interface CopyOptions {
  readonly journalName?: string
  readonly natsCreds?: string
  readonly natsTlsCa?: string
}

function declareCopy(journal: Command): void {
  const verb = journal
    .command('copy')
    .summary('move a cluster between one central and several')
    .description(
      'Copies a journal, record for record, and compares both ends of the chain. Each place is a data directory, or nats://HOST:PORT[,…]. Centrals on NATS may run while their journal is copied, which is their backup; all others are stopped meanwhile. What is copied from stays as it is. An interrupted copy goes on when the command is repeated; until then no central starts on it. A central on a copy only looks until it is started with --take-over.',
    )
    .argument('<from>', 'a data directory, or the servers of NATS')
    .argument('<to>', 'the same: empty, or an earlier copy, which goes on')
    .option('--journal-name <name>', 'the name of the journal on NATS')
    .option('--nats-creds <file>', 'a credentials file for NATS')
    .option('--nats-tls-ca <file>', 'who signed the certificates of NATS, PEM')
    .action(async (from: string, to: string, options: CopyOptions, command: Command) => {
      const session = await openSession(command)
      const { copyJournal } = await import('../../journal/copy-journal.ts')
      const source = await openToCopy(from, options, false)
      try {
        const target = await openToCopy(to, options, true)
        try {
          const { records, blobs, head } = await copyJournal(source, target.journal)
          await session.print({
            data: { records, blobs, toSeq: head.seq, headHash: head.hash },
            names: [`journal/${head.seq}`],
            text: () => `copied ${records} records and ${blobs} blobs, up to ${head.seq} with ${head.hash}\n`,
          })
          if ((await source.isLed?.()) === true)
            session.io.note('a central leads: what it has written meanwhile comes with the next copy')
        } finally {
          await target.journal.close()
        }
      } finally {
        await source.journal.close()
      }
    })
  teach(verb, {
    examples: [
      ['konor journal copy DIR nats://n1:4222,nats://n2:4222,nats://n3:4222', 'from one central to several'],
      ['konor journal copy nats://n1:4222 DIR', 'and back, or a backup of several'],
    ],
    next: 'konor up --journal nats://n1:4222,… --cluster-key DIR/cluster.key --take-over: agents know it by that key. Sealed values need --value-keys DIR/values.keys, too.',
  })
}

/** The client of NATS is loaded only when it is needed. */
async function openToCopy(place: string, options: CopyOptions, create: boolean): Promise<CopySource> {
  const { isNatsUrl, natsAddressOf } = await import('../../journal/jetstream/nats-address.ts')
  if (!isNatsUrl(place)) {
    const { openSqliteToCopy } = await import('../../journal/sqlite-to-copy.ts')
    return openSqliteToCopy(place.replace(/^sqlite:/, ''), create)
  }
  const { openStreamToCopy, openStreamToFill } = await import('../../journal/jetstream/open-to-copy.ts')
  const { journalName: name, natsCreds: credsFile, natsTlsCa: tlsCaFile } = options
  const ports = { clock: nodeClock, random: nodeRandom, logger: silentLogger }
  const address = natsAddressOf(place, { name, credsFile, tlsCaFile })
  return await (create ? openStreamToFill(address, ports) : openStreamToCopy(address, ports))
}

/** `--data`, then `KONOR_DATA`, then the usual place. */
export function dataDirOf(options: DataOptions): string {
  return options.data ?? (process.env['KONOR_DATA'] || defaultDataDir(process.env))
}

/** Prints what a verification found, each problem on a line. */
export function printReport(session: Session, report: JournalReport): Promise<void> {
  const { records, fromSeq, toSeq, timeline, segments, blobs, checkpoints, problemCount, problems } = report
  const sound = report.isUnfinishedCopy === true ? UNFINISHED : 'whole'
  const verdict = problemCount === 0 ? sound : `DAMAGED: ${problemCount} problems`
  const anchor = report.anchor === undefined ? '' : `, anchored after ${report.anchor.seq}`
  const lines = [
    `journal ${verdict}`,
    `records ${records} (${fromSeq} to ${toSeq}${anchor}), timeline ${timeline}, head ${report.headHash}`,
    `segments ${segments}, blobs ${blobs}, checkpoints ${checkpoints}`,
    ...problems.map(({ seq, message }) => `  ${seq === undefined ? '' : `at ${seq}: `}${message}`),
  ]
  return session.print({ data: report, names: [`journal/${toSeq}`], text: () => `${lines.join('\n')}\n` })
}

/** A sequence, or another count from 1, as a flag gives it. */
export function sequence(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw new KonorError('KONOR_CLI_USAGE', `${flag}: expected a number from 1, got ${JSON.stringify(text)}`)
}
