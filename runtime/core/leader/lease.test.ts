import { derivedRing } from '../../lib/sealing/key-ring.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import test from 'ava'
import { outcomeUnknownError } from '../contract/problem.ts'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { noFaults } from '../../lib/ports/fault-points.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { createLeader } from './create-leader.ts'
import { holdLease, LEASE_MS, ELECTION_TIMEOUT_LEASES } from './lease.ts'
import type { RunningLeader } from './leader.ts'
import { openKernel } from './open-kernel.ts'
import { TestSharedLog } from './shared-log.test.kit.ts'
import { REGISTRY } from '../../modules.ts'

const SYSTEM = { by: 'system', scopes: ['system'] }

/** Starts a leader that claims the next epoch and holds the lease. */
async function startLeader(log: TestSharedLog) {
  const journal = log.open()
  const { kernel } = await openKernel(REGISTRY, journal)
  const [clock, random] = [new VirtualClock(), new SeededRandom(`lease ${kernel.position.seq}`)]
  const epoch = kernel.position.epoch + 1
  const parts = { journal, clock, random, logger: silentLogger }
  const causes: unknown[] = []
  const leader = createLeader({
    registry: REGISTRY,
    seals: new Seals(derivedRing(new Uint8Array(32))),
    ...parts,
    kernel,
    faults: noFaults,
    timeline: 1,
    epoch,
    holdDeadlinesMs: 1_000,
    onDeposed: cause => causes.push(cause),
  })
  await claim(leader)
  const release = holdLease({ ...parts, leader, leaseMs: LEASE_MS })
  return { journal, clock, leader, release, causes }
}

function claim(leader: RunningLeader) {
  return leader.submit(() => ({ input: { route: 'claim', ...SYSTEM, body: {} } }))
}

test('a leader sends a heartbeat per lease and stays leader while it receives them', async t => {
  const log = new TestSharedLog()
  const { clock, causes, release } = await startLeader(log)
  clock.advanceBy(10 * LEASE_MS)
  t.is(log.beats.length, 11)
  t.deepEqual(causes, [])
  release()
  clock.advanceBy(10 * LEASE_MS)
  t.is(log.beats.length, 11)
  t.is(clock.pending, 0)
})

test('a leader that is cut off from the journal steps down after the election timeout', async t => {
  const log = new TestSharedLog()
  const { clock, journal, leader, causes } = await startLeader(log)
  journal.isCutOff = true
  clock.advanceBy(ELECTION_TIMEOUT_LEASES * LEASE_MS)
  t.deepEqual(causes, [])
  clock.advanceBy(LEASE_MS)
  t.is(causes.length, 1)
  t.true(isKonorError(await t.throwsAsync(claim(leader)), 'KONOR_ENGINE_NO_LEADER'))
})

test('a later claim deposes a leader immediately, and its pending append is not published', async t => {
  const log = new TestSharedLog()
  const { journal, leader, causes } = await startLeader(log)
  let answer = (): void => {}
  journal.beforeAnswer = () => new Promise(resolve => (answer = resolve))
  const published: number[] = []
  leader.onFolded(({ seq }) => published.push(seq))
  const pending = claim(leader)
  while (log.disk.records.length < 2) await new Promise(resolve => setImmediate(resolve))
  const { release } = await startLeader(log)
  t.is(causes.length, 1)
  answer()
  t.like(await t.throwsAsync(pending), { code: outcomeUnknownError('').code })
  t.deepEqual(published, [])
  release()
})

test('a leader that raises its own epoch is not deposed', async t => {
  const { leader, causes, release } = await startLeader(new TestSharedLog())
  await leader.fence({ timeline: 1, epoch: 7 })
  t.is(leader.position.epoch, 8)
  t.deepEqual(causes, [])
  release()
})

test("a stale leader's uncommitted epoch does not depose the current leader, and the stale one steps down", async t => {
  const log = new TestSharedLog()
  const late = await startLeader(log)
  const append = late.journal.append.bind(late.journal)
  let send = (): void => {}
  const sent = new Promise<void>(resolve => (send = resolve))
  late.journal.append = request => sent.then(() => append(request))
  late.journal.isCutOff = true
  const rightful = await startLeader(log)
  const raised = late.leader.fence({ timeline: 1, epoch: 2 })
  late.journal.isCutOff = false
  late.clock.advanceBy(LEASE_MS)
  t.deepEqual(log.beats, [1, 2, 1])
  t.deepEqual(rightful.causes, [])
  log.deliver()
  t.is(late.causes.length, 1)
  send()
  await t.throwsAsync(raised)
  rightful.release()
})
