import { join } from 'node:path'
import test from 'ava'
import { type CollectedSpan, startCollector } from '../../simulations/kit/otlp-collector.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

test("a change produces one trace, from the caller's span to the process that applied it", async t => {
  const collector = await startCollector(t)
  const { home, up, konor, agent } = await startCluster(t)
  const central = await up('central', ['--otlp-endpoint', collector.url])
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  await agent('n1', (await konor(['token', 'create', 'payments', '-q'])).out.trim())
  const run = ['run', '--group', 'payments', '--socket', join(home, 'n1.sock'), '--', 'sleep', '600']
  spawnKonor(t, run, { cwd: home })
  await pollUntil('the program runs', async () =>
    (await konor(['describe', 'node', 'n1', '-o', 'json'])).out.includes('"running"'),
  )
  const [traceId, callerId] = ['ab'.repeat(16), 'cd'.repeat(8)]
  const env = { TRACEPARENT: `00-${traceId}-${callerId}-01` }
  t.is((await konor(['config', 'set', '/teams/payments', 'region=hunter2', '--wait'], { env })).code, 0)
  // Central flushes pending spans when it stops.
  await central.stop()

  const { spans } = collector
  const above = (span: CollectedSpan): readonly (string | undefined)[] => {
    const parent = spans.find(({ spanId }) => spanId === span.parentSpanId)
    return [span.name.split(' /')[0], ...(parent === undefined ? [span.parentSpanId] : above(parent))]
  }
  t.deepEqual(spans.filter(span => span.traceId === traceId && span.name === 'process applied').map(above), [
    ['process applied', 'node applied', 'rollout payments', 'job apply', 'PATCH', callerId],
  ])
  const first = spans.filter(span => span.traceId !== traceId && span.name === 'job apply')
  t.deepEqual(first.map(above), [['job apply', 'POST', undefined]], 'a trace that konor began has a root')
  t.notRegex(JSON.stringify(spans), /hunter2/)
})
