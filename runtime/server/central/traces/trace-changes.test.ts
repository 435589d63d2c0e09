import test from 'ava'
import { ADMIN, declare, TestEngine } from '../../../core/leader/engine.test.kit.ts'
import { type Span, Tracer } from '../../../lib/tracing/tracer.ts'
import { NODE_SPANS_MAX } from './rollout-spans.ts'
import { traceChanges } from './trace-changes.ts'

const TRACE = 'ab'.repeat(16)
const CALLER = { ...ADMIN, traceparent: `00-${TRACE}-${'cd'.repeat(8)}-01` }

/** A group whose nodes run revision 1. */
async function traced(nodes: readonly string[]) {
  const engine = await TestEngine.start()
  await engine.apply(declare('one'))
  await engine.join('web', ...nodes)
  await engine.applied('web', 1, ...nodes)
  const spans: Span[] = []
  const tracer = new Tracer({ record: span => void spans.push(span), counts: { sent: 0, dropped: 0 } })
  const named = (name: string) => spans.filter(span => span.name === name)
  return { engine, spans, tracer, named, stop: traceChanges(engine.leader, tracer) }
}

test('a change is one tree from its request to the process, with the times of its records', async t => {
  const { engine, spans, tracer, named } = await traced(['a', 'b'])
  const program = { process: 'shop', instance: '7', revision: 2, state: 'running', sinceMs: 5 } as const
  engine.programs.set('a', [program]).set('b', [])
  const close = tracer.openRequest(TRACE, { spanId: 'request', isSampled: true })
  await engine.apply(declare('hunter2'), {}, CALLER)
  close()
  await engine.applied('web', 2, 'b')
  engine.clock.advanceBy(40)
  await engine.applied('web', 2, 'a')
  engine.clock.advanceBy(40)
  await engine.applied('web', 2, 'a')
  const above = (span: Span | undefined): readonly string[] =>
    span === undefined ? [] : [span.name, ...above(spans.find(one => one.spanId === span.parentId))]
  const [acknowledged] = named('process applied')
  t.deepEqual(above(acknowledged), ['process applied', 'node applied', 'rollout web', 'job apply'])
  t.is(named('job apply')[0]?.parentId, 'request')
  t.deepEqual(
    named('node applied').map(span => span.endMs - span.startMs),
    [40],
    'once, when it was first said',
  )
  t.like(acknowledged, {
    startMs: acknowledged?.endMs,
    attributes: { 'konor.reported_by': 'process', 'konor.said_by': 'process' },
  })
  t.like(named('node has'), [{ attributes: { 'konor.node': 'b' } }], 'nobody has applied it there')
  t.true(spans.every(({ traceId }) => traceId === TRACE))
  t.notRegex(JSON.stringify(spans), /hunter2/)
  await engine.stop()
})

test('a change that goes back names who refused and who was silent, and quotes nobody', async t => {
  const { engine, spans, named } = await traced(['a', 'b'])
  await engine.apply(declare('two', 'strong'), {}, CALLER)
  await engine.report('b', 'web', { revision: 2, phase: 'staging' }, 1)
  await engine.report('a', 'web', { revision: 2, phase: 'rejected', reason: 'hunter2 is too short' }, 1)
  await engine.quiet()
  t.like(named('node rejected'), [{ error: 'rejected', attributes: { 'konor.node': 'a' } }])
  t.like(named('node unanswered'), [{ attributes: { 'konor.node': 'b' }, events: [{ name: 'staging' }] }])
  t.like(named('rollout web'), [{ error: 'rejected' }])
  t.like(named('job apply'), [{ attributes: { 'konor.outcome': 'failed' } }])
  t.notRegex(JSON.stringify(spans), /hunter2/)
  await engine.stop()
})

test('of many nodes the first and the last have spans', async t => {
  const nodes = Array.from({ length: 2 * NODE_SPANS_MAX + 20 }, (_, at) => `n${at}`)
  const { engine, named } = await traced(nodes)
  await engine.apply(declare('two', 'strong'), {}, CALLER)
  await engine.staged('web', 2, ...nodes)
  await engine.applied('web', 2, ...nodes)
  t.deepEqual(
    named('node applied').map(({ attributes }) => attributes['konor.node']),
    [...nodes.slice(0, NODE_SPANS_MAX), ...nodes.slice(-NODE_SPANS_MAX)],
  )
  t.like(named('rollout web'), [{ attributes: { 'konor.nodes.left_out': 20 } }])
  await engine.stop()
})

test('the next leader goes on with the same trace, and tells no node twice', async t => {
  const { engine, tracer, named, stop } = await traced(['a', 'b'])
  await engine.apply(declare('two'), {}, CALLER)
  await engine.applied('web', 2, 'a')
  stop()
  traceChanges(engine.leader, new Tracer(tracer.sink))
  await engine.applied('web', 2, 'a', 'b')
  const parentId = named('rollout web')[0]?.spanId
  t.deepEqual(
    named('node applied').map(span => span.parentId),
    [parentId, parentId],
  )
  t.truthy(parentId)
  await engine.stop()
})

test('a caller who does not sample gets no spans', async t => {
  const { engine, spans, tracer } = await traced(['a'])
  const close = tracer.openRequest(TRACE, { spanId: 'request', isSampled: false })
  await engine.apply(declare('two'), {}, CALLER)
  close()
  await engine.applied('web', 2, 'a')
  t.deepEqual(spans, [])
  await engine.stop()
})
