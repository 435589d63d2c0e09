import { ExitWith } from '../../runtime/cli/run-program.ts'
import type { SimulateFlags } from './simulate/parse-simulate.ts'
import type { CliCommand } from '../../runtime/cli/cli-command.ts'

export function declareSimulate(program: CliCommand): void {
  program
    .command('simulate')
    .summary('run deterministic cluster simulations with injected faults')
    .description(
      'Simulate a whole cluster in one process, on virtual time. The real central, agents and SDK run under power loss, ' +
        'network partitions, disk failures and concurrent admin operations. The seed determines the whole run. If an invariant ' +
        'is violated, the command prints the trace and a command to reproduce it, and exits with code 1.',
    )
    .option('--seed <n>', 'run one seed (default: 100 random seeds)')
    .option('--seeds <a..b>', 'run a range of seeds')
    .option('--scenario <name>', 'run a predefined scenario, or `list` to list them')
    .option(
      '--incidents [filter]',
      'run the incident drills, or those that match a filter such as guarded/undo',
    )
    .option('--jobs <n>', 'number of processes that run seeds in parallel')
    .option('--for <duration>', 'run random seeds for this long')
    .option('--set <name=value...>', 'override an option from the first line of the output')
    .option('--only <ids>', 'run only these faults and operations of the seed (comma-separated)')
    .option('--shrink', 'find the fewest faults and operations that violate the same invariant')
    .option('--trace', 'print the full trace, even if the run passes')
    .example('konor simulate --scenario list', 'list the predefined scenarios')
    .example('konor simulate --scenario bad-value-rolls-back', 'run one scenario')
    .example('konor simulate --scenario company --seeds 1..20', 'test the five promises')
    .example('konor simulate --seed 7 --trace', 'run one seed and print its trace')
    .example('konor simulate --seeds 1..1000 --jobs 2', 'run 1,000 seeds in two processes')
    .example('konor simulate --seed 7 --shrink', 'reduce a failing run to a minimal one')
    .next('after a failure, run the printed command to reproduce it.')
    .run(async (session, flags: SimulateFlags) => {
      const { runSimulate } = await import('./simulate/run-simulate.ts')
      const passed = await runSimulate(session, flags)
      if (!passed) throw new ExitWith(1)
    })
}
