import type { RehearsalReport } from '../../runtime/core/rehearsals/rehearsal-report.ts'
import type { Tally } from '../../runtime/core/rehearsals/tally.ts'
import { ExitWith } from '../../runtime/cli/run-program.ts'
import { fileOption } from '../../runtime/cli/manifest-files.ts'
import { readRehearseFlags, type RehearseFlags, type RehearseOptions } from './rehearse/rehearse-flags.ts'
import type { Session } from '../../runtime/cli/session.ts'
import type { CliCommand } from '../../runtime/cli/cli-command.ts'
import { repeated } from '../../runtime/cli/arguments.ts'

/** The shell's exit code for SIGINT. */
const EXIT_INTERRUPTED = 130

export function declareRehearse(program: CliCommand): void {
  program
    .command('rehearse')
    .summary('simulate a change under crashes and partitions before you apply it')
    .description(
      'Simulate the rollout of manifests many times, with the real policies, while nodes crash and networks partition. The report shows how often and how fast the change commits, why it fails, its blast radius, and how many nodes reject it. Exits with code 1 if a limit is exceeded.',
    )
    .addOption(fileOption())
    .option('--seeds <n>', 'number of runs (default 100)')
    .option('--seed <n>', 'run only this seed and print its trace')
    .option('--nodes <n>', 'rehearse offline, on this many nodes generated from the manifests')
    .option('--processes <n>', 'offline: processes per node and group (default 1)')
    .option('--policy <name>', 'offline: roll out with this policy')
    .option('--faults <profile>', 'none, light, heavy or swarm (default light, or none with --inject)')
    .option(
      '--inject <fault>',
      'inject a fault into every run, as KIND=NODE,at=DURATION,for=DURATION (repeatable). KIND is agent-restart, process-crash, node-lost, partition, central-crash, crash-loop, restart-loop or unhealthy. Omit =NODE for central-crash. Without it, node-lost, partition and the last three affect every node that loads the change',
      repeated,
    )
    .option('--reject <share>', 'probability that a process rejects the change, such as 1%')
    .option('--slow <p99=duration>', 'acknowledgement latency of processes (default p99=500ms)')
    .option('--jobs <n>', 'offline: number of threads (default one per CPU)')
    .option('--max-rollback <share>', 'limit: share of runs that roll back, such as 5%')
    .option('--max-paused <share>', 'limit: share of runs that pause')
    .option('--max-failed <share>', 'limit: share of runs that fail or do not finish')
    .option('--max-blast <share>', 'limit: blast radius of the worst run')
    .option('--max-rejected <share>', 'limit: share of a group that rejects the change, in the worst run')
    .option('--max-time <p99=duration>', 'limit: time to commit (infinite for a run that does not commit)')
    .example('konor rehearse -f change.yaml', '100 runs on a model of the current cluster')
    .example('konor rehearse -f change.yaml --nodes 500', 'offline, on 500 nodes')
    .example('konor rehearse -f change.yaml --nodes 500 --faults heavy --reject 1%', 'with many faults')
    .example('konor rehearse -f change.yaml --inject node-lost=n7,at=1s,for=5m', 'lose node n7 in every run')
    .example('konor rehearse -f change.yaml --nodes 50 --seed 17', 'print the trace of one run')
    .example(
      'konor rehearse -f change.yaml --nodes 500 --max-rollback 5% --max-rejected 0% -o json',
      'in CI: exit with code 1 if a limit is exceeded',
    )
    .next('konor apply -f FILE.')
    .run(async (session, flags: RehearseFlags) => {
      const options = readRehearseFlags(flags)
      const { awaitInterruption } = await import('./interruption.ts')
      const { signal, release } = awaitInterruption()
      const report = await runRehearsal(session, flags.file, options, signal).finally(release)
      session.io.progress(undefined)
      await show(session, options, report)
      if (report.runs < report.wanted) throw new ExitWith(EXIT_INTERRUPTED)
      if (report.exceeded) throw new ExitWith(1)
    })
}

async function runRehearsal(
  session: Session,
  files: readonly string[],
  options: RehearseOptions,
  signal: AbortSignal,
): Promise<RehearsalReport> {
  const { nodes } = options
  const onProgress = (progress: Progress): void => printProgress(session, progress, options.seeds.length)
  if (nodes !== undefined) {
    const { rehearseOffline } = await import('./rehearse/rehearse-offline.ts')
    return rehearseOffline(
      files,
      { ...options, nodes },
      {
        signal,
        onOutcome({ seed, end }, tally) {
          session.io.detail(`seed ${seed}: ${end}`)
          onProgress(tally)
        },
      },
    )
  }
  const { rehearseAtCentral } = await import('./rehearse/rehearse-at-central.ts')
  return rehearseAtCentral(session.client(), files, options, {
    timeoutMs: session.followTimeoutMs,
    signal,
    onProgress,
  })
}

type Progress = Pick<Tally, 'runs' | 'ends'>

function printProgress({ io }: Session, { runs, ends }: Progress, wanted: number): void {
  io.progress(
    `rehearsed ${runs} of ${wanted}: ${ends.committed} committed, ${ends['rolled-back']} rolled back`,
  )
}

async function show(session: Session, options: RehearseOptions, report: RehearsalReport): Promise<void> {
  const { renderOutcome, renderReport } = await import('./rehearse/render-report.ts')
  const { identity, worst } = report
  const names = [`rehearsal/${identity.digest}`]
  const text = (): string =>
    options.isSingleSeed && worst !== null ? renderOutcome(report, worst) : renderReport(report)
  await session.print({ data: report, names, text })
}
