import test from 'ava'
import type { EventOrGap } from './index.ts'
import {
  dropsConnection,
  clientWithoutPauses,
  refusal,
  scripted,
  type Step,
} from './scripted-central.test.kit.ts'

const event = (id: string): string => `id: ${id}\nevent: x\ndata: ${JSON.stringify({ id })}\n\n`
const reset = (id: string): string => event(id).replace('event: x', 'event: reset')
const head = { 'content-type': 'text/event-stream', 'konor-index': '1-5' }
const sends =
  (frames: string): Step =>
  response =>
    response.writeHead(200, head).end(frames)

async function first(count: number, events: AsyncIterable<EventOrGap>): Promise<string[]> {
  const seen: string[] = []
  for await (const one of events) if (seen.push(one.kind === 'gap' ? one.reason : one.id) === count) break
  return seen
}

test('events resume after the last complete one, even if the stream broke before the first', async t => {
  const central = await scripted(
    t,
    sends(''),
    sends(`${event('1-6.0')}id: 1-6.1\ndata: {"id`),
    dropsConnection,
    sends(`${event('1-6.1')}: heartbeat\nid: 1-8.0\n\n`),
    sends(event('1-9.0')),
  )
  const states: string[] = []
  const events = clientWithoutPauses(central.url).client.events({
    onConnection: state => void states.push(state),
  })
  t.deepEqual(await first(3, events), ['1-6.0', '1-6.1', '1-9.0'])
  t.deepEqual(central.queried('since'), [null, '1-5.999999999', '1-6.0', '1-6.0', '1-8.0'])
  t.deepEqual(central.queried('index'), [null, '1-5', '1-6', '1-6', '1-8'])
  t.is(states.join(' '), 'connected lost connected lost connected lost connected')
})

test('a relative start is extended by the time spent disconnected', async t => {
  const central = await scripted(t, sends(''), sends(event('1-2.0')))
  await first(1, clientWithoutPauses(central.url).client.events({ since: '10m' }))
  t.regex(central.queried('since').join(' '), /^10m0ms 10m[1-9]\d*ms$/)
})

test('a gap is reported with its reason', async t => {
  const restored = refusal('KONOR_ENGINE_INVALID', {}, { index: '1-40' })
  const central = await scripted(
    t,
    sends(reset('1-40.0')),
    restored,
    sends(reset('2-30.0') + event('2-31.0')),
  )
  const events = clientWithoutPauses(central.url).client.events({ since: '1-2.0' })
  t.deepEqual(await first(3, events), ['compacted', 'other-history', '2-31.0'])
})

test('a silent connection is reopened', async t => {
  const silent: Step = response => response.writeHead(200, head).flushHeaders()
  const central = await scripted(t, silent, sends(event('1-6.0')))
  const { client, timeOut } = clientWithoutPauses(central.url)
  const onConnection = (state: string): void => {
    if (state === 'connected' && central.received.length === 1) setImmediate(timeOut)
  }
  t.deepEqual(await first(1, client.events({ onConnection })), ['1-6.0'])
})

test('a rejection or a lasting outage throws, and the signal ends the iteration cleanly', async t => {
  const revoked = await scripted(t, sends(''), refusal('KONOR_API_UNAUTHENTICATED'))
  await t.throwsAsync(first(1, clientWithoutPauses(revoked.url).client.events()), {
    code: 'KONOR_API_UNAUTHENTICATED',
  })
  const gone = await scripted(t, sends(''), dropsConnection)
  const events = clientWithoutPauses(gone.url).client.events({ awayMsMax: 2_000 })
  await t.throwsAsync(first(1, events), { code: 'KONOR_CLI_UNREACHABLE' })

  const open = await scripted(t, response =>
    response.writeHead(200, head).write(event('1-6.0') + event('1-7.0')),
  )
  const { client, timeouts } = clientWithoutPauses(open.url)
  const stop = new AbortController()
  const seen: string[] = []
  for await (const { id } of client.events({ signal: stop.signal })) stop.abort(seen.push(id))
  t.deepEqual(seen, ['1-6.0'])
  t.is(timeouts.size, 0)
})
