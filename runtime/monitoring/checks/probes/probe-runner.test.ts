import { once } from 'node:events'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { pollUntil } from '../../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../../simulations/kit/temp-dir.test.kit.ts'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import type { Probe } from '../check.ts'
import { webAddressOf } from '../web-address.ts'
import {
  createProbeRunner,
  PROGRAM_TIMEOUT_MS,
  PROGRAMS_RUNNING_MAX,
  URL_TIMEOUT_MS,
} from './probe-runner.ts'

const SUBJECT = { group: 'web', revision: 5, nodes: ['n1', 'n2'] }

function allowing(url: string, path: string) {
  const clock = new VirtualClock()
  const address = webAddressOf(url)
  const urls = new Map(address === undefined ? [] : [['smoke', address]])
  const ask = createProbeRunner({ urls, programs: new Map([['smoke', path]]) }, clock)
  return { clock, ask: (probe: Probe) => ask(probe, SUBJECT, new AbortController().signal) }
}

async function served(t: ExecutionContext, listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  const { port } = server.address() as AddressInfo
  return { server, ...allowing(`http://me:secret@127.0.0.1:${port}/health`, '') }
}

function scripted(t: ExecutionContext, script: string) {
  const dir = tempDir(t)
  writeFileSync(join(dir, 'smoke'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  return { dir, ...allowing('', join(dir, 'smoke')) }
}

test('a URL passes on 2xx, fails on 500 and 503, and is unknown otherwise', async t => {
  const verdicts = {
    200: 'passed',
    500: 'failed',
    503: 'failed',
    302: 'unknown',
    401: 'unknown',
    502: 'unknown',
  }
  const asked: unknown[] = []
  let status = 0
  const { ask } = await served(t, ({ url, headers }, response) => {
    asked.push([url, headers['konor-group'], headers['konor-revision'], headers.authorization])
    response.writeHead(status, { location: '/elsewhere' }).end('0.25\n')
  })
  for (const [given, verdict] of Object.entries(verdicts)) {
    status = Number(given)
    t.like(await ask({ url: 'smoke' }), {
      verdict,
      how: `returned ${given}`,
      value: status === 200 ? 0.25 : undefined,
    })
    t.deepEqual(asked.splice(0), [['/health', 'web', '5', 'Basic bWU6c2VjcmV0']])
  }
})

test('a URL that times out or is unreachable is unknown', async t => {
  const { server, clock, ask } = await served(t, () => clock.advanceBy(URL_TIMEOUT_MS))
  t.deepEqual(await ask({ url: 'smoke' }), { verdict: 'unknown', how: 'did not respond within 10 s' })
  server.removeAllListeners('request').on('request', ({ socket }) => socket.destroy())
  t.deepEqual(await ask({ url: 'smoke' }), { verdict: 'unknown', how: 'is unreachable' })
})

test('only names that the operator configured are called or run', async t => {
  const { dir, ask } = scripted(t, 'touch ran')
  for (const probe of [{ program: join(dir, 'smoke') }, { program: 'constructor' }, { url: 'smoke' }])
    t.regex((await ask(probe)).how, /^is not configured on this central: start central with --check-/)
  t.false(existsSync(join(dir, 'ran')))
})

test("a program gets its subject but not central's environment, and its exit code is the verdict", async t => {
  const answerOf = (script: string) => scripted(t, script).ask({ program: 'smoke' })
  t.like(await answerOf('echo $KONOR_CHECK_GROUP $KONOR_CHECK_REVISION $(cat) $HOME; echo more; exit 1'), {
    verdict: 'failed',
    how: 'exited with code 1: web 5 n1 n2',
  })
  t.like(await answerOf('sleep 600 & echo 12'), { verdict: 'passed', value: 12 })
  t.like(await answerOf('true'), { verdict: 'passed', value: undefined })
  for (const script of ['exit 2', 'kill -9 $$', 'yes']) t.like(await answerOf(script), { verdict: 'unknown' })
  t.like(await allowing('', join(tempDir(t), 'gone')).ask({ program: 'smoke' }), {
    verdict: 'unknown',
    how: 'could not be started (ENOENT)',
  })
})

test('hanging programs are killed at the timeout, and concurrency is limited', async t => {
  const { dir, clock, ask } = scripted(t, 'touch pid-$$; exec sleep 600')
  const answers = Array.from({ length: PROGRAMS_RUNNING_MAX + 2 }, () => ask({ program: 'smoke' }))
  const pids = () =>
    readdirSync(dir)
      .filter(name => name.startsWith('pid-'))
      .map(name => Number(name.slice(4)))
  await pollUntil('they run', () => pids().length === PROGRAMS_RUNNING_MAX)
  clock.advanceBy(PROGRAM_TIMEOUT_MS)
  for (const answer of await Promise.all(answers))
    t.deepEqual(answer, { verdict: 'unknown', how: 'did not respond within 30 s' })
  await pollUntil('they have ended', () => !pids().some(isRunning))
  t.is(pids().length, PROGRAMS_RUNNING_MAX)
})

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
