// CI's runs: the gate, and the two rings that follow it.
import { GATE, NOT_IN_CI, RING } from './end-to-end-runs.mjs'
import { isSimulation, longCommand, slowCommand } from './test-commands.mjs'
import { testFiles, tierOf } from './test-files.mjs'

/**
 * These runs have several parts, so that one which starts at the deadline ends within about five minutes. The
 * tests of such a file must not depend on each other.
 */
const PARTS = {
  'end-to-end/doctor: simulations/doctor/real-servers': 4,
  'end-to-end/join: simulations/end-to-end/container-restarts': 2,
  'end-to-end/kube-sync: agent/kube-sync/kube-sync': 2,
  'end-to-end/kube-sync: agent/kube-sync/upgrade-hold': 3,
  'end-to-end/simulator: simulations/run/simulate-sweep': 10,
  'long/runtime/core/leader/histories/histories': 5,
  'long/simulations/company/company': 7,
  'slow/agent/conformance/conformance': 3,
}

/** The gate's runs besides the end-to-end tests. */
const CHECKS = [
  // It uses all cores, and rebuilds the checkout unless it runs as root.
  { name: 'quick', command: ['.ci/as-ordinary-user', 'npm', 'test'], isAlone: true },
  // The Spring starter ends an inspection after 20 s, which a busy machine can exceed.
  { name: 'java', command: ['.ci/test-java'], isRepeatable: true },
  { name: 'lint/format', command: ['npm', 'run', '--silent', 'format:check'] },
  { name: 'lint/typescript', command: ['npm', 'run', '--silent', 'lint'] },
  { name: 'lint/languages', command: ['bash', '.ci/lint-languages'] },
  { name: 'installed', command: ['.ci/with-packages', 'node', '.ci/installations.mjs', 'packed'] },
  { name: 'site', command: ['npm', '--prefix', '.ci/site', 'test'] },
]

/** The tests of processes, on the branches for macOS. They omit those that need Linux. */
const ON_MACOS = [
  ...['health-monitor', 'process-output', 'run-once', 'running-command'].map(name => `agent/run/${name}`),
  ...['crashed-command', 'run-command', 'supervised-command'].map(name => `agent/run/${name}.slow`),
  'runtime/cli/dev/dev.slow',
  'runtime/cli/end-to-end',
]

const LONG = '.long.test.js'

/**
 * Lists the runs of the build. The first ring has the slow tier and the tests of `RING`. The second has all other long
 * tests that CI can run.
 */
export function listChecks() {
  const files = testFiles('build')
  const filesOf = tier => files.filter(file => tierOf('build', file) === tier)
  const slow = filesOf('slow').flatMap(file =>
    runsOf(`slow/${file.replace(/(\.slow)?\.test\.js$/, '')}`, file, slowCommand(file)),
  )
  return {
    gate: [...CHECKS, ...GATE.flatMap(endToEndRuns)].map(run => ({ ...run, isGate: true })),
    rings: [
      interleave(RING.flatMap(endToEndRuns), [...slow, ...ON_MACOS.flatMap(macOsRuns)]),
      filesOf('long').flatMap(unlistedRuns),
    ],
  }
}

/** @param {import('./end-to-end-runs.mjs').Row} row */
function endToEndRuns([feature, name, ...titles]) {
  const flags = titles.map(title => `--match=${title}`)
  return runsOf(`end-to-end/${feature}: ${name}`, name + LONG, longCommand(name + LONG, flags))
}

/** Returns the runs for those tests of a long file that no row selects. */
function unlistedRuns(file) {
  const name = file.slice(0, -LONG.length)
  const rows = [...GATE, ...RING].filter(([, listed]) => listed === name)
  const titles = rows.flatMap(row => row.slice(2))
  if (NOT_IN_CI.includes(name) || (rows.length > 0 && titles.length === 0)) return []
  const flags = titles.map(title => `--match=!${title}`)
  return runsOf(`long/${name}`, file, longCommand(file, flags))
}

function macOsRuns(name) {
  const file = `${name}.test.js`
  const options = `NODE_OPTIONS=--import=${new URL('simulate-macos.mjs', import.meta.url).href}`
  return runsOf(`simulated-macos/${name}`, file, ['env', options, 'node_modules/.bin/ava', `build/${file}`])
}

function runsOf(name, file, command) {
  const shared = { source: file.replace(/\.js$/, '.ts'), isRepeatable: !isSimulation(file) }
  const count = PARTS[name]
  if (count === undefined) return [{ ...shared, name, command }]
  return Array.from({ length: count }, (_none, index) => `${index + 1}/${count}`).map(part => ({
    ...shared,
    name: `${name} (${part})`,
    command: ['env', `KONOR_TEST_PART=${part}`, ...command],
  }))
}

/** Spreads each list evenly over the result, so that equal sections of a ring take about equal time. */
function interleave(...lists) {
  return lists
    .flatMap(list => list.map((run, index) => ({ run, position: index / list.length })))
    .sort((one, other) => one.position - other.position)
    .map(({ run }) => run)
}
