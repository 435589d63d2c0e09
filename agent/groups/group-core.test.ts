import test from 'ava'
import { BOOT_LOOP_WINDOW_MS } from './boot-loop-guard.ts'
import { wakeAtMs } from './group-core.ts'
import { OBTAIN_TRIES_MAX } from './reconcile.ts'
import { digestOfActivation } from './group-views.ts'
import {
  APPLY_TIMEOUT_MS,
  GroupDriver,
  PREPARE_TIMEOUT_MS,
  candidate,
  generation,
  process,
} from './group-driver.test.kit.ts'

const [one, two, three] = [generation(1), generation(2), generation(3)]

/** Creates a node that has applied revision 1. */
function steady(): GroupDriver {
  const driver = new GroupDriver()
  driver.desire({ committed: one })
  return driver
}

/** Like `steady`, with revision 2 applied as well. */
function steadyOnTwo(): GroupDriver {
  const driver = steady()
  driver.desire({ committed: two })
  return driver
}

/** Connects an instance of a process and disconnects it without `bye`. */
function crashInstance(driver: GroupDriver, name: string, instance: string): void {
  driver.register(process(name, instance))
  driver.send({ type: 'DISCONNECTED', registration: process(name, instance) })
}

test('the committed revision is fetched, activated and applied when no process is connected', t => {
  const driver = steady()
  t.like(driver.served, { revision: 1, activation: 1, stale: false })
  t.deepEqual(driver.report.progress, { revision: 1, phase: 'applied' })
  t.true(driver.stored.has(one.digest))
  t.is(wakeAtMs(driver.state), undefined)
})

test("a staged candidate is never activated without central's command", t => {
  const driver = steady()
  driver.desire({ committed: one, candidate: candidate(two, false) })
  t.deepEqual(driver.report.progress, { revision: 2, phase: 'staged' })
  driver.pass(24 * 3_600_000)
  driver.register(process('billing'))
  t.like(driver.served, { revision: 1, activation: 1 })
})

test('a candidate is staged only after every preparing process accepts it', t => {
  const driver = steady()
  const [billing, web, plain] = [process('billing', '1', true), process('web', '1', true), process('plain')]
  driver.register(billing, web, plain)
  driver.desire({ committed: one, candidate: candidate(two, false) })
  t.deepEqual(driver.receivedBy(billing), ['prepare 2'])
  t.deepEqual(driver.receivedBy(plain), [])
  t.is(digestOfActivation(driver.state, 2), two.digest)
  driver.acknowledge(billing, { phase: 'prepare' })
  t.is(driver.report.progress?.phase, 'staging')
  driver.acknowledge(web, { phase: 'prepare' })
  t.is(driver.report.progress?.phase, 'staged')
  driver.desire({ committed: one, candidate: candidate(two, true) })
  t.like(driver.served, { revision: 2, activation: 2 })
  t.deepEqual(driver.receivedBy(plain), ['change 2'])
})

test('a rejected or timed-out prepare rejects the candidate, and nothing is activated', t => {
  for (const refuse of [true, false]) {
    const driver = steady()
    const billing = process('billing', '1', true)
    driver.register(billing)
    driver.desire({ committed: one, candidate: candidate(two, true) })
    if (refuse) driver.acknowledge(billing, { phase: 'prepare', outcome: 'rejected', reason: 'bad port' })
    else driver.pass(PREPARE_TIMEOUT_MS)
    const reason = refuse ? 'billing: bad port' : 'billing did not acknowledge in time'
    t.deepEqual(driver.report.progress, { revision: 2, phase: 'rejected', reason })
    t.is(driver.served?.revision, 1)
  }
})

test('an activation number that processes prepare is never used for another generation', t => {
  const driver = steady()
  const billing = process('billing', '1', true)
  driver.register(billing)
  driver.desire({ committed: one, candidate: candidate(two, false) })
  t.deepEqual(driver.receivedBy(billing), ['prepare 2'])
  driver.desire({ committed: three })
  t.like(driver.served, { revision: 3, activation: 3 })
})

test('a revision is applied once every pinned process has acknowledged it', t => {
  const driver = steady()
  const [billing, web] = [process('billing'), process('web')]
  driver.register(billing, web)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(billing)
  driver.acknowledge(billing)
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(web)
  t.is(driver.report.progress?.phase, 'applied')
})

test('an acknowledgement of another activation is ignored', t => {
  const driver = steady()
  driver.register(process('billing'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.acknowledge(process('billing'), { activation: 1 })
  driver.acknowledge(process('stranger'))
  t.is(driver.report.progress?.phase, 'activated')
})

test("a rejection or a timeout is reported, and the node waits for central's decision", t => {
  for (const silent of [true, false]) {
    const driver = steady()
    driver.register(process('billing'))
    driver.desire({ committed: one, candidate: candidate(two, true) })
    if (silent) driver.pass(APPLY_TIMEOUT_MS)
    else driver.acknowledge(process('billing'), { outcome: 'rejected', reason: 'no' })
    const reason = silent ? 'billing did not acknowledge in time' : 'billing: no'
    t.deepEqual(driver.report.progress, { revision: 2, phase: 'rejected', reason })
    t.is(driver.served?.revision, 2)
    driver.desire({ committed: one, candidate: candidate(two, true) })
    t.is(driver.served?.activation, 2)
    // Central decides. A rollback is a newer revision.
    driver.desire({ committed: generation(3, 'contents of 1') })
    t.like(driver.served, { revision: 3, activation: 3, digest: generation(3, 'contents of 1').digest })
    t.is(driver.report.fallback, null)
  }
})

test('withdrawing an active candidate causes a reported fallback', t => {
  const driver = steady()
  driver.register(process('billing'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.desire({ committed: one })
  t.like(driver.served, { revision: 1, activation: 3 })
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'candidate-withdrawn' })
})

test('an active candidate becomes the committed revision without another activation', t => {
  const driver = steady()
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.desire({ committed: two })
  t.like(driver.served, { revision: 2, activation: 2, stale: false })
})

test('bye cancels a pending acknowledgement, but a disconnect passes it to the replacement', t => {
  const driver = steady()
  driver.register(process('billing'), process('web'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.send({ type: 'BYE', registration: process('web') })
  driver.send({ type: 'DISCONNECTED', registration: process('billing') })
  t.is(driver.report.progress?.phase, 'activated')
  driver.register(process('billing', '2'))
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(process('billing', '2'))
  t.is(driver.report.progress?.phase, 'applied')
})

test('a candidate is not applied if a process crashes on it and does not reconnect', t => {
  const driver = steady()
  driver.register(process('billing'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.send({ type: 'DISCONNECTED', registration: process('billing') })
  driver.pass(APPLY_TIMEOUT_MS - 1)
  t.is(driver.report.progress?.phase, 'activated')
  driver.pass(1)
  t.deepEqual(driver.report.progress, {
    revision: 2,
    phase: 'rejected',
    reason: 'billing disconnected and did not reconnect in time',
  })
})

test('a process that connects during an unresolved candidate must acknowledge it', t => {
  const driver = steady()
  driver.register(process('billing'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.register(process('late'))
  driver.acknowledge(process('billing'))
  t.is(driver.report.progress?.phase, 'activated')
  driver.acknowledge(process('late'))
  t.is(driver.report.progress?.phase, 'applied')
})

test('a reconnecting instance must acknowledge again unless it still holds what it acknowledged', t => {
  for (const heldActivation of [undefined, 1, 2]) {
    const driver = steady()
    driver.register(process('billing'), process('web'))
    driver.desire({ committed: one, candidate: candidate(two, true) })
    driver.acknowledge(process('billing'))
    driver.send({ type: 'DISCONNECTED', registration: process('billing') })
    driver.send({ type: 'REGISTERED', registration: process('billing'), heldActivation })
    driver.acknowledge(process('web'))
    t.is(driver.report.progress?.phase, heldActivation === 2 ? 'applied' : 'activated')
  }
})

test('three crashes soon after an activation cause a fallback and a quarantine until a retry', t => {
  const driver = steady()
  for (const instance of ['of one', 'of one, too']) crashInstance(driver, 'billing', instance)
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.pass(APPLY_TIMEOUT_MS)
  t.is(driver.report.progress?.phase, 'applied')
  for (const instance of ['1', '2', '3']) {
    t.is(driver.served?.revision, 2)
    crashInstance(driver, 'billing', instance)
  }
  t.like(driver.served, { revision: 1, activation: 3, stale: false })
  t.regex(driver.report.progress?.reason ?? '', /^crash-loop: billing: /)
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'crash-loop' })
  driver.desire({ committed: two })
  t.like(driver.served, { revision: 1, activation: 3, stale: true })
  driver.crash()
  driver.send({ type: 'LINK_UP' })
  driver.desire({ committed: two })
  t.like(driver.served, { revision: 1, activation: 3, stale: true })
  driver.desire({ committed: two, retry: 1 })
  t.like(driver.served, { revision: 2, activation: 4, stale: false })
  t.is(driver.report.fallback, null)
})

test('late crashes, crashes of different processes and reconnects do not trip the boot-loop guard', t => {
  const late = steadyOnTwo()
  late.pass(BOOT_LOOP_WINDOW_MS + 1)
  for (const instance of ['1', '2', '3']) crashInstance(late, 'billing', instance)
  const different = steadyOnTwo()
  for (const name of ['a', 'b', 'c']) crashInstance(different, name, '1')
  const back = steadyOnTwo()
  for (let times = 0; times < 5; times++) crashInstance(back, 'billing', '1')
  for (const driver of [late, different, back]) t.is(driver.served?.revision, 2)
})

test('a crash loop with no older revision is reported and the revision stays active, also after a restart', t => {
  const driver = steady()
  for (const instance of ['1', '2', '3']) crashInstance(driver, 'billing', instance)
  t.like(driver.served, { revision: 1, activation: 1 })
  t.regex(driver.report.progress?.reason ?? '', /^crash-loop: billing: /)
  driver.crash()
  t.like(driver.served, { revision: 1, activation: 1 })
})

test('after a restart the applied revision is served as stale until the link is up', t => {
  const driver = steadyOnTwo()
  driver.crash()
  t.like(driver.served, { revision: 2, activation: 2, stale: true })
  t.is(driver.report.fallback, null)
  driver.register(process('billing'))
  driver.send({ type: 'LINK_UP' })
  t.false(driver.served?.stale)
  driver.send({ type: 'LINK_DOWN' })
  t.deepEqual(driver.receivedBy(process('billing')), ['fresh', 'stale'])
})

test('a restart before applied falls back, and the desired state activates the candidate again', t => {
  const driver = steady()
  driver.register(process('billing'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.crash()
  t.like(driver.served, { revision: 1, activation: 3, stale: true })
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'restart-before-applied' })
  driver.send({ type: 'LINK_UP' })
  driver.desire({ committed: one, candidate: candidate(two, true) })
  t.like(driver.served, { revision: 2, activation: 4 })
  t.is(driver.report.fallback, null)
})

test('a corrupt generation falls back to the previous one and is fetched again', t => {
  const driver = steadyOnTwo()
  driver.damaged.add(two.digest)
  driver.crash()
  t.like(driver.served, { revision: 1, activation: 3 })
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'corrupt-generation' })
  driver.send({ type: 'LINK_UP' })
  driver.desire({ committed: two })
  t.like(driver.served, { revision: 2, activation: 4 })
})

test('if every stored generation is corrupt, nothing is served until a fetch succeeds', t => {
  const driver = steadyOnTwo()
  for (const { digest } of [one, two]) driver.damaged.add(digest)
  driver.crash()
  t.is(driver.served, undefined)
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'corrupt-generation' })
  driver.send({ type: 'LINK_UP' })
  driver.desire({ committed: two })
  t.is(driver.served?.revision, 2)
})

test('losing the newest state is reported and causes a new activation number', t => {
  const driver = steadyOnTwo()
  driver.crash(true)
  t.like(driver.served, { revision: 2, activation: 3 })
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'corrupt-state' })
})

test('no process is notified of an activation before it is durable', t => {
  const driver = steady()
  driver.register(process('billing'))
  driver.holding = true
  driver.desire({ committed: two })
  driver.release()
  t.is(driver.held[0]?.do, 'persist')
  t.is(driver.served?.revision, 1)
  t.deepEqual(driver.receivedBy(process('billing')), [])
  // A process that registers meanwhile is notified with the others and must also acknowledge.
  driver.register(process('late'))
  driver.release()
  t.is(driver.served?.revision, 2)
  t.deepEqual(driver.receivedBy(process('late')), ['change 2'])
  driver.holding = false
  driver.acknowledge(process('billing'))
  t.is(driver.report.progress?.phase, 'activated')
})

test('a revision with conflicting content is rejected, but a restored timeline may reuse its number', t => {
  const driver = steadyOnTwo()
  driver.desire({ committed: generation(2, 'else') })
  t.deepEqual(driver.warnings, ['KONOR_AGENT_REVISION_CONFLICT'])
  t.is(driver.served?.digest, two.digest)
  driver.desire({ timeline: 2, committed: generation(2, 'else') })
  t.is(driver.served?.digest, generation(2, 'else').digest)
  t.deepEqual(driver.report.fallback, { from: 2, reason: 'restored-timeline' })
})

test('a retry notifies processes again of an active revision that they rejected', t => {
  const driver = steady()
  driver.register(process('billing'))
  driver.desire({ committed: one, candidate: candidate(two, true) })
  driver.acknowledge(process('billing'), { outcome: 'rejected', reason: 'not yet' })
  driver.desire({ committed: one, candidate: candidate(two, true), retry: 1 })
  t.deepEqual(driver.receivedBy(process('billing')), ['change 2', 'change 3'])
  driver.acknowledge(process('billing'))
  t.is(driver.report.progress?.phase, 'applied')
})

test('a fetch is retried a bounded number of times, then the revision is rejected until a retry', t => {
  const driver = steady()
  driver.missing.add(two.digest)
  driver.desire({ committed: two })
  for (let tries = 1; tries < OBTAIN_TRIES_MAX; tries++) {
    const wakeAt = wakeAtMs(driver.state)
    if (wakeAt === undefined) return t.fail(`nothing to wait for after ${tries} tries`)
    driver.pass(wakeAt - driver.nowMs)
  }
  t.deepEqual(driver.report.progress, {
    revision: 2,
    phase: 'rejected',
    reason: 'cannot fetch the bundle: no such blob',
  })
  t.is(wakeAtMs(driver.state), undefined)
  t.like(driver.served, { revision: 1, stale: true })
  driver.missing.clear()
  driver.desire({ committed: two, retry: 1 })
  t.like(driver.served, { revision: 2, stale: false })
})

test('a bundle that failed to fetch is tried again for another revision with the same content', t => {
  const driver = steady()
  driver.missing.add(two.digest)
  driver.desire({ committed: two })
  for (let tries = 1; tries < OBTAIN_TRIES_MAX; tries++) driver.pass(60_000)
  t.is(driver.report.progress?.phase, 'rejected')
  driver.desire({ committed: two })
  t.is(wakeAtMs(driver.state), undefined)
  driver.missing.clear()
  driver.desire({ committed: { ...two, revision: 3 } })
  t.is(driver.served?.revision, 3)
})

test('a fetch interrupted by a broken link resumes when the link is up again', t => {
  const driver = steady()
  driver.send({ type: 'LINK_DOWN' })
  driver.desire({ committed: two })
  t.is(driver.served?.revision, 1)
  driver.send({ type: 'LINK_UP' })
  t.is(driver.served?.revision, 2)
})

test('a removed node serves nothing, and its activation numbers continue when it rejoins', t => {
  const driver = steadyOnTwo()
  driver.register(process('billing'))
  driver.send({ type: 'REMOVED' })
  t.is(driver.served, undefined)
  t.deepEqual(driver.receivedBy(process('billing')), ['stale'])
  t.false(driver.disk.member)
  driver.desire({ committed: three })
  t.like(driver.served, { revision: 3, activation: 3 })
})

test('an empty desired state deletes nothing', t => {
  const driver = steadyOnTwo()
  driver.desire({})
  t.is(driver.served?.revision, 2)
})
