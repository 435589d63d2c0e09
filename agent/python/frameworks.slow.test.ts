import { execFile } from 'node:child_process'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { RouteCount } from '../../actors/domain/request-counts.ts'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { testNeeding } from '../../simulations/kit/go-tool.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import type { GroupService } from '../groups/group-service.ts'
import { serveGroups } from '../socket/serve-groups.test.kit.ts'

const GROUP = 'payments-prod'
const PACKAGES = ['django', 'fastapi', 'flask', 'gunicorn']
const testWithPython = testNeeding('python3')

const packages = mkdtempSync(join(tmpdir(), 'konor-python-'))
process.once('exit', () => rmSync(packages, { recursive: true, force: true }))
const env = {
  ...process.env,
  PYTHONPATH: [resolve('agent/python/src'), packages].join(delimiter),
  // Later processes reuse the compiled frameworks, and the checkout stays clean.
  PYTHONPYCACHEPREFIX: join(packages, 'compiled'),
  PYTHONDONTWRITEBYTECODE: '',
}
const run = promisify(execFile)
let installed: Promise<unknown> | undefined

async function python(cwd: string, ...args: string[]): Promise<void> {
  const flags = [
    '--quiet',
    '--no-compile',
    '--no-warn-conflicts',
    '--disable-pip-version-check',
    '--target',
    packages,
  ]
  await (installed ??= run('python3', ['-m', 'pip', 'install', ...flags, ...PACKAGES]))
  await run('python3', args, { cwd, env })
}

testWithPython('Django, FastAPI, Flask and Starlette give a route one name for every outcome', async t => {
  await t.notThrowsAsync(python('agent/python/tests/frameworks', '-m', 'unittest', 'test_routes'))
})

for (const flags of [[], ['--preload']])
  testWithPython(
    `the guide's Django recipe works in each worker: ${['gunicorn', ...flags].join(' ')}`,
    async t => {
      const cwd = tempDir(t)
      await python(cwd, '-m', 'django', 'startproject', 'shop', '.')
      const [config = '', wsgi = '', urls = '', command = ''] = recipe()
      writeFileSync(join(cwd, 'shop/config.py'), config)
      appendFileSync(join(cwd, 'shop/wsgi.py'), wsgi)
      writeFileSync(join(cwd, 'shop/urls.py'), urls)

      const { path, groups } = await serveGroups(t)
      groups.join(GROUP).activate(GROUP, { 'rate-limit': 10 })
      const service: GroupService = groups
      const register = service.register.bind(service)
      const polls: (() => void)[] = []
      service.register = (registration, held, notify) => {
        polls.push(() => notify({ event: 'count', group: GROUP, routes: true }))
        return register(registration, held, notify)
      }
      const counted = new Map<unknown, readonly RouteCount[]>()
      service.counted = (instance, { counts }) => {
        const routes = counts.find(one => one.revision === 2)?.routes
        if (routes !== undefined) counted.set(instance, routes)
      }

      const address = `127.0.0.1:${await freePort()}`
      const args = ['-m', ...command.trim().split(' '), ...flags, '--no-control-socket', '-b', address]
      const server = new ChildProgram(t, 'python3', args, { cwd, env: { ...env, KONOR_SOCKET: path } })
      const get = (customer: number): Promise<string> =>
        fetch(`http://${address}/customers/${customer}/limits`).then(response => response.text(), String)
      // Several requests at once reach both workers.
      const allServe = async (limit: number): Promise<boolean> =>
        (await Promise.all([1, 2, 3, 4].map(get))).every(body => body === `{"rate_limit": ${limit}}`)
      await server.waitUntil('the first value is served', () => allServe(10))
      groups.activate(GROUP, { 'rate-limit': 20 })
      await server.waitUntil('both workers count requests with the new value', async () => {
        for (const poll of polls) poll()
        return (await allServe(20)) && counted.size === 2
      })
      for (const routes of counted.values())
        t.deepEqual(
          routes.map(({ route, path, failed }) => ({ route, path, failed })),
          [{ route: 'GET /customers/<int:customer>/limits', path: undefined, failed: 0 }],
        )
      server.signal('SIGTERM')
      await server.exited
      await groups.until(() => groups.count('bye') === groups.count('registered'))
    },
  )

function recipe(): readonly string[] {
  const sections = readFileSync('docs/guides/develop/python.md', 'utf8').split('\n## ')
  const section = sections.find(one => one.startsWith('Django with Gunicorn')) ?? ''
  return [...section.matchAll(/```\w+\n(.*?)```/gs)].map(([, code = '']) => code)
}
