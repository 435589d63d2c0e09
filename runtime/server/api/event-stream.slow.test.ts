import test from 'ava'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import type { EventView } from '../../core/contract/views.ts'
import { EVENT_HEARTBEAT_MS } from '../../core/contract/rest-terms.ts'
import {
  manifests,
  serveApi,
  startTestCentral,
  type TestCentral,
} from '../../../simulations/kit/central.test.kit.ts'

/** Reads a stream until its text contains `wanted`, then disconnects. */
async function readUntil(
  { call }: Pick<TestCentral, 'call'>,
  query: string,
  wanted: string,
  headers: Record<string, string> = {},
): Promise<string> {
  const leave = new AbortController()
  const response = await call(`/api/v1/events?${query}`, { headers, signal: leave.signal })
  let text = ''
  const decoder = new TextDecoder()
  for await (const chunk of response.body ?? []) {
    text += decoder.decode(chunk as Uint8Array, { stream: true })
    if (text.includes(wanted)) break
  }
  leave.abort()
  return text
}

const idsOf = (text: string): string[] => [...text.matchAll(/^id: (\S+)$/gm)].map(([, id]) => id ?? '')

/** Declares the groups one by one and freezes the cluster. Returns all of central's events, up to the freeze. */
async function declareGroups({ root, control }: TestCentral, ...names: readonly string[]) {
  for (const name of names) {
    const documents = manifests(
      `ConfigSet /${name} { entries: { a: 1 } }`,
      `Group ${name} { sets: [/${name}], policy: eventual }`,
    )
    await root('POST', 'apply', documents, { prefer: 'wait=60' })
  }
  await root('POST', 'freeze')
  const events: EventView[] = []
  for await (const event of control.events('1-0.0', new AbortController().signal)) {
    if ('reset' in event) throw new Error('the history is incomplete')
    events.push(event)
    if (event.type === 'cluster.frozen') break
  }
  return events
}

test('resumes after any ID without gaps or duplicates, by header or query', async t => {
  const central = await startTestCentral(t)
  const ids = (await declareGroups(central, 'orders', 'payments')).map(({ id }) => id)
  t.true(ids.length >= 10)
  const last = `id: ${ids.at(-1)}\n`
  for (const [index, since] of ['1-0.0', ...ids.slice(0, -1)].entries()) {
    t.deepEqual(idsOf(await readUntil(central, `since=${since}`, last)), ids.slice(index))
    const header = { 'last-event-id': since }
    t.deepEqual(idsOf(await readUntil(central, `since=${ids[2]}`, last, header)), ids.slice(index))
  }
})

// `central/reads/event-stream.slow.test.ts` shows that compacted history causes the same reset.
test('a foreign timeline or an unknown position starts with a reset and a snapshot', async t => {
  const central = await startTestCentral(t)
  const id = (await declareGroups(central, 'payments')).at(-1)?.id
  for (const since of ['9-4.0', '1-999.0']) {
    const text = await readUntil(central, `since=${since}`, '"nodes":[]')
    t.true(text.includes(`id: ${id}\nevent: reset\ndata: {"id":"${id}","groups":[{"name":"payments"`), text)
  }
})

test('a filter hides other groups, and a heartbeat advances the position past them', async t => {
  const clock = new VirtualClock()
  const central = await startTestCentral(t)
  const server = await serveApi(t, central, { clock })
  const events = await declareGroups(central, 'orders', 'payments', 'mail')
  const last = events.at(-1)?.id

  const reading = readUntil(server, 'since=1-0.0&group=payments', `id: ${last}\n\n`)
  let isRead = false
  void reading.finally(() => (isRead = true))
  while (!isRead) {
    clock.advanceBy(EVENT_HEARTBEAT_MS)
    await new Promise(resolve => setImmediate(resolve))
  }
  const text = await reading
  t.deepEqual(
    [...text.matchAll(/^data: (.*)$/gm)].map(([, data = '']) => (JSON.parse(data) as EventView).address),
    ['group/payments', 'rollout/payments/1', 'group/payments'],
  )
  t.true(text.includes(`: heartbeat\nid: ${last}\n\n`), text)
})

test('a filter matches a group by address or by the data of an event', async t => {
  const central = await startTestCentral(t)
  const at = '2026-01-01T00:00:00.000Z'
  async function* events(): AsyncGenerator<EventView> {
    yield { id: '1-1.0', type: 'A', at, address: 'group/orders', data: {} }
    yield { id: '1-2.0', type: 'B', at, address: 'sub/payments/n1', data: {} }
    yield { id: '1-3.0', type: 'C', at, address: 'sub/orders/n1', data: {} }
    yield { id: '1-4.0', type: 'D', at, address: 'job/j1', data: { group: 'payments' } }
  }
  const { call } = await serveApi(t, central, { control: { ...central.control, events } })
  t.deepEqual(idsOf(await (await call('/api/v1/events?group=payments')).text()), ['1-2.0', '1-4.0'])
})

test('the connection closes with its stream, so that it cannot delay shutdown', async t => {
  const { call } = await startTestCentral(t)
  const leave = new AbortController()
  const response = await call('/api/v1/events', { signal: leave.signal })
  t.is(response.headers.get('connection'), 'close')
  leave.abort()
})

test('malformed positions are rejected before the stream starts', async t => {
  const { call } = await startTestCentral(t)
  t.is((await call('/api/v1/events?since=1-x')).status, 400)
  t.is((await call('/api/v1/events', { headers: { 'last-event-id': 'nonsense' } })).status, 400)
  t.is((await call('/api/v1/events', { headers: { accept: 'application/json' } })).status, 406)
})

test('the number of streams per caller is limited', async t => {
  const { call } = await startTestCentral(t)
  const leave = new AbortController()
  const open = (): Promise<Response> => call('/api/v1/events', { signal: leave.signal })
  const streams = await Promise.all(Array.from({ length: 64 }, open))
  t.true(streams.every(({ status }) => status === 200))
  const refused = await call('/api/v1/events')
  t.is(refused.status, 429)
  t.like(await refused.json(), { code: 'KONOR_API_STREAMS_EXHAUSTED', details: { bound: 64 } })
  leave.abort()
})

test('closing the server ends streams', async t => {
  const { call, api } = await serveApi(t, await startTestCentral(t))
  const response = await call('/api/v1/events')
  await api.close()
  t.regex(await response.text(), /^retry: /)
})
