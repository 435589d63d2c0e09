import test from 'ava'
import { isKonorError } from '../../../actors/domain/errors/konor-error.ts'
import { chainRecords } from '../../journal/record-hash.ts'
import { encodeState } from '../kernel/state-codec.ts'
import { silentLogger } from '../../lib/ports/logger.ts'
import { SeededRandom } from '../../lib/ports/seeded-random.ts'
import { VirtualClock } from '../../lib/ports/virtual-clock.ts'
import { declare, TestCore } from './core.test.kit.ts'
import { Follower } from './follower.ts'
import { openKernel } from './open-kernel.ts'
import { TestSharedLog } from './shared-log.test.kit.ts'
import { LEASE_MS, ELECTION_TIMEOUT_LEASES } from './lease.ts'
import { REGISTRY } from '../../modules.ts'

/**
 * @param stalledMs How long the follower stalls after it starts. Timers that are due meanwhile fire when it resumes.
 */
async function follow(log: TestSharedLog, stalledMs = 0) {
  const journal = log.open()
  const { kernel } = await openKernel(REGISTRY, journal)
  const clock = new VirtualClock()
  const startTimer = clock.startTimer.bind(clock)
  clock.startTimer = (ms, fire) => startTimer(Math.max(ms, stalledMs - clock.monotonicMs()), fire)
  const random = new SeededRandom('follower')
  const follower = new Follower({
    registry: REGISTRY,
    kernel,
    journal,
    clock,
    random,
    logger: silentLogger,
    leaseMs: LEASE_MS,
  })
  let outcome: unknown = 'follows'
  const silent = follower.followUntilLeaderless().then(
    () => (outcome = 'silent'),
    (error: unknown) => (outcome = error),
  )
  return { journal, kernel, clock, follower, silent, outcome: () => outcome }
}

/** Advances the clock in steps, so that the journal can respond in between. */
async function pass(clock: VirtualClock, ms: number): Promise<void> {
  const untilMs = clock.monotonicMs() + ms
  while (clock.monotonicMs() < untilMs) {
    clock.advanceBy(Math.min(LEASE_MS / 10, untilMs - clock.monotonicMs()))
    await new Promise(resolve => setImmediate(resolve))
  }
}

test("a follower reaches the leader's exact state and notifies listeners once per record", async t => {
  const log = new TestSharedLog()
  const { kernel, follower } = await follow(log)
  const seqs: number[] = []
  follower.onFolded(({ seq }) => seqs.push(seq))
  const leader = await TestCore.start(log.open())
  await leader.apply(declare('one'))
  await leader.quiet()
  t.deepEqual(encodeState(kernel.state), encodeState(leader.kernel.state))
  t.deepEqual(
    seqs,
    log.disk.records.map(({ seq }) => seq),
  )
  await leader.stop()
})

test('heartbeats of the current epoch stop a follower from claiming, but those of an old epoch do not', async t => {
  const log = new TestSharedLog()
  const leader = await TestCore.start(log.open())
  const { clock, outcome, silent } = await follow(log)
  for (let beat = 0; beat < 20; beat++) {
    clock.advanceBy(LEASE_MS)
    log.beat(1)
  }
  clock.jumpWallBy(3_600_000)
  await pass(clock, ELECTION_TIMEOUT_LEASES * LEASE_MS - 1)
  t.is(outcome(), 'follows', 'a wall clock jump of an hour does not count as silence')
  log.beat(0)
  await pass(clock, 1.1 * LEASE_MS)
  await silent
  t.is(outcome(), 'silent')
  await leader.stop()
})

test("after a final heartbeat, a follower claims as soon as it has folded the leader's last record", async t => {
  const log = new TestSharedLog()
  const leader = await TestCore.start(log.open())
  const { clock, kernel, outcome, silent } = await follow(log)
  const { epoch, seq } = kernel.position
  log.beat(epoch, seq + 1)
  clock.advanceBy(LEASE_MS)
  await Promise.resolve()
  t.is(outcome(), 'follows')
  await leader.submit({ principal: 'system', scopes: ['system'] }, 'claim', {})
  clock.advanceBy(LEASE_MS / 4)
  await silent
  t.is(outcome(), 'silent')
  await leader.stop()
})

test('a final heartbeat of an old epoch does not trigger an early claim', async t => {
  const log = new TestSharedLog()
  const leader = await TestCore.start(log.open())
  const { clock, kernel, outcome, follower, silent } = await follow(log)
  log.beat(kernel.position.epoch - 1, 0)
  await pass(clock, ELECTION_TIMEOUT_LEASES * LEASE_MS - 1)
  t.is(outcome(), 'follows')
  follower.stop()
  await silent
  await leader.stop()
})

test('a stalled follower does not count the stall as leader silence, even if its timeout expired', async t => {
  const stalledMs = (ELECTION_TIMEOUT_LEASES + 0.5) * LEASE_MS
  const log = new TestSharedLog()
  await (await TestCore.start(log.open())).stop()
  const { clock, outcome, silent } = await follow(log, stalledMs)
  await pass(clock, stalledMs + ELECTION_TIMEOUT_LEASES * LEASE_MS - 1)
  t.is(outcome(), 'follows')
  await pass(clock, 1.1 * LEASE_MS)
  await silent
  t.is(outcome(), 'silent')
})

test('a follower in a new cluster does not wait for a leader', async t => {
  const { clock, outcome, silent } = await follow(new TestSharedLog())
  t.is(outcome(), 'follows')
  clock.advanceBy(LEASE_MS)
  await silent
  t.is(outcome(), 'silent')
})

test('a follower rejects writes and names the leader', async t => {
  const log = new TestSharedLog()
  const { follower } = await follow(log)
  const error = await t.throwsAsync(follower.submit())
  t.true(isKonorError(error, 'KONOR_ENGINE_NO_LEADER'))
  t.regex(error?.message ?? '', /the leader is unknown/)
  const leader = await TestCore.start(log.open())
  await leader.submit({ principal: 'system', scopes: ['system'] }, 'claim', { central: 'central-2' })
  t.is(follower.leader, undefined, 'only a claim of a later epoch changes the leader')
  await leader.stop()
})

test('a record with diverging outputs stops the follower and leaves its state unchanged', async t => {
  const log = new TestSharedLog()
  const leader = await TestCore.start(log.open())
  await leader.apply(declare('one'))
  await leader.stop()
  const [last] = log.disk.records.splice(-1)
  if (last === undefined) return t.fail()
  const { journal, kernel, silent, outcome } = await follow(log)
  const before = encodeState(kernel.state)
  const { seq: _, prevHash: __, hash: ___, ...draft } = last
  const forged = { ...draft, outputs: new Uint8Array([0x80]) }
  log.disk.records.push(...chainRecords(await journal.head(), [forged]))
  log.deliver()
  await silent
  t.true(isKonorError(outcome(), 'KONOR_KERNEL_DIVERGED'))
  t.deepEqual(encodeState(kernel.state), before)
})
