import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { serveGroups } from '../socket/serve-groups.test.kit.ts'

const run = promisify(execFile)
const PACKAGES = ['gunicorn', 'gevent', 'pyuwsgi', 'mypy', 'pyright', 'pydantic', 'openfeature-flagd-core']
const packages = mkdtempSync(join(tmpdir(), 'konor-python-'))
process.once('exit', () => rmSync(packages, { recursive: true, force: true }))
const failure = await run('python3', [
  '-m',
  'pip',
  'install',
  '--quiet',
  '--target',
  packages,
  ...PACKAGES,
]).then(() => undefined, String)
const declare =
  failure === undefined ? test : testWithout(`Servers for Python cannot be installed here: ${failure}`)

const SHOP = `
import os
import konorkestra.sync
konor = konorkestra.sync.connect("g", "shop", require=True)
heard = []
konor.on_change(lambda change: heard.append(change.next["seats"]))
def app(environ, start):
    start("200 OK", [("Content-Type", "text/plain")])
    if environ["PATH_INFO"] == "/pid":
        return [str(os.getpid()).encode()]
    if environ["PATH_INFO"] == "/heard":
        return [str(heard).encode()]
    return [f"{konor.get('seats', 0)} {'stale' if konor.stale else 'fresh'}".encode()]
`

const GUNICORN = ['-m', 'gunicorn', '--preload', '-w', '1', '--no-control-socket', '-b']
const UWSGI = [
  '-c',
  'import pyuwsgi; pyuwsgi.run()',
  '--master',
  '--die-on-term',
  '--module',
  'shop:app',
  '--http-socket',
]
/** Each server loads the application once and forks its workers from it. */
const SERVERS: Readonly<Record<string, (address: string) => readonly string[]>> = {
  'gunicorn with one process': address => [...GUNICORN, address, 'shop:app'],
  'gunicorn with threads': address => [...GUNICORN, address, '-k', 'gthread', 'shop:app'],
  'gunicorn with gevent, which patches the worker after `connect`': address => [
    ...GUNICORN,
    address,
    '-k',
    'gevent',
    'shop:app',
  ],
  'uWSGI, which does not notify Python of a fork': address => [...UWSGI, address],
}

for (const [name, command] of Object.entries(SERVERS))
  declare(`a preloaded worker receives changes and exits cleanly: ${name}`, async (t: ExecutionContext) => {
    const { path, groups } = await serveGroups(t)
    groups.activate('g', { seats: 10 })
    const address = `127.0.0.1:${await freePort()}`
    const server = python(t, command(address), path)
    const ask = async (page: string): Promise<string> => (await fetch(`http://${address}/${page}`)).text()
    const answer = (page: string, wanted: string): Promise<unknown> =>
      server.waitUntil(`/${page} answers ${wanted}`, async () => (await ask(page).catch(String)) === wanted)
    await answer('', '10 fresh')
    groups.activate('g', { seats: 11 })
    await answer('', '11 fresh')
    await answer('heard', '[11]')
    await groups.until(() => groups.count('acknowledged') >= 2)
    t.is(groups.count('registered'), 2, 'the worker is an instance of its own')
    server.signal('SIGTERM')
    await pollUntil('the server ended', () => !server.running)
    const worker = groups.events.findLast(({ what }) => what === 'registered')
    const end = groups.events.findLast(({ instance }) => instance === worker?.instance)
    t.is(end?.what, 'bye')
  })

declare('the package passes mypy, pyright and its tests with all optional dependencies', async t => {
  const python = (...args: string[]): Promise<unknown> =>
    run('python3', ['-B', ...args], { cwd: 'agent/python', env: environment('/nowhere') })
  const cache = tempDir(t)
  // `test_layered.py` violates the types on purpose, to show that a snapshot rejects writes.
  const tests = readdirSync('agent/python/tests').filter(
    name => name.endsWith('.py') && name !== 'test_layered.py',
  )
  const typed = ['src', ...tests.map(name => `tests/${name}`)]
  await t.notThrowsAsync(python('-m', 'mypy', '--strict', '--cache-dir', cache, ...typed))
  await t.notThrowsAsync(python('-m', 'pyright', ...typed))
  await t.notThrowsAsync(python('-m', 'unittest', 'discover', '-s', 'tests'))
})

function python(t: ExecutionContext, args: readonly string[], socket: string): ChildProgram {
  const cwd = tempDir(t)
  writeFileSync(join(cwd, 'shop.py'), SHOP)
  // If standard input is a socket, uWSGI tries to serve on it.
  const command = ['-c', 'exec python3 -B "$@" </dev/null', 'sh', ...args]
  return new ChildProgram(t, 'sh', command, { cwd, env: environment(socket, cwd) })
}

function environment(socket: string, ...more: readonly string[]): NodeJS.ProcessEnv {
  const PYTHONPATH = [resolve('agent/python/src'), packages, ...more].join(delimiter)
  return { ...process.env, KONOR_SOCKET: socket, PYTHONPATH }
}
