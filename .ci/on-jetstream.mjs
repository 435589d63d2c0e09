// Reruns the end-to-end tests with every central's journal on a NATS JetStream server:
//
//   npm run build && node .ci/on-jetstream.mjs [FILE | AVA FLAG]…
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { needSystemProgram } from '../build/simulations/kit/system-program.test.kit.js'
import { startNats } from '../build/simulations/kit/nats-servers.test.kit.js'
import { jetStreamFiles } from './test-files.mjs'

const { path, missing } = needSystemProgram('nats-server')
if (path === undefined) {
  console.error(missing)
  process.exit(process.env.CI === 'true' ? 1 : 0)
}
const teardowns = []
const { url } = await startNats({ teardown: end => void teardowns.push(end) }, path, 1)
const given = process.argv.slice(2)
const files = given.some(arg => arg.includes('.test.js')) ? [] : jetStreamFiles('build')
const args = [...files.map(file => `build/${file}`), ...given]
const ava = spawn('node_modules/.bin/ava', ['--timeout=20m', ...args], {
  env: { ...process.env, KONOR_TEST_JOURNAL: url },
  stdio: 'inherit',
})
const [code] = await once(ava, 'exit')
for (const end of teardowns.toReversed()) await end()
process.exitCode = code ?? 1
