// Reruns the end-to-end tests with every central's journal on a NATS JetStream server:
//
//   npm run build && node .ci/on-jetstream.mjs [FILE | AVA FLAG]…
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { needSystemProgram } from '../build/simulations/kit/system-program.test.kit.js'
import { startNats } from '../build/simulations/kit/nats-servers.test.kit.js'

const FOLDER = 'build/simulations/end-to-end'
const LEFT_OUT = new Set([
  // Starts its own NATS servers.
  'several-centrals.test.js',
  // The Helm chart configures its own journals.
  'helm-chart.long.test.js',
  // Fills a data directory's disk, which would hold no journal.
  'full-disk.test.js',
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
const teardowns = []
const { url } = await startNats({ teardown: end => void teardowns.push(end) }, path, 1)
const given = process.argv.slice(2)
const args = given.some(arg => arg.includes('.test.js')) ? given : [...allFiles(), ...given]
const ava = spawn('npx', ['ava', '--concurrency=3', '--timeout=5m', ...args], {
  env: { ...process.env, KONOR_TEST_JOURNAL: url },
  stdio: 'inherit',
})
const [code] = await once(ava, 'exit')
for (const end of teardowns.toReversed()) await end()
process.exitCode = code ?? 1
