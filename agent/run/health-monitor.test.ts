import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import { nodeClock } from '../../runtime/lib/ports/node/node-clock.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { createHealthMonitor, PROBE_TIMEOUT_MS } from './health-monitor.ts'
import { OutputMask } from './output-mask.ts'
import { healthUrlOf } from './run-command-options.ts'

/** Starts probing with short pauses. Resolves with the growing list of reports after the first probe. */
async function monitor(t: ExecutionContext, health: string, timeoutMs = 30_000, outputMask?: OutputMask) {
  const reports: (string | undefined)[] = []
  const over = new AbortController()
  t.teardown(() => over.abort())
  await createHealthMonitor({
    health,
    outputMask,
    clock: {
      ...nodeClock,
      startTimer: (delayMs, fire) =>
        nodeClock.startTimer(delayMs === PROBE_TIMEOUT_MS ? timeoutMs : 20, fire),
    },
    signal: over.signal,
    report: reason => reports.push(reason),
    warn: () => undefined,
  })?.check(() => ({ ...process.env, LIMIT: '7' }))
  return reports
}

async function serve(t: ExecutionContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://localhost:${(server.address() as AddressInfo).port}/`
}

test('a URL is probed continuously, and a failure quotes the status and the body', async t => {
  let status = 200
  const reports = await monitor(
    t,
    await serve(t, (_, response) => response.writeHead(status).end('no database')),
  )
  t.is(reports.at(0), undefined)
  status = 503
  t.is(await pollUntil('it fails', () => reports.at(-1)), 'the --health probe returned HTTP 503: no database')
  status = 204
  await pollUntil('it passes again', () => reports.at(-1) === undefined)
})

test('a mask that withholds a response does not withhold a connection error', async t => {
  const mask = new OutputMask()
  mask.add(true)
  const reasonOf = async (listener: RequestListener) =>
    (await monitor(t, await serve(t, listener), undefined, mask)).at(0)
  t.is(await reasonOf(request => request.destroy()), 'the --health probe failed: socket hang up')
  t.regex((await reasonOf((_, response) => response.writeHead(503).end('failed: x'))) ?? '', /node's log\)$/)
})

test('a redirect fails the probe and is not followed', async t => {
  const location = await serve(t, () => t.fail('followed the redirect'))
  const [reason] = await monitor(
    t,
    await serve(t, (_, response) => response.writeHead(302, { location }).end()),
  )
  t.regex(reason ?? '', /HTTP 302/)
})

test('a command sees the variables, and its reason is bounded', async t => {
  const [reason = ''] = await monitor(t, 'yes | head -c 1000000; echo "limit $LIMIT"; sleep 600 & exit 3')
  t.regex(reason, /^the --health probe exited 3: .*limit 7$/s)
  t.true(reason.length < 1_000)
})

test('a command or a server that hangs fails at the timeout', async t => {
  for (const health of ['sleep 600', await serve(t, () => undefined)])
    t.deepEqual(await monitor(t, health, 50), ['the --health probe did not finish within 5 s'])
})

test('a URL may name only this machine', t => {
  for (const url of ['http://localhost:1/a', 'https://127.0.0.2', 'HTTP://[::1]:1'])
    t.truthy(healthUrlOf(url))
  t.is(healthUrlOf('curl http://localhost'), undefined)
  for (const url of [
    'http://shop.test',
    'http://127.0.0.1.test',
    'http://localhost@shop.test',
    'ftp://localhost',
  ])
    t.throws(() => healthUrlOf(url), { code: 'KONOR_RUN_USAGE' })
})
