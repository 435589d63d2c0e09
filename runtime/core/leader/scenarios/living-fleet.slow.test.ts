import test, { type ExecutionContext } from 'ava'
import { unwritableDisks } from '../../../monitoring/health/watch-node-reports.ts'
import { ROOT, SYSTEM } from '../core.test.kit.ts'
import { type Host, LivingFleet } from './living-fleet.test.kit.ts'
import { gradualWith, MINUTE_MS, timedWith } from './lost-nodes.test.kit.ts'

const LISTED = { processes: ['web'] }
const LONG_MS = 10 * MINUTE_MS
const PROMPT_MS = 10_000
const STRICT = { failureBudget: 0, onTimeout: 'rollback', progressTimeout: '1m' }

const waves = (...list: unknown[]) => gradualWith({ ...STRICT, waves: list })

async function start(t: ExecutionContext, size: number, spec: object = LISTED, policy = waves(1, '100%')) {
  const fleet = await LivingFleet.start(policy, size, spec)
  t.teardown(() => fleet.core.stop())
  return { fleet, host: fleet.hosts[0] ?? t.fail() }
}

const FAULTS: Record<string, (host: Host) => void> = {
  'web was missing': host => host.stop(),
  'web was unhealthy': host => host.setHealth(false),
  'web did not answer': host => {
    host.running.clear()
    host.agent.send({ type: 'HUNG', processes: ['web'] })
  },
  'its agent could not write to its disk': host => void (host.agent.holding = true),
}

const POLICIES = {
  gradual: waves(1, '100%'),
  steps: waves({ step: 1 }),
  canary: { uses: 'canary', with: { cohort: 1, bake: '1m', watchRequests: false, then: waves('100%') } },
  custom: timedWith({ failureBudget: 0 }),
}

for (const [fault, inject] of Object.entries(FAULTS)) {
  for (const [name, policy] of Object.entries(POLICIES))
    test(`${name}: any one node of three is excused because ${fault}`, async t => {
      for (const index of [0, 1, 2]) {
        const { fleet } = await start(t, 3, LISTED, policy)
        inject(fleet.hosts[index] ?? t.fail())
        await fleet.write()
        t.is(fleet.updated.length, 1)
        t.is(await fleet.finish(3 * MINUTE_MS), 'committed')
        t.true(fleet.note.endsWith(`host-${index + 1} in living (${fault})`), fleet.note)
        await fleet.run(MINUTE_MS)
        t.is(fleet.view.state, 'steady')
      }
    })

  test(`a rollback does not wait for a node that is excused because ${fault}`, async t => {
    const { fleet, host } = await start(t, 4)
    inject(host)
    await fleet.write()
    await fleet.finish(LONG_MS)
    await fleet.write()
    await fleet.core.submit(ROOT, 'control', { group: 'living', action: 'abort' })
    await fleet.run(PROMPT_MS)
    t.is(fleet.core.job(fleet.rollout.job).outcomes[0]?.outcome, 'aborted')
    await fleet.run(MINUTE_MS)
    t.is(fleet.view.state, 'steady')
    t.is(unwritableDisks.evaluate(fleet.core.leader.view)?.length, Number(fault.endsWith('disk')))
  })

  test(`an urgent change commits although ${fault} on one node, unless another rejects it`, async t => {
    const { fleet, host } = await start(t, 3)
    inject(host)
    for (const options of [{ urgent: true }, { urgent: true }, {}]) {
      await fleet.write('/living', options)
      t.is(await fleet.finish(options.urgent ? PROMPT_MS : LONG_MS), 'committed')
      await fleet.run(2 * MINUTE_MS)
      t.true(fleet.hosts.slice(1).every(one => fleet.updated.includes(one)))
    }
    t.is(fleet.view.state, 'steady')
    fleet.hosts[1]?.rejecting.add('web')
    await fleet.write('/living', { urgent: true })
    t.is(await fleet.finish(LONG_MS), 'rolled-back')
  })

  test(`one node of two is not excused because ${fault}`, async t => {
    const { fleet, host } = await start(t, 2)
    inject(host)
    await fleet.write()
    t.is(await fleet.finish(LONG_MS), 'rolled-back')
    t.regex(fleet.rollout.reason ?? '', /host-1/)
  })
}

test('a service that could not start before does not reject the change', async t => {
  const { fleet, host } = await start(t, 3)
  const crashAtStart = () => {
    for (let count = 0; count < 3; count++) host.restart('web', 'DISCONNECTED')
    host.stop('web', 'DISCONNECTED')
  }
  crashAtStart()
  await fleet.write()
  t.is(await fleet.finish(2 * MINUTE_MS, crashAtStart), 'committed')
  t.is(fleet.view.state, 'steady')
})

test('two broken nodes of five are waited for until one recovers', async t => {
  const { fleet, host } = await start(t, 5, LISTED, gradualWith({ waves: ['100%'] }))
  for (const one of fleet.hosts.slice(0, 2)) one.stop()
  await fleet.write()
  t.is(await fleet.finish(2 * MINUTE_MS), 'pending')
  host.start()
  t.is(await fleet.finish(2 * MINUTE_MS), 'committed')
})

test('the only node that a wave names is not excused', async t => {
  const { fleet } = await start(t, 5, LISTED, waves({ where: { role: 'canary' } }, '100%'))
  ;(await fleet.join({ role: 'canary' })).stop()
  await fleet.write()
  t.is(await fleet.finish(LONG_MS, () => t.is(fleet.updated.length, 1)), 'rolled-back')
})

test('the rejection of an excused node counts', async t => {
  const { fleet, host } = await start(t, 4)
  host.setHealth(false)
  await fleet.write()
  host.rejecting.add('web')
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
  t.is(fleet.rollout.reason, 'rejected: host-1: web: bad')
})

test('an excused node that recovers is judged again', async t => {
  const { fleet, host } = await start(t, 4, LISTED, waves('100%'))
  host.stop()
  await fleet.write()
  host.start()
  await fleet.run(10_000)
  host.stop()
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
})

for (const [restarts, outcome] of [
  [2, 'committed'],
  [3, 'pending'],
] as const)
  test(`with ${restarts} young processes of six, the change is ${outcome} at the end of the bake`, async t => {
    const { fleet } = await start(t, 6, LISTED, waves('100%'))
    await fleet.write()
    await fleet.run(30_000)
    for (const host of fleet.hosts.slice(0, restarts)) host.restart()
    t.is(await fleet.finish(30_000), outcome)
    t.is(await fleet.finish(30_000), 'committed')
  })

const LATE_EVENTS: Record<string, readonly [string, (host: Host, step: number) => unknown]> = {
  'stopped cleanly 10 s ago': ['committed', (host, step) => step === 5 && host.stop()],
  'stopped cleanly 20 s ago': ['pending', (host, step) => step === 4 && host.stop()],
  crashed: ['pending', (host, step) => step === 4 && host.restart('web', 'DISCONNECTED')],
  'restarted twice': ['pending', (host, step) => step >= 4 && host.restart()],
  'is unhealthy': ['pending', (host, step) => step === 5 && host.setHealth(false)],
  'is the only one of its name, and restarted': [
    'pending',
    (host, step) => step === 4 && host.restart('mailer'),
  ],
}

for (const [event, [outcome, act]] of Object.entries(LATE_EVENTS))
  test(`the change is ${outcome} at the end of the bake if one process ${event}`, async t => {
    const { fleet, host } = await start(t, 6, LISTED, waves('100%'))
    host.start('mailer')
    await fleet.write()
    t.is(await fleet.finish(MINUTE_MS, step => act(host, step)), outcome)
  })

test('nodes that keep joining neither widen a wave nor delay its bake', async t => {
  const { fleet } = await start(t, 4, LISTED, waves('50%', '100%'))
  await fleet.write()
  await fleet.finish(50_000, () => fleet.join())
  t.is(fleet.updated.length, 2)
  t.is(await fleet.finish(70_000, () => fleet.join()), 'committed')
})

test('the replacement of one machine of six does not restart the bake', async t => {
  const { fleet, host } = await start(t, 6, LISTED, waves('100%'))
  await fleet.write()
  await fleet.run(40_000)
  await fleet.setOnline(host, false)
  await fleet.join()
  t.is(await fleet.finish(20_000), 'committed')
})

test('unlisted processes that end, or were gone before, are named and not waited for', async t => {
  const { fleet, host } = await start(t, 1, LISTED, waves('100%'))
  for (const name of ['cron', 'script']) host.start(name)
  await fleet.sync()
  host.stop('script', 'DISCONNECTED')
  await fleet.write()
  host.stop('cron')
  t.is(await fleet.finish(MINUTE_MS, step => step === 5 && host.start('cron')), 'committed')
  t.regex(fleet.note, /script on host-1.*cron on host-1/)
  t.deepEqual(fleet.core.group('living').running, { [fleet.revision]: 1 }, 'the value soaks')
})

for (const [harm, act] of Object.entries({
  crashes: (host: Host) => host.stop('mailer', 'DISCONNECTED'),
  'keeps restarting': (host: Host, step: number) => step % 2 === 1 && host.restart('mailer'),
}))
  test(`an unlisted process that ${harm} after the offer stops the change`, async t => {
    const { fleet, host } = await start(t, 4, LISTED, waves('100%'))
    host.start('mailer')
    await fleet.write()
    t.is(await fleet.finish(LONG_MS, step => act(host, step)), 'rolled-back')
  })

for (const wave of [1, 2, 3])
  test(`a pod that leaves its host in wave ${wave} of 3 stops no change`, async t => {
    const { fleet } = await start(t, 3, {}, waves(1, 2, '100%'))
    await fleet.write()
    await fleet.run((wave - 1) * MINUTE_MS)
    fleet.updated.find(({ name }) => !fleet.rollout.roster?.passed?.includes(name))?.stop()
    t.is(await fleet.finish(LONG_MS), 'committed')
  })

test('a deploy that moves every pod to another host stops no change', async t => {
  const { fleet } = await start(t, 6, {})
  const idle = fleet.hosts.slice(3)
  for (const host of idle) host.stop()
  await fleet.write()
  for (const _ of [1, 2]) {
    for (const host of fleet.updated) host.stop()
    await fleet.run(20_000)
  }
  for (const host of idle) host.start()
  t.is(await fleet.finish(LONG_MS), 'committed')
})

test('a value that makes its process exit cleanly reaches two nodes', async t => {
  const { fleet } = await start(t, 6, {})
  await fleet.write()
  // A deploy in place makes no host new.
  const others = fleet.hosts.filter(host => !fleet.updated.includes(host))
  for (const host of others) host.stop()
  await fleet.sync()
  for (const host of others) host.start()
  t.is(await fleet.finish(LONG_MS, () => fleet.updated.forEach(host => host.stop())), 'rolled-back')
  t.is(fleet.hosts.filter(({ running }) => running.size === 0).length, 2)
  t.is(fleet.rollout.reason?.match(/web on host-\d has been down/g)?.length, 2)
})

test('a value that ends the only process of its name does not commit', async t => {
  const { fleet, host } = await start(t, 6, {}, waves('100%'))
  host.stop()
  host.start('mailer')
  await fleet.write()
  host.stop('mailer')
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
  t.regex(fleet.rollout.reason ?? '', /mailer on host-1/)
})

for (const isAbsent of [false, true])
  for (const release of ['a return', 'a resume'])
    test(`an override whose nodes are ${isAbsent ? 'absent' : 'offline'} pauses until ${release}`, async t => {
      const { fleet } = await start(t, 1, { overrides: [{ where: { region: 'eu' }, set: '/living-eu' }] })
      const hosts = [await fleet.join({ region: 'eu' }), await fleet.join({ region: 'eu' })]
      for (const host of hosts) await fleet.setOnline(host, false)
      if (isAbsent)
        await fleet.core.submit(SYSTEM, 'absence', {
          absent: hosts.map(({ name }) => ({ group: 'living', node: name })),
        })
      await fleet.write('/living-eu')
      t.is(await fleet.finish(3 * MINUTE_MS), 'pending')
      t.is(fleet.view.state, 'paused')
      t.regex(
        fleet.view.rollout?.waitsFor ?? '',
        /is offline \(nodes host-2, host-3\).*rollout resume living/,
      )
      if (release === 'a resume')
        await fleet.core.submit(ROOT, 'control', { group: 'living', action: 'resume' })
      else for (const host of hosts) await fleet.setOnline(host, true)
      await fleet.sync()
      t.deepEqual(fleet.updated, [release === 'a resume' ? fleet.hosts[0] : hosts[0]])
      t.is(await fleet.finish(LONG_MS), 'committed')
    })

test('a node with an earlier crash loop stays excused when it rejects the change and goes offline', async t => {
  const { fleet, host } = await start(t, 6, LISTED, waves('100%'))
  host.ignoresExcuse = true
  await crashRepeatedly(fleet, host, 3)
  await fleet.write()
  await crashRepeatedly(fleet, host, 2)
  t.is(host.agent.report.progress?.phase, 'rejected')
  await fleet.setOnline(host, false)
  t.is(await fleet.finish(MINUTE_MS), 'committed')
  t.regex(fleet.note, /host-1 in living \(web kept crashing\)/)
})

for (const [name, spec] of Object.entries({ listed: LISTED, unlisted: {} }))
  test(`a takeover does not excuse the only mailer, which its predecessor crashed (services ${name})`, async t => {
    const { fleet, host } = await start(t, 4, spec, waves('100%'))
    host.start('mailer')
    await fleet.write()
    host.stop('mailer', 'DISCONNECTED')
    await fleet.write()
    t.is(await fleet.finish(LONG_MS), 'rolled-back')
  })

test('a value that ends its process just after the bake stops in the second wave', async t => {
  const { fleet } = await start(t, 12, {}, waves(1, '25%', '50%', '100%'))
  await fleet.write()
  const ages = new Map<Host, number>()
  const age = () => {
    for (const host of fleet.updated)
      if (ages.set(host, (ages.get(host) ?? 0) + 1).get(host) === 8) host.stop()
  }
  t.is(await fleet.finish(LONG_MS, age), 'rolled-back')
  t.is(ages.size, 4)
})

test('an override that ends the processes of all its nodes does not commit', async t => {
  const overrides = [{ where: { region: 'eu' }, set: '/living-eu' }]
  const { fleet } = await start(t, 6, { overrides }, waves('100%'))
  const host = await fleet.join({ region: 'eu' })
  await fleet.write('/living-eu')
  host.stop()
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
})

test('a scale-down of half the pods waits, and its hint continues the rollout', async t => {
  const { fleet } = await start(t, 4, {}, waves('100%'))
  await fleet.write()
  for (const host of fleet.hosts.slice(2)) host.stop()
  t.is(await fleet.finish(2 * MINUTE_MS), 'pending')
  t.regex(fleet.view.rollout?.waitsFor ?? '', /web stopped on nodes host-3, host-4.*rollout resume living/)
  await fleet.core.submit(ROOT, 'control', { group: 'living', action: 'resume' })
  t.is(await fleet.finish(MINUTE_MS), 'committed')
})

test('a value that ends a rare process on a replacement does not commit', async t => {
  const { fleet, host } = await start(t, 6, {}, waves('100%'))
  host.start('mailer')
  await fleet.write()
  await fleet.setOnline(host, false)
  const successor = await fleet.join()
  successor.start('mailer')
  await fleet.run(10_000)
  successor.stop('mailer')
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
  t.regex(fleet.rollout.reason ?? '', /mailer on host-7 ended before/)
})

for (const [restarts, outcome] of [
  [2, 'committed'],
  [3, 'pending'],
] as const)
  test(`the change is ${outcome} if the canary restarts ${restarts} times after its bake`, async t => {
    const { fleet } = await start(t, 4)
    await fleet.write()
    const [canary] = fleet.updated
    t.is(await fleet.finish(2 * MINUTE_MS, step => step >= 12 - restarts && canary?.restart()), outcome)
  })

async function crashRepeatedly(fleet: LivingFleet, host: Host, times: number, gapMs = 20_000) {
  for (let crash = 0; crash < times; crash++) {
    host.restart('web', 'DISCONNECTED')
    await fleet.run(gapMs)
  }
}

test('the rejection of an excused node does not count when its crash loop ends', async t => {
  const { fleet, host } = await start(t, 4, LISTED, gradualWith({ ...STRICT, waves: ['100%'], bake: '5m' }))
  host.ignoresExcuse = true
  await crashRepeatedly(fleet, host, 3)
  await fleet.write()
  await crashRepeatedly(fleet, host, 2)
  await fleet.run(3 * MINUTE_MS)
  t.is(host.agent.report.progress?.phase, 'rejected')
  t.false(host.agent.report.programs?.some(({ looping }) => looping))
  t.is(await fleet.finish(LONG_MS), 'committed')
  t.true(fleet.updated.includes(host))
  t.is(fleet.view.state, 'steady')
})

for (const [size, reachesNextGroup] of [
  [1, false],
  [4, true],
] as const)
  test(`an earlier crash loop on one of ${size} nodes ${reachesNextGroup ? 'does not stop' : 'stops'} a soak`, async t => {
    const { fleet, host } = await start(
      t,
      size,
      LISTED,
      gradualWith({ ...STRICT, waves: ['100%'], bake: '10s' }),
    )
    const spec = { sets: ['/living'], policy: 'living', after: { groups: ['living'], soak: '3m' } }
    await fleet.core.apply(
      JSON.stringify({ apiVersion: 'konorkestra/v1', kind: 'Group', metadata: { name: 'next' }, spec }),
    )
    await fleet.run(4 * MINUTE_MS)
    const before = fleet.core.group('next').lastRevision
    await crashRepeatedly(fleet, host, 3)
    await fleet.write()
    t.is(await fleet.finish(MINUTE_MS), 'committed')
    await crashRepeatedly(fleet, host, 10, 30_000)
    t.is(fleet.core.group('next').lastRevision > before, reachesNextGroup)
  })

test('a deploy that removes the only hung mailer does not end the bake', async t => {
  const { fleet, host } = await start(t, 6, LISTED, waves('100%'))
  host.start('mailer')
  await fleet.write()
  host.agent.send({ type: 'HUNG', processes: ['mailer'] })
  await fleet.sync()
  host.isOnline = false
  await fleet.core.liveness('left', host.name)
  await fleet.join()
  t.is(await fleet.finish(LONG_MS), 'rolled-back')
})

test('an urgent plan stays valid when a node breaks after it was confirmed', async t => {
  const { fleet: healthy } = await start(t, 3)
  await healthy.write('/living', { urgent: true })
  const { digest: planDigest } = healthy.core.job(healthy.rollout.job).plan ?? t.fail()
  const { fleet, host } = await start(t, 3)
  host.setHealth(false)
  await fleet.write('/living', { urgent: true, planDigest })
  t.is(await fleet.finish(0), 'committed')
})

test('in a group without processes, one full disk does not hold an urgent change', async t => {
  const { fleet, host } = await start(t, 4, {})
  for (const one of fleet.hosts) one.stop()
  await fleet.run(2 * LONG_MS)
  host.agent.holding = true
  // An agent notices a full disk when it stores a candidate.
  await fleet.write()
  t.is(await fleet.finish(LONG_MS), 'committed')
  await fleet.run(MINUTE_MS)
  await fleet.write('/living', { urgent: true })
  t.is(fleet.outcome, 'committed')
  t.is(fleet.updated.length, 3)
})

/** Stops the process of the last wave during its bake, until too few nodes run it. */
async function deplete(t: ExecutionContext, size: number, policy: object) {
  const { fleet } = await start(t, size, {}, policy)
  await fleet.write()
  const [canary] = fleet.updated
  while (fleet.updated.length < size) await fleet.run(PROMPT_MS)
  const host = fleet.hosts.find(one => one !== canary) ?? canary ?? t.fail()
  host.stop()
  await fleet.run(30_000)
  t.true(fleet.rollout.roster?.isDepleted)
  return { fleet, host }
}

// Only a selection ended the wait, and none followed when the last open place filled.
for (const size of [1, 2]) {
  const policy = gradualWith({ waves: [1, '100%'] })

  test(`a rollout goes on after a slow restart on 1 of ${size} nodes`, async t => {
    const { fleet, host } = await deplete(t, size, policy)
    host.start()
    t.is(await fleet.finish(30_000), 'pending')
    t.is(await fleet.finish(LONG_MS), 'committed')
  })

  test(`a process that stays stopped on 1 of ${size} nodes stops the wave`, async t => {
    const { fleet } = await deplete(t, size, policy)
    t.is(await fleet.finish(LONG_MS), 'pending')
  })

  test(`a process that exits after each slow restart on 1 of ${size} nodes stops the wave`, async t => {
    const { fleet, host } = await deplete(t, size, policy)
    const cycle = (step: number) => (step % 5 === 0 ? host.start() : step % 5 === 2 && host.stop())
    t.not(await fleet.finish(LONG_MS, cycle), 'committed')
  })
}
