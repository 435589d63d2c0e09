import { inspect } from 'node:util'
import test from 'ava'
import { ClientError, createClient } from './index.ts'
import {
  dropsConnection,
  dropsMidResponse,
  clientWithoutPauses,
  json,
  KEY,
  refusal,
  scripted,
  type Step,
} from './scripted-central.test.kit.ts'

const put = { path: '/a', key: 'k', body: { value: 1 } }
const fails = { instanceOf: ClientError }
const badGateway: Step = response => response.writeHead(502).end('<html>')

test('every attempt of a write is identical after any failure, and the next write has a new key', async t => {
  const steps = [
    dropsConnection,
    dropsMidResponse,
    badGateway,
    refusal('KONOR_ENGINE_UNDECIDED'),
    json({ id: 'j1' }),
  ]
  const central = await scripted(t, ...steps)
  const { client, timeouts } = clientWithoutPauses(central.url)
  t.like(await client.putConfigPathKey(put), { id: 'j1' })
  const different = () =>
    new Set(central.received.map(one => `${one.headers['idempotency-key']}${one.url}${one.body}`))
  t.is(central.received.length, steps.length)
  t.is(different().size, 1)
  await client.putConfigPathKey(put)
  t.is(different().size, 2)
  t.is(timeouts.size, 0)
})

test('only retryable errors are retried, up to the limit and not before Retry-After', async t => {
  const central = await scripted(
    t,
    refusal('KONOR_API_NOT_FOUND'),
    refusal('KONOR_API_RATE_LIMITED', { 'retry-after': '3' }),
  )
  const { client, pauses } = clientWithoutPauses(central.url, { retries: 2 })
  t.like(await t.throwsAsync(client.putConfigPathKey(put), fails), {
    code: 'KONOR_API_NOT_FOUND',
    retryable: false,
  })
  t.is(central.received.length, 1)
  t.like(await t.throwsAsync(client.putConfigPathKey(put), fails), {
    code: 'KONOR_API_RATE_LIMITED',
    retryable: true,
    mayHaveHappened: false,
    problem: { status: 429 },
  })
  t.is(central.received.length, 4)
  t.deepEqual(
    pauses.map(delayMs => delayMs >= 3_000),
    [true, true],
  )
})

test('a later refusal does not hide a write whose outcome is unknown', async t => {
  const central = await scripted(t, refusal('KONOR_ENGINE_UNDECIDED'), refusal('KONOR_JOURNAL_UNREACHABLE'))
  const { client } = clientWithoutPauses(central.url, { retries: 2 })
  await t.throwsAsync(client.putConfigPathKey(put), { code: 'KONOR_ENGINE_UNDECIDED' })
  await t.throwsAsync(client.putConfigPathKey(put), { code: 'KONOR_JOURNAL_UNREACHABLE' })
})

test('a Retry-After beyond the timeout fails immediately', async t => {
  const central = await scripted(t, refusal('KONOR_API_RATE_LIMITED', { 'retry-after': '3600' }))
  await t.throwsAsync(clientWithoutPauses(central.url).client.getGroups(), { code: 'KONOR_API_RATE_LIMITED' })
  t.is(central.received.length, 1)
})

test('an abandoned write reports that it may have been applied, and its idempotency key', async t => {
  const central = await scripted(t, dropsConnection)
  const error = await t.throwsAsync(
    clientWithoutPauses(central.url, { retries: 0 }).client.putConfigPathKey(put),
    fails,
  )
  t.like(error, { code: 'KONOR_CLI_UNREACHABLE', mayHaveHappened: true })
  t.is(error.idempotencyKey, central.received[0]?.headers['idempotency-key'] as string)
  t.regex(error.message, /may have taken effect/)
  const read = await t.throwsAsync(clientWithoutPauses(central.url, { retries: 0 }).client.getGroups(), fails)
  t.notRegex(read.message, /may have taken effect/)
})

test('a non-idempotent write is resent only if it certainly was not applied', async t => {
  const central = await scripted(t, refusal('KONOR_API_RATE_LIMITED'), dropsConnection)
  const error = await t.throwsAsync(clientWithoutPauses(central.url).client.postAlertsTest(), fails)
  t.like(error, { mayHaveHappened: true, idempotencyKey: undefined })
  t.is(central.received.length, 2)
})

test('centrals that crash, lack a leader or hang are skipped, and the working one is reused', async t => {
  const dead = await scripted(t, dropsConnection)
  const cutOff = await scripted(t, refusal('KONOR_ENGINE_NO_LEADER'))
  const silent = await scripted(t, () => timeOut())
  const good = await scripted(t, json({ items: [] }))
  const { client, timeOut } = clientWithoutPauses([dead, cutOff, silent, good].map(({ url }) => url))
  await client.getGroups()
  await client.getGroups()
  t.deepEqual(
    [cutOff, silent, good].map(({ received: heard }) => heard.length),
    [1, 1, 2],
  )
})

test('a call fails on timeout, or with the reason of its signal', async t => {
  const stop = new AbortController()
  const reason = new Error('enough')
  const central = await scripted(
    t,
    () => timeOut(),
    () => stop.abort(reason),
  )
  const { client, timeOut } = clientWithoutPauses(central.url)
  await t.throwsAsync(client.getGroups(), { code: 'KONOR_CLI_TIMED_OUT' })
  await t.throwsAsync(client.getGroups({}, { signal: stop.signal }), { is: reason })
  await t.throwsAsync(client.getGroups({}, { signal: stop.signal }), { is: reason })
  t.is(central.received.length, 2)
})

test('reads are monotonic, and a restored central is still readable', async t => {
  const restored = refusal('KONOR_ENGINE_INVALID', { 'konor-index': '2-4' }, { index: '1-9' })
  const central = await scripted(t, json({}, '1-9'), json({}, '1-7'), restored, json({}, '2-4'))
  const { client } = clientWithoutPauses(central.url)
  await client.putConfigPathKey(put)
  await client.putConfigPathKey(put)
  await client.getGroups()
  await client.getGroups()
  t.deepEqual(central.queried('index'), [null, null, '1-9', null, '2-4'])
})

test('the key is not sent to a redirect, and appears in no error, log or inspected client', async t => {
  const target = await scripted(t, json({}))
  const central = await scripted(
    t,
    response => response.writeHead(307, { location: target.url }).end(),
    dropsConnection,
  )
  const log: string[] = []
  const { client } = clientWithoutPauses(central.url, { retries: 1, log: line => void log.push(line) })
  const errors = [
    await t.throwsAsync(client.getGroups(), { code: 'KONOR_CLI_UNEXPECTED_ANSWER', message: /redirects to/ }),
    await t.throwsAsync(client.getGroups(), fails),
    await t.throwsAsync(
      clientWithoutPauses(central.url, { apiKey: `${KEY}\nmore` }).client.getGroups(),
      fails,
    ),
    t.throws(() => createClient({ url: `http://me:${KEY}@central` }), fails),
    t.throws(() => createClient({ url: KEY }), fails),
  ]
  t.is(central.received[0]?.headers['x-api-key'], KEY)
  t.is(target.received.length, 0)
  t.not(log.length, 0)
  t.false(inspect([errors, log, client], { depth: 9, showHidden: true }).includes(KEY))
})

test('values that URL or JSON encoding would alter are not sent', async t => {
  const central = await scripted(t, json({}))
  const { client } = clientWithoutPauses(central.url)
  const invalid = { code: 'KONOR_API_INVALID_REQUEST' }
  for (const key of ['', '.', '..'])
    await t.throwsAsync(client.deleteConfigPathKey({ path: '/a', key }), invalid)
  await t.throwsAsync(client.putConfigPathKey({ ...put, body: { value: Number.NaN } }), invalid)
  t.is(central.received.length, 0)
})
