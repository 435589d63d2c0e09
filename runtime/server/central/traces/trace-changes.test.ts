import test from 'ava'
import { ADMIN, declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { type Span, Tracer } from '../../../lib/tracing/tracer.ts'
import { NODE_SPANS_MAX } from './rollout-spans.ts'
import { traceChanges } from './trace-changes.ts'

const TRACE = 'ab'.repeat(16)
const CALLER = { ...ADMIN, traceparent: `00-${TRACE}-${'cd'.repeat(8)}-01` }

/** Starts a group whose nodes run revision 1. */
async function traced(nodes: readonly string[]) {
  const core = await TestCore.start()
  await core.apply(declare('one'))
  await core.join('web', ...nodes)
  await core.applied('web', 1, ...nodes)
  const spans: Span[] = []
  const tracer = new Tracer({ record: span => void spans.push(span), counts: { sent: 0, dropped: 0 } })
  const named = (name: string) => spans.filter(span => span.name === name)
  return { core, spans, tracer, named, stop: traceChanges(core.leader, tracer) }
}

test('a change forms one span tree from request to process, timed by its records', async t => {
  const { core, spans, tracer, named } = await traced(['a', 'b'])
  const program = { process: 'shop', instance: '7', revision: 2, state: 'running', sinceMs: 5 } as const
  core.programs.set('a', [program]).set('b', [])
  const close = tracer.openRequest(TRACE, { spanId: 'request', isSampled: true })
  await core.apply(declare('hunter2'), {}, CALLER)
  close()
  await core.applied('web', 2, 'b')
  core.clock.advanceBy(40)
  await core.applied('web', 2, 'a')
  core.clock.advanceBy(40)
  await core.applied('web', 2, 'a')
  const above = (span: Span | undefined): readonly string[] =>
    span === undefined ? [] : [span.name, ...above(spans.find(one => one.spanId === span.parentId))]
  const [acknowledged] = named('process applied')
  t.deepEqual(above(acknowledged), ['process applied', 'node applied', 'rollout web', 'job apply'])
  t.is(named('job apply')[0]?.parentId, 'request')
  t.deepEqual(
    named('node applied').map(span => span.endMs - span.startMs),
    [40],
    'once, at the first report',
  )
  t.like(acknowledged, {
    startMs: acknowledged?.endMs,
    attributes: { 'konor.reported_by': 'process' },
  })
  t.like(named('node has'), [{ attributes: { 'konor.node': 'b' } }], 'no node has applied it there')
  t.true(spans.every(({ traceId }) => traceId === TRACE))
  t.notRegex(JSON.stringify(spans), /hunter2/)
  await core.stop()
})

test('a rolled back change names rejecting and silent nodes without quoting their reasons', async t => {
  const { core, spans, named } = await traced(['a', 'b'])
  await core.apply(declare('two', 'strong'), {}, CALLER)
  await core.report('b', 'web', { revision: 2, phase: 'staging' }, 1)
  await core.report('a', 'web', { revision: 2, phase: 'rejected', reason: 'hunter2 is too short' }, 1)
  await core.quiet()
  t.like(named('node rejected'), [{ error: 'rejected', attributes: { 'konor.node': 'a' } }])
  t.like(named('node unanswered'), [{ attributes: { 'konor.node': 'b' }, events: [{ name: 'staging' }] }])
  t.like(named('rollout web'), [{ error: 'rejected' }])
  t.like(named('job apply'), [{ attributes: { 'konor.outcome': 'failed' } }])
  t.notRegex(JSON.stringify(spans), /hunter2/)
  await core.stop()
})

test('in a large group, only the first and last nodes get spans', async t => {
  const nodes = Array.from({ length: 2 * NODE_SPANS_MAX + 20 }, (_, at) => `n${at}`)
  const { core, named } = await traced(nodes)
  await core.apply(declare('two', 'strong'), {}, CALLER)
  await core.staged('web', 2, ...nodes)
  await core.applied('web', 2, ...nodes)
  t.deepEqual(
    named('node applied').map(({ attributes }) => attributes['konor.node']),
    [...nodes.slice(0, NODE_SPANS_MAX), ...nodes.slice(-NODE_SPANS_MAX)],
  )
  t.like(named('rollout web'), [{ attributes: { 'konor.nodes.left_out': 20 } }])
  await core.stop()
})

test('the next leader continues the same trace and emits no node span twice', async t => {
  const { core, tracer, named, stop } = await traced(['a', 'b'])
  await core.apply(declare('two'), {}, CALLER)
  await core.applied('web', 2, 'a')
  stop()
  traceChanges(core.leader, new Tracer(tracer.sink))
  await core.applied('web', 2, 'a', 'b')
  const parentId = named('rollout web')[0]?.spanId
  t.deepEqual(
    named('node applied').map(span => span.parentId),
    [parentId, parentId],
  )
  t.truthy(parentId)
  await core.stop()
})

test('a caller that does not sample gets no spans', async t => {
  const { core, spans, tracer } = await traced(['a'])
  const close = tracer.openRequest(TRACE, { spanId: 'request', isSampled: false })
  await core.apply(declare('two'), {}, CALLER)
  close()
  await core.applied('web', 2, 'a')
  t.deepEqual(spans, [])
  await core.stop()
})
