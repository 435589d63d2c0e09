import test from 'ava'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { LEASE_MS } from '../../core/leader/lease.ts'
import { compacted } from '../../journal/retention.ts'
import { ADMIN, TestCentrals } from './centrals.test.kit.ts'
import type { Replica } from './compose-replica.ts'

function leads({ role }: Replica): boolean {
  return role === 'leads'
}

test('one of two centrals leads, and the follower serves reads and names the leader to writers', async t => {
  const centrals = new TestCentrals()
  const one = centrals.start('central-1').replica
  await centrals.until('the first leads', () => leads(one))
  const two = centrals.start('central-2').replica
  await centrals.until('the second follows', () => two.role === 'follows')
  await one.control?.changeEntries({ path: '/a', set: { key: 'value' }, remove: [] }, ADMIN)
  await centrals.until('it is folded', () => two.control?.index() === one.control?.index())
  t.is((await two.control?.key('/a', 'key'))?.value, 'value')
  t.true(two.control?.health().ready)
  const refusal = await t.throwsAsync(async () => two.control?.freeze(ADMIN))
  t.true(isKonorError(refusal, 'KONOR_ENGINE_NO_LEADER'))
  await centrals.until('leases pass', () => centrals.clock.monotonicMs() > 60_000)
  t.deepEqual([one.role, two.role], ['leads', 'follows'], 'a live leader stays leader')
  await one.close()
  await two.close()
  t.is(centrals.clock.pending, 0)
})

test('a central that loses a leader election wins a later one', async t => {
  const centrals = new TestCentrals()
  let left = ['central-1', 'central-2', 'central-3'].map(name => centrals.start(name).replica)
  while (left.length > 0) {
    await centrals.until('one leads', () => left.some(leads))
    const leader = left.find(leads)
    await leader?.close()
    left = left.filter(one => one !== leader)
  }
  t.is(centrals.clock.pending, 0)
})

test('after a handover another central leads within a lease, and the old leader stops claiming', async t => {
  const centrals = new TestCentrals()
  const one = centrals.start('central-1').replica
  await centrals.until('the first leads', () => leads(one))
  const two = centrals.start('central-2').replica
  await centrals.until('the second follows', () => two.role === 'follows')
  const underWay = one.control?.changeEntries({ path: '/a', set: { key: 'value' }, remove: [] }, ADMIN)
  await one.handOver()
  await t.notThrowsAsync(async () => underWay)
  await pollUntil('the first follows', () => one.role === 'follows')
  centrals.clock.advanceBy(LEASE_MS / 4)
  await pollUntil('the second leads', () => leads(two))
  await two.control?.freeze(ADMIN)
  await pollUntil('the first has folded it', () => one.control?.frozen())
  t.is((await two.control?.key('/a', 'key'))?.value, 'value')
  await two.close()
  await centrals.until('leases pass', () => centrals.clock.monotonicMs() > 60_000)
  t.is(one.role, 'follows')
  await one.close()
  t.is(centrals.clock.pending, 0)
})

test('a follower that was partitioned from an idle journal does not depose the leader on reconnect', async t => {
  const centrals = new TestCentrals()
  const one = centrals.start('central-1').replica
  await centrals.until('the first leads', () => leads(one))
  const second = centrals.start('central-2')
  const two = second.replica
  await centrals.until('the second follows', () => two.role === 'follows')
  const backMs = centrals.clock.monotonicMs() + 10 * LEASE_MS
  second.journal.isCutOff = true
  await centrals.until('it is unreachable for a long time', () => centrals.clock.monotonicMs() >= backMs)
  t.is(two.role, 'follows')
  second.journal.isCutOff = false
  await centrals.until('leases pass', () => centrals.clock.monotonicMs() > backMs + 10 * LEASE_MS)
  t.deepEqual([one.role, two.role], ['leads', 'follows'])
  t.is(one.composed?.leader.position.epoch, 1)
  await one.close()
  await centrals.until('the second leads', () => leads(two))
  await two.close()
})

test('a follower that fell behind the retained history folds again and keeps following', async t => {
  const centrals = new TestCentrals()
  const one = centrals.start('central-1').replica
  await centrals.until('the first leads', () => leads(one))
  const { journal, replica: two } = centrals.start('central-2')
  await centrals.until('the second follows', () => two.role === 'follows')
  centrals.log.break(journal, compacted(1))
  await one.control?.freeze(ADMIN)
  await centrals.until('it is folded', () => two.control?.frozen() === true)
  t.deepEqual([one.role, two.role], ['leads', 'follows'])
  await one.close()
  await two.close()
})

test('a partitioned leader is replaced, and follows the new leader after it reconnects', async t => {
  const centrals = new TestCentrals()
  const roles: unknown[] = []
  const first = centrals.start('central-1', role => roles.push(role))
  const one = first.replica
  await centrals.until('the first leads', () => leads(one))
  const two = centrals.start('central-2').replica
  await centrals.until('the second follows', () => two.role === 'follows')
  first.journal.isCutOff = true
  await centrals.until('the second leads', () => leads(two))
  t.is(two.composed?.leader.position.epoch, 2)
  await centrals.until('the first follows', () => one.role === 'follows')
  t.deepEqual(
    roles,
    ['follows', 'leads', undefined, 'follows'],
    'it immediately reports that it is no longer the leader',
  )
  first.journal.isCutOff = false
  centrals.log.deliver()
  await two.control?.freeze(ADMIN)
  await centrals.until('it is folded', () => one.control?.index() === two.control?.index())
  t.true(one.control?.frozen())
  const refusal = await t.throwsAsync(async () => one.control?.thaw(ADMIN))
  t.regex(refusal?.message ?? '', /the leader is central-2/)
  await one.close()
  await two.close()
})

test('a central that cannot open its listeners yields leadership immediately and reports why', async t => {
  const centrals = new TestCentrals()
  const one = centrals.start('central-1').replica
  await centrals.until('the first leads', () => leads(one))
  let tries = 0
  const open = async (): Promise<never> => {
    tries++
    throw new KonorError('KONOR_GOSSIP_BIND', 'the port is taken')
  }
  const broken = centrals.start('central-2', undefined, { gossip: { preset: 'lan', open } }).replica
  const mayClaim = (epoch: number): boolean => epoch > 1
  const three = centrals.start('central-3', undefined, { mayClaim }).replica
  await centrals.until('both follow', () => broken.role === 'follows' && three.role === 'follows')
  await one.close()
  centrals.clock.advanceBy(LEASE_MS / 4)
  await pollUntil(
    'the second has stepped down again',
    () => centrals.log.beats.filter(at => at === 2).length > 1,
  )
  t.is(broken.unable, 'the port is taken')
  centrals.clock.advanceBy(LEASE_MS / 4)
  await pollUntil('the third leads', () => leads(three))
  await three.close()
  await centrals.until('its pause is over', () => broken.unable === undefined || tries > 1)
  t.true(centrals.clock.monotonicMs() > 10 * LEASE_MS, 'it did not claim leadership for a long time')
  await centrals.until('it tries again', () => tries > 1)
  await broken.close()
})

test('a leader that steps down leads again if no other central claims', async t => {
  const centrals = new TestCentrals()
  const one = centrals.start('central-1').replica
  await centrals.until('it leads', () => leads(one))
  await one.stepDown()
  t.false(leads(one))
  await centrals.until('it leads again', () => leads(one))
  t.is(one.position?.epoch, 2)
  await one.close()
  t.is(centrals.clock.pending, 0)
})
