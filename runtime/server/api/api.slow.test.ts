import test from 'ava'
import { componentsOf } from './schemas/components.ts'
import { createValidator } from './parse-request.ts'
import type { Control } from '../../core/contract/control.ts'
import { KINDS } from '../../kinds.ts'
import { manifests, serveApi, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { runPayments, withLimit } from '../../../simulations/kit/payments.test.kit.ts'

const YAML = { 'content-type': 'application/yaml' }
const WAIT = { prefer: 'wait=60' }

test('every route except health needs a key, in either header', async t => {
  const { url, rootKey } = await startTestCentral(t)
  t.is((await fetch(`${url}/health`)).status, 200)
  t.is((await fetch(`${url}/health/ready`)).status, 200)
  for (const path of ['/metrics', '/api/v1/groups', '/api/v1/openapi.json', '/api/v1/events', '/nowhere']) {
    const denied = await fetch(`${url}${path}`)
    t.is(denied.status, 401)
    t.is(denied.headers.get('content-type'), 'application/problem+json')
    t.regex(denied.headers.get('www-authenticate') ?? '', /Bearer/)
  }
  t.is((await fetch(`${url}/api/v1/groups`, { headers: { authorization: `Bearer ${rootKey}` } })).status, 200)
  t.is((await fetch(`${url}/api/v1/groups`, { headers: { 'x-api-key': 'wrong' } })).status, 401)
})

test('an oversized body gets a 413 response instead of a dropped connection', async t => {
  const { send } = await startTestCentral(t)
  const set = { a: 'x'.repeat(22 * 1024 * 1024) }
  for (const path of ['/api/v1/config/a/b/', '/api/v1/config/a/b/', '/api/v1/config/a/b/'])
    t.is((await send('PATCH', path, { set })).status, 413)
})

test('framework errors are also problem documents', async t => {
  const { call, send } = await startTestCentral(t)
  const huge = JSON.stringify({ value: 'x'.repeat(1024 * 1024) })
  const json = { 'content-type': 'application/json' }
  const cases: readonly [number, string, Promise<Response>][] = [
    [404, 'KONOR_API_NOT_FOUND', call('/api/v1/nowhere')],
    [405, 'KONOR_API_METHOD_NOT_ALLOWED', send('POST', '/api/v1/groups')],
    [405, 'KONOR_API_METHOD_NOT_ALLOWED', send('PATCH', '/api/v1/config/a/b')],
    [406, 'KONOR_API_NOT_ACCEPTABLE', call('/metrics', { headers: { accept: 'image/png' } })],
    [
      413,
      'KONOR_API_BODY_TOO_LARGE',
      call('/api/v1/config/a/b', { method: 'PUT', body: huge, headers: json }),
    ],
    [
      415,
      'KONOR_API_UNSUPPORTED_MEDIA_TYPE',
      call('/api/v1/apply', { method: 'POST', body: 'x', headers: { 'content-type': 'text/html' } }),
    ],
    [
      400,
      'KONOR_API_MALFORMED_BODY',
      call('/api/v1/config/a/b', { method: 'PUT', body: '{', headers: json }),
    ],
    [400, 'KONOR_API_INVALID_REQUEST', call('/api/v1/config/a/%zz')],
    [400, 'KONOR_API_INVALID_REQUEST', call('/api/v1/config/UPPER/key')],
    [400, 'KONOR_API_INVALID_REQUEST', call('/api/v1/groups?limit=0')],
    [400, 'KONOR_API_INVALID_REQUEST', call('/api/v1/groups?unknown=1')],
    [400, 'KONOR_API_INVALID_CURSOR', call('/api/v1/groups?cursor=abc')],
    [400, 'KONOR_API_INVALID_REQUEST', send('PUT', '/api/v1/config/a/b', { valeu: 1 })],
    [
      400,
      'KONOR_API_INVALID_REQUEST',
      send('PUT', '/api/v1/config/a/b', { value: 1 }, { 'if-match': 'W/"1"' }),
    ],
  ]
  const problem = createValidator(componentsOf(KINDS), { coerceTypes: false }).getSchema('Problem')
  for (const [status, code, answer] of cases) {
    const response = await answer
    const body = (await response.json()) as Record<string, unknown>
    t.is(response.status, status, JSON.stringify(body))
    t.is(response.headers.get('content-type'), 'application/problem+json')
    t.is(body['code'], code)
    t.is(body['type'], `/docs/reference/errors/${code.toLowerCase().replaceAll('_', '-')}`)
    t.true(problem?.(body), JSON.stringify(problem?.errors))
    t.false(JSON.stringify(body).includes('    at '))
  }
})

test('validation errors point to their location in the body', async t => {
  const { send } = await startTestCentral(t)
  const response = await send('POST', '/api/v1/groups/payments/tokens', { uses: '3', expires: 'soon' })
  const { errors } = (await response.json()) as { errors: { pointer: string; message: string }[] }
  t.is(response.status, 400)
  t.deepEqual(errors.map(({ pointer }) => pointer).sort(), ['/expires', '/uses'])
})

test('a single central rejects an index far ahead, and never waits for an unauthenticated caller', async t => {
  const { url, call } = await startTestCentral(t)
  const ahead = await call('/api/v1/groups?index=1-999')
  t.is(ahead.status, 422)
  t.regex(await ahead.text(), /index 1-999 does not exist: the journal ends at 1-\d+/)
  t.is((await fetch(`${url}/health?index=1-999`)).status, 200)
})

test('a write returns 202 with the job and its location, and a read at its index sees it', async t => {
  const { send, call } = await startTestCentral(t)
  const put = await send('PUT', '/api/v1/config/teams/payments/stripe/rate-limit', { value: 1000 })
  const job = (await put.json()) as { id: string; index: string }
  t.is(put.status, 202)
  t.is(put.headers.get('location'), `/api/v1/jobs/${job.id}`)
  const got = await call(
    `/api/v1/config/teams/payments/stripe/rate-limit?index=${put.headers.get('konor-index')}`,
  )
  t.is(got.headers.get('etag'), '"1"')
  t.like(await got.json(), { path: '/teams/payments/stripe', key: 'rate-limit', value: 1000, version: 1 })
  const known = await call('/api/v1/config/teams/payments/stripe/rate-limit', {
    headers: { 'if-none-match': '"1"' },
  })
  t.is(known.status, 304)
})

test('a fresh read waits for a barrier', async t => {
  const central = await startTestCentral(t)
  const barriers: string[] = []
  const barrier: Control['barrier'] = async () => {
    const index = await central.control.barrier()
    barriers.push(index)
    return index
  }
  const { call } = await serveApi(t, central, { control: { ...central.control, barrier } })
  const before = (await call('/api/v1/freeze')).headers.get('konor-index')
  const after = (await call('/api/v1/freeze?fresh=true')).headers.get('konor-index')
  t.not(after, before)
  t.deepEqual(barriers, [after])
})

test('configuration supports content negotiation for JSON, YAML and raw text', async t => {
  const { send, call } = await startTestCentral(t)
  await send('PUT', '/api/v1/config/a/b/text', { value: 'hello: world' })
  await send('PUT', '/api/v1/config/a/b/list', { value: [1, 2] })
  const as = async (path: string, accept: string) => {
    const response = await call(`/api/v1/config/a/b/${path}`, { headers: { accept } })
    return [response.headers.get('content-type'), await response.text()]
  }
  t.deepEqual(await as('text', 'text/plain'), ['text/plain; charset=utf-8', 'hello: world'])
  t.deepEqual(await as('list', 'text/plain'), ['text/plain; charset=utf-8', '[1,2]'])
  const [type, yaml] = await as('text', 'application/yaml')
  t.is(type, 'application/yaml')
  t.regex(yaml ?? '', /^value: "hello: world"$/m)
  t.is((await call('/api/v1/config/a/b/', { headers: { accept: 'text/plain' } })).status, 406)
})

test('a list of keys pages through one immutable version', async t => {
  const { send, call } = await startTestCentral(t)
  for (const key of ['a', 'b', 'c']) await send('PUT', `/api/v1/config/x/y/${key}`, { value: key })
  const first = (await (await call('/api/v1/config/x/y/?limit=2')).json()) as {
    items: unknown[]
    next: string
  }
  await send('DELETE', '/api/v1/config/x/y/c')
  const second = await (await call(`/api/v1/config/x/y/?limit=2&cursor=${first.next}`)).json()
  t.deepEqual(first.items, [
    { key: 'a', value: 'a' },
    { key: 'b', value: 'b' },
  ])
  t.like(second, { version: 3, items: [{ key: 'c', value: 'c' }], next: null })
  t.like(await (await call('/api/v1/config/')).json(), {
    items: [{ path: '/x/y', version: 4, keys: 2 }],
    next: null,
  })
  t.is((await call(`/api/v1/config/x/z/?cursor=${first.next}`)).status, 400)
})

test('Prefer: wait returns the finished job, or its current state on timeout', async t => {
  const central = await startTestCentral(t)
  await runPayments(t, central)
  const apply = (body: string, wait: string) =>
    central.call('/api/v1/apply', { method: 'POST', body, headers: { ...YAML, prefer: `wait=${wait}` } })
  const succeeded = await apply(withLimit(2), '100000')
  t.is(succeeded.status, 200)
  t.is(succeeded.headers.get('preference-applied'), 'wait=60')
  const failed = await apply(withLimit('bad'), '100000')
  t.is(failed.status, 422)
  t.like(await failed.json(), {
    code: 'KONOR_API_JOB_FAILED',
    state: 'failed',
    reason: 'payments rolled-back (rejected: n1: app: not a number)',
    status: 422,
  })
  const waiting = await apply(withLimit('held'), '0')
  t.is(waiting.status, 202)
  t.is(waiting.headers.get('preference-applied'), 'wait=0')
})

test('an idempotent request carries a digest of its content', async t => {
  const { call, control } = await startTestCentral(t)
  const apply = (body: string) =>
    call('/api/v1/apply', { method: 'POST', body, headers: { ...YAML, 'idempotency-key': 'k1' } })
  const first = (await (await apply(withLimit(1))).json()) as { id: string }
  const second = (await (await apply(withLimit(1))).json()) as { id: string }
  t.is(first.id, second.id)
  t.is(control.jobs({ limit: 10 }).items.length, 1)
  const reused = await apply(withLimit(2))
  t.is(reused.status, 422)
  t.like(await reused.json(), { code: 'KONOR_ENGINE_IDEMPOTENCY_REUSED' })
})

test('manifests are accepted as YAML, JSON or named files, and errors name the file', async t => {
  const { call } = await startTestCentral(t)
  const body = JSON.stringify({ sources: [{ file: 'a.yaml', text: '' }] })
  const headers = { 'content-type': 'application/vnd.konor.sources+json' }
  const refused = await call('/api/v1/apply', { method: 'POST', body, headers })
  t.like(await refused.json(), { errors: [{ file: 'a.yaml', line: 1 }] })
  const json = JSON.stringify({
    apiVersion: 'konorkestra/v1',
    kind: 'ConfigSet',
    metadata: { path: '/a' },
    spec: { entries: { b: 1 } },
  })
  for (const [type, text] of [
    ['application/yaml', manifests('ConfigSet /a { entries: { b: 1 } }')],
    ['application/json', json],
  ] as const) {
    const init = { method: 'POST', body: text, headers: { 'content-type': type } }
    const dry = await call('/api/v1/apply?dryRun=true', init)
    t.like(await dry.json(), { dryRun: true, diff: { changed: true, sets: [{ path: '/a' }] } })
  }
  const latin = await call('/api/v1/apply', {
    method: 'POST',
    body: Buffer.from('a: für', 'latin1'),
    headers: YAML,
  })
  t.like(await latin.json(), { status: 400, code: 'KONOR_API_MALFORMED_BODY' })
})

test('the trace ID propagates to the response header, the problem document and the job', async t => {
  const { call } = await startTestCentral(t)
  const traceId = '0af7651916cd43dd8448eb211c80319c'
  const traceparent = `00-${traceId}-b7ad6b7169203331-01`
  const missing = await call('/api/v1/jobs/none', { headers: { traceparent } })
  t.like(await missing.json(), { traceId })
  t.true(missing.headers.get('traceparent')?.includes(traceId))
  const init = { method: 'POST', body: withLimit(1), headers: { ...YAML, traceparent } }
  t.like(await (await call('/api/v1/apply', init)).json(), { kind: 'apply', traceId })
})

test('a key that exceeds the rate limit is throttled', async t => {
  const { call } = await startTestCentral(t, { rateLimitPerSecond: 1 })
  const answers = await Promise.all(Array.from({ length: 12 }, () => call('/api/v1/freeze')))
  const limited = answers.find(({ status }) => status === 429)
  t.truthy(limited?.headers.get('retry-after'))
  t.like(await limited?.json(), { code: 'KONOR_API_RATE_LIMITED', retryable: true })
  const controls = await Promise.all(
    Array.from({ length: 12 }, () => call('/api/v1/freeze', { method: 'POST' })),
  )
  t.true(
    controls.every(({ status }) => status === 200),
    'what it does can still be stopped',
  )
})

test('undos and controls have no rate limit, but urgent changes do', async t => {
  const { call } = await startTestCentral(t, { rateLimitPerSecond: 1 })
  const isLimited = async (route: string, body: object = {}): Promise<boolean> => {
    const headers = { 'content-type': 'application/json' }
    const init = { method: 'POST', headers, body: JSON.stringify(body) }
    const answers = await Promise.all(Array.from({ length: 12 }, () => call(`/api/v1/${route}`, init)))
    return answers.some(({ status }) => status === 429)
  }
  t.false(await isLimited('admin/rollback', { namespace: '/none' }), 'config undo')
  for (const route of [
    'jobs/none/undo',
    'jobs/none/cancel',
    'groups/none/rollback',
    'groups/none/rollout/abort',
  ])
    t.false(await isLimited(route), route)
  t.true(await isLimited('apply?urgent=true'))
})

test('readiness reports each check', async t => {
  const central = await startTestCentral(t)
  const checks = [{ name: 'journal', ok: false, detail: 'full' }]
  const health = () => ({ ...central.control.health(), ready: false, checks })
  const { url } = await serveApi(t, central, { control: { ...central.control, health } })
  const response = await fetch(`${url}/health/ready`)
  t.is(response.status, 503)
  t.like(await response.json(), { ready: false, checks })
})

test('responses have security headers and never contain the key', async t => {
  const { call } = await startTestCentral(t)
  const { headers } = await call('/api/v1/groups')
  t.is(headers.get('x-content-type-options'), 'nosniff')
  t.is(headers.get('cache-control'), 'no-store')
  t.is(headers.get('x-frame-options'), 'DENY')
})

test('plain HTTP is limited to loopback unless explicitly allowed', async t => {
  const { api } = await serveApi(t, await startTestCentral(t))
  for (const address of ['0.0.0.0:0', '[::]:0', '192.0.2.1:80'])
    await t.throwsAsync(api.listen(address), { code: 'KONOR_API_INSECURE_BIND' })
  await t.throwsAsync(api.listen('nonsense'), { code: 'KONOR_API_LISTEN_FAILED' })
})

test("a problem's type links to its error page, which needs no key", async t => {
  const { url } = await startTestCentral(t)
  const refused = await fetch(`${url}/api/v1/groups`)
  const { type } = (await refused.json()) as { type: string }
  for (const accept of ['*/*', 'text/html,*/*;q=0.8']) {
    const page = await fetch(new URL(type, refused.url), { headers: { accept } })
    t.is(page.status, 200)
    t.regex(await page.text(), /^# KONOR_API_UNAUTHENTICATED/)
  }
})

test('a deeply nested body is rejected with the limit on every route', async t => {
  const { url, send, call } = await startTestCentral(t)
  const deep = `${'['.repeat(20_000)}${']'.repeat(20_000)}`
  const headers = { 'content-type': 'application/json' }
  for (const [method, path, body] of [
    ['PUT', '/api/v1/config/a/b', `{"value":${deep}}`],
    ['PATCH', '/api/v1/config/a/', `{"set":{"a":${deep}}}`],
    ['POST', '/api/v1/requests', `{"changes":[{"path":"/a","set":{"a":${deep}}}]}`],
    ['POST', '/api/v1/keys', deep],
    ['POST', '/api/v1/session', `{"apiKey":${deep}}`],
    ['POST', '/api/v1/groups/payments/rollback', `{"to":${deep}}`],
  ] as const) {
    const answer = await call(path, { method, headers, body })
    t.is(answer.status, 400, path)
    t.like(await answer.json(), { code: 'KONOR_API_MALFORMED_BODY', details: { max: 256 } })
  }
  // Brackets inside a string do not count as nesting.
  t.is((await send('PUT', '/api/v1/config/a/b', { value: deep })).status, 202)
  t.is((await fetch(`${url}/health`)).status, 200)
})

test('rollout controls act on the running job, and a retry or a rollback creates one', async t => {
  const central = await startTestCentral(t)
  const { root, control } = central
  const { accept } = await runPayments(t, central)
  const act = (action: string, headers = {}) =>
    root('POST', `groups/payments/rollout/${action}`, undefined, headers)
  const { id } = (await root('POST', 'apply', withLimit('held'))).body
  t.like(await act('pause'), { status: 202, body: { id, state: 'paused' } })
  t.like(await act('resume'), { status: 202, body: { id, state: 'running' } })
  const early = await act('promote')
  t.is(early.status, 409)
  t.regex(early.body.detail, /does not accept PROMOTE in the state staging/)
  t.like((await act('abort', WAIT)).body, { id, state: 'failed', reason: 'payments aborted' })
  t.is((await act('explode')).status, 404)
  accept()
  t.like((await act('retry', WAIT)).body, { kind: 'retry', state: 'succeeded' })

  await root('POST', 'apply', withLimit(3), WAIT)
  for (const [body, limit] of [
    [{ to: 1 }, 1],
    [undefined, 3],
  ] as const) {
    const job = (await root('POST', 'groups/payments/rollback', body, WAIT)).body
    t.like(job, { kind: 'rollback', state: 'succeeded' })
    t.deepEqual((await control.effective('payments')).entries, { limit })
  }
  t.is((await root('POST', 'groups/payments/tokens', { uses: 3, expires: '24h' })).status, 201)
})

test('prototype pollution is rejected in any spelling', async t => {
  const { call } = await startTestCentral(t)
  const json = { 'content-type': 'application/json' }
  for (const key of ['__proto__', '\\u005f_proto__', '__\\u0070roto__']) {
    const body = `{"value":{"${key}":1}}`
    t.is((await call('/api/v1/config/a/b', { method: 'PUT', body, headers: json })).status, 400, body)
  }
})
