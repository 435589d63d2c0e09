import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { allBytesIn } from '../../journal/all-bytes.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { manifests, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

interface ReceivedRequest {
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

/** Starts a webhook receiver that fails the first request. */
async function receiver(t: ExecutionContext) {
  const received: ReceivedRequest[] = []
  const server = createServer((request, response) => {
    let body = ''
    request.setEncoding('utf8').on('data', (part: string) => (body += part))
    request.on('end', () => {
      received.push({ path: request.url ?? '', headers: request.headers, body })
      response.writeHead(received.length === 1 ? 500 : 204).end()
    })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  return { got: received, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

test('webhooks of the nearest Namespace receive signed notifications, with a retry after a failure', async t => {
  const { got: received, url } = await receiver(t)
  const dataDir = join(tempDir(t), 'data')
  const { root, person } = await startTestCentral(t, { dataDir })
  const [ana, bo] = [await person('ana', 'devs'), await person('bo', 'leads')]
  const declared = await root(
    'POST',
    'apply',
    manifests(
      'Namespace /app { owner: somebody }',
      `Namespace /app/shop { approvals: 1, roles: { editor: [devs], publisher: [leads] }, notify: [
        { url: ${url}/all, events: [submitted] }, { url: ${url}/all, events: [approved, published] }, { url: ${url}/chat, as: slack, events: [published] } ] }`,
    ),
  )
  t.is(declared.status, 202)
  const changes = [{ path: '/app/shop', set: { limit: 2 } }]
  const { id } = (await ana('POST', 'requests', { title: 'more', changes, submit: true })).body
  await bo('POST', `requests/${id}/approve`)
  await bo('POST', `requests/${id}/publish`)
  await pollUntil('all receivers were notified', () => received.length === 5)
  const secret = readFileSync(join(dataDir, 'webhook.secret'), 'utf8').trim().slice('whsec_'.length)
  for (const { headers, body } of received) {
    const { 'webhook-id': delivery, 'webhook-timestamp': at, 'webhook-signature': signature } = headers
    const key = Buffer.from(secret, 'base64')
    const wanted = createHmac('sha256', key).update(`${delivery}.${at}.${body}`).digest('base64')
    t.is(signature, `v1,${wanted}`)
  }
  const all = received
    .filter(({ path }) => path === '/all')
    .map(({ headers, body }) => ({
      id: headers['webhook-id'],
      event: JSON.parse(body).event,
    }))
  t.is(new Set(all.map(one => one.id)).size, 3, 'the rejected notification was retried with the same ID')
  t.deepEqual(
    new Set(all.map(one => one.event)),
    new Set(['request.submitted', 'request.approved', 'request.published']),
  )
  t.is(received.filter(({ path }) => path === '/chat').length, 1)
  await pollUntil('no delivery is pending', async () => {
    const { items } = (await root('GET', 'actors?kind=notice')).body
    return items.length === 0
  })
})

test('a webhook that lists the event learns that a request is stale', async t => {
  const { got, url } = await receiver(t)
  const { root } = await startTestCentral(t)
  await root(
    'POST',
    'apply',
    manifests(`Namespace /app { approvals: 0, notify: [{ url: ${url}, events: [stale] }] }`),
  )
  const { id } = (
    await root('POST', 'requests', { changes: [{ path: '/app', set: { limit: 2 } }], submit: true })
  ).body
  await root('PUT', 'config/app/limit', { value: 3 })
  await pollUntil('the receiver was notified', () => got.length > 0)
  t.like(JSON.parse(got[0]?.body ?? ''), {
    event: 'request.stale',
    request: { id, reason: 'another job changed one of its values' },
  })
})

test('only admins of a Namespace can see its webhook URLs', async t => {
  const { root, person } = await startTestCentral(t)
  const [ana, vic] = [await person('ana', 'leads'), await person('vic')]
  const namespace = (secret: string) =>
    manifests(
      `Namespace /app { roles: { viewer: [everyone], admin: [leads] }, notify: [{ url: https://hooks.example/${secret} }] }`,
    )
  await root('POST', 'apply', namespace('of-theirs'))
  const asked = [
    'namespaces',
    'namespaces/app',
    'actors/namespace/app',
    'actors/namespace/app/events',
    'audit',
    ...[1, 2, 3, 4, 5].map(seq => `records/${seq}`),
  ]
  const seen = await Promise.all(asked.map(path => vic('GET', path)))
  seen.push(
    await vic('POST', 'diff', namespace('guessed')),
    await vic('POST', 'apply?dryRun=true', namespace('x')),
  )
  t.false(JSON.stringify(seen).includes('of-theirs'))
  t.is(seen[1]?.body['notify'][0].url, 'https://hooks.example/…')
  const [{ url }] = (await ana('GET', 'namespaces/app')).body['notify']
  t.regex(url, /^https:\/\/hooks\.example\/#\$sealed=1\./, 'admins see what they may give back')
  t.false(JSON.stringify(await ana('POST', 'diff', namespace('other'))).includes('other'))
})

test('webhook URLs are stored sealed, survive key changes and can be reapplied', async t => {
  const { got: received, url } = await receiver(t)
  const dataDir = join(tempDir(t), 'data')
  const { root, close } = await startTestCentral(t, { dataDir })
  const namespace = (address: string) =>
    root('POST', 'apply', manifests(`Namespace /app { approvals: 1, notify: [{ url: '${address}' }] }`))
  const shown = async () => (await root('GET', 'namespaces/app')).body
  t.is((await namespace(`${url}/hook?key=of-theirs`)).status, 202)
  const before = await shown()
  await namespace(`${url}/hook?key=of-theirs`)
  await namespace(before['notify'][0].url)
  t.deepEqual(await shown(), before, 'it is the same address')
  const moved = before['notify'][0].url.replace('127.0.0.1', 'localhost')
  t.like((await namespace(moved)).body, { code: 'KONOR_SEAL_KEY_UNKNOWN' }, 'no other host is sent the rest')
  for (const wrong of [`${url}/…`, before['notify'][0].url.slice(0, -90), before['notify'][0].url.slice(7)])
    t.is((await namespace(wrong)).status, 422, 'a placeholder for an address, or for a part of it')
  const [old] = (await root('GET', 'seal')).body['keys']
  t.is(old.values, 1)
  await root('POST', 'seal/keys')
  t.like((await root('POST', 'seal/renewal')).body, { job: { kind: 'apply' }, skipped: [], left: 0 })
  t.is((await root('DELETE', `seal/keys/${old.id}`)).status, 204)
  t.notDeepEqual(await shown(), before)
  await root('POST', 'requests', { changes: [{ path: '/app', set: { limit: 2 } }], submit: true })
  await pollUntil('the receiver is notified', () => received.length > 0)
  t.is(received[0]?.path, '/hook?key=of-theirs')
  await close()
  const written = await allBytesIn(dataDir)
  t.true(written.includes(url), 'the search finds what is there')
  t.false(written.includes('of-theirs'))
})

test('an unsafe webhook URL is rejected when it is declared', async t => {
  const { root } = await startTestCentral(t)
  for (const url of ['http://hooks.example/x', 'https://u:p@hooks.example/x', 'no url'])
    t.like(await root('POST', 'apply', manifests(`Namespace /app { notify: [{ url: '${url}' }] }`)), {
      status: 422,
      body: { errors: [{ pointer: '/spec/notify/0/url' }] },
    })
})

test('a webhook receives only the paths of its own Namespace', async t => {
  const { got: received, url } = await receiver(t)
  const { root, person } = await startTestCentral(t)
  const namespace = (name: string): string =>
    `Namespace /${name} { roles: { editor: [devs] }, notify: [{ url: ${url}/${name} }] }`
  await root('POST', 'apply', manifests(namespace('shop'), namespace('bank')))
  const changes = ['/shop/app', '/bank/app'].map(path => ({ path, set: { limit: 2 } }))
  await (
    await person('ana', 'devs')
  )('POST', 'requests', { changes, submit: true })
  await pollUntil('both webhooks were called', () => new Set(received.map(({ path }) => path)).size === 2)
  for (const { path, body } of received) t.deepEqual(JSON.parse(body).request.changes, [`${path}/app`])
})
