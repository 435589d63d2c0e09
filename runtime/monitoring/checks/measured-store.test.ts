import test from 'ava'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { MEASURED_KEPT_MS, MeasuredStore, STRETCH_MS, stretchAt } from './measured-store.ts'

const asked = { group: 'g', revision: 2, metric: 'errorRate', fromMs: 0, nodes: null }
const measured = { group: 'g', revision: 2, metric: 'errorRate', count: 2, mean: 5 }

test('measurements add up by stretch, and are read for the nodes, the revision and the time asked for', t => {
  const clock = new VirtualClock()
  const store = new MeasuredStore(clock)
  const atMs = stretchAt(clock.wallMs())
  store.take('a', 0, [measured, { ...measured, revision: 1, mean: 50 }])
  store.take('a', 0, [measured])
  store.take('b', 0, [measured])
  t.deepEqual(store.read(asked), [{ atMs, count: 6, sum: 30 }])
  t.deepEqual(store.read({ ...asked, nodes: new Set(['b', 'c']) }), [{ atMs, count: 2, sum: 10 }])
  t.deepEqual(store.read({ ...asked, revision: 1 }), [{ atMs, count: 2, sum: 100 }])
  t.deepEqual(store.read({ ...asked, metric: 'latencyMs' }), [])
  t.deepEqual(store.read({ ...asked, fromMs: atMs + 1 }), [])
})

test('what an agent held back while it was away counts from when it was measured', t => {
  const clock = new VirtualClock()
  const store = new MeasuredStore(clock)
  const atMs = stretchAt(clock.wallMs())
  store.take('a', 3 * STRETCH_MS, [measured])
  t.deepEqual(store.read({ ...asked, fromMs: atMs - 2 * STRETCH_MS }), [])
  t.is(store.read({ ...asked, fromMs: atMs - 3 * STRETCH_MS }).length, 1)
  store.take('a', MEASURED_KEPT_MS + 1, [{ ...measured, metric: 'old' }])
  t.deepEqual(store.read({ ...asked, metric: 'old' }), [])
})

test('the oldest go when time or room is up', t => {
  const clock = new VirtualClock()
  const store = new MeasuredStore(clock, 3)
  for (const node of ['a', 'b', 'c']) {
    store.take(node, 0, [measured])
    clock.advanceBy(STRETCH_MS)
  }
  t.is(store.read(asked).length, 3)
  store.take('d', 0, [measured])
  t.is(store.size, 3)
  t.deepEqual(store.read({ ...asked, nodes: new Set(['a']) }), [])
  clock.advanceBy(MEASURED_KEPT_MS + STRETCH_MS)
  store.take('e', 0, [measured])
  t.is(store.size, 1)
})
