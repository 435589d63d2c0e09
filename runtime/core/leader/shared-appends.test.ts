import test from 'ava'
import { silentLogger } from '../../lib/ports/logger.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { TestCore } from './core.test.kit.ts'
import { createLeader } from './create-leader.ts'
import { systemInput } from './input-of.ts'

test('facts that follow a fact share an append, and neither the first one nor a request waits', async t => {
  const core = await TestCore.start()
  await core.stop()
  const { kernel, journal, clock } = core
  const { registry, seals, order } = core.leader
  const leader = createLeader({
    ...order,
    registry,
    seals,
    kernel,
    journal,
    clock,
    random: new SeededRandom('shared'),
    logger: silentLogger,
    faults: noFaults,
    holdDeadlinesMs: 1_000,
    onDeposed: () => t.fail(),
    factIntervalMs: 20,
  })
  const input = systemInput('liveness', { changes: [] })
  const { seq } = await leader.submitFact(input)
  const second = leader.submitFact(input)
  await core.quiet()
  clock.advanceBy(19)
  const third = leader.submitFact(input)
  await core.quiet()
  t.is(leader.position.seq, seq)
  clock.advanceBy(1)
  t.deepEqual([(await second).seq, (await third).seq], [seq + 1, seq + 1])

  const fourth = leader.submitFact(input)
  await core.quiet()
  const request = await leader.submit(() => ({ input }))
  t.deepEqual([(await fourth).seq, request.seq], [seq + 2, seq + 3])
  await leader.stop()
})
