import { once } from 'node:events'
import { createServer } from 'node:net'
import test from 'ava'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { digestOf } from '../../actors/domain/canonical/digest.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { FrameReader, frameOf } from '../socket/frame.ts'
import type { Measured } from '../socket/session-context.ts'
import { METRICS_PER_REPORT_MAX } from '../socket/socket-limits.ts'
import { serveGroups, socketPath } from '../socket/serve-groups.test.kit.ts'
import { connectClient } from './connect.ts'
import { MEASUREMENT_FLUSH_MS, MeasurementBuffer, type MeasuredMeans } from './measurement-buffer.ts'
import { createTestClient } from './test-client.ts'

test('a measurement reaches the agent with the revision that the process ran', async t => {
  const taken: Measured[] = []
  const { path, groups } = await serveGroups(t, { onMeasured: measured => void taken.push(measured) })
  groups.activate('g', { a: 1 })
  const konor = await connectClient({ group: 'g', process: 'p', socket: path, settleMs: 1 })
  konor.report('errorRate', 0.25)
  konor.report('errorRate', 0.75)
  konor.report('latencyMs', 12)
  await konor.close()
  t.deepEqual(taken, [{ group: 'g', revision: 1, metrics: { errorRate: 0.5, latencyMs: 12 } }])
})

test('reporting to an older or unreachable agent does not affect the process', async t => {
  const path = await socketPath(t)
  const asked: string[] = []
  const state = { revision: 3, digest: digestOf({}), activation: 1, size: 1, stale: false, owesAck: false }
  const server = createServer(socket => {
    const reader = new FrameReader()
    socket.on('error', () => undefined)
    socket.on('data', (chunk: Buffer) => {
      reader.push(chunk)
      for (let body = reader.next(); body !== undefined; body = reader.next()) {
        const { id = 0, op } = decodeCbor(body) as Readonly<Record<string, string | number>>
        asked.push(String(op))
        const error = { code: 'KONOR_SOCKET_OP_UNKNOWN', message: 'no such operation' }
        const hello = { id, ok: true, protocol: 1, node: 'n', groups: { g: { ...state, values: {} } } }
        socket.write(frameOf(encodeCanonical(op === 'report' ? { id, ok: false, error } : { ...hello })))
      }
    })
  }).listen(path)
  await once(server, 'listening')
  const konor = await connectClient({ group: 'g', process: 'p', socket: path })
  const warned = once(process, 'warning')
  konor.report('errorRate', 1)
  const [warning] = (await warned) as [Error]
  t.regex(warning.message, /cannot report measurements: the agent is older than this SDK/)
  konor.report('errorRate', 1)
  server.close()
  await konor.close()
  t.deepEqual(asked, ['hello', 'report', 'bye'])
  t.notThrows(() => konor.report('errorRate', 1))

  const away = await connectClient({ group: 'g', process: 'p', socket: `${path}.gone`, connectTimeoutMs: 1 })
  t.notThrows(() => away.report('errorRate', 1))
  await away.close()
})

test('each second is sent as its mean, and a revision change splits the window', t => {
  const clock = new VirtualClock()
  const sent: MeasuredMeans[] = []
  const warnings: string[] = []
  let revision = 1
  const feed = new MeasurementBuffer({
    clock,
    revision: () => revision,
    send: means => void sent.push(means),
    warn: message => void warnings.push(message),
  })
  for (let request = 0; request < 10_000; request++) feed.report('latencyMs', request % 2)
  clock.advanceBy(MEASUREMENT_FLUSH_MS)
  t.deepEqual(sent.splice(0), [{ revision: 1, metrics: { latencyMs: 0.5 } }])
  feed.report('latencyMs', 5)
  revision = 2
  feed.report('latencyMs', 7)
  clock.advanceBy(MEASUREMENT_FLUSH_MS)
  t.deepEqual(sent.splice(0), [
    { revision: 1, metrics: { latencyMs: 5 } },
    { revision: 2, metrics: { latencyMs: 7 } },
  ])
  t.is(clock.pending, 0)

  for (const value of [Number.NaN, Infinity, 1e300, 'x' as unknown as number]) feed.report('rate', value)
  feed.report('no name', 1)
  feed.report('no name', 1)
  t.is(warnings.length, 5)
  for (let index = 0; index <= METRICS_PER_REPORT_MAX; index++) feed.report(`m${index}`, -0)
  feed.close()
  t.is(Object.keys(sent[0]?.metrics ?? {}).length, METRICS_PER_REPORT_MAX)
  t.is(sent[0]?.metrics['m0'], 0)
  t.is(clock.pending, 0)
})

test('a test client records the reported measurements', async t => {
  const konor = createTestClient()
  konor.report('errorRate', 0.5)
  const warned = once(process, 'warning')
  konor.report('errorRate', 0 / 0)
  await warned
  t.deepEqual(konor.reported, [{ metric: 'errorRate', value: 0.5 }])
})
