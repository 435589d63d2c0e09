// The runs of `.ci/run`, in their order. A failed run does not stop later ones. The arguments are those of `.ci/run`.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { PROGRAM_RUNS, SIMULATION_RUNS } from './end-to-end-runs.mjs'
import { PROGRAMS_AT_ONCE, runQueue } from './run-queue.mjs'
import { openRunRecord } from './run-record.mjs'

/** The results, and the last output of each run. */
const LOGS = '.ci/logs'

/**
 * Ends a run that hangs. AVA's own timeout never fires if it expires within the `t.timeout` of any test, even a
 * finished one. On SIGINT, AVA names the pending tests. `timeout` also passes an interruption on to all processes.
 */
const limited = (minutes, command) => [
  'timeout',
  '--verbose',
  '--signal=INT',
  '--kill-after=30s',
  `${minutes}m`,
  ...command,
]

/** The slowest ordinary run takes 15 minutes on a busy machine. Downloads and runs at a low priority take longer. */
const LIMIT_MINUTES = { ordinary: 30, long: 60 }

const SLOW_PARTS = 8

mkdirSync(LOGS, { recursive: true })
const record = openRunRecord(`${LOGS}/results.log`, process.argv.slice(2))
const logOf = name => `${LOGS}/${name.replaceAll(/\W+/g, '-')}.log`

/** Selects the runs now, and returns the function that starts them. */
function queue(atOnce, runs, minutes = LIMIT_MINUTES.ordinary) {
  const selected = record.select(runs).map(run => ({ ...run, command: limited(minutes, run.command) }))
  return () =>
    runQueue(selected, atOnce, (name, hasPassed, output) => {
      writeFileSync(logOf(name), output)
      const isIncomplete = process.env.CI === 'true' && /^\s*\d+ tests? (skipped|todo)\b/m.test(output)
      record.add(name, hasPassed && !isIncomplete)
    })
}

const slowParts = Array.from({ length: SLOW_PARTS }, (_none, index) => ({
  name: `slow/${index + 1}`,
  command: [
    'env',
    'KONOR_TIER=slow',
    `KONOR_TIER_SHARD=${index + 1}/${SLOW_PARTS}`,
    'node_modules/.bin/ava',
    '--config=.ci/everyday.config.mjs',
    '--concurrency=2',
  ],
}))

/** The tests of processes, on the branches for macOS. It omits those that need Linux, which the tiers run. */
const MACOS_RUN = {
  name: 'simulated-macos',
  command: [
    'env',
    `NODE_OPTIONS=--import=${new URL('simulate-macos.mjs', import.meta.url).href}`,
    'node_modules/.bin/ava',
    '--concurrency=2',
    'build/agent/run/{health-monitor,process-output,run-once,running-command}.test.js',
    'build/agent/run/{crashed-command,run-command,supervised-command}.slow.test.js',
    'build/runtime/cli/dev/dev.slow.test.js',
    'build/runtime/cli/end-to-end.test.js',
  ],
}

/** The queues of one stage run side by side. */
const STAGES = [
  // The Spring starter ends an inspection after 20 s, so its tests must not compete with a tier for the cores.
  [
    queue(2, [
      { name: 'java', command: ['.ci/test-java'] },
      { name: 'lint/format', command: ['npm', 'run', '--silent', 'format:check'] },
      { name: 'lint/typescript', command: ['npm', 'run', '--silent', 'lint'] },
      { name: 'installed', command: ['node', '.ci/installations.mjs', 'packed'] },
    ]),
  ],
  // The linter follows imports into the site's packages, so it must end before `npm ci` replaces them.
  [
    queue(1, [
      {
        name: 'site',
        command: [
          'bash',
          '-c',
          'source .ci/tools.sh && cd .ci/site && retry npm ci --no-audit --no-fund && npm test',
        ],
      },
    ]),
  ],
  [queue(1, [{ name: 'quick', command: ['.ci/as-ordinary-user', 'npm', 'test'] }])],
  [queue(2, [...slowParts, MACOS_RUN])],
  [
    queue(PROGRAMS_AT_ONCE, PROGRAM_RUNS),
    queue(1, [{ name: 'lint/languages', command: ['bash', '.ci/lint-languages'] }], LIMIT_MINUTES.long),
  ],
]

/** These run beside all stages, on the CPU time that downloads, waiting tests and the end of a stage leave. */
const startSimulations = queue(1, SIMULATION_RUNS, LIMIT_MINUTES.long)

// The installation follows the selection, so that a failed build leaves no earlier result. `npm install` also builds.
const installations = [
  ['install/tools', 'install_tools'],
  ['install/packages', 'retry npm install --no-audit --no-fund'],
].map(([name, line]) => ({
  name,
  command: limited(LIMIT_MINUTES.long, ['bash', '-c', `source .ci/tools.sh && ${line}`]),
}))
let isInstalled = true
await runQueue(installations, 2, (_name, hasPassed) => (isInstalled &&= hasPassed))
if (!isInstalled) {
  console.log('0 passed, 1 failed')
  process.exit(1)
}

const simulations = startSimulations()
for (const stage of STAGES) await Promise.all(stage.map(start => start()))
await simulations

const { text, hasPassed } = record.summary()
console.log(text)
const finished = record.finished()
process.exitCode = hasPassed ? 0 : 1
// The closing line counts AVA's tests, and fails without any. A selection of other runs ends with the summary.
if (finished.some(name => /^(quick|slow|end-to-end)/.test(name))) {
  writeFileSync(logOf('all'), finished.map(name => readFileSync(logOf(name), 'utf8')).join('\n'))
  const closing = ['.ci/closing-line.mjs', logOf('all'), `${process.exitCode}`]
  process.exitCode = spawnSync(process.execPath, closing, { stdio: 'inherit' }).status ?? 1
}
