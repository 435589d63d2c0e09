import test, { type ExecutionContext } from 'ava'
import type { Clock } from '../../../lib/ports/clock.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'
import { PageFile } from '../page-files.ts'
import { EndedSessions } from '../sessions/ended-sessions.ts'
import { Sessions, TICKET_MS } from '../sessions/sessions.ts'
import { fakeCentrals, serveApi, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

interface SessionView {
  readonly name: string
  readonly role: string
  readonly csrf: string
  readonly from?: string
}

function post(url: string, path: string, headers: Record<string, string>, body: unknown = {}) {
  const type = { 'content-type': 'application/json' }
  const init = { method: 'POST', headers: { ...type, ...headers }, body: JSON.stringify(body) }
  return fetch(`${url}/api/v1/session${path}`, init)
}

/** Starts two REST servers of one cluster that share their ended sessions. */
async function startTwo(t: ExecutionContext) {
  let aheadMs = 0
  let isLed = true
  const clock: Clock = {
    monotonicMs: () => nodeClock.monotonicMs(),
    wallMs: () => nodeClock.wallMs() + aheadMs,
    startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs, fire),
  }
  const central = await startTestCentral(t)
  const reader = await central.root('POST', 'keys', { name: 'reader', readOnly: true })
  const [secret, ended] = [nodeRandom.bytes(32), new EndedSessions(clock)]
  const centrals = { ...fakeCentrals(), isLeader: () => isLed }
  const start = () => {
    const sessions = new Sessions({ secret, clock, random: nodeRandom, ended })
    return serveApi(t, central, { clock, sessions, centrals })
  }
  const [first, second] = [await start(), await start()]
  return {
    first,
    second,
    rootKey: central.rootKey,
    readKey: String(reader.body.key),
    revokeReader: () => central.root('DELETE', 'keys/reader'),
    /** Signs in at the first central and returns the headers that the browser then sends. */
    async signIn(apiKey: string) {
      const answer = await post(first.url, '', {}, { apiKey })
      const { csrf } = (await answer.json()) as SessionView
      return { cookie: answer.headers.get('set-cookie')?.split(';', 1)[0] ?? '', 'x-konor-csrf': csrf }
    },
    async ticketOf(headers: Record<string, string>): Promise<string> {
      const answer = await post(first.url, '/tickets', headers)
      t.is(answer.status, 201)
      return ((await answer.json()) as { ticket: string }).ticket
    },
    goOn: (ticket: string) => post(second.url, '/continue', {}, { ticket }),
    forward: (ms: number) => void (aheadMs += ms),
    loseLeader: () => void (isLed = false),
  }
}

test('a ticket continues a session at another central once, even without a leader', async t => {
  const { first, second, signIn, ticketOf, goOn, loseLeader, readKey } = await startTwo(t)
  const reader = await signIn(readKey)
  loseLeader()
  const ticket = await ticketOf(reader)
  const came = await goOn(ticket)
  const from = new URL(first.url).host
  t.deepEqual(await came.json(), { name: 'reader', role: 'viewer', csrf: reader['x-konor-csrf'], from })
  const cookie = came.headers.get('set-cookie')?.split(';', 1)[0] ?? ''
  t.is((await fetch(`${second.url}/api/v1/groups`, { headers: { cookie } })).status, 200)
  const again = await goOn(ticket)
  t.is(again.status, 401)
  t.is(again.headers.get('set-cookie'), null)
})

test('a ticket expires after a few minutes, or with its session or credential', async t => {
  const { first, signIn, ticketOf, goOn, forward, readKey, revokeReader, rootKey } = await startTwo(t)
  const one = await signIn(rootKey)
  const [fresh, old] = [await ticketOf(one), await ticketOf(one)]
  t.is((await goOn(fresh)).status, 200)
  forward(TICKET_MS)
  t.is((await goOn(old)).status, 401, 'it is too old')

  const left = await ticketOf(one)
  t.is((await fetch(`${first.url}/api/v1/session`, { method: 'DELETE', headers: one })).status, 204)
  t.is((await goOn(left)).status, 401, 'a user who signed out is rejected')

  const revoked = await ticketOf(await signIn(readKey))
  await revokeReader()
  t.is((await goOn(revoked)).status, 401, 'its key is revoked')
})

test('only a signed-in browser gets a ticket, and forged tickets and cookies are rejected', async t => {
  const { first, signIn, goOn, rootKey } = await startTwo(t)
  t.is((await post(first.url, '/tickets', { 'x-api-key': rootKey })).status, 401)
  const { cookie } = await signIn(rootKey)
  t.is((await post(first.url, '/tickets', { cookie })).status, 403, 'another site cannot ask for one')
  for (const made of ['', 'x', 'A'.repeat(200), cookie.slice(cookie.indexOf('=') + 1)])
    t.is((await goOn(made)).status, 401)
})

test('the CSP allows connections to the other centrals, and the ETag changes with them', async t => {
  let urls = [
    'http://konor-2:7600',
    "http://x;script-src'unsafe-inline'",
    'http://a b',
    'https://[fd00::2]:7600',
  ]
  const centrals = { ...fakeCentrals(), urls: () => urls }
  const pages = new Map([['index.html', new PageFile('index.html', Buffer.from('<!doctype html>'))]])
  const { url } = await serveApi(t, await startTestCentral(t), { centrals, pages })
  const page = await fetch(url)
  const policy = page.headers.get('content-security-policy') ?? ''
  t.regex(policy, /; connect-src 'self' http:\/\/konor-2:7600 https:\/\/\*:7600; worker-src/)
  const headers = { 'if-none-match': page.headers.get('etag') ?? '' }
  t.is((await fetch(url, { headers })).status, 304)
  urls = [...urls, 'https://konor-3']
  t.is((await fetch(url, { headers })).status, 200)
})
