import { setTimeout as sleep } from 'node:timers/promises'
import test from 'ava'
import { PROBE_MS } from './current-central.ts'
import { createClient } from './index.ts'
import { json, KEY, scripted, type Step } from './scripted-central.test.kit.ts'

const stale =
  (body: unknown): Step =>
  response =>
    json(body)(response.setHeader('konor-stale', '30'))

function clientOf(centrals: readonly { readonly url: string }[]) {
  const warned: number[] = []
  const url = centrals.map(one => one.url)
  return {
    warned,
    client: createClient({ url, apiKey: KEY, timeoutMs: 120_000, onStale: one => warned.push(one) }),
  }
}

test('a stale read is repeated at a current central, and a probe sends no key', async t => {
  const centrals = [await scripted(t, stale({ items: ['old'] })), await scripted(t, json({ items: [] }))]
  const { client, warned } = clientOf(centrals)
  t.deepEqual((await client.getGroups()).items, [])
  t.deepEqual(warned, [])
  t.deepEqual(
    centrals[1]?.received.map(({ url, headers }) => [url.pathname, 'x-api-key' in headers]),
    [
      ['/health', false],
      ['/api/v1/groups', true],
    ],
  )
})

test('if every central is stale, the read returns and reports its age', async t => {
  const { client, warned } = clientOf([await scripted(t, stale({ items: [] })), await scripted(t, stale({}))])
  t.deepEqual((await client.getGroups()).items, [])
  t.deepEqual(warned, [30])
})

test('a write moves from a paused central to another, with the same idempotency key', async t => {
  const [paused, good] = [await scripted(t, () => {}), await scripted(t, json({ id: 'j1' }))]
  const { client } = clientOf([paused, good])
  t.like(await client.putConfigPathKey({ path: '/a', key: 'k', body: { value: 1 } }), { id: 'j1' })
  t.is(paused.received[1]?.url.pathname, '/health')
  t.is(good.received.at(-1)?.headers['idempotency-key'], paused.received[0]?.headers['idempotency-key'])
})

test('a central that is only slow keeps its request', async t => {
  const slowly: Step = response => void sleep(PROBE_MS * 1.5).then(() => json({ items: [] })(response))
  const [slow, other] = [await scripted(t, slowly, json({})), await scripted(t, json({}))]
  t.deepEqual((await clientOf([slow, other]).client.getGroups()).items, [])
  t.is(other.received.length, 0)
})
