// Installs, runs CI's queue, and prints the closing lines. The arguments are those of `.ci/run`.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { listChecks } from './check-list.mjs'
import { orderChecks, recentChanges } from './check-order.mjs'
import { describeFailures } from './describe-failures.mjs'
import { runQueue } from './run-queue.mjs'
import { openRunRecord } from './run-record.mjs'
import { runSuite } from './run-suite.mjs'

/** The results, and the last output of each run. */
const LOGS = '.ci/logs'
const RESULTS = `${LOGS}/results.log`
/** It counts from the start of this process. */
const DEADLINE_MINUTES = 55
/** These only end a run that hangs. The installations and the gate also download. */
const LIMIT_MINUTES = { gate: 45, ring: 20 }

const args = process.argv.slice(2)
mkdirSync(LOGS, { recursive: true })
const record = openRunRecord(
  RESULTS,
  args.filter(arg => arg !== '--all'),
)
const logOf = name => `${LOGS}/${name.replaceAll(/\W+/g, '-')}.log`
const firstFailureOf = name => logOf(`${name} first failure`)

// `npm install` also builds. The linter follows imports into the site's packages.
const installations = [
  ['install/tools', 'install_tools'],
  ['install/packages', 'retry npm install --no-audit --no-fund'],
  ['install/site', 'cd .ci/site && retry npm ci --no-audit --no-fund'],
].map(([name, line]) => ({
  name,
  command: ['bash', '-c', `source .ci/tools.sh && ${line}`],
  limitMinutes: LIMIT_MINUTES.gate,
}))
let isInstalled = true
await runQueue(installations, (_run, { hasPassed }) => (isInstalled &&= hasPassed))
if (!isInstalled) {
  // The runs cannot be listed without a build, and `--resume` must not count outdated results.
  rmSync(RESULTS)
  console.log('0 passed, 1 failed')
  process.exit(1)
}

const { gate, rings } = listChecks()
// The shards are selected before the rings turn, so each run stays in its shard.
const selected = [record.select(gate), orderChecks(rings.map(record.select), recentChanges())].flat()
await runSuite(
  selected.map(run => ({ ...run, limitMinutes: LIMIT_MINUTES[run.isGate ? 'gate' : 'ring'] })),
  args.includes('--all') ? Infinity : DEADLINE_MINUTES * 60_000,
  (name, outcome, output, failure) => {
    if (outcome !== 'skipped') writeFileSync(logOf(name), output)
    if (failure !== undefined) writeFileSync(firstFailureOf(name), failure)
    record.add(name, outcome)
  },
)

for (const name of record.namesWith('flaky')) {
  const lines = stripVTControlCharacters(readFileSync(firstFailureOf(name), 'utf8')).split('\n')
  console.log([`FLAKY: ${name} (${firstFailureOf(name)})`, ...describeFailures(lines).slice(0, 5)].join('\n'))
}
const { text, hasPassed } = record.summary()
console.log(`${text} This took ${(performance.now() / 60_000).toFixed(0)} min.`)
process.exitCode = hasPassed ? 0 : 1
const finished = record.namesWith('passed', 'flaky', 'failed')
// The closing line counts AVA's tests, and fails without any. A selection of other runs ends with the summary.
if (finished.some(name => /^(quick|slow|end-to-end|long|simulated-macos)/.test(name))) {
  writeFileSync(logOf('all'), finished.map(name => readFileSync(logOf(name), 'utf8')).join('\n'))
  const closing = [logOf('all'), process.exitCode, record.namesWith('skipped').length].map(String)
  const { status } = spawnSync(process.execPath, ['.ci/closing-line.mjs', ...closing], { stdio: 'inherit' })
  process.exitCode = status ?? 1
}
