import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type ExecutionContext } from 'ava'
import type { Delivery } from '../../../actors/alert/statechart.ts'
import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { decodeCbor } from '../../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Effect } from '../../core/kernel/kernel-state.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { DELIVERY_TIMEOUT_MS, postOverHttp, signedHeaders } from '../../lib/webhook/delivery.ts'
import { webhookOf, webhookSecrets } from '../../lib/webhook/webhook.ts'
import { DELIVERIES_AT_ONCE_MAX } from './posting-step.ts'
import { createWebhookStep } from './webhook-step.ts'

const SECRET = 'a secret of sixteen or more'

interface ReceivedRequest {
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly body: string
}

/** Starts a receiver that returns the given statuses in order, and then repeats the last one. */
async function receive(t: ExecutionContext, statuses: readonly number[]) {
  const received: ReceivedRequest[] = []
  const server = createServer((request, response) => {
    let body = ''
    request.setEncoding('utf8').on('data', (part: string) => (body += part))
    request.on('end', () => {
      received.push({ headers: request.headers, body })
      response.statusCode = statuses[received.length - 1] ?? statuses.at(-1) ?? 200
      response.setHeader('location', '/elsewhere').end('taken')
    })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  return {
    got: received,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook?key=of-theirs`,
  }
}

function effectTo(target: string, key = 'webhook/1'): Effect {
  const delivery: Delivery = {
    target,
    event: 'alert.raised',
    id: 'flapping/node/n1',
    kind: 'flapping',
    subject: 'node/n1',
    severity: 'warning',
    summary: 'it comes and goes',
    evidence: { changes: 6 },
    raisedSeq: 7,
    atMs: 1_000,
    raisedAtMs: 1_000,
    reason: null,
  }
  const data = delivery as unknown as CborValue
  return { key, kind: 'webhook', data, from: 'alert/flapping/node/n1' as Address, sinceSeq: 7 }
}

function stepTo(url: string, post = postOverHttp, secrets = () => [SECRET]) {
  const webhook = webhookOf(url)
  const step = createWebhookStep({
    webhooks: [webhook],
    secrets,
    cluster: () => 'c1',
    clock: nodeClock,
    post,
  })
  return { step, effect: effectTo(webhook.id) }
}

test('a receiver can verify the sender, and the signature covers time and body', async t => {
  const { got: received, url } = await receive(t, [204])
  let secret = 'the one before a reload'
  const { step, effect } = stepTo(url, postOverHttp, () => [secret])
  secret = SECRET
  await step.perform(effect)
  const [{ headers, body } = { headers: {}, body: '' }] = received
  const [, seconds, hex] = /^t=(\d+),v1=([0-9a-f]{64})$/.exec(String(headers['konor-signature'])) ?? []
  t.is(hex, createHmac('sha256', SECRET).update(`${seconds}.${body}`).digest('hex'))
  t.like(JSON.parse(body), {
    event: 'alert.raised',
    cluster: 'c1',
    delivery: headers['konor-delivery'],
    alert: { kind: 'flapping', subject: 'node/n1', occurrence: 7 },
  })
})

test('every attempt has the same bytes and ID, and a non-2xx response is retryable', async t => {
  const { got: received, url } = await receive(t, [500, 302, 200])
  const { step, effect } = stepTo(url)
  for (const status of [500, 302]) {
    const error = await t.throwsAsync(step.perform(effect), { code: 'KONOR_ANALYTICS_WEBHOOK' })
    t.true(isKonorError(error) && error.spec.retryable)
    t.true(error?.message.includes(`returned ${status}`), error?.message)
    t.false(error?.message.includes('of-theirs'), 'a path or query may be a secret')
  }
  await step.perform(effect)
  t.is(received.length, 3, 'no redirect was followed')
  t.is(new Set(received.map(({ body }) => body)).size, 1)
  t.is(new Set(received.map(({ headers }) => headers['konor-delivery'])).size, 1)
})

test('a delivery read from its stored form has the same bytes as on the original leader', async t => {
  const { got: received, url } = await receive(t, [200])
  const { step, effect } = stepTo(url)
  const evidence = { silent: 4, members: 5, nodes: ['n1'] }
  const data = { ...(effect.data as object), evidence } as unknown as CborValue
  await step.perform({ ...effect, data })
  await step.perform({ ...effect, data: decodeCbor(encodeCanonical(data)) as CborValue })
  const [first, second] = received.map(({ body }) => body)
  t.is(first, second)
})

test('the headers follow Standard Webhooks and are signed with every secret', t => {
  // The test vector from the specification's reference libraries.
  const secret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'
  const headers = signedHeaders(
    [secret, SECRET],
    'msg_p5jXN8AQM9LWM0D4loKWxJek',
    '{"test": 2432232314}',
    1_614_265_330_000,
  )
  t.is(headers['webhook-timestamp'], '1614265330')
  const [first, second] = (headers['webhook-signature'] ?? '').split(' ')
  t.is(first, 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=')
  t.regex(second ?? '', /^v1,[\w+/]{43}=$/)
})

test('a 410 response disables the webhook, and Retry-After is honored', async t => {
  const webhook = webhookOf('https://alerts.example/')
  const clock = new VirtualClock()
  const answers = [{ status: 429, retryAfter: '120' }, { status: 410 }]
  let requests = 0
  const post = () => Promise.resolve(answers[requests++] ?? { status: 200 })
  const step = createWebhookStep({
    webhooks: [webhook],
    secrets: () => [SECRET],
    cluster: () => 'c1',
    clock,
    post,
  })
  const busy = await t.throwsAsync(step.perform(effectTo(webhook.id)))
  t.like(busy, { details: { retryAfterMs: 120_000 } })
  for (const key of ['webhook/1', 'webhook/2'])
    await t.throwsAsync(step.perform(effectTo(webhook.id, key)), { code: 'KONOR_ANALYTICS_WEBHOOK_GONE' })
  t.is(requests, 2)
})

test('a delivery to a webhook that is no longer configured fails permanently', async t => {
  const { step } = stepTo('http://127.0.0.1:9/')
  const error = await t.throwsAsync(step.perform(effectTo('another')), {
    code: 'KONOR_ANALYTICS_WEBHOOK_GONE',
  })
  t.true(isKonorError(error) && !error.spec.retryable)
  t.like(step.failed(effectTo('another'), error), { type: 'UNDELIVERED' })
})

test('an unresponsive receiver times out, and concurrent deliveries are limited', async t => {
  const clock = new VirtualClock()
  const webhook = webhookOf('https://alerts.example/')
  let inFlight = 0
  const step = createWebhookStep({
    webhooks: [webhook],
    secrets: () => [SECRET],
    cluster: () => 'c1',
    clock,
    post: ({ signal }) =>
      new Promise((_, reject) => {
        inFlight++
        signal.addEventListener('abort', () => reject(new Error('cut off')))
      }),
  })
  const performed = Array.from({ length: DELIVERIES_AT_ONCE_MAX + 1 }, (_, index) =>
    step.perform(effectTo(webhook.id, `webhook/${index}`)),
  )
  const results = Promise.allSettled(performed)
  await pollUntil('the first are under way', () => inFlight === DELIVERIES_AT_ONCE_MAX)
  clock.advanceBy(DELIVERY_TIMEOUT_MS)
  await pollUntil('the next one is', () => inFlight === DELIVERIES_AT_ONCE_MAX + 1)
  step.close()
  t.true((await results).every(({ status }) => status === 'rejected'))
})

test('only loopback URLs may omit TLS, and no URL may contain credentials', t => {
  for (const url of [
    'https://alerts.example/x',
    'http://localhost:1/',
    'http://127.0.0.1:1/',
    'http://[::1]:1/',
  ])
    t.is(webhookOf(url).url.href, new URL(url).href)
  for (const url of [
    'http://alerts.example/',
    'http://127.0.0.1.example/',
    'http://10.0.0.1/',
    'file:///etc/passwd',
    'https://u:p@alerts.example/',
    'no url',
  ])
    t.throws(() => webhookOf(url), { code: 'KONOR_CLI_USAGE' })
  t.throws(() => webhookSecrets('short\n', 'secrets'), { code: 'KONOR_CLI_USAGE' })
  t.deepEqual(webhookSecrets(`${SECRET}\n`, 'secrets'), [SECRET])
})
