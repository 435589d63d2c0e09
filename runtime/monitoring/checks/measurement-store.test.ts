import test from 'ava'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { MEASUREMENT_RETENTION_MS, MeasurementStore, BUCKET_MS, bucketAt } from './measurement-store.ts'

const query = { group: 'g', revision: 2, metric: 'errorRate', fromMs: 0, nodes: null }
const measured = { group: 'g', revision: 2, metric: 'errorRate', count: 2, mean: 5 }

test('sums samples per bucket and filters reads by node, revision and time', t => {
  const clock = new VirtualClock()
  const store = new MeasurementStore(clock)
  const atMs = bucketAt(clock.wallMs())
  store.take('a', 0, [measured, { ...measured, revision: 1, mean: 50 }])
  store.take('a', 0, [measured])
  store.take('b', 0, [measured])
  t.deepEqual(store.read(query), [{ atMs, count: 6, sum: 30 }])
  t.deepEqual(store.read({ ...query, nodes: new Set(['b', 'c']) }), [{ atMs, count: 2, sum: 10 }])
  t.deepEqual(store.read({ ...query, revision: 1 }), [{ atMs, count: 2, sum: 100 }])
  t.deepEqual(store.read({ ...query, metric: 'latencyMs' }), [])
  t.deepEqual(store.read({ ...query, fromMs: atMs + 1 }), [])
})

test('samples that an offline agent buffered count at the time they were measured', t => {
  const clock = new VirtualClock()
  const store = new MeasurementStore(clock)
  const atMs = bucketAt(clock.wallMs())
  store.take('a', 3 * BUCKET_MS, [measured])
  t.deepEqual(store.read({ ...query, fromMs: atMs - 2 * BUCKET_MS }), [])
  t.is(store.read({ ...query, fromMs: atMs - 3 * BUCKET_MS }).length, 1)
  store.take('a', MEASUREMENT_RETENTION_MS + 1, [{ ...measured, metric: 'old' }])
  t.deepEqual(store.read({ ...query, metric: 'old' }), [])
})

test('evicts the oldest buckets by age and by size', t => {
  const clock = new VirtualClock()
  const store = new MeasurementStore(clock, 3)
  for (const node of ['a', 'b', 'c']) {
    store.take(node, 0, [measured])
    clock.advanceBy(BUCKET_MS)
  }
  t.is(store.read(query).length, 3)
  store.take('d', 0, [measured])
  t.is(store.size, 3)
  t.deepEqual(store.read({ ...query, nodes: new Set(['a']) }), [])
  clock.advanceBy(MEASUREMENT_RETENTION_MS + BUCKET_MS)
  store.take('e', 0, [measured])
  t.is(store.size, 1)
})
