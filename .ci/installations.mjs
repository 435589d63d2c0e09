// Installs the product as a new user would: outside the checkout, without a lock file, with each supported npm. Each
// installation must have the locked versions, and its demo must roll a change out and clean up when it is killed.
//
//   node .ci/installations.mjs packed|git
//
// `packed` installs the current build, and the SDK's package. `git` installs the last commit.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { assertLockedVersions } from './locked-versions.mjs'
import { packNodeSdk, packNpm } from './package/ecosystem-packages.mjs'

const DEMO_LIMIT_MS = 120_000
const CLEAN_UP_LIMIT_MS = 30_000

/** `isNewest` runs on the latest Node, and the others on the Node that runs this script. */
const INSTALLATIONS = [
  { npm: '11', isGlobal: true },
  { npm: 'latest', isGlobal: true, isNewest: true },
  { npm: 'latest', isGlobal: false, isNewest: true },
]

/** For "Supported systems" in docs/guides/operate/install.md. `udx-native` has no binary for musl. */
const BINARIES = ['x64', 'arm64'].flatMap(arch => [
  ...['darwin', 'linux'].flatMap(system => [
    `sodium-native/prebuilds/${system}-${arch}/sodium-native.node`,
    `sqlite3/prebuilds/${system}-${arch}/@appthreat+sqlite3.glibc.node`,
    `udx-native/prebuilds/${system}-${arch}/udx-native.node`,
  ]),
  `sodium-native/prebuilds/linux-${arch}-musl/sodium-native.node`,
  `sqlite3/prebuilds/linux-${arch}/@appthreat+sqlite3.musl.node`,
])

const [source] = process.argv.slice(2)
if (source !== 'packed' && source !== 'git') throw new Error('Usage: node .ci/installations.mjs packed|git')

const root = mkdtempSync(join(tmpdir(), 'konor-installations-'))
const temporary = folderOf('tmp')
try {
  const spec = source === 'git' ? `git+${pathToFileURL('.').href}` : packedFile()
  const node = `node-${process.platform}-${process.arch}`
  const newestNode = join(fetchTool(node, 'latest'), node, 'bin')
  for (const { npm, isGlobal, isNewest } of INSTALLATIONS) {
    const bins = [...(isNewest ? [newestNode] : []), join(fetchTool('npm', npm), '.bin')]
    const env = { ...process.env, PATH: [...bins, process.env.PATH].join(delimiter), TMPDIR: temporary }
    const versions = ['node', 'npm'].map(name => `${name} ${run(env, root, name, '--version')}`)
    console.log(`Installing ${isGlobal ? 'globally' : 'into a project'} with ${versions.join(' and ')}.`)
    const home = folderOf('home')
    const args = source === 'git' && isNewest ? ['--allow-git=all', spec] : [spec]
    const konor = (isGlobal ? installGlobally : installIntoProject)(env, home, args)
    await playDemo(konor, env)
    console.log('It has the locked versions. The demo rolled out a change and cleaned up when it was killed.')
    rmSync(home, { recursive: true })
  }
} finally {
  rmSync(root, { recursive: true, force: true })
}

/** Reuses the file of `.ci/with-packages`. */
function packedFile() {
  const folder = process.env.KONOR_TEST_PACKAGES
  if (folder === undefined) return packNpm(root)
  return join(
    folder,
    readdirSync(folder).find(name => name.endsWith('.tgz')),
  )
}

function folderOf(name) {
  mkdirSync(join(root, name), { recursive: true })
  return join(root, name)
}

function run(env, cwd, program, ...args) {
  return execFileSync(program, args, {
    env,
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim()
}

/** Returns the `node_modules` that has the package. */
function fetchTool(name, version) {
  const folder = folderOf(`${name}-${version}`)
  run(process.env, folder, 'npm', 'install', '--prefix', folder, '--loglevel=error', `${name}@${version}`)
  return join(folder, 'node_modules')
}

/** Returns the path of `konor`. */
function installGlobally(env, home, args) {
  run({ ...env, npm_config_prefix: home }, home, 'npm', 'install', '--global', ...args)
  assertComplete(join(home, 'lib', 'node_modules'), ['konorkestra'])
  return join(home, 'bin', 'konor')
}

/** Also installs the SDK's package, and imports the libraries. Returns the path of `konor`. */
function installIntoProject(env, home, args) {
  run(env, home, 'npm', 'init', '--yes')
  run(env, home, 'npm', 'install', ...args, packNodeSdk(root))
  assertComplete(join(home, 'node_modules'), ['konorkestra', 'konorkestra-sdk'])
  const libraries = ['konorkestra/sdk', 'konorkestra/client', 'konorkestra/policy', 'konorkestra-sdk']
  run(env, home, 'node', ...libraries.map(name => `--import=${name}`), '--eval=0')
  return join(home, 'node_modules', '.bin', 'konor')
}

function assertComplete(modules, expected) {
  const resolved = readdirSync(modules).filter(name => !name.startsWith('.') && !expected.includes(name))
  if (resolved.length > 0) throw new Error(`the package does not bundle: ${resolved.join(', ')}`)
  const installed = join(modules, 'konorkestra')
  assertLockedVersions(installed)
  const missing = BINARIES.filter(path => !existsSync(join(installed, 'node_modules', path)))
  if (missing.length > 0) throw new Error(`the package lacks: ${missing.join(', ')}`)
}

async function playDemo(konor, env) {
  const demo = spawn(konor, ['demo'], {
    cwd: root,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  for (const stream of [demo.stdout, demo.stderr]) stream.on('data', data => (output += data))
  const exited = once(demo, 'exit')
  const isRunning = await until(
    () => output.includes('The demo goes on running') || (demo.exitCode ?? demo.signalCode) !== null,
    DEMO_LIMIT_MS,
  )
  demo.kill('SIGKILL')
  const [code, signal] = await exited
  if (!isRunning || !output.includes('succeeded'))
    throw new Error(`the demo did not finish (${signal ?? code}):\n${output}`)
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
