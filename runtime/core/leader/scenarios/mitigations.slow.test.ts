import test, { type ExecutionContext } from 'ava'
import { SYSTEM } from '../core.test.kit.ts'
import { type Host, LivingFleet } from './living-fleet.test.kit.ts'
import { gradualWith, MINUTE_MS } from './lost-nodes.test.kit.ts'

const URGENT = { urgent: true }

const budget = (failureBudget: number) => gradualWith({ waves: ['100%'], failureBudget })

async function start(t: ExecutionContext, size: number, policy: object = budget(0)) {
  const fleet = await LivingFleet.start(policy, size, { processes: ['web'] })
  t.teardown(() => fleet.core.stop())
  return { fleet, host: fleet.hosts[0] ?? t.fail() }
}

function hang(host: Host): void {
  host.running.delete('web')
  host.agent.send({ type: 'HUNG', processes: ['web'] })
}

/** Returns a function that makes the host's process acknowledge again. */
function delay(host: Host): () => void {
  const running = [...host.running]
  host.running.clear()
  return () => running.forEach(([name, one]) => host.running.set(name, one))
}

test('a healthy process can reject an urgent change beside a stopped one', async t => {
  const { fleet, host } = await start(t, 1)
  host.stop()
  host.start('mailer')
  await fleet.sync()
  await fleet.write('/living', URGENT)
  t.is(fleet.outcome, 'committed')
  host.rejecting.add('mailer')
  await fleet.write('/living', URGENT)
  t.is(fleet.outcome, 'rolled-back')
})

test('a numeric failure budget applies to an urgent change', async t => {
  const { fleet } = await start(t, 4, budget(1))
  for (const [index, outcome] of ['committed', 'rolled-back'].entries()) {
    fleet.hosts[index]?.rejecting.add('web')
    await fleet.write('/living', URGENT)
    t.is(fleet.outcome, outcome)
  }
})

for (const policy of [{ uses: 'strong' }, { uses: 'eventual', with: { quorum: 3, floor: 3 } }])
  test(`${policy.uses} needs no offline or stopped node for an urgent change`, async t => {
    const { fleet, host } = await start(t, 3, policy)
    await fleet.setOnline(host, false)
    fleet.hosts[1]?.stop()
    await fleet.write('/living', URGENT)
    t.is(fleet.core.job(fleet.rollout.job).outcomes[0]?.outcome, 'committed')
  })

for (const [further, outcome] of [
  [2, 'committed'],
  [3, 'rolled-back'],
] as const)
  test(`an urgent change is ${outcome} if ${further} more nodes of 6 show the old fault`, async t => {
    const { fleet, host } = await start(t, 6)
    host.setHealth(false)
    const late = fleet.hosts.slice(-further)
    const resumes = late.map(delay)
    await fleet.write('/living', URGENT)
    for (const resume of resumes) resume()
    for (const one of late) one.setHealth(false)
    t.is(await fleet.finish(2 * MINUTE_MS), outcome)
  })

test('a correction does not wait for the slow rollback of a rejected urgent change', async t => {
  const { fleet, host } = await start(t, 2)
  delay(fleet.hosts[1] ?? t.fail())
  host.rejecting.add('web')
  await fleet.write('/living', URGENT)
  t.is(fleet.outcome, 'rolled-back')
  host.rejecting.clear()
  await fleet.write('/living', URGENT)
  t.true(fleet.core.group('living').candidate?.isUrgent)
  t.true(fleet.updated.includes(host))
})

test('an agent that restarts before an unhealthy process has answered keeps the mitigation', async t => {
  const { fleet, host } = await start(t, 1)
  host.setHealth(false)
  delay(host)
  await fleet.write('/living', URGENT)
  host.agent.crash()
  t.is(host.agent.served?.revision, fleet.revision)
  host.start()
  host.setHealth(false)
  t.is(await fleet.finish(MINUTE_MS / 2), 'committed')
})

for (const [trouble, nodes, outcome] of [
  ['hang', 1, 'committed'],
  ['hang', 2, 'failed'],
  ['reject', 1, 'failed'],
] as const)
  test(`with a budget of 1, an undo is ${outcome} if ${nodes} of 4 nodes ${trouble}`, async t => {
    const { fleet } = await start(t, 4, budget(1))
    await fleet.write('/living', URGENT)
    for (const host of fleet.hosts.slice(0, nodes))
      if (trouble === 'hang') hang(host)
      else host.rejecting.add('web')
    await fleet.sync()
    const undo = await fleet.core.undo(fleet.rollout.job)
    await fleet.run(MINUTE_MS / 2)
    t.is(fleet.core.job(undo).outcomes[0]?.outcome, outcome)
  })

for (const relapses of [false, true])
  test(`a node that failed its bake retries the committed revision${relapses ? ' only once' : ''}`, async t => {
    const { fleet, host } = await start(t, 4, budget(1))
    await fleet.write()
    host.setHealth(false)
    t.is(await fleet.finish(5 * MINUTE_MS), 'committed')
    await fleet.run(MINUTE_MS)
    t.false(fleet.updated.includes(host))
    host.setHealth(true)
    await fleet.sync()
    t.true(fleet.updated.includes(host))
    host.setHealth(!relapses)
    await fleet.run(2 * MINUTE_MS)
    host.setHealth(true)
    await fleet.run(MINUTE_MS)
    t.is(fleet.updated.includes(host), !relapses)
    t.is(fleet.view.state, relapses ? 'degraded' : 'steady')
  })

test('an unhealthy process that is killed before it answers rolls no urgent change back', async t => {
  const { fleet, host } = await start(t, 2)
  host.setHealth(false)
  const resume = delay(host)
  await fleet.write('/living', URGENT)
  resume()
  host.stop('web', 'DISCONNECTED')
  t.is(await fleet.finish(MINUTE_MS / 2), 'committed')
})

test('a mitigation stays if an unhealthy process is restarted, and cannot start', async t => {
  const { fleet, host } = await start(t, 1)
  host.setHealth(false)
  await fleet.write('/living', URGENT)
  host.restart()
  for (let exits = 0; exits < 4; exits++) host.restart('web', 'DISCONNECTED')
  t.is(host.agent.served?.revision, fleet.revision)
})

test('one earlier crash does not excuse a crash loop', async t => {
  const { fleet, host } = await start(t, 1)
  host.restart('web', 'DISCONNECTED')
  await fleet.write('/living', URGENT)
  for (let exits = 0; exits < 3; exits++) host.restart('web', 'DISCONNECTED')
  t.is(host.agent.report.fallback?.from, fleet.revision)
})

test('a service that accepts an urgent change and is then stopped does not stall it', async t => {
  const { fleet, host } = await start(t, 2)
  const resume = delay(fleet.hosts[1] ?? t.fail())
  await fleet.write('/living', URGENT)
  host.stop()
  resume()
  t.is(await fleet.finish(MINUTE_MS / 2), 'committed')
})

test('stopped nodes do not shrink the percentage that may reject an urgent change', async t => {
  const { fleet, host } = await start(t, 5, gradualWith({ failureBudget: '20%' }))
  for (const one of fleet.hosts.slice(3)) one.stop()
  host.rejecting.add('web')
  await fleet.write('/living', URGENT)
  t.is(fleet.outcome, 'committed')
})

test('an undo fails if a service ends instead of accepting it', async t => {
  const { fleet, host } = await start(t, 1)
  await fleet.write('/living', URGENT)
  const resume = delay(host)
  const undo = await fleet.core.undo(fleet.rollout.job)
  await fleet.sync()
  resume()
  host.stop()
  await fleet.run(MINUTE_MS / 2)
  t.is(fleet.core.job(undo).outcomes[0]?.outcome, 'failed')
})

test('an urgent change does not wait for a live node without a link', async t => {
  const { fleet, host } = await start(t, 3)
  host.isOnline = false
  await fleet.core.submit(SYSTEM, 'link-faults', { changes: [{ node: host.name, fault: 'lost' }] })
  await fleet.write('/living', URGENT)
  t.is(fleet.outcome, 'committed')
})
