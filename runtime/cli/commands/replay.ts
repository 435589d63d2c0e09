import type { Address } from '../../../actors/domain/address.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { SqliteJournal } from '../../journal/sqlite-journal.ts'
import type { Replay } from '../../core/replay/replay.ts'
import type { TraceRecord } from '../../core/replay/trace-records.ts'
import { ExitWith } from '../run-program.ts'
import type { Session } from '../session.ts'
import { dataDirOf } from './journal.ts'
import { sequence, usageError } from '../arguments.ts'
import type { CliCommand, ProgramParts, Simulator } from '../cli-command.ts'

/** Default `--limit`: the number of records listed, and of rows in each summary table. */
const LIMIT_DEFAULT = 1_000
const PROGRESS_EVERY_RECORDS = 500

/** An operator must not be advised to stop production only to inspect its history. */
const LOCKED_HELP =
  'You can leave central running. `konor get actors` and `konor describe actor ADDRESS --at SEQ` show its state at any record. To use `konor replay`, run `konor backup FILE` and replay the backup.'

interface ReplayFlags {
  readonly data?: string
  readonly from?: string
  readonly until?: string
  readonly actor?: string
  readonly limit?: string
  readonly fromStart?: boolean
  readonly simulate?: boolean
  readonly seeds?: string
  readonly faults?: string
}

interface RecordFilter {
  readonly fromSeq: number | undefined
  readonly untilSeq: number
  readonly actor: Address | undefined
  readonly limit: number
}

export function declareReplay(program: CliCommand, { simulator }: ProgramParts): void {
  program
    .command('replay')
    .summary('replay a journal to inspect past state')
    .description(
      'Replay the journal of a stopped central or a backup up to any record, without modifying it. The command verifies each replayed record, its outputs and the state hashes. It starts at the latest checkpoint unless you pass --from-start. It prints the resulting state or, with --from, one line per record.',
    )
    .argument('[backup]', 'backup file to replay instead of a data directory')
    .option('--data <dir>', 'data directory')
    .option('--until <seq>', 'last sequence number (default: the last record)')
    .option('--from <seq>', 'print each record from this sequence number on')
    .option('--actor <address>', 'show only this actor, such as job/01J…')
    .option('--limit <n>', `maximum number of lines or rows (default: ${LIMIT_DEFAULT})`)
    .option('--simulate', 'continue in a simulation and report the outcome of unfinished jobs')
    .option('--seeds <a..b>', 'with --simulate: range of seeds, one run each (default: 1..1)')
    .option('--faults <profile>', 'with --simulate: none, light, heavy or swarm (default: none)')
    .option('--from-start', 'start at the first record instead of a checkpoint, to verify every record')
    .example('konor replay --data DIR --until 4200', 'Show the state after record 4200')
    .example('konor replay monday.backup --from 4100 --until 4200', 'List records 4100 to 4200')
    .example(
      'konor replay --data DIR --until 4200 --actor group/payments-prod',
      'Show the full state of one actor',
    )
    .example(
      'konor replay --data DIR --from 1 --actor job/01J… -o jsonl',
      "Print an actor's state before and after each record",
    )
    .example('konor replay --data DIR --until 4200 --simulate', 'Simulate the cluster from record 4200 on')
    .example(
      'konor replay --data DIR --until 4200 --simulate --seeds 1..20 --faults heavy',
      'Repeat the simulation with faults',
    )
    .next('konor describe actor ADDRESS --at SEQ queries a running central.')
    .run(async (session, backup: string | undefined, flags: ReplayFlags) => {
      const journal = await openJournal(session, backup, flags)
      try {
        if (flags.simulate === true) await continueInSimulation(simulator, session, journal, flags)
        else await run(session, journal, flags)
      } finally {
        await journal.close()
      }
    })
}

async function openJournal(
  { io }: Session,
  backup: string | undefined,
  flags: ReplayFlags,
): Promise<SqliteJournal> {
  if (backup !== undefined && flags.data !== undefined) {
    const message = `specify either the backup ${backup} or --data ${flags.data}, not both`
    throw usageError(message)
  }
  const { SqliteJournal } = await import('../../journal/sqlite-journal.ts')
  const { backupPaths, journalPaths } = await import('../../journal/journal-paths.ts')
  const paths = backup === undefined ? journalPaths(dataDirOf(flags)) : backupPaths(backup)
  const journal = await SqliteJournal.inspect(paths).catch((thrown: unknown) => {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_LOCKED')) throw thrown
    const message = `a running central has locked ${paths.database}: use konor describe actor ADDRESS --at SEQ, or replay a backup`
    throw new KonorError('KONOR_JOURNAL_LOCKED', message, { cause: thrown, help: LOCKED_HELP })
  })
  const { openProblem } = journal.store
  if (openProblem !== undefined) io.note(`${openProblem.message} (replaying the readable records)`)
  return journal
}

async function continueInSimulation(
  simulator: Simulator,
  session: Session,
  journal: SqliteJournal,
  flags: ReplayFlags,
): Promise<void> {
  const conflicting = (['from', 'actor', 'limit', 'fromStart'] as const).find(
    flag => flags[flag] !== undefined,
  )
  if (conflicting !== undefined)
    throw usageError(`--${conflicting.replace('Start', '-start')} cannot be combined with --simulate`)
  const untilSeq = sequence('--until', flags.until) ?? (await journal.head()).seq
  if (!(await simulator.continueJournal(session, journal, untilSeq, flags))) throw new ExitWith(1)
}

async function run(session: Session, journal: SqliteJournal, flags: ReplayFlags): Promise<void> {
  for (const flag of ['seeds', 'faults'] as const)
    if (flags[flag] !== undefined) throw usageError(`--${flag} requires --simulate`)
  const head = await journal.head()
  const wanted: RecordFilter = {
    fromSeq: sequence('--from', flags.from),
    untilSeq: sequence('--until', flags.until) ?? head.seq,
    actor: flags.actor as Address | undefined,
    limit: sequence('--limit', flags.limit) ?? LIMIT_DEFAULT,
  }
  const { fromSeq, untilSeq } = wanted
  if (fromSeq !== undefined && fromSeq > untilSeq)
    throw usageError(`--from ${fromSeq} is after --until ${untilSeq}`)
  const { openReplay } = await import('../../core/replay/open-replay.ts')
  let folded = 0
  // Check that the last record exists before seeking to the first.
  const startSeq = fromSeq === undefined || untilSeq > head.seq ? untilSeq : fromSeq - 1
  const { REGISTRY } = await import('../../modules.ts')
  const replay = await openReplay(REGISTRY, journal, startSeq, {
    fromStart: flags.fromStart === true,
    pace() {
      if (++folded % PROGRESS_EVERY_RECORDS === 0)
        session.io.progress(`replayed ${replay.position.seq} of ${untilSeq}`)
      return undefined
    },
  })
  if (fromSeq !== undefined) return printRecords(session, replay, { ...wanted, fromSeq })
  await replay.foldTo(untilSeq)
  session.io.progress(undefined)
  return wanted.actor === undefined
    ? printSummary(session, replay, wanted.limit)
    : printActor(session, replay, wanted.actor)
}

async function printSummary(session: Session, replay: Replay, limit: number): Promise<void> {
  const { stateSummary } = await import('../../core/replay/state-summary.ts')
  const { renderState } = await import('../output/render-state.ts')
  const summary = stateSummary(replay, limit)
  const text = (isWide: boolean): string => renderState(summary, isWide)
  await session.print({ data: summary, names: [`record/${summary.seq}`], text })
}

async function printActor(session: Session, replay: Replay, address: Address): Promise<void> {
  const { state, position } = replay
  const { actorDetailView } = await import('../../core/replay/actor-view.ts')
  const { renderActor } = await import('../output/render-state.ts')
  const record = state.get(address)
  if (record === undefined) {
    throw new KonorError(
      'KONOR_ENGINE_NOT_FOUND',
      `actor ${address} does not exist at record ${position.seq}`,
      {
        details: { address, seq: position.seq },
      },
    )
  }
  const actor = actorDetailView(record)
  await session.print({
    data: { seq: position.seq, ...actor },
    names: [`actor/${address}`],
    text: () => renderActor(actor),
  })
  await warnOfUnverified(session, replay)
}

async function printRecords(
  session: Session,
  replay: Replay,
  { fromSeq, untilSeq, actor, limit }: RecordFilter & { readonly fromSeq: number },
): Promise<void> {
  const { traceRecords } = await import('../../core/replay/trace-records.ts')
  const { io, format } = session
  const items: TraceRecord[] = []
  let printed = 0
  let next: number | null = null
  const options = { fromSeq, toSeq: untilSeq, ...(actor === undefined ? {} : { actor }) }
  const line = await lineOf(session, String(untilSeq).length)
  for await (const record of traceRecords(replay, options)) {
    if (printed === limit) {
      next = record.seq
      break
    }
    printed++
    // JSON and YAML output is buffered until the list is complete. `--limit` bounds the buffer.
    if (format === 'json' || format === 'yaml') items.push(record)
    else await io.outWithBackpressure(`${line(record)}\n`)
  }
  io.progress(undefined)
  if (format === 'json' || format === 'yaml')
    await session.print({ data: { items, next }, names: [], text: () => '' })
  const { records, fromSeq: checkpointSeq, stateHashes } = replay.checks
  io.detail(`verified ${records} records after ${checkpointSeq}, and ${stateHashes} state hashes`)
  await warnOfUnverified(session, replay)
  if (next !== null) io.note(`more records follow; continue with --from ${next}`)
  if (printed === 0) io.note(`no record in this range changed ${actor ?? 'any actor'}`)
}

async function warnOfUnverified({ io }: Session, { checks }: Replay): Promise<void> {
  const { unverifiedRecords } = await import('../../core/replay/replay.ts')
  const unverified = unverifiedRecords(checks)
  if (unverified !== undefined) io.note(unverified)
}

async function lineOf({ format }: Session, width: number): Promise<(record: TraceRecord) => string> {
  if (format === 'jsonl') return record => JSON.stringify(record)
  if (format === 'name') return ({ seq }) => `record/${seq}`
  const { traceLine } = await import('../../core/replay/trace-records.ts')
  return record => traceLine(record, width)
}
