import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { gzipSync } from 'node:zlib'
import { createServer as createTlsServer } from 'node:https'
import test, { type ExecutionContext } from 'ava'
import type { Control } from '../../core/contract/control.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { selfSigned } from '../../../simulations/kit/self-signed.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWith } from '../../../simulations/kit/test-with.test.kit.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { FORWARDED_HEADER, signForwardedFor, unsentReasonOf } from './forward-to-leader.ts'
import {
  fakeCentrals,
  manifests,
  serveApi,
  startTestCentral,
} from '../../../simulations/kit/central.test.kit.ts'

/** Runs 100 times faster than its timers. It stands still while other tests block the event loop. */
function fastClock(): Clock {
  let nowMs = 0
  return {
    ...nodeClock,
    monotonicMs: () => nowMs,
    startTimer: (delayMs, fire) =>
      nodeClock.startTimer(delayMs, () => {
        nowMs += delayMs * 100
        fire()
      }),
  }
}

/** Starts a fake leader. By default it accepts each request and drops the connection. */
async function startFakeLeader(
  t: ExecutionContext,
  answer: RequestListener = ({ socket }) => socket.destroy(),
): Promise<string> {
  const server = createServer(answer)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const testWithOpenssl = testWith('openssl')

test('a write that the leader received but did not answer is undecided, and an unsent one is not', async t => {
  const central = await startTestCentral(t)
  const codeAt = async (leaderUrl: string, method = 'POST', path = '/api/v1/freeze'): Promise<string> => {
    const { call } = await serveApi(t, central, { clock: fastClock(), centrals: fakeCentrals(leaderUrl) })
    return ((await (await call(path, { method })).json()) as { readonly code: string }).code
  }
  const url = await startFakeLeader(t)
  t.is(await codeAt(url), 'KONOR_ENGINE_UNDECIDED')
  t.is(await codeAt(url, 'GET', '/api/v1/groups?fresh=true'), 'KONOR_ENGINE_NO_LEADER')
  const gone = createServer().listen(0, '127.0.0.1')
  await once(gone, 'listening')
  const { port } = gone.address() as AddressInfo
  gone.close()
  await once(gone, 'close')
  t.is(await codeAt(`http://127.0.0.1:${port}`), 'KONOR_ENGINE_NO_LEADER')
})

test("the audit log gets a forwarded client's address only if a central signed it", async t => {
  const central = await startTestCentral(t)
  const leader = await serveApi(t, central, { centrals: fakeCentrals() })
  await leader.call('/api/v1/freeze', {
    method: 'POST',
    headers: { [FORWARDED_HEADER]: '192.0.2.7 made-up' },
  })
  const key = { 'idempotency-key': 'one' }
  const said = signForwardedFor(fakeCentrals(), '192.0.2.7', { method: 'POST', headers: key })
  await leader.call('/api/v1/freeze', { method: 'POST', headers: { ...key, [FORWARDED_HEADER]: said } })
  const follower = await serveApi(t, central, { centrals: fakeCentrals(leader.url) })
  await follower.call('/api/v1/freeze', { method: 'POST' })
  const { items } = (await central.root('GET', 'audit?action=cluster.freeze')).body
  t.deepEqual(
    items.map(({ ip }: { readonly ip: string }) => ip),
    ['127.0.0.1', '192.0.2.7', '127.0.0.1'],
  )
})

test('a follower enforces the same body limits as the leader', async t => {
  const central = await startTestCentral(t)
  const leader = await serveApi(t, central, { centrals: fakeCentrals() })
  const follower = await serveApi(t, central, { centrals: fakeCentrals(leader.url) })
  const body = `# ${'x'.repeat(2 * 1024 * 1024)}\n${manifests('ConfigSet /a { entries: { key: 1 } }')}`
  for (const { call } of [leader, follower]) {
    const json = { method: 'PUT', body, headers: { 'content-type': 'application/json' } }
    t.is((await call('/api/v1/config/a/key', json)).status, 413)
    const yaml = { method: 'POST', body, headers: { 'content-type': 'application/yaml' } }
    t.is((await call('/api/v1/apply', yaml)).status, 202)
  }
})

test('a response that a proxy in front of the leader compressed is readable', async t => {
  const url = await startFakeLeader(t, (request, response) => {
    request.resume()
    const headers = { 'content-type': 'application/json', 'content-encoding': 'gzip' }
    response.writeHead(200, headers).end(gzipSync('{"said":"yes"}'))
  })
  const { call } = await serveApi(t, await startTestCentral(t), { centrals: fakeCentrals(url) })
  t.deepEqual(await (await call('/api/v1/freeze', { method: 'POST' })).json(), { said: 'yes' })
})

testWithOpenssl(
  'nothing is sent to a leader with an untrusted certificate, and the reason is reported',
  async (t, openssl) => {
    let asked = 0
    const { cert, key } = selfSigned(openssl, tempDir(t))
    const answer: RequestListener = (_, response) => {
      asked++
      response.end()
    }
    const leader = createTlsServer({ cert, key }, answer).listen(0, '127.0.0.1')
    await once(leader, 'listening')
    t.teardown(() => leader.close())
    const url = `https://127.0.0.1:${(leader.address() as AddressInfo).port}`
    const warnings: string[] = []
    const logger = { ...silentLogger, warn: (_: object, message: string) => void warnings.push(message) }
    const central = await startTestCentral(t)
    const { call } = await serveApi(t, central, { clock: fastClock(), centrals: fakeCentrals(url), logger })
    for (let request = 0; request < 2; request++) {
      const problem = (await (await call('/api/v1/freeze', { method: 'POST' })).json()) as Record<
        string,
        string
      >
      t.is(problem['code'], 'KONOR_ENGINE_NO_LEADER')
      t.regex(
        problem['detail'] ?? '',
        /cannot reach the leader .*: self.signed certificate.* \(DEPTH_ZERO_SELF_SIGNED_CERT\)/,
      )
    }
    t.is(asked, 0)
    t.is(warnings.length, 1)
  },
)

test('only failures before the request is sent count as unsent', async t => {
  const plain = createServer().listen(0, '127.0.0.1')
  await once(plain, 'listening')
  t.teardown(() => plain.close())
  const noTls = `https://127.0.0.1:${(plain.address() as AddressInfo).port}`
  const code = (cause: object) =>
    unsentReasonOf(Object.assign(new TypeError('fetch failed'), { cause }), 'x')?.code
  t.is(unsentReasonOf(await t.throwsAsync(fetch(noTls)), noTls)?.code, 'ERR_SSL_WRONG_VERSION_NUMBER')
  t.is(code({ code: 'ENOTFOUND', syscall: 'getaddrinfo' }), 'ENOTFOUND')
  t.is(code({ code: 'UND_ERR_CONNECT_TIMEOUT' }), 'UND_ERR_CONNECT_TIMEOUT')
  const refused = { code: 'ECONNREFUSED', syscall: 'connect' }
  t.is(code({ code: 'ECONNREFUSED', errors: [refused, refused] }), 'ECONNREFUSED')
  t.is(code({ code: 'ECONNRESET', syscall: 'read' }), undefined)
  t.is(code({ code: 'ETIMEDOUT', syscall: 'read' }), undefined)
  t.is(code({ code: 'UND_ERR_SOCKET' }), undefined)
  t.is(unsentReasonOf(new DOMException('aborted', 'AbortError'), 'x'), undefined)
})

test('a follower runs no local handler for a forwarded write whose client disconnects', async t => {
  const central = await startTestCentral(t)
  const freeze: Control['freeze'] = async () => void t.fail('the follower handled the write')
  const leaving = new AbortController()
  const held: (() => void)[] = []
  const url = await startFakeLeader(t, (_, response) => {
    if (held.length > 0) return void response.end()
    held.push(() => response.end())
    leaving.abort()
  })
  const { call } = await serveApi(t, central, {
    control: { ...central.control, freeze },
    centrals: fakeCentrals(url),
  })
  await t.throwsAsync(call('/api/v1/freeze', { method: 'POST', signal: leaving.signal }), { any: true })
  await call('/health/ready')
  held[0]?.()
  t.is((await call('/api/v1/freeze', { method: 'POST' })).status, 200)
})
