import test from 'ava'
import { declare, TestCore } from '../../../core/leader/core.test.kit.ts'
import { silentLogger } from '../../../lib/ports/logger.ts'
import { LivenessMonitor } from './liveness-monitor.ts'
import { observedTimeFor } from './observed-time.ts'

test('after a restart, a node that returns does not cause a judgement of all missing nodes', async t => {
  const core = await TestCore.start()
  t.teardown(() => core.stop())
  await core.apply(declare('one'))
  const names = Array.from({ length: 150 }, (_, index) => `n${index}`)
  await core.join('web', ...names)
  const { leader, clock } = core
  let judged = 0
  const monitor = new LivenessMonitor({
    leader,
    clock,
    time: observedTimeFor(clock, 2_000),
    logger: silentLogger,
    links: () => [],
    linkOf: () => undefined,
    isReturning: () => ++judged < 0,
    heartbeatMs: 2_000,
    suspectAfterMs: 6_000,
    offlineAfterMs: 10_000,
    livenessGraceMs: 18_000,
  })
  t.teardown(() => monitor.stop())
  for (const name of names) {
    monitor.gossipUpdated(name, { status: 'alive', epoch: 1 })
    clock.advanceBy(1)
  }
  monitor.sweep()
  t.true(judged >= names.length && judged <= 3 * names.length, `${judged} judgements`)
})
