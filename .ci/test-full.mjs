// Runs every test at its full size, and the end-to-end tests again on NATS JetStream. With arguments, only the runs
// whose names begin with one of them start.
//
//   source .ci/tools.sh && npm run build && node .ci/test-full.mjs [--resume] [--failed] [--shard 2/4] [PREFIX…]
import { availableParallelism } from 'node:os'
import { avaCommand, computingCommand, PROGRAMS_AT_ONCE, runQueue, wrappersOf } from './run-queue.mjs'
import { openRunRecord } from './run-record.mjs'
import { jetStreamFiles, testFiles, tierOf } from './test-files.mjs'

process.env.KONOR_TEST = 'full'

/** These files use virtual time or none. They run at a low priority, on the CPU time that the other tests leave. */
const COMPUTING = [
  /^simulations\/(run|rehearsal)\//,
  /^simulations\/gossip\//,
  /^(actors|runtime\/core|runtime\/network\/gossip\/(core|wire))\//,
  /\.laws\.(slow\.)?test|journal\/(damage|delta)|link-codec|controllers\/references|judge-liveness/,
]

/** These files match `COMPUTING`, but use real connections, which time out at a low priority. */
const CONNECTING = /two-teams\.laws/

/** These files wait for most of their time, so they run beside all others. */
const WAITING = /^simulations\/(crash|gossip-lab)\//

/** A simulation can need 12 GB, so at most two run at once. */
const COMPUTING_AT_ONCE = availableParallelism() > 2 ? 2 : 1

const long = testFiles('build').filter(file => tierOf('build', file) === 'long')
const computing = [...new Set(COMPUTING.flatMap(pattern => long.filter(file => pattern.test(file))))].filter(
  file => !CONNECTING.test(file),
)
const waiting = long.filter(file => WAITING.test(file))
const programs = long.filter(file => !computing.includes(file) && !waiting.includes(file))

const alone = file => ({ name: file, command: avaCommand(file, ['--timeout=20m']) })
const inBackground = file => ({ name: file, command: computingCommand(file) })
const onJetStream = file => ({
  name: `jetstream: ${file}`,
  command: [...wrappersOf(file), 'node', '.ci/on-jetstream.mjs', `build/${file}`],
})
const shortTier = tier => ({
  name: `short tests: ${tier}`,
  command: ['env', `KONOR_TIER=${tier}`, 'node_modules/.bin/ava', '--config', '.ci/everyday.config.mjs'],
})

/** Each installation from Git compiles the project, which takes too long for each push. */
const FROM_GIT = { name: 'installed from git', command: ['node', '.ci/installations.mjs', 'git'] }

const record = openRunRecord('test-full.log', process.argv.slice(2))
const programRuns = record.select([
  ...jetStreamFiles('build').map(onJetStream),
  ...programs.map(alone),
  FROM_GIT,
])
const shortRuns = record.select(['quick', 'slow'].map(shortTier))

/** The short tests come last, because CI already runs them for each push. */
async function runInForeground() {
  await runQueue(programRuns, PROGRAMS_AT_ONCE, record.add)
  await runQueue(shortRuns, 1, record.add)
}

await Promise.all([
  runInForeground(),
  runQueue(record.select(waiting.map(alone)), 1, record.add),
  runQueue(record.select(computing.map(inBackground)), COMPUTING_AT_ONCE, record.add),
])
const { text, hasPassed } = record.summary()
console.log(text)
process.exitCode = hasPassed ? 0 : 1
