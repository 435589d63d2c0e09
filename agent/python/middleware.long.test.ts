import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import type { ExecutionContext } from 'ava'
import { requestCountOf } from '../../actors/domain/request-counts.ts'
import { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { freePort } from '../../simulations/kit/free-port.test.kit.ts'
import { testNeeding } from '../../simulations/kit/go-tool.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import type { GroupService } from '../groups/group-service.ts'
import { serveGroups } from '../socket/serve-groups.test.kit.ts'

const testWithPython = testNeeding('python3')

const WSGI = `
import time, konorkestra.sync, konorkestra.wsgi
konor = konorkestra.sync.connect("g", "shop", require=True, connect_timeout=60)
while not konor._requests.is_counting:
    time.sleep(0.01)
konor.count_request(True)
def stream(path, start):
    start("200 OK", [])
    yield b"a"
    if path == "/broken-stream":
        raise RuntimeError
    while path == "/endless":
        yield b"a" * 4096
def shop(environ, start):
    path = environ["PATH_INFO"]
    if path == "/raise":
        raise RuntimeError
    if path in ("/stream", "/broken-stream", "/endless"):
        return stream(path, start)
    start(f"{path[1:]} Error" if path[1:].isdigit() else "200 OK", [])
    return [b"a"]
app = konorkestra.wsgi.Middleware(shop, konor, ignore_paths=["/internal/"])
`

const ASGI = `
import asyncio, konorkestra, konorkestra.asgi
konorkestra.asgi._WATCH_AFTER_S = 0
async def shop(scope, receive, send):
    global konor
    if scope["type"] == "lifespan":
        await receive()
        konor = await konorkestra.connect("g", "shop", require=True, connect_timeout=60)
        return await send({"type": "lifespan.startup.complete"})
    path, body = scope["path"], b"a"
    if path == "/raise":
        raise RuntimeError
    if path == "/hang":
        print("hanging", flush=True)
        await asyncio.Event().wait()
    more = path == "/echo"
    while more:
        await asyncio.sleep(0.005)
        message = await receive()
        body, more = body + message["body"], message["more_body"]
    await send({"type": "http.response.start", "status": int(path[1:]) if path[1:].isdigit() else 200})
    await send({"type": "http.response.body", "body": body, "more_body": True})
    if path == "/broken-stream":
        raise RuntimeError
    if path == "/endless":
        await asyncio.Event().wait()
    await send({"type": "http.response.body"})
app = konorkestra.asgi.Middleware(shop, lambda: konor, ignore_paths=["/internal/"])
`

testWithPython('a preloaded gunicorn worker counts each request once', async t => {
  const port = await freePort()
  const flags = ['--preload', '--no-control-socket', '-b', `127.0.0.1:${port}`]
  const shop = await startShop(t, WSGI, port, 'gunicorn', flags)
  await shop.expect('the master', 0)
  await commonCases(shop)
  await shop.get('/500')
  shop.server.signal('SIGTERM')
  await shop.server.exited
  await shop.expect('the last request before an exit', 1)
})

testWithPython('uvicorn counts each request once, for the revision at its start', async t => {
  const port = await freePort()
  const shop = await startShop(t, ASGI, port, 'uvicorn', ['--lifespan', 'on', '--port', String(port)])
  await commonCases(shop)
  const body = Array.from({ length: 300_000 }, (_, index) => index).join()
  t.true((await shop.get('/echo', { method: 'POST', body })) === `a${body}`, 'reading ahead keeps the body')
  await shop.expect('/echo', 0)

  const client = new AbortController()
  const hung = shop.get('/hang', { signal: client.signal })
  await shop.server.waitForOutput(/hanging/)
  const acknowledged = shop.groups.count('acknowledged')
  shop.groups.activate('g', { seats: 11 })
  await shop.groups.until(() => shop.groups.count('acknowledged') > acknowledged)
  client.abort()
  await hung
  await shop.expect('/hang', 1)
})

async function commonCases({ get, expect, url }: Awaited<ReturnType<typeof startShop>>): Promise<void> {
  for (const path of ['/healthz?full', '/ping', '/internal', '/internal/a']) await get(path)
  await get('/', { headers: { 'user-agent': 'kube-probe/1.34' } })
  await get('/', { headers: { 'content-type': 'application/grpc-web+proto' } })
  await get('/401')
  await expect('/401', 0, 1)
  const cases = { '/500': 1, '/raise': 1, '/broken-stream': 1, '/stream': 0, '/internals': 0, '/ping/a': 0 }
  for (const [path, failed] of Object.entries(cases)) {
    await get(path)
    await expect(path, failed)
  }
  await (await fetch(`${url}/endless`)).body?.cancel()
  await expect('/endless', 0)
}

async function startShop(t: ExecutionContext, source: string, port: number, name: string, flags: string[]) {
  const cwd = tempDir(t)
  await promisify(execFile)('python3', [
    '-m',
    'pip',
    'install',
    '--quiet',
    '--no-compile',
    '--target',
    cwd,
    name,
  ])
  writeFileSync(join(cwd, 'shop.py'), source)
  const { path, groups } = await serveGroups(t)
  groups.activate('g', { seats: 10 })
  const service: GroupService = groups
  const register = service.register.bind(service)
  const polls: (() => void)[] = []
  const counted: unknown[] = []
  service.register = (registration, held, notify) => {
    const poll = (): void => notify({ event: 'count', group: 'g' })
    polls.push(poll)
    setImmediate(poll)
    return register(registration, held, notify)
  }
  service.counted = (_, { counts }) => void counted.push(...counts)
  const env = { KONOR_SOCKET: path, PYTHONPATH: [resolve('agent/python/src'), cwd].join(delimiter) }
  const server = new ChildProgram(t, 'python3', ['-B', '-m', name, ...flags, 'shop:app'], { cwd, env })
  const url = `http://127.0.0.1:${port}`
  const get = (page: string, init: RequestInit = {}): Promise<string> =>
    fetch(url + page, init)
      .then(response => response.text())
      .catch(String)
  const expect = async (what: string, failed: number, refused = 0): Promise<void> => {
    await pollUntil(`${what} is counted`, () => {
      if (counted.length === 0) for (const poll of polls) poll()
      return counted.length > 0
    })
    t.deepEqual(counted.splice(0), [{ revision: 1, ...requestCountOf(1, failed, refused) }], what)
  }
  await server.waitUntil('the server responds', async () => (await get('/health')) === 'a')
  return { server, groups, url, get, expect }
}
