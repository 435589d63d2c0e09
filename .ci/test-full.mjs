// Runs every test at its full size, and the end-to-end tests again on NATS JetStream. With arguments, only the runs
// whose names begin with one of them start.
//
//   source .ci/tools.sh && npm run build && node .ci/test-full.mjs [--resume] [--failed] [--shard 2/4] [PREFIX…]
import { runQueue } from './run-queue.mjs'
import { openRunRecord } from './run-record.mjs'
import { longCommand, slowCommand, wrappersOf } from './test-commands.mjs'
import { jetStreamFiles, testFiles, tierOf } from './test-files.mjs'

process.env.KONOR_TEST = 'full'

/** A mass join can need 12 GB. */
const FILLS_MEMORY = 'gossip/mass-events'

const filesOf = tier => testFiles('build').filter(file => tierOf('build', file) === tier)

const record = openRunRecord('test-full.log', process.argv.slice(2))
const runs = record.select([
  ...filesOf('long').map(file => ({
    name: file,
    command: longCommand(file),
    isAlone: file.includes(FILLS_MEMORY),
  })),
  ...jetStreamFiles('build').map(file => ({
    name: `jetstream: ${file}`,
    command: [...wrappersOf(file), 'node', '.ci/on-jetstream.mjs', `build/${file}`],
  })),
  // Each installation from Git compiles the project, which takes too long for each push.
  { name: 'installed from git', command: ['node', '.ci/installations.mjs', 'git'] },
  // The short tests come last, because CI already runs them for each push.
  ...filesOf('slow').map(file => ({ name: `slow/${file}`, command: slowCommand(file) })),
  { name: 'quick', command: ['node_modules/.bin/ava', '--config=.ci/everyday.config.mjs'], isAlone: true },
])
await runQueue(runs, record.onResult)
const { text, hasPassed } = record.summary()
console.log(text)
process.exitCode = hasPassed ? 0 : 1
