// Lists the compiled test files for the suites that choose among them.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** These end-to-end files gain nothing from a second run with `KONOR_TEST_JOURNAL`. */
const NOT_ON_JETSTREAM = new Set([
  // They start their own NATS servers.
  'cut-off-follower.long.test.js',
  'hand-over.test.js',
  'helm-chart.long.test.js',
  'nats-limits.long.test.js',
  'partitions.long.test.js',
  'several-centrals.test.js',
  'shared-history.long.test.js',
  // They start no central, or one in a machine or a pod that the variable does not reach.
  'argocd.long.test.js',
  'debian-packages.long.test.js',
  'partition-history.test.js',
  'pods.long.test.js',
  // It follows the doctor's advice for a journal in a file.
  'chart-production.long.test.js',
  // They fill or stall a data directory's disk, which would hold no journal.
  'full-disk.test.js',
  'hung-disk.slow.test.js',
])

/** Returns the sorted paths of all test files, relative to `build`. */
export function testFiles(build) {
  return readdirSync(build, { recursive: true, encoding: 'utf8' })
    .map(name => name.replaceAll('\\', '/'))
    .filter(name => name.endsWith('.test.js'))
    .sort()
}

/** Nearly every test in these folders starts browsers, clusters or other tools, so their names need no suffix. */
const SLOW_FOLDERS = [
  'agent/conformance',
  'agent/engines',
  'runtime/journal/jetstream',
  ...['browser', 'cluster', 'commands', 'crash', 'end-to-end', 'gossip'].map(name => `simulations/${name}`),
]

/**
 * Returns the tier that a file's name selects. Under `KONOR_TEST=full`, a file that reads that variable becomes long.
 *
 * @returns {'quick' | 'slow' | 'long'}
 */
export function tierOf(build, name) {
  const grows = () => /\bKONOR_TEST\b|test-in-full/.test(readFileSync(join(build, name), 'utf8'))
  if (name.endsWith('.long.test.js') || (process.env.KONOR_TEST === 'full' && grows())) return 'long'
  const isSlow = name.endsWith('.slow.test.js') || SLOW_FOLDERS.some(folder => name.startsWith(`${folder}/`))
  return isSlow ? 'slow' : 'quick'
}

/** Returns the files that run again with their journals on NATS JetStream, relative to `build`. */
export function jetStreamFiles(build) {
  const folder = 'simulations/end-to-end/'
  const names = testFiles(build).filter(
    name => name.startsWith(folder) && !NOT_ON_JETSTREAM.has(name.slice(folder.length)),
  )
  return ['runtime/cli/end-to-end.test.js', 'runtime/cli/end-to-end.slow.test.js', ...names]
}
