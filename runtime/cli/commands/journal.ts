import { stat } from 'node:fs/promises'
import process from 'node:process'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Journal } from '../../journal/journal.ts'
import {
  describeSealedWithoutKeys,
  keysIn,
  keysOfBackup,
  NO_CLUSTER_KEY,
} from '../../server/central/operations/backup-keys.ts'
import type { BackupKeys } from '../../server/central/operations/backup-stream.ts'
import type { CopySource } from '../../journal/copy-journal.ts'
import type { JournalReport } from '../../journal/verify-journal.ts'
import type { NatsAddress } from '../../journal/jetstream/nats-address.ts'
import { closeAfter } from '../../lib/io/close-after.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../lib/ports/node/node-random.ts'
import { ExitWith } from '../run-program.ts'
import type { Session } from '../session.ts'
import { defaultDataDir } from '../settings/default-paths.ts'
import { declareNatsAccess, natsAccessOf } from '../settings/nats-settings.ts'
import { camelCase } from '../settings/resolve-settings.ts'
import type { CliCommand } from '../cli-command.ts'
import { sequence } from '../arguments.ts'
import { type JournalChecks, journalChecks } from './journal-checks.ts'
import { RING_FILE } from '../../server/central/keys/ring-file.ts'

const UNFINISHED = 'UNFINISHED: the records are intact, but `konor journal copy` did not complete'
const OUTDATED = 'central has moved to NATS, so this journal lacks all later changes'

const NATS_PORTS = { clock: nodeClock, random: nodeRandom, logger: silentLogger }

interface Report extends JournalReport {
  /** The sealed values in use that the keys next to the journal do not decrypt. */
  readonly sealedWithoutKeys?: number
}

interface DataOptions {
  readonly data?: string
}

export function declareJournal(program: CliCommand): void {
  const journal = program
    .command('journal')
    .summary('verify, export or copy a journal')
    .description('Verify, export or copy a journal. These commands do not modify the source journal.')
    .example('konor journal verify --data DIR', 'Verify every record, hash link and blob')
    .next('konor backup FILE.')
  declareVerify(journal)
  declareExport(journal)
  declareCopy(journal)
}

function declareVerify(journal: CliCommand): void {
  journal
    .command('verify')
    .summary('verify every record; exit with code 1 if the journal is damaged')
    .argument('[backup]', 'backup file to verify instead of a data directory')
    .option('--data <dir>', 'data directory')
    .example('konor journal verify --data DIR', 'Verify the journal of a running or stopped central')
    .example('konor journal verify monday.backup', 'Verify a backup')
    .next('konor restore FILE --data DIR, if the journal is damaged.')
    .run(async (session, backup: string | undefined, options: DataOptions) => {
      const checks = await journalChecks(session.io, 'history')
      const report =
        backup === undefined
          ? await verifyDirectory(dataDirOf(options), checks)
          : await verifyWithKeys(session, backup, checks)
      await printReport(session, report)
      if (report.problemCount > 0 || report.isUnfinishedCopy === true || report.unverified !== undefined)
        throw new ExitWith(1)
    })
}

async function verifyDirectory(dataDir: string, checks: JournalChecks): Promise<Report> {
  const { verifyDataDirectory } = await import('../../journal/verify-journal.ts')
  let keys: BackupKeys = {}
  try {
    keys = keysIn(dataDir, ['cluster.key', RING_FILE])
  } catch (thrown) {
    // A user who may read the journal but not the keys can still verify it.
    if (!isKonorError(thrown)) throw thrown
  }
  let sealedWithoutKeys = 0
  const checkIntact = async (journal: Journal): Promise<void> => {
    sealedWithoutKeys = await checks.countSealed(journal, keys)
  }
  const report = await verifyDataDirectory(dataDir, { ...checks.options, checkIntact })
  return { ...report, sealedWithoutKeys }
}

/** Reports keys that a restore would reject as a problem of the backup. */
async function verifyWithKeys({ io }: Session, backup: string, checks: JournalChecks): Promise<Report> {
  const { verifyBackup } = await import('../../journal/verify-journal.ts')
  let sealedWithoutKeys = 0
  let message: string | undefined
  const checkIntact = async (journal: Journal): Promise<void> => {
    try {
      const keys = await keysOfBackup(backup)
      await checks.checkKeys(journal, keys)
      sealedWithoutKeys = await checks.countSealed(journal, keys)
      if (!('cluster.key' in keys)) io.note(NO_CLUSTER_KEY)
    } catch (thrown) {
      if (!isKonorError(thrown)) throw thrown
      message = thrown.message
    }
  }
  const report = await verifyBackup(backup, { ...checks.options, checkIntact })
  return message === undefined
    ? { ...report, sealedWithoutKeys }
    : { ...report, problemCount: 1, problems: [{ message }] }
}

function declareExport(journal: CliCommand): void {
  journal
    .command('export')
    .summary('export records as JSON lines')
    .option('--data <dir>', 'data directory')
    .option('--from <seq>', 'first sequence number')
    .option('--to <seq>', 'last sequence number')
    .example(
      'konor journal export --data DIR --from 100 | jq .payload',
      'Print the payloads from record 100 on',
    )
    .next('konor journal verify.')
    .run(async ({ io }, options: DataOptions & { from?: string; to?: string }) => {
      const [from, to] = [sequence('--from', options.from), sequence('--to', options.to)]
      const { inspectJournal } = await import('../../journal/inspect-journal.ts')
      const { exportJournal } = await import('../../journal/export-journal.ts')
      await inspectJournal(dataDirOf(options), async opened => {
        for await (const line of exportJournal(opened, from, to)) await io.outWithBackpressure(line)
      })
    })
}

interface CopyOptions {
  readonly journalName?: string
  readonly [natsFlag: string]: unknown
}

function declareCopy(journal: CliCommand): void {
  const copy = journal.command('copy')
  declareNatsAccess(copy)
  copy
    .summary('copy a journal between SQLite and NATS')
    .description(
      'Copy a journal between a data directory and NATS, and verify that the hash chains match. The source is not modified. Centrals on NATS can keep running while you copy their journal. Stop all other centrals first. If a copy is interrupted, run the command again to resume it. Central does not start on an incomplete copy. On a complete copy, it stays in read-only recovery mode until you start it with --take-over.',
    )
    .argument('<from>', 'source: a data directory or nats://HOST:PORT[,…]')
    .argument('<to>', 'destination in the same form: empty, or an earlier copy to resume')
    .option('--journal-name <name>', 'journal name on NATS')
    .example(
      'konor journal copy DIR nats://n1:4222,nats://n2:4222,nats://n3:4222',
      'Move a single central to high availability',
    )
    .example('konor journal copy nats://n1:4222 DIR', 'Return to a single central')
    .next(
      'konor up --journal nats://n1:4222,… --cluster-key DIR/cluster.key --take-over. Agents identify central by that key. For sealed values, add --value-keys DIR/values.keys.',
    )
    .run(async (session, from: string, to: string, options: CopyOptions) => {
      const { isNatsUrl } = await import('../../journal/jetstream/nats-address.ts')
      const { rethrowWithReplicaAdvice } = await import('../../journal/stream/corrupt-stream.ts')
      const source = await openToCopy(from, options, false)
      try {
        const target = await openToCopy(to, options, true)
        try {
          // A damaged replica lists too few blobs, and only a replay finds the others.
          const checks = await journalChecks(session.io, isNatsUrl(from) ? 'history' : 'tail')
          await copyAndReport(session, source, target, checks).catch(
            isNatsUrl(from) ? rethrowWithReplicaAdvice : undefined,
          )
        } finally {
          await target.journal.close()
        }
      } finally {
        await source.journal.close()
      }
    })
}

async function copyAndReport(
  session: Session,
  source: CopySource,
  { journal, checkSpace }: CopySource,
  checks: JournalChecks,
): Promise<void> {
  const { copyJournal } = await import('../../journal/copy-journal.ts')
  const warn = (message: string | undefined): void => {
    if (message !== undefined) session.io.note(`warning: ${message}`)
  }
  if (source.isOutdated) warn(`the source is outdated: ${OUTDATED}`)
  const unverified: string[] = []
  const { records, blobs, head } = await copyJournal(source, journal, {
    ...checks.options,
    checkSize: checkSpace && (size => checkSpace(size).then(warn)),
    onUnverified(message) {
      unverified.push(message)
      warn(message)
    },
  })
  await session.print({
    data: {
      records,
      blobs,
      toSeq: head.seq,
      headHash: head.hash,
      ...(source.isOutdated ? { isOutdated: true } : {}),
      ...(unverified.length > 0 ? { unverified } : {}),
    },
    names: [`journal/${head.seq}`],
    text: () =>
      `copied ${records} records and ${blobs} blobs, up to record ${head.seq} with hash ${head.hash}\n`,
  })
  if ((await source.hasLeader?.()) === true)
    session.io.note('the source has an active leader; run the copy again to include newer records')
}

/** Copies a journal from NATS into a new data directory. Its centrals may keep running. */
export async function copyFromNats(io: Session['io'], address: NatsAddress, dataDir: string): Promise<void> {
  const { openStreamToCopy } = await import('../../journal/jetstream/open-to-copy.ts')
  const { openSqliteToCopy } = await import('../../journal/sqlite-to-copy.ts')
  const { copyJournal } = await import('../../journal/copy-journal.ts')
  const { rethrowWithReplicaAdvice } = await import('../../journal/stream/corrupt-stream.ts')
  const { options } = await journalChecks(io, 'history')
  const source = await openStreamToCopy(address, NATS_PORTS)
  await closeAfter(source.journal, async () =>
    closeAfter((await openSqliteToCopy(dataDir, true)).journal, target =>
      copyJournal(source, target, options).catch(rethrowWithReplicaAdvice),
    ),
  )
}

/** Loads the NATS client only on demand. */
async function openToCopy(location: string, options: CopyOptions, create: boolean): Promise<CopySource> {
  const { isNatsUrl, natsAddressOf } = await import('../../journal/jetstream/nats-address.ts')
  if (!isNatsUrl(location)) {
    const { openSqliteToCopy } = await import('../../journal/sqlite-to-copy.ts')
    const dataDir = location.replace(/^sqlite:/, '')
    if (!create && (await stat(dataDir).catch(() => undefined))?.isFile())
      throw new KonorError('KONOR_JOURNAL_MISSING', `${dataDir} is a file, not a data directory`, {
        help: 'To copy a backup, run `konor restore FILE --data DIR` first, then copy DIR.',
      })
    return openSqliteToCopy(dataDir, create)
  }
  const { openStreamToCopy, openStreamToFill } = await import('../../journal/jetstream/open-to-copy.ts')
  const access = natsAccessOf(name => options[camelCase(name)])
  const address = natsAddressOf(location, { name: options.journalName, ...access })
  return await (create ? openStreamToFill(address, NATS_PORTS) : openStreamToCopy(address, NATS_PORTS))
}

/** Precedence: `--data`, `KONOR_DATA`, the default directory. */
export function dataDirOf(options: DataOptions): string {
  return options.data ?? (process.env['KONOR_DATA'] || defaultDataDir(process.env))
}

/** Prints a verification report, with one line per problem. */
export function printReport(session: Session, report: Report): Promise<void> {
  const { records, fromSeq, toSeq, timeline, segments, blobs, checkpoints, problems } = report
  const anchor = report.anchor === undefined ? '' : `, anchored after ${report.anchor.seq}`
  const lines = [
    `journal ${verdictOf(report)}`,
    `records ${records} (${fromSeq} to ${toSeq}${anchor}), timeline ${timeline}, head ${report.headHash}`,
    `segments ${segments}, blobs ${blobs}, checkpoints ${checkpoints}`,
    ...problems.map(({ seq, message }) => `  ${seq === undefined ? '' : `at ${seq}: `}${message}`),
  ]
  return session.print({ data: report, names: [`journal/${toSeq}`], text: () => `${lines.join('\n')}\n` })
}

function verdictOf({
  problemCount,
  isUnfinishedCopy,
  unverified,
  isOutdated,
  sealedWithoutKeys,
}: Report): string {
  if (problemCount > 0) return `DAMAGED: ${problemCount} problems`
  if (isUnfinishedCopy) return UNFINISHED
  if (unverified) return `UNVERIFIED: ${unverified.join('; ')}`
  if (isOutdated) return `OUTDATED: ${OUTDATED}`
  return sealedWithoutKeys ? `intact, but ${describeSealedWithoutKeys(sealedWithoutKeys)}` : 'intact'
}
