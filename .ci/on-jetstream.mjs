// Plays what users do from end to end once more, with the journals of all centrals on a server of NATS JetStream:
//
//   npm run build && node .ci/on-jetstream.mjs [FILE | FLAG OF AVA]…
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { needSystemProgram } from '../build/simulations/kit/system-program.js'
import { startNats } from '../build/simulations/kit/nats-servers.js'

const FOLDER = 'build/simulations/end-to-end'
const LEFT_OUT = new Set([
  // It has servers of its own.
  'several-centrals.test.js',
  // The chart says where its journals are.
  'helm-chart.long.test.js',
  // It fills the disk of a data directory, where no journal is then.
  'full-disk.test.js',
  // No central takes part in it.
  'linearizable.test.js',
])

function allFiles() {
  const names = readdirSync(FOLDER).filter(name => name.endsWith('.test.js') && !LEFT_OUT.has(name))
  return ['build/runtime/cli/end-to-end.test.js', ...names.map(name => `${FOLDER}/${name}`)]
}

const { path, missing } = await needSystemProgram('nats-server')
if (path === undefined) {
  console.error(missing)
  process.exit(process.env.CI === 'true' ? 1 : 0)
}
const ends = []
const { url } = await startNats({ teardown: end => void ends.push(end) }, path, 1)
const given = process.argv.slice(2)
const args = given.some(arg => arg.includes('.test.js')) ? given : [...allFiles(), ...given]
const ava = spawn('npx', ['ava', '--concurrency=3', '--timeout=5m', ...args], {
  env: { ...process.env, KONOR_TEST_JOURNAL: url },
  stdio: 'inherit',
})
const [code] = await once(ava, 'exit')
for (const end of ends.toReversed()) await end()
process.exitCode = code ?? 1
