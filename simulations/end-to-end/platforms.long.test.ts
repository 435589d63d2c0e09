// The evidence for the table "Supported systems" in docs/guides/operate/install.md.
import { execFile } from 'node:child_process'
import { chownSync, cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { manifests } from '../kit/central.test.kit.ts'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { missingPackages, packageFile } from '../kit/packages.test.kit.ts'
import { KONOR_MAIN, runKonor } from '../kit/spawn-konor.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import { ARM64, createSystem, hasOtherSystems } from './other-systems.test.kit.ts'

const missing = hasOtherSystems
  ? missingPackages
  : 'root on Debian for x64, after `source .ci/tools.sh && install_tools`'
const testElsewhere = missing === undefined ? test : testWithout(missing)

/** An emulated central needs about a minute of CPU time. */
const WAIT = { timeoutMs: 5 * 60_000 }
const run = promisify(execFile)

/** A `konor` command. Its paths start with `prefix`, which this test reaches at `folder`. */
interface Konor {
  readonly command: readonly string[]
  readonly folder: string
  readonly prefix: string
}

const onHost = (t: ExecutionContext, ...command: string[]): Konor => {
  const folder = tempDir(t)
  return { command: command.length > 0 ? command : [process.execPath, KONOR_MAIN], folder, prefix: folder }
}

/** The files of the agent's Debian package. */
let extracted = ''

test.before(async () => {
  if (missing !== undefined) return
  extracted = mkdtempSync(join(tmpdir(), 'konor-platforms-'))
  await run('dpkg-deb', ['--extract', packageFile(/^konorkestra-agent_.*\.deb$/), extracted])
})

test.after.always(() => extracted === '' || rmSync(extracted, { recursive: true }))

/** A good change reaches the program and commits. A bad one crashes it, and rolls back. */
async function rollsOutAndBack(t: ExecutionContext, central: Konor, node: Konor, busybox: string) {
  const start = ({ command: [file = '', ...rest] }: Konor, args: readonly string[]) =>
    new ChildProgram(t, file, [...rest, ...args], { env: { TMPDIR: undefined } })
  const [http, link] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
  const gossip = ['--gossip', '127.0.0.1:0', '-o', 'jsonl']
  const server = start(central, [
    'up',
    '--data',
    `${central.prefix}/central`,
    '--http',
    http,
    '--link',
    link,
    ...gossip,
  ])
  await server.waitForOutput(/"httpUrl"/, WAIT)
  const env = { KONOR_URL: `http://${http}`, KONOR_API_KEY_FILE: join(central.folder, 'central/admin.key') }
  const konor = (args: readonly string[], input = '') => runKonor(central.folder, args, { env, input })
  const documents = manifests(
    'ConfigSet /app { entries: { limit: 100 } }',
    'Policy quick { uses: guarded-strict, with: { bake: 1s } }',
    'Group app { sets: [/app], policy: quick }',
  )
  t.like(await konor(['apply', '-f', '-', '--wait'], documents), { code: 0 })
  const token = (await konor(['token', 'create', 'app'])).out.trim()
  const socket = ['--socket', `${node.prefix}/konor.sock`]
  const agent = start(node, [
    'agent',
    '--data',
    `${node.prefix}/agent`,
    '--name',
    'n1',
    '--token',
    token,
    ...socket,
    ...gossip,
  ])
  await agent.waitForOutput(/"socketPath"/, WAIT)
  t.like(await konor(['wait', 'node/n1', '--for=operating']), { code: 0 })
  const script = `[ "$LIMIT" -gt 0 ] || exit 1; echo "limit=$LIMIT"; exec ${busybox} sleep 900`
  const service = start(node, ['run', '--group', 'app', ...socket, '--', busybox, 'sh', '-c', script])
  await service.waitForOutput(/limit=100/, WAIT)

  t.like(await konor(['config', 'set', '/app', 'limit=200', '--wait']), { code: 0 })
  await service.waitForOutput(/limit=200/, WAIT)
  t.like(await konor(['config', 'set', '/app', 'limit=0', '--wait']), { code: 8 })
  await service.waitForOutput(/limit=200.*limit=200/s, WAIT)
  // A root without /bin/sh has nothing that ends the program after a kill of `konor run`.
  await service.stop()
  return { agent }
}

const libcOf = ({ pid }: ChildProgram) =>
  /\S*\/libc\.so\.6/.exec(readFileSync(`/proc/${pid}/maps`, 'utf8'))?.[0]

testElsewhere('a copy of the single executable serves in an empty root, under another path', async t => {
  const root = tempDir(t)
  const enter = createSystem('empty', root)
  await run(join(extracted, 'usr/bin/konor'), ['agent', 'copy', join(root, 'volume/konor')])
  const node = { command: [...enter, '/volume/konor'], folder: root, prefix: '' }
  const { agent } = await rollsOutAndBack(t, onHost(t), node, '/app/busybox')

  // The image's preloaded library reaches only the image's own program.
  const inRoot = (...args: string[]) => run(enter[0], [...enter.slice(1), ...args])
  const preloaded = [
    '/app/busybox',
    'env',
    'LD_PRELOAD=/app/other.so',
    '/volume/konor',
    'run',
    '--group',
    'app',
  ]
  const { stdout, stderr } = await inRoot(
    ...preloaded,
    '--socket',
    '/konor.sock',
    '--',
    '/app/busybox',
    'env',
  )
  t.regex(stdout, /^LD_PRELOAD=\/app\/other.so$/m)
  t.notRegex(stderr, /other\.so/)
  t.true(libcOf(agent)?.endsWith('/volume/konor-lib/libc.so.6'))
  t.regex(readFileSync(join(root, 'volume/konor-lib/LICENSES.txt'), 'utf8'), /LESSER GENERAL PUBLIC/)

  chownSync(join(root, 'volume/konor-lib'), 1234, 1234)
  await t.throwsAsync(inRoot('/volume/konor', '--version'), {
    code: 2,
    message: /needs its folder konor-lib/,
  })
})

testElsewhere('the download unpacks itself and serves on musl', async t => {
  const root = tempDir(t)
  const enter = createSystem('musl', root)
  cpSync(packageFile(/^konor-linux-/), join(root, 'download'))
  await rollsOutAndBack(
    t,
    onHost(t),
    { command: [...enter, '/download'], folder: root, prefix: '' },
    '/app/busybox',
  )
})

testElsewhere('the packaged central serves on glibc 2.28, and the packaged agent on glibc 2.17', async t => {
  const install = async (system: 'glibc 2.17' | 'glibc 2.28', file: RegExp): Promise<Konor> => {
    const root = tempDir(t)
    const enter = createSystem(system, root)
    await run('dpkg-deb', ['--extract', packageFile(file), root])
    return { command: [...enter, '/usr/bin/konor'], folder: root, prefix: '' }
  }
  const central = await install('glibc 2.28', /^konorkestra_/)
  await rollsOutAndBack(t, central, await install('glibc 2.17', /^konorkestra-agent_/), '/app/busybox')
})

testElsewhere('a host that fits provides the libraries, with or without the shipped ones', async t => {
  const alone = join(tempDir(t), 'konor')
  cpSync(join(extracted, 'usr/bin/konor'), alone)
  t.regex((await run(alone, ['--version'])).stdout, /^\d+\./)
  const node = onHost(t, join(extracted, 'usr/bin/konor'))
  const { agent } = await rollsOutAndBack(t, onHost(t), node, '/bin/busybox')
  t.is(libcOf(agent), '/usr/lib/x86_64-linux-gnu/libc.so.6')
})

testElsewhere(
  'central, the agent and konor run serve on an emulated arm64, with shipped libraries',
  async t => {
    t.timeout(15 * 60_000)
    const home = tempDir(t)
    const { addLibraryChoice } = await import(resolve('.ci/package/choose-libraries.mjs'))
    cpSync(ARM64.node, join(home, 'node'))
    addLibraryChoice(join(home, 'node'), ARM64.compiler)
    mkdirSync(join(home, 'konor-lib'))
    for (const name of readdirSync(join(extracted, 'usr/lib/konor-lib')).filter(one => one.includes('.so'))) {
      const own = name.replace('x86-64.so.2', 'aarch64.so.1')
      cpSync(join(ARM64.libraries, own), join(home, 'konor-lib', own), { dereference: true })
    }
    const konor = onHost(t, ARM64.emulator, join(home, 'node'), KONOR_MAIN)
    await rollsOutAndBack(t, konor, konor, '/bin/busybox')
  },
)
