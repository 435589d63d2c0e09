// Runs the demo as a new user would: from the packed tarball, outside the checkout, with the latest Node and npm and
// their default settings. Then kills it and checks for leftovers. The installation must have the locked versions, and
// must also run on the Node that runs this script.
//
//   node .ci/newest-node.mjs
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { assertLockedVersions } from './locked-versions.mjs'

const DEMO_LIMIT_MS = 120_000
const CLEAN_UP_LIMIT_MS = 30_000

const root = mkdtempSync(join(tmpdir(), 'konor-newest-'))
const [tools, home, temporary] = ['tools', 'home', 'tmp'].map(name => join(root, name))
for (const folder of [tools, home, temporary]) mkdirSync(folder)
try {
  const pack = ['pack', '--silent', '--ignore-scripts', '--pack-destination', root]
  const packed = join(root, npm(process.env, '.', ...pack).trim())
  const node = `node-${process.platform}-${process.arch}`
  npm(process.env, tools, 'install', '--prefix', tools, `node@npm:${node}@latest`, 'npm@latest')
  const bins = [join(tools, 'node_modules', 'node', 'bin'), join(tools, 'node_modules', '.bin')]
  const env = { ...process.env, PATH: [...bins, process.env.PATH].join(delimiter), TMPDIR: temporary }

  npm(env, home, 'init', '-y')
  const begin = process.hrtime.bigint()
  npm(env, home, 'install', packed)
  const seconds = Number((process.hrtime.bigint() - begin) / 1_000_000_000n)
  const version = execFileSync('node', ['--version'], { env, encoding: 'utf8' }).trim()
  console.log(`Installed from the packed file on Node ${version} in ${seconds} s.`)

  const modules = join(home, 'node_modules')
  assertLockedVersions(join(modules, 'konorkestra'))
  const resolved = readdirSync(modules).filter(name => !name.startsWith('.') && name !== 'konorkestra')
  if (resolved.length > 0) throw new Error(`the package does not bundle: ${resolved.join(', ')}`)
  console.log('Every dependency has its locked version.')

  for (const [name, PATH] of [
    [version, env.PATH],
    [process.version, process.env.PATH],
  ]) {
    await playDemo({ ...env, PATH })
    console.log(`On Node ${name}, the demo rolled out a change and cleaned up when it was killed.`)
  }
} finally {
  rmSync(root, { recursive: true, force: true })
}

function npm(env, cwd, ...args) {
  return execFileSync('npm', args, { env, cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
}

async function playDemo(env) {
  const demo = spawn(join(home, 'node_modules', '.bin', 'konor'), ['demo'], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  for (const stream of [demo.stdout, demo.stderr]) stream.on('data', data => (output += data))
  const exited = once(demo, 'exit')
  const isRunning = await until(
    () => output.includes('The demo goes on running') || demo.exitCode !== null,
    DEMO_LIMIT_MS,
  )
  demo.kill('SIGKILL')
  await exited
  if (!isRunning || !output.includes('succeeded')) throw new Error(`the demo did not finish:\n${output}`)
  // The demo's data is removed after its last process exits.
  const left = () => readdirSync(temporary).filter(name => name.startsWith('konor-'))
  if (!(await until(() => left().length === 0, CLEAN_UP_LIMIT_MS)))
    throw new Error(`the demo left something behind: ${left().join(', ')}`)
}

async function until(holds, limitMs) {
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += 100) {
    if (holds()) return true
    await sleep(100)
  }
  return holds()
}
