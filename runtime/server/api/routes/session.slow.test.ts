import test, { type ExecutionContext } from 'ava'
import type { Clock } from '../../../lib/ports/clock.ts'
import { nodeClock } from '../../../lib/ports/node/node-clock.ts'
import { nodeRandom } from '../../../lib/ports/node/node-random.ts'
import { EndedSessions } from '../sessions/ended-sessions.ts'
import { EXTEND_AFTER_MS, SESSION_MS, Sessions } from '../sessions/sessions.ts'
import { SIGN_IN_CODE_MS } from '../sessions/sign-in.ts'
import { serveApi, startTestCentral } from '../../../../simulations/kit/central.test.kit.ts'

const JSON_BODY = { 'content-type': 'application/json' }

interface SessionView {
  readonly name: string
  readonly role: string
  readonly csrf: string
}

/** A real clock that `forward` can advance. Its timers are real. */
function movedClock(): Clock & { forward(ms: number): void } {
  let aheadMs = 0
  return {
    monotonicMs: () => nodeClock.monotonicMs() + aheadMs,
    wallMs: () => nodeClock.wallMs() + aheadMs,
    startTimer: (delayMs, fire) => nodeClock.startTimer(delayMs, fire),
    forward: ms => void (aheadMs += ms),
  }
}

/** Starts a central whose REST server has a clock that the test can advance. */
async function withMovableClock(t: ExecutionContext) {
  const [central, clock] = [await startTestCentral(t), movedClock()]
  return { ...central, ...(await serveApi(t, central, { clock })), clock }
}

function signIn(url: string, body: unknown): Promise<Response> {
  return fetch(`${url}/api/v1/session`, { method: 'POST', headers: JSON_BODY, body: JSON.stringify(body) })
}

/** Returns the cookie that a browser would send next. */
function cookieOf(answer: Response): string {
  return answer.headers.get('set-cookie')?.split(';', 1)[0] ?? ''
}

test('a key starts a session whose cookie acts as the key, and writes need the CSRF token', async t => {
  const environment = { label: 'staging', colour: 'teal' }
  const { url, root, rootKey } = await startTestCentral(t, { environment })
  const answer = await signIn(url, { apiKey: rootKey })
  const view = (await answer.json()) as SessionView
  t.like(view, { name: 'admin', role: 'admin', environment })
  const set = answer.headers.get('set-cookie') ?? ''
  t.regex(set, /; Path=\/; Max-Age=43200; HttpOnly; SameSite=Strict$/)
  t.false(set.includes(rootKey))

  const cookie = cookieOf(answer)
  const as = (method: string, path: string, headers: Record<string, string> = {}) =>
    fetch(`${url}${path}`, { method, headers: { cookie: `other=1; ${cookie}`, ...headers } })
  t.deepEqual(await (await as('GET', '/api/v1/session')).json(), view)
  t.is((await as('GET', '/api/v1/groups')).status, 200)
  for (const headers of [{}, { 'x-konor-csrf': 'wrong' }] as Record<string, string>[]) {
    const refused = await as('POST', '/api/v1/freeze', headers)
    t.is(refused.status, 403)
    t.like(await refused.json(), { code: 'KONOR_API_CSRF' })
  }
  const csrf = { 'x-konor-csrf': view.csrf }
  t.is((await as('POST', '/api/v1/freeze', csrf)).status, 200)
  t.like((await root('GET', 'audit?action=cluster.freeze')).body.items, [{ actor: 'key/admin' }])

  t.is((await as('DELETE', '/api/v1/session')).status, 403)
  const ended = await as('DELETE', '/api/v1/session', csrf)
  t.is(ended.status, 204)
  t.regex(ended.headers.get('set-cookie') ?? '', /^konor_[0-9a-f]{8}=; Path=\/; Max-Age=0;/)
  t.is((await as('GET', '/api/v1/groups')).status, 401, 'a copy of the cookie is worth nothing either')
})

test('a read-only key is a viewer, and revoking a key ends its sessions and streams at once', async t => {
  const { url, root } = await startTestCentral(t)
  const { key } = (await root('POST', 'keys', { name: 'reader', readOnly: true })).body
  const answer = await signIn(url, { apiKey: key })
  t.like(await answer.json(), { name: 'reader', role: 'viewer' })
  const headers = { cookie: cookieOf(answer) }
  const stream = await fetch(`${url}/api/v1/events`, { headers })
  t.is(stream.status, 200)
  await root('DELETE', 'keys/reader')
  t.false((await stream.text()).includes('key.revoked'), 'the stream ends')
  t.is((await fetch(`${url}/api/v1/groups`, { headers })).status, 401)
})

test("a session's event stream ends with the session", async t => {
  const { url, clock, root, rootKey } = await withMovableClock(t)
  await root('POST', 'keys', { name: 'other' })
  const headers = { cookie: cookieOf(await signIn(url, { apiKey: rootKey })) }
  const stream = await fetch(`${url}/api/v1/events`, { headers, signal: AbortSignal.timeout(20_000) })
  clock.forward(SESSION_MS)
  await root('DELETE', 'keys/other')
  await t.notThrowsAsync(stream.text())
})

test('a session lasts twelve hours from its last use', async t => {
  const { url, clock, rootKey } = await withMovableClock(t)
  const first = cookieOf(await signIn(url, { apiKey: rootKey }))
  const getSession = (cookie: string) => fetch(`${url}/api/v1/session`, { headers: { cookie } })
  t.is((await getSession(first)).headers.get('set-cookie'), null)
  clock.forward(SESSION_MS - EXTEND_AFTER_MS)
  const prolonged = await getSession(first)
  clock.forward(EXTEND_AFTER_MS)
  t.is((await getSession(first)).status, 401)
  t.is((await getSession(cookieOf(prolonged))).status, 200)
})

test('a sign-in code works once and expires after ten minutes', async t => {
  const { url, send, clock } = await withMovableClock(t)
  const code = async () => {
    const answer = await send('POST', '/api/v1/session/codes')
    t.is(answer.status, 201)
    return ((await answer.json()) as { code: string }).code
  }
  const [used, old] = [await code(), await code()]
  t.like(await (await signIn(url, { code: used })).json(), { name: 'admin', role: 'admin' })
  t.is((await signIn(url, { code: used })).status, 401)
  clock.forward(SIGN_IN_CODE_MS)
  t.is((await signIn(url, { code: old })).status, 401)
})

test('failed sign-ins are rejected and counted, and do not echo the input', async t => {
  const { url, rootKey } = await startTestCentral(t)
  for (const body of [{}, { apiKey: rootKey, code: 'x' }, { apiKey: 5 }, { key: rootKey }])
    t.is((await signIn(url, body)).status, 400)
  const broken = `{"apiKey": ${rootKey}}`
  const answer = await fetch(`${url}/api/v1/session`, { method: 'POST', headers: JSON_BODY, body: broken })
  t.false((await answer.text()).includes(rootKey.slice(0, 8)))
  t.is((await fetch(`${url}/api/v1/session`)).status, 401)
  const statuses = await Promise.all(
    Array.from({ length: 130 }, async () => (await signIn(url, { apiKey: 'wrong' })).status),
  )
  t.deepEqual(new Set(statuses), new Set([401, 429]))
  t.is((await signIn(url, { apiKey: rootKey })).status, 200)
})

test('sessions and sign-outs survive a restart, and are invalid in another cluster', async t => {
  const central = await startTestCentral(t)
  const secret = nodeRandom.bytes(32)
  let saved = ''
  const start = () => {
    const ended = new EndedSessions(nodeClock, saved, async text => void (saved = text))
    const sessions = new Sessions({ secret, clock: nodeClock, random: nodeRandom, ended })
    return serveApi(t, central, { sessions })
  }
  const before = await start()
  const [kept, left] = [
    await signIn(before.url, { apiKey: central.rootKey }),
    await signIn(before.url, { apiKey: central.rootKey }),
  ]
  const { csrf } = (await left.json()) as SessionView
  const leave = { cookie: cookieOf(left), 'x-konor-csrf': csrf }
  t.is((await fetch(`${before.url}/api/v1/session`, { method: 'DELETE', headers: leave })).status, 204)
  const [after, stranger] = [await start(), await serveApi(t, central)]
  const getSession = (url: string, answer: Response) =>
    fetch(`${url}/api/v1/session`, { headers: { cookie: cookieOf(answer) } })
  t.deepEqual(await (await getSession(after.url, kept)).json(), await kept.json())
  t.is((await getSession(after.url, left)).status, 401)
  t.is((await getSession(stranger.url, kept)).status, 401)
})
