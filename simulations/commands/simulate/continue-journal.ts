import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Origin } from '../../fork/start-fork.ts'
import {
  type ForkResult,
  continueFrom,
  FORK_FAULTS,
  type ForkFaults,
  openJobs,
  originAt,
} from '../../fork/continue-from.ts'
import { renderTrace } from '../../trace/render-trace.ts'
import type { JobView } from '../../../runtime/core/contract/views.ts'
import type { Journal } from '../../../runtime/journal/journal.ts'
import type { Session } from '../../../runtime/cli/session.ts'
import { programCommit, renderViolations } from './render-run.ts'
import { parseSeeds } from './parse-simulate.ts'
import { excerptTrace, markViolations } from './render-failure.ts'

/** Maximum number of names in a header line. */
const NAMES_MAX = 8

/** Raw flags of `konor replay --simulate`. */
export interface ContinueFlags {
  readonly seeds?: string
  readonly faults?: string
}

/** Runs `konor replay --simulate`, which continues from a journal. Returns whether all guarantees held. */
export async function continueJournal(
  session: Session,
  journal: Journal,
  seq: number,
  flags: ContinueFlags,
): Promise<boolean> {
  const { io } = session
  const faults = parseFaults(flags)
  const seeds = parseSeeds({ seeds: flags.seeds ?? '1..1' }) ?? { from: 1, to: 1 }
  const origin = await originAt(journal, seq)
  const isText = session.format === 'table'
  if (isText) io.out(renderHeader(origin, faults, seeds))
  const runs: ForkResult[] = []
  for (let seed = seeds.from; seed <= seeds.to; seed++) {
    io.progress(`seed ${seed} of ${seeds.from}..${seeds.to}`)
    const run = await continueFrom(origin, seed, faults)
    runs.push(run)
    if (run.violations.length > 0 && isText) io.out(renderFailure(run))
  }
  io.progress(undefined)
  const [first] = runs
  const data = {
    seq,
    faults,
    open: openJobs(origin),
    runs: runs.map(({ options, violations, open, traceHash, virtualMs }) => {
      return { seed: options.seed, violations, jobs: open, traceHash, virtualMs }
    }),
  }
  await session.print({
    data,
    names: openJobs(origin).map(id => `job/${id}`),
    text: () =>
      (runs.length === 1 && first !== undefined ? renderRunTrace(first) : '') + renderOutcomes(runs),
  })
  return runs.every(({ violations }) => violations.length === 0)
}

function parseFaults({ faults = 'none' }: ContinueFlags): ForkFaults {
  const known = FORK_FAULTS.find(one => one === faults)
  if (known !== undefined) return known
  throw new KonorError(
    'KONOR_CLI_USAGE',
    `--faults: expected ${FORK_FAULTS.join(', ')}, got ${JSON.stringify(faults)}`,
  )
}

function renderHeader(
  origin: Origin,
  faults: ForkFaults,
  { from, to }: { readonly from: number; readonly to: number },
): string {
  const { fork, cluster } = origin
  const offline = cluster.nodes.filter(({ isAbsent: isAway }) => isAway).map(({ name }) => name)
  const present = cluster.nodes.filter(({ isAbsent: isAway }) => !isAway).map(({ name }) => name)
  const open = openJobs(origin)
  const seeds = from === to ? `seed ${from}` : `seeds ${from}..${to}`
  return [
    `from record ${fork.seq}  ${seeds}  faults ${faults}  commit ${programCommit()}`,
    `simulated nodes (their processes accept every revision): ${namesOf(present)}` +
      (offline.length === 0 ? '' : `\noffline nodes: ${namesOf(offline)}`),
    open.length === 0 ? 'no open jobs' : `open jobs: ${open.join(', ')}`,
    '',
  ].join('\n')
}

function namesOf(names: readonly string[]): string {
  if (names.length <= NAMES_MAX) return names.join(', ') || 'none'
  return `${names.slice(0, NAMES_MAX).join(', ')} and ${names.length - NAMES_MAX} more`
}

function renderRunTrace({ traceLines, faultPhaseAtMs, violations }: ForkResult): string {
  const lines = traceLines().filter(({ atMs }) => atMs >= Math.min(faultPhaseAtMs, 1))
  const text = renderTrace(markViolations(lines, violations))
  return text === '' ? '' : `\n${excerptTrace(text)}`
}

function renderFailure(run: ForkResult): string {
  return `FAILED, seed ${run.options.seed}:\n${renderViolations(run.violations)}`
}

/** Summarizes the outcomes of each open job over all runs, most frequent first. */
function renderOutcomes(runs: readonly ForkResult[]): string {
  const outcomesByJob = new Map<string, Map<string, number>>()
  for (const { open } of runs)
    for (const job of open) {
      const counts = outcomesByJob.get(job.id) ?? new Map<string, number>()
      const jobOutcome = jobOutcomeOf(job)
      outcomesByJob.set(job.id, counts.set(jobOutcome, (counts.get(jobOutcome) ?? 0) + 1))
    }
  const lines = [...outcomesByJob].flatMap(([id, counts]) => [
    `job ${id}`,
    ...[...counts]
      .toSorted(([, a], [, b]) => b - a)
      .map(
        ([jobOutcome, times]) => `  ${runs.length === 1 ? '' : `${times} of ${runs.length}: `}${jobOutcome}`,
      ),
  ])
  const broken = runs.filter(({ violations }) => violations.length > 0).length
  const verdict =
    broken === 0 ? 'all invariants held' : `${broken} of ${runs.length} runs violated an invariant`
  return `\n${[...lines, verdict].join('\n')}\n`
}

export function jobOutcomeOf(job: JobView): string {
  const { reason, groups } = job
  const state = stateOf(job)
  const outcomes = groups.map(
    ({ group, revision, outcome, reason: why }) =>
      `${group} ${outcome}${revision === null ? '' : ` at revision ${revision}`}${why === undefined ? '' : ` (${why})`}`,
  )
  const what = outcomes.length > 0 ? outcomes.join(', ') : reason
  return what === undefined ? state : `${state}: ${what}`
}

/** A run ends the freeze, so a job that needs a user and is not paused waits for a promotion or behind another job. */
function stateOf({ state, needsPerson, blockedBy, groups }: JobView): string {
  if (needsPerson !== true || state === 'paused') return state
  if (groups.some(({ outcome, revision }) => outcome === 'pending' && revision !== null))
    return 'waits for a promotion'
  return `waits for ${blockedBy === undefined ? 'another job' : `job ${blockedBy.job}`}, which needs a user`
}
