import test from 'ava'
import { VirtualClock } from '../../../lib/ports/virtual-clock.ts'
import type { Finding } from '../../../monitoring/health/watch-conditions.ts'
import { LOST_CENTRAL_MS_MAX, LostCentrals } from './lost-centrals.ts'

/** The view of central `a`, after `a`, `b` and `c` have run together. */
class Cluster {
  readonly clock = new VirtualClock()
  watch = new LostCentrals(this.clock)
  #raised: readonly Finding[] = []

  constructor() {
    this.run(2, 'a', 'b', 'c')
  }

  /** Returns the subjects of the alerts after these centrals have run for a time. */
  run(seconds: number, ...names: readonly string[]): readonly string[] {
    for (let second = 0; second < seconds; second++) {
      this.clock.advanceBy(1_000)
      for (const name of names) this.watch.observe({ name, isLeaving: false })
      this.#raised = this.watch.findings(this.#raised) ?? this.#raised
    }
    return this.#raised.map(({ subject }) => subject)
  }
}

test('a crashed central raises an alert until it returns or is replaced', t => {
  const cluster = new Cluster()
  t.deepEqual(cluster.run(80, 'a', 'b'), [])
  t.deepEqual(cluster.run(100, 'a'), ['central/c', 'central/b'])
  t.deepEqual(cluster.run(5, 'a', 'c'), ['central/b'])
  t.deepEqual(cluster.run(5, 'a', 'c', 'd'), [])
})

test('the alert survives a restart of the leader, and expires', t => {
  const cluster = new Cluster()
  cluster.run(100, 'a', 'b')
  cluster.watch = new LostCentrals(cluster.clock)
  t.deepEqual(cluster.run(5, 'a', 'b'), ['central/c'])
  cluster.clock.advanceBy(LOST_CENTRAL_MS_MAX)
  t.deepEqual(cluster.run(5, 'a', 'b'), [])
})

test('a NATS outage and a graceful stop raise no alert', t => {
  const cluster = new Cluster()
  t.deepEqual([cluster.run(200), cluster.run(5, 'a')], [[], []])
  cluster.watch.observe({ name: 'b', isLeaving: true })
  cluster.watch.observe({ name: 'c', isLeaving: true })
  t.deepEqual(cluster.run(200, 'a'), [])
})
