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
  // It fills a data directory's disk, which would hold no journal.
  'full-disk.test.js',
])

/** Returns the sorted paths of all test files, relative to `build`. */
export function testFiles(build) {
  return readdirSync(build, { recursive: true })
    .map(name => name.replaceAll('\\', '/'))
    .filter(name => name.endsWith('.test.js') && !name.startsWith('together/'))
    .sort()
}

/** Returns whether a file is a long test, or becomes one under the current value of `KONOR_TEST`. */
export function isLong(build, name) {
  if (name.endsWith('.long.test.js')) return true
  if (process.env.KONOR_TEST !== 'full') return false
  return /\bKONOR_TEST\b|test-in-full|decode-verified\.test\.kit/.test(
    readFileSync(join(build, name), 'utf8'),
  )
}

/** Returns the files that run again with their journals on NATS JetStream, relative to `build`. */
export function jetStreamFiles(build) {
  const folder = 'simulations/end-to-end/'
  const names = testFiles(build).filter(
    name => name.startsWith(folder) && !NOT_ON_JETSTREAM.has(name.slice(folder.length)),
  )
  return ['runtime/cli/end-to-end.test.js', ...names]
}
