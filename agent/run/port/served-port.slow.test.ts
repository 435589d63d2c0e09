import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { freePort } from '../../../simulations/kit/free-port.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { testOnLinux } from '../../../simulations/kit/test-with.test.kit.ts'
import { countsPoller } from '../../socket/serve-groups.test.kit.ts'
import { lenientClock, outcomes, setupRun, until } from '../command-run.test.kit.ts'
import type { RunCommandOptions } from '../run-command-options.ts'
import { parsePortSpec } from './port-spec.ts'

/** It has no graceful stop. MODE makes it crash, hang, exit, or listen before it can serve. */
const SERVER = `const { MODE, TITLE, PORT, OUT, OWN_PORT = PORT, HOST = '127.0.0.1' } = process.env
const log = line => fs.appendFileSync(OUT, line + '\\n')
log('start ' + TITLE)
if (MODE === 'crash') throw new Error('no such storage')
if (MODE === 'exit') process.exit(0)
setInterval(() => {}, 1000)
let probes = 0
const server = http.createServer(({ url, method }, response) => {
  if (MODE === 'late-crash' || url === '/die') process.exit(3)
  if (url === '/ready') probes++
  if (url === '/slow') return log('slow'), setTimeout(() => response.end(TITLE), 500)
  const fails = url === '/fail' || MODE === 'unhealthy' || (url === '/ready' && fs.existsSync(OUT + '.down')) || (MODE === 'cold' && probes < 3)
  setTimeout(() => response.writeHead(fails ? 500 : 200).end(TITLE), 20)
})
if (MODE === 'hang') process.on('SIGTERM', () => {}), log('hanging')
else setTimeout(() => server.listen(OWN_PORT, HOST), MODE === 'slow' ? 1500 : 0)`

async function startShop(
  t: ExecutionContext,
  options: (port: number) => Partial<RunCommandOptions> = () => ({}),
) {
  const [run, port, printed] = [await setupRun(t), await freePort(), [] as string[]]
  const agent = new Agent({ keepAlive: true })
  t.teardown(() => agent.destroy())
  const { ask } = countsPoller(run.groups)
  let skewMs = 0
  const start = (entries: Record<string, string> = {}) => {
    run.groups.activate('g', { title: 'one', ...entries })
    return run.start('', {
      command: [process.execPath, '-e', SERVER],
      port: `127.0.0.1:${port}`,
      clock: { ...lenientClock, monotonicMs: () => lenientClock.monotonicMs() + skewMs },
      // A busy machine also prints that it waits for the agent.
      print: line => void (line.startsWith('--port') && printed.push(line)),
      ...options(port),
    })
  }
  const post = (path = '/') =>
    new Promise<string>(resolve => {
      const sent = request({ host: '127.0.0.1', port, agent, method: 'POST', path }, response => {
        resolve(response.toArray().then(parts => `${response.statusCode} ${parts.join('')}`, String))
      })
      sent.on('error', ({ message }) => resolve(message)).end('item=1')
    })
  const acknowledged = (count: number) => run.groups.until(() => outcomes(run).length === count)
  /** Returns the distinct answers of requests that run from before a change until after its acknowledgement. */
  const change = async (entries: Record<string, string>, kind?: 'immediate') => {
    const [answers, count] = [new Set([await post()]), outcomes(run).length]
    run.groups.activate('g', entries, kind && { kind })
    const load = async () => {
      while (outcomes(run).length === count) answers.add(await post())
    }
    await Promise.all([load(), load(), load()])
    return [...answers.add(await post())]
  }
  const skip = (durationMs: number) => void (skewMs += durationMs)
  return { run, port, printed, start, post, acknowledged, change, ask, skip }
}

test('the argument has a port, and may have a host and the port of the program', t => {
  t.deepEqual(parsePortSpec('80'), { host: undefined, port: 80, programPort: undefined })
  t.deepEqual(parsePortSpec('80:3000'), { host: undefined, port: 80, programPort: 3000 })
  t.deepEqual(parsePortSpec('[::1]:80'), { host: '::1', port: 80, programPort: undefined })
  t.deepEqual(parsePortSpec('localhost:80:81'), { host: '127.0.0.1', port: 80, programPort: 81 })
  for (const text of ['', 'http', '0', '65536', '80:0', '80:80', '1.2.3:80', 'shop:80', '80:81:82', '80/tcp'])
    t.throws(() => parsePortSpec(text), { code: 'KONOR_RUN_USAGE' }, text)
})

test('a restart loses no request, and PORT wins over an entry', async t => {
  const { run, start, acknowledged, change, printed } = await startShop(t)
  void start({ PORT: '1' })
  await acknowledged(1)
  t.deepEqual(await change({ title: 'two', port: '1' }), ['200 one', '200 two'])
  t.deepEqual([outcomes(run), printed], [['1 ok', '2 ok'], []])
})

for (const [mode, reason] of [
  ['crash', /^2 rejected exited 1: [^]*no such storage/],
  ['late-crash', /^2 rejected exited 3/],
  ['exit', /^2 rejected .* exited 0 before it passed --port/],
] as const)
  test(`the last good values serve the waiting requests after a start that ends by ${mode}`, async t => {
    const { run, start, acknowledged, change } = await startShop(t)
    void start()
    await acknowledged(1)
    t.deepEqual(await change({ title: 'two', mode }), ['200 one'])
    t.regex(outcomes(run)[1] ?? '', reason)
    t.deepEqual(await change({ title: 'one' }, 'immediate'), ['200 one'])
    t.deepEqual(run.lines(), ['start one', 'start two', 'start one'])
    t.deepEqual([outcomes(run)[2], run.groups.count('disconnected')], ['3 ok', 0])
  })

test('a start that never listens is replaced before the waiting requests expire', async t => {
  const { run, start, acknowledged, post, skip } = await startShop(t, () => ({ graceMs: 600_000 }))
  void start()
  await acknowledged(1)
  run.groups.activate('g', { title: 'two', mode: 'hang' })
  await until(() => run.lines().includes('hanging'))
  skip(28_000)
  t.is(await post(), '200 one')
  await acknowledged(2)
  t.regex(
    outcomes(run)[1] ?? '',
    /^2 rejected not ready after \d+ s: .* does not listen on 127\.0\.0\.1:\d+\. .*--settle$/,
  )
})

for (const kind of ['a URL of the public port', 'a command'])
  test(`requests wait for --health with ${kind}`, async t => {
    const fetching = `"${process.execPath}" -e 'http.get("http://127.0.0.1:" + process.env.PORT + "/ready", r => process.exit(r.statusCode - 200))'`
    const { start, acknowledged, change } = await startShop(t, port => ({
      health: kind === 'a command' ? fetching : `http://localhost:${port}/ready`,
    }))
    void start()
    await acknowledged(1)
    t.deepEqual(await change({ title: 'two', mode: 'cold' }), ['200 one', '200 two'])
  })

test('a program that already fails --health gets its requests without that probe', async t => {
  const { run, start, acknowledged, change, skip } = await startShop(t, port => ({
    health: `http://localhost:${port}/ready`,
  }))
  void start({ mode: 'unhealthy' })
  await pollUntil('the port opens', () => (skip(1_000), outcomes(run).length > 0))
  await acknowledged(1)
  t.deepEqual(await change({ title: 'two', mode: 'unhealthy' }, 'immediate'), ['500 one', '500 two'])
})

test('after a crash, a failing --health only delays the requests', async t => {
  const { run, start, acknowledged, post, skip } = await startShop(t, port => ({
    health: `http://localhost:${port}/ready`,
  }))
  void start()
  await acknowledged(1)
  writeFileSync(join(run.folder, 'out.down'), '')
  await post('/die')
  await until(() => run.lines().length === 2)
  let answer: string | undefined
  await pollUntil('it is served', async () => {
    void post().then(text => (answer ??= text.startsWith('200') ? text : undefined))
    return (skip(1_000), answer)
  })
  t.is(answer, '200 one')
})

test('a slow mitigation stays although a bad revision is queued behind it', async t => {
  const { run, start, acknowledged, post } = await startShop(t)
  void start()
  await acknowledged(1)
  run.groups.activate('g', { title: 'fix', mode: 'slow' }, { kind: 'immediate' })
  await until(() => run.lines().length === 2)
  const bad = run.groups.activate('g', { title: 'typo', mode: 'crash' })
  await run.groups.until(() => outcomes(run).some(one => one.startsWith(`${bad} rejected`)))
  t.is(await post(), '200 fix')
})

test('requests are counted by route, status and duration, without probes', async t => {
  const { start, acknowledged, post, ask } = await startShop(t)
  void start()
  await acknowledged(1)
  await ask({ routes: true, durations: true })
  for (const path of ['/carts/17', '/carts/18', '/fail', '/healthz']) await post(path)
  const [count] = await ask({ routes: true, durations: true })
  t.like(count, {
    revision: 1,
    total: 3,
    failed: 1,
    routes: [
      { path: 'POST /carts/*', total: 2 },
      { path: 'POST /fail', failed: 1 },
    ],
  })
  t.is(
    Object(count).durations.reduce((sum: number, one: number) => sum + one),
    2,
  )
})

test('a stop request lets a running request finish before the program is signaled', async t => {
  const { run, port, start, acknowledged, post } = await startShop(t)
  const done = start()
  await acknowledged(1)
  const slow = post('/slow')
  await until(() => run.lines().includes('slow'))
  run.signals.emit('SIGTERM')
  t.deepEqual([await slow, await done], ['200 one', 143])
  await t.throwsAsync(once(connect(port, '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' })
})

test('a port that is taken ends the run before the program starts', async t => {
  const taken = await freePort()
  const other = createServer().listen(taken, '127.0.0.1').unref()
  await once(other, 'listening')
  for (const portOf of [() => `${taken}`, (port: number) => `${port}:${taken}`]) {
    const { run, start } = await startShop(t, port => ({ port: `127.0.0.1:${portOf(port)}` }))
    await t.throwsAsync(start(), { code: 'KONOR_RUN_PORT_UNAVAILABLE', message: new RegExp(`${taken}`) })
    t.deepEqual(run.lines(), [])
  }
})

testOnLinux(
  'a program that listens elsewhere gets the corrected flag, and the port stays closed',
  async t => {
    const [own, { port, start, post, printed, skip }] = [await freePort(), await startShop(t)]
    void start({ OWN_PORT: `${own}` })
    await pollUntil('it warns', () => (skip(1_000), printed.length > 0))
    t.regex(printed[0] ?? '', new RegExp(`but on ${own}\\. Use --port 127\\.0\\.0\\.1:${port}:${own}$`))
    t.regex(await post(), /ECONNREFUSED/)
  },
)

test('another protocol needs --health, and is then relayed', async t => {
  const command = [
    process.execPath,
    '-e',
    `net.createServer(s => s.on('error', () => {}).end('220 hello')).listen(process.env.PORT, '127.0.0.1')`,
  ]
  const refused = await startShop(t, () => ({ command }))
  await t.throwsAsync(refused.start(), { code: 'KONOR_RUN_NOT_READY', message: /needs --health$/ })
  const { port, start, acknowledged } = await startShop(t, () => ({ command, health: 'true' }))
  void start()
  await acknowledged(1)
  t.is((await connect(port, '127.0.0.1').toArray()).join(''), '220 hello')
})
