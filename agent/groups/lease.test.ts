import test from 'ava'
import { wakeAtMs } from './group-core.ts'
import { candidate, generation, GroupDriver, proofOf } from './group-driver.test.kit.ts'
import { LEASE_GRACE_MS } from './lease.ts'

const LEASE_MS = 60_000
const [one, two] = [generation(1), generation(2)]
const leased = { committed: one, candidate: { ...candidate(two, true), leaseMs: LEASE_MS } }

/** Creates a node that joined during the rollout, so it has never run the committed revision. */
function cutOff(desire: Parameters<GroupDriver['desire']>[0] = leased, isolatedMs = 0): GroupDriver {
  const driver = new GroupDriver()
  driver.desire(leased.committed === desire.committed ? leased : desire)
  driver.desire(desire)
  driver.pass(2 * LEASE_MS)
  driver.send({ type: 'LINK_DOWN', isolatedMs })
  return driver
}

for (const [name, desire] of Object.entries({ 'still wanted': leased, committed: { committed: two } }))
  test(`an expired candidate is not rejected, and runs again if it is ${name}`, t => {
    const driver = cutOff()
    driver.pass(LEASE_MS - 1)
    driver.send({ type: 'LINK_DOWN' })
    t.is(driver.served?.revision, 2)
    t.is(wakeAtMs(driver.state), driver.nowMs + 1, 'a failed reconnect renews nothing')
    driver.pass(1)
    driver.send({ type: 'PEER_REACHED' }, { type: 'LINK_UP' })
    t.like(driver.report, {
      active: 1,
      progress: { phase: 'staging' },
      fallback: { from: 2, reason: 'cut-off' },
    })
    driver.desire(desire)
    t.like(driver.report, { active: 2, progress: { phase: 'applied' }, fallback: null })
  })

test('the silence before a link closes counts against the lease', t => {
  const driver = cutOff(leased, 20_000)
  driver.pass(LEASE_MS - 20_000)
  t.is(driver.served?.revision, 1)
})

test('each answer from a peer renews the lease, also on disk', t => {
  const driver = cutOff()
  for (let round = 0; round < 3; round++) {
    driver.pass(LEASE_MS - 1)
    driver.send({ type: 'PEER_REACHED' })
  }
  driver.crash()
  driver.pass(LEASE_MS - 1)
  t.is(driver.served?.revision, 2)
  driver.pass(1)
  t.is(driver.served?.revision, 1)
})

test('an agent restart does not renew the lease, but leaves time to connect', t => {
  const driver = cutOff()
  driver.pass(LEASE_MS - 1)
  driver.crash()
  driver.pass(LEASE_GRACE_MS - 1)
  t.is(driver.served?.revision, 2)
  driver.pass(1)
  driver.crash()
  t.is(driver.served?.revision, 1)
})

test('a commit that arrives from a peer ends the lease', t => {
  const driver = cutOff()
  driver.send({ type: 'PEER_COMMITTED', proof: proofOf(two) })
  driver.crash()
  driver.pass(2 * LEASE_MS)
  t.is(driver.served?.revision, 2)
})

for (const [name, desire] of Object.entries({
  'the group has no committed revision': { ...leased, committed: null },
  'the next policy has no lease': { committed: one, candidate: candidate(two, true) },
}))
  test(`a cut-off node keeps its candidate if ${name}`, t => {
    const driver = cutOff(desire)
    driver.crash()
    driver.pass(2 * LEASE_MS)
    t.is(driver.served?.revision, 2)
    t.is(wakeAtMs(driver.state), undefined)
  })
