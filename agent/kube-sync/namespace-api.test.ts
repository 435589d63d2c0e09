import { once } from 'node:events'
import { createServer, request } from 'node:http'
import test, { type ExecutionContext } from 'ava'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { CopyHolders } from './copy-holders.ts'
import { apiOver } from './kube-api.ts'
import { NamespaceApi } from './namespace-api.ts'

type Reply = readonly [status: number, body?: object, headers?: Record<string, string>]

async function serve(t: ExecutionContext, reply: (url: string, wallMs: number) => Reply) {
  const clock = new VirtualClock()
  const urls: string[] = []
  const server = createServer(({ url = '' }, response) => {
    urls.push(decodeURIComponent(url.replace(/.*\/|[?&]limit=\d+/g, '')))
    const [status, body = {}, headers] = reply(url, clock.wallMs())
    response.writeHead(status, headers).end(JSON.stringify(body))
  }).listen(0, '127.0.0.1')
  t.teardown(() => void server.close())
  await once(server, 'listening')
  const { port } = Object(server.address())
  const api = apiOver(clock, options => request({ ...options, host: '127.0.0.1', port }))
  return { clock, urls, namespace: new NamespaceApi('shop', api) }
}

test('requests pause for a bounded Retry-After, and otherwise back off', async t => {
  const cases: readonly (readonly [(wallMs: number) => Reply, number[]])[] = [
    [() => [429, {}, { 'retry-after': '30' }], [0, 30, 60]],
    [wallMs => [503, {}, { 'retry-after': new Date(wallMs + 20_000).toUTCString() }], [0, 20]],
    [() => [429, {}, { 'retry-after': '99999' }], [0, 300]],
    [() => [500], [0, 1, 3, 7, 15, 30, 45]],
    [() => [403], [0, 1, 2]],
  ]
  for (const [reply, expected] of cases) {
    const { clock, urls, namespace } = await serve(t, (_url, wallMs) => reply(wallMs))
    const sentAt = []
    for (let second = 0; second <= Math.max(...expected); second++) {
      await t.throwsAsync(namespace.list([second % 2 ? 'Pod' : 'Deployment']), {
        code: 'KONOR_KUBE_UNAVAILABLE',
      })
      if (urls.pop() !== undefined) sentAt.push(second)
      clock.advanceBy(1_000)
    }
    t.deepEqual(sentAt, expected)
  }
})

test('similar selectors share a request, and expressions are kept', async t => {
  const { urls, namespace } = await serve(t, () => [200])
  const matchExpressions = [
    { key: 'a', operator: 'NotIn', values: ['1', '2'] },
    { key: 'b', operator: 'Exists' },
    { key: 'c', operator: 'DoesNotExist' },
  ]
  const selectors = [...['11', '12', '21'].map(([a, b]) => ({ matchLabels: { a, b } })), { matchExpressions }]
  await namespace.selectedBy(
    'Pod',
    selectors.map(selector => Object({ spec: { selector } })),
  )
  t.deepEqual(
    urls.map(url => url.split('=')[1]),
    ['a in (1),b in (1,2)', 'a in (2),b in (1)', 'a notin (1,2),b,!c'],
  )
})

test('a copy is unused only after a complete scan, which a known holder makes unnecessary', async t => {
  const pod = { metadata: { name: 'debug' }, spec: { volumes: [{ configMap: { name: 'held' } }] } }
  let last: Reply = [410]
  const { urls, namespace } = await serve(t, url => {
    if (!url.includes('/pods')) return [200]
    return /continue=a%2Bb|fieldSelector/.test(url) ? last : [200, { metadata: { continue: 'a+b' } }]
  })
  const holders = new CopyHolders(namespace)
  await t.throwsAsync(holders.unusedAmong(['held'], []), { message: /410/ })
  last = [200, { items: [pod] }]
  t.deepEqual([...(await holders.unusedAmong(['held', 'old'], []))], ['old'])
  urls.length = 0
  t.deepEqual([...(await holders.unusedAmong(['held'], []))], [])
  t.deepEqual(urls, ['pods?fieldSelector=metadata.name=debug'])
  last = [200]
  t.deepEqual([...(await holders.unusedAmong(['held'], []))], ['held'])
})

test('a server error for events does not pause other requests', async t => {
  const { namespace } = await serve(t, url => [url.includes('/events') ? 500 : 200])
  await t.throwsAsync(namespace.list(['Event']))
  t.deepEqual(await namespace.list(['Pod']), [])
})
