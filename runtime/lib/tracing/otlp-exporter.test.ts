import test from 'ava'
import { startCollector } from '../../../simulations/kit/otlp-collector.test.kit.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { silentLogger } from '../ports/logger.ts'
import { VirtualClock } from '../ports/virtual-clock.ts'
import { BATCH_DELAY_MS, OtlpExporter, SPANS_WAITING_MAX } from './otlp-exporter.ts'
import type { Span } from './tracer.ts'

const SPAN: Span = {
  traceId: 'ab'.repeat(16),
  spanId: 'cd'.repeat(8),
  parentId: undefined,
  name: 'job apply',
  startMs: 1_700_000_000_123,
  endMs: 1_700_000_000_100,
  attributes: { count: 2, unknown: undefined },
}

async function exporting(t: Parameters<typeof startCollector>[0]) {
  const collector = await startCollector(t)
  const clock = new VirtualClock()
  const warnings: object[] = []
  const logger = { ...silentLogger, warn: (fields: object) => void warnings.push(fields) }
  const settings = { endpoint: new URL(collector.url), headers: () => ({ key: 'hunter2' }), resource: {} }
  return { collector, clock, warnings, exporter: new OtlpExporter(settings, clock, logger) }
}

test('spans wait in a bounded queue while the collector is unavailable, and are sent when it recovers', async t => {
  const { collector, clock, warnings, exporter } = await exporting(t)
  collector.status = 503
  for (let count = 0; count < SPANS_WAITING_MAX + 3; count++) exporter.record(SPAN)
  clock.advanceBy(BATCH_DELAY_MS)
  await pollUntil('it has warned', () => warnings.length > 0)
  t.deepEqual(exporter.counts, { sent: 0, dropped: 3 })
  t.notRegex(JSON.stringify(warnings), /hunter2/)
  collector.status = 200
  clock.step()
  await pollUntil('all are sent', () => exporter.counts.sent === SPANS_WAITING_MAX)
  t.like(collector.spans[0], {
    startTimeUnixNano: '1700000000123000000',
    endTimeUnixNano: '1700000000123000000',
    attributes: [{ key: 'count', value: { intValue: '2' } }, { key: 'konor.clock.went_back' }],
  })
})

test('rejected spans are not retried, and an unresponsive collector does not block shutdown', async t => {
  const { collector, clock, exporter } = await exporting(t)
  collector.status = 400
  exporter.record(SPAN)
  clock.advanceBy(BATCH_DELAY_MS)
  await pollUntil('it is dropped', () => exporter.counts.dropped === 1)
  collector.status = undefined
  exporter.record(SPAN)
  const closing = exporter.close()
  clock.advanceBy(2 * BATCH_DELAY_MS)
  await closing
  t.deepEqual(exporter.counts, { sent: 0, dropped: 2 })
})

test('spans that a collector rejects in a 200 response count as dropped, and are not sent again', async t => {
  const { collector, clock, warnings, exporter } = await exporting(t)
  collector.body = { partialSuccess: { rejectedSpans: '2', errorMessage: 'hunter2' } }
  for (let count = 0; count < 3; count++) exporter.record(SPAN)
  clock.advanceBy(BATCH_DELAY_MS)
  await pollUntil('it has warned', () => warnings.length > 0)
  await exporter.close()
  t.deepEqual(exporter.counts, { sent: 1, dropped: 2 })
  t.like(warnings[0], { why: 'it rejected 2 of 3 spans' })
  t.is(collector.spans.length, 3)
})

test('the next attempt honors Retry-After', async t => {
  const { collector, clock, warnings, exporter } = await exporting(t)
  Object.assign(collector, { status: 429, headers: { 'retry-after': '60' } })
  exporter.record(SPAN)
  clock.advanceBy(BATCH_DELAY_MS)
  await pollUntil('it has warned', () => warnings.length > 0)
  collector.status = 200
  const refusedAtMs = clock.monotonicMs()
  clock.step()
  t.is(clock.monotonicMs() - refusedAtMs, 60_000)
  await pollUntil('it is sent', () => exporter.counts.sent === 1)
})
