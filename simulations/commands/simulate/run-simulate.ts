import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { shrink } from '../../run/shrink.ts'
import { type RunSummary, summaryOf } from '../../run/run-summary.ts'
import type { SimulationResult } from '../../run/simulate.ts'
import { renderTrace } from '../../trace/render-trace.ts'
import { drawPlan } from '../../run/run-plan.ts'
import { optionsOfSeed, type SimulationOptions, shownKind } from '../../run/simulation-options.ts'
import { nodeClock } from '../../../runtime/lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../runtime/lib/ports/node/node-random.ts'
import { ExitWith } from '../../../runtime/cli/run-program.ts'
import type { Session } from '../../../runtime/cli/session.ts'
import { FAULT_KINDS, type FaultKind } from '../../faults/fault.ts'
import { OPERATION_KINDS, type OperationCount, type OperationKind } from '../../workload/admin-operation.ts'
import {
  parseForDuration,
  givenOptions,
  parseJobs,
  rejectSingleRunFlags,
  parseSeeds,
  type SimulateFlags,
} from './parse-simulate.ts'
import { rerunCommand, renderRunIdentity, programCommit, renderVerdict } from './render-run.ts'
import { simulateCatchingErrors } from './catch-uncaught.ts'
import { excerptTrace, markViolations } from './render-failure.ts'
import { runIncidents } from './run-incidents.ts'
import { runScenario } from './run-scenario.ts'
import { runSeeds } from './run-seeds.ts'
import { awaitInterruption } from '../interruption.ts'

/** Default number of random seeds. */
const RANDOM_SEEDS = 100
/** Maximum number of failed runs that a sweep prints. The rest are only counted. */
const FAILURES_SHOWN_MAX = 10
/** The exit code for SIGINT. An interrupted sweep has no verdict. */
const EXIT_INTERRUPTED = 130

/** Runs `konor simulate`. Returns whether all guarantees held. */
export async function runSimulate(session: Session, flags: SimulateFlags): Promise<boolean> {
  if (flags.incidents !== undefined) return runIncidents(session, flags)
  if (flags.scenario !== undefined) return runScenario(session, flags, flags.scenario)
  const seeds = parseSeeds(flags)
  if (seeds !== undefined && seeds.from === seeds.to) return runOne(session, flags, seeds.from)
  return runMany(session, flags)
}

async function runOne(session: Session, flags: SimulateFlags, seed: number): Promise<boolean> {
  const { io } = session
  const options = optionsOfSeed(seed, givenOptions(flags))
  assertKnownIds(options)
  let set = flags.set ?? []
  const isText = session.format === 'table'
  if (isText) io.out(renderRunIdentity(programCommit(), options))
  const first = await simulateCatchingErrors(options)
  const failed = isFailed(first)
  const isShrunk = failed && flags.shrink === true
  const found = isShrunk ? await shrinkAndReport(session, first) : undefined
  const result = found?.result ?? first
  // Append the options that shrinking simplified, so that they override the caller's.
  set = [...set, ...Object.entries(found?.simpler ?? {}).map(([name, value]) => `${name}=${String(value)}`)]
  const traceField = flags.trace === true ? { story: result.traceLines() } : {}
  const data = { ...summaryOf(result), ...traceField }
  if (!isText) await session.print({ data, names: [`seed/${seed}`], text: () => '' })
  else {
    if (!failed && flags.shrink === true) io.out('nothing to shrink: no invariant was violated\n')
    if (failed || flags.trace === true) io.out(renderRunTrace(result, flags.trace === true, isShrunk))
    io.out(renderVerdict(summaryOf(result)))
    if (failed) io.out(`rerun:  ${rerunCommand(result.options, set, '--trace')}\n`)
    if (failed && flags.shrink !== true) io.out(`shrink: ${rerunCommand(result.options, set, '--shrink')}\n`)
  }
  return !failed
}

async function shrinkAndReport({ io, format }: Session, failed: SimulationResult): ReturnType<typeof shrink> {
  const found = await shrink(failed, {
    run: simulateCatchingErrors,
    nowMs: () => nodeClock.monotonicMs(),
    onRun: (phase, left, runs) =>
      io.progress(`shrinking, run ${runs}: trying ${left} faults and operations (${phase})`),
  })
  io.progress(undefined)
  const { faults, operations } = found.result
  const before = `${failed.faults.length} faults and ${failed.operations.length} operations`
  const cut = found.reachedLimit ? ' (stopped at the run or time limit, so a smaller case may exist)' : ''
  if (format === 'table')
    io.out(
      `shrunk from ${before} to ${faults.length} and ${operations.length}, in ${found.runs} runs${cut}\n`,
    )
  return found
}

/** Rejects unknown IDs, which would otherwise be ignored silently. */
function assertKnownIds(options: SimulationOptions): void {
  const { faults, operations } = drawPlan({ ...options, only: null })
  const ids = new Set([...faults, ...operations].map(({ id }) => id))
  const unknown = options.only?.filter(id => !ids.has(id)) ?? []
  if (unknown.length === 0) return
  const message = `--only: seed ${options.seed} has no fault or operation ${unknown.join(', ')}. Use --trace to see the IDs`
  throw new KonorError('KONOR_CLI_USAGE', message)
}

async function runMany(session: Session, flags: SimulateFlags): Promise<boolean> {
  const { io } = session
  rejectSingleRunFlags(flags)
  const sweep = new Sweep()
  const commit = programCommit()
  const range = parseSeeds(flags)
  const total = range === undefined ? '' : ` of ${range.to - range.from + 1}`
  const startedMs = nodeClock.monotonicMs()
  const onRun = (run: RunSummary): void => {
    sweep.add(run)
    io.progress(`${sweep.runs}${total} seeds, ${sweep.failed.length} failed`)
    if (sweep.failed.at(-1) !== run || session.format !== 'table' || sweep.failed.length > FAILURES_SHOWN_MAX)
      return
    io.out(renderRunIdentity(commit, run.options))
    const commandWith = (flag: string): string => rerunCommand(run.options, flags.set ?? [], flag)
    io.out(`${renderVerdict(run)}rerun:  ${commandWith('--trace')}\nshrink: ${commandWith('--shrink')}\n`)
  }
  const source = seedSource(flags)
  const { signal } = awaitInterruption()
  signal.addEventListener('abort', () => io.note('stopping after the running seeds finish'))
  await runSeeds({
    nextSeed: () => (signal.aborted ? undefined : source()),
    given: givenOptions(flags),
    jobs: parseJobs(flags),
    onRun,
  })
  const elapsedMs = nodeClock.monotonicMs() - startedMs
  const { drills, faults, deeds } = givenOptions(flags)
  const coverageGaps = drills === true ? [] : sweep.coverageGaps(faults, deeds)
  const { runs, failed, events, virtualMs, commits, struck, done } = sweep
  const data = {
    commit,
    runs,
    failed,
    events,
    virtualMs,
    elapsedMs,
    commits,
    struck: Object.fromEntries(struck),
    done: Object.fromEntries(done),
    coverageGaps,
  }
  await session.print({
    data,
    names: failed.map(({ options }) => `seed/${options.seed}`),
    text: () =>
      (signal.aborted ? `interrupted after ${runs}${total} seeds\n` : '') +
      renderSweep(sweep, elapsedMs, coverageGaps),
  })
  const [first] = failed
  if (first !== undefined && session.format === 'table') {
    io.out(`\ntrace of failed seed ${first.options.seed}:\n`)
    io.out(renderRunTrace(await simulateCatchingErrors(first.options), false, false))
  }
  if (signal.aborted) throw new ExitWith(EXIT_INTERRUPTED)
  return failed.length === 0 && coverageGaps.length === 0
}

/** Returns a source of seeds: the requested range, or random seeds up to a time or count limit. */
function seedSource(flags: SimulateFlags): () => number | undefined {
  const range = parseSeeds(flags)
  if (range !== undefined) {
    let next = range.from
    return () => (next > range.to ? undefined : next++)
  }
  const untilMs = nodeClock.monotonicMs() + (parseForDuration(flags) ?? Infinity)
  let left = flags.for === undefined ? RANDOM_SEEDS : Infinity
  return () =>
    left-- > 0 && nodeClock.monotonicMs() < untilMs ? Math.floor(nodeRandom.fraction() * 2 ** 40) : undefined
}

function isFailed({ violations, commits }: SimulationResult): boolean {
  return violations.length > 0 || commits === 0
}

/** Renders a run's trace. A shrunk run omits cluster startup. */
function renderRunTrace(result: SimulationResult, whole: boolean, isShrunk: boolean): string {
  const { traceLines, faultPhaseAtMs, violations } = result
  const lines = traceLines().filter(({ atMs }) => !isShrunk || atMs >= faultPhaseAtMs)
  const text = renderTrace(markViolations(lines, violations))
  return whole ? text : excerptTrace(text)
}

function renderSweep(
  { runs, failed, events, virtualMs, commits, struck, done }: Sweep,
  elapsedMs: number,
  holes: readonly string[],
): string {
  const seconds = elapsedMs / 1_000
  const faults = [...struck].map(([kind, times]) => `${shownKind(kind)} ${times}`).join(', ')
  const operations = [...done]
    .map(([kind, one]) => `${shownKind(kind)} ${one.done}/${one.refused}`)
    .join(', ')
  return [
    `${runs} seeds, ${failed.length} failed, ${commits} commits, ${(virtualMs / 3_600_000).toFixed(1)} h of virtual time`,
    `${seconds.toFixed(1)} s, ${Math.round(events / seconds)} events/s, ${Math.round(virtualMs / elapsedMs)} times as fast as real time`,
    `faults: ${faults || 'none'}`,
    `operations, completed/rejected: ${operations}`,
    ...(holes.length === 0 ? [] : [`FAILED: no seed covered ${holes.map(shownKind).join(', ')}`]),
    '',
  ].join('\n')
}

/**
 * From this many seeds, a fault kind that was never injected or an operation kind that never completed is a coverage
 * gap.
 */
const SEEDS_FOR_COVERAGE = 200

const NONE: OperationCount = { done: 0, refused: 0 }

/** Aggregated results of many runs. */
export class Sweep {
  readonly failed: RunSummary[] = []
  readonly struck = new Map<FaultKind, number>()
  readonly done = new Map<OperationKind, OperationCount>()
  runs = 0
  events = 0
  virtualMs = 0
  commits = 0

  add(run: RunSummary): void {
    this.runs++
    this.events += run.events
    this.virtualMs += run.virtualMs
    this.commits += run.commits
    for (const kind of FAULT_KINDS) {
      const times = run.struck[kind] ?? 0
      if (times > 0) this.struck.set(kind, (this.struck.get(kind) ?? 0) + times)
    }
    for (const kind of OPERATION_KINDS) {
      const { done, refused } = run.done[kind] ?? NONE
      const before = this.done.get(kind) ?? NONE
      this.done.set(kind, { done: before.done + done, refused: before.refused + refused })
    }
    if (run.violations.length > 0 || run.commits === 0) this.failed.push(run)
  }

  /** Returns the fault kinds never injected and the operation kinds never completed, if the sweep is large enough. */
  coverageGaps(
    faults: readonly FaultKind[] = FAULT_KINDS,
    operations: readonly OperationKind[] = OPERATION_KINDS,
  ): readonly (FaultKind | OperationKind)[] {
    if (this.runs < SEEDS_FOR_COVERAGE) return []
    return [
      ...faults.filter(kind => !this.struck.has(kind)),
      ...operations.filter(kind => (this.done.get(kind) ?? NONE).done === 0),
    ]
  }
}
