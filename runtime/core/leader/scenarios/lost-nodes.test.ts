import test, { type ExecutionContext } from 'ava'
import { ADMIN } from '../core.test.kit.ts'
import { gradualWith, MINUTE_MS, TestFleet, timedWith } from './lost-nodes.test.kit.ts'

const TIMEOUT_MS = 20 * MINUTE_MS

async function start(t: ExecutionContext, policy = gradualWith(), size = 4) {
  const fleet = await TestFleet.start(policy, size)
  t.teardown(() => fleet.core.stop())
  return fleet
}

const POLICIES = {
  gradual: gradualWith,
  canary: (options = {}) => ({
    uses: 'canary',
    with: { cohort: 1, bake: '1m', then: 'eventual', ...options },
  }),
  'a timed custom policy': timedWith,
}

for (const [name, policyWith] of Object.entries(POLICIES)) {
  for (const hasReported of [false, true])
    test(`${name}: a canary that dies ${hasReported ? 'after' : 'before'} its report stops the change until it returns`, async t => {
      const fleet = await start(t, policyWith())
      const canary = await fleet.write()
      if (hasReported) await fleet.load(canary)
      await fleet.kill(canary)
      t.regex(
        fleet.alerts,
        new RegExp(`node ${canary} was lost.*konor job undo j2.*konor rollout resume fleet`),
      )
      await fleet.markAbsent(canary)
      await fleet.wait(TIMEOUT_MS)
      t.deepEqual([fleet.offered, fleet.outcome], [[], 'pending'])
      await fleet.revive(canary)
      await fleet.load(canary)
      t.deepEqual([fleet.offered, fleet.alerts], [[canary], ''])
      t.is(await fleet.finish(), 'committed')
    })

  test(`${name}: a lost canary rolls back under onTimeout: rollback`, async t => {
    const fleet = await start(t, policyWith({ onTimeout: 'rollback', progressTimeout: '15m' }))
    const canary = await fleet.write()
    await fleet.kill(canary)
    await fleet.wait(TIMEOUT_MS)
    t.like(fleet.core.job('j2').outcomes, [
      { outcome: 'rolled-back', reason: `progress-timeout: the wave lost node ${canary}` },
    ])
  })

  test(`${name}: each resume gives a lost place to one more node`, async t => {
    const fleet = await start(t, policyWith())
    await fleet.write()
    for (const waitMs of [0, TIMEOUT_MS]) {
      await fleet.kill(fleet.offered[0] ?? '')
      await fleet.wait(waitMs)
      t.is(fleet.alerts.includes('Before that, node old-'), waitMs > 0)
      await fleet.control('resume')
      await fleet.load(...fleet.offered)
      t.is(fleet.offered.length, 1)
    }
    t.is(await fleet.finish(), 'committed')
  })

  test(`${name}: a value that evicts pods reaches two old nodes and two new ones`, async t => {
    const fleet = await start(t, policyWith())
    await fleet.write()
    const evicted: string[] = []
    for (let round = 0; round < 6; round++) {
      if (round >= 2) await fleet.join(`new-${round}`)
      const { offered } = fleet
      await fleet.load(...offered)
      await fleet.wait(50_000)
      await fleet.leave(...offered)
      evicted.push(...offered.map(node => node.slice(0, 3)))
    }
    t.deepEqual([evicted, fleet.outcome], [['old', 'old', 'new', 'new'], 'pending'])
  })

  test(`${name}: a replaced machine needs no person, even after the timeout`, async t => {
    const fleet = await start(t, policyWith(), 1)
    const canary = await fleet.write()
    await fleet.load(canary)
    await fleet.kill(canary)
    await fleet.wait(TIMEOUT_MS)
    await fleet.join('new')
    t.is(await fleet.finish(), 'committed')
  })

  test(`${name}: a group that lost a node does not commit by becoming empty`, async t => {
    const fleet = await start(t, policyWith({ failureBudget: 1 }), 2)
    await fleet.leave(await fleet.write())
    await fleet.leave(...fleet.offered)
    await fleet.control('resume')
    await fleet.wait(TIMEOUT_MS)
    t.is(fleet.outcome, 'pending')
    await fleet.join('new')
    t.is(await fleet.finish(), 'committed')
  })

  test(`${name}: a group that scales to zero commits`, async t => {
    const fleet = await start(t, policyWith())
    await fleet.load(await fleet.write())
    await fleet.leave(...fleet.online)
    t.is(await fleet.finish(), 'committed')
  })

  for (const release of ['a return', 'a resume'])
    test(`${name}: the third write after two lost canaries waits for ${release}`, async t => {
      const fleet = await start(t, policyWith({ onTimeout: 'rollback', progressTimeout: '15m' }))
      const first = await fleet.write()
      await fleet.kill(first)
      await fleet.kill(await fleet.write())
      await fleet.write()
      await fleet.write()
      await fleet.join('new')
      await fleet.wait(TIMEOUT_MS)
      t.deepEqual([fleet.offered, fleet.outcome], [[], 'pending'])
      t.regex(fleet.alerts, /the last two rollouts lost their first wave/)
      await (release === 'a return' ? fleet.revive(first) : fleet.control('resume'))
      t.is(fleet.offered.length, 1)
      t.is(await fleet.finish(), 'committed')
    })
}

test('a canary counts as lost if its rollout ends before central detects its death', async t => {
  const fleet = await start(t)
  await fleet.write()
  for (let write = 0; write < 2; write++) {
    const unlinkedSeq = fleet.core.leader.position.seq
    await fleet.kill(await fleet.write(), { unlinkedSeq })
  }
  t.deepEqual(fleet.offered, [])
})

test('an urgent change passes the wait for lost first waves', async t => {
  const fleet = await start(t)
  for (let write = 0; write < 2; write++) await fleet.kill(await fleet.write())
  await fleet.core.quiet()
  await fleet.write({ urgent: true })
  t.is(fleet.offered.length, 2)
})

test('a canary that survives its rollback ends a series of lost first waves', async t => {
  const fleet = await start(t)
  await fleet.kill(await fleet.write())
  const survivor = await fleet.write()
  await fleet.control('abort')
  await fleet.report(survivor, fleet.revision, {})
  await fleet.kill(survivor)
  await fleet.wait(MINUTE_MS)
  t.not(await fleet.write(), '')
})

test('a node whose link closed before the offer is skipped, and does not widen the wave later', async t => {
  const fleet = await start(t)
  const unlinkedSeq = fleet.core.leader.position.seq
  const dead = await fleet.write()
  await fleet.kill(dead, { unlinkedSeq })
  const { offered } = fleet
  t.is(offered.length, 1)
  await fleet.revive(dead)
  t.deepEqual(fleet.offered, offered)
})

test('a promotion does not pass a lost canary', async t => {
  const fleet = await start(t)
  const canary = await fleet.write()
  await fleet.load(canary)
  await fleet.kill(canary)
  await t.throwsAsync(fleet.control('promote'), { message: /waiting for lost nodes.*rollout resume fleet/ })
  t.deepEqual(fleet.offered, [])
})

test('a returning node does not end the pause of a user', async t => {
  const fleet = await start(t)
  const canary = await fleet.write()
  await fleet.load(canary)
  await fleet.kill(canary)
  await fleet.control('pause')
  await fleet.revive(canary)
  t.true(fleet.rollout.paused)
})

test('lost nodes within the budget keep their places, and the rollout commits', async t => {
  const fleet = await start(t, gradualWith({ waves: [2, 3, '100%'], failureBudget: 1 }), 6)
  await fleet.kill(await fleet.write())
  t.deepEqual([fleet.offered.length, fleet.alerts], [1, ''])
  await fleet.bake()
  t.is(fleet.offered.length, 2)
  t.is(await fleet.finish(), 'committed')
})

test('a node that dies after its bake is no loss, unless most updated nodes do', async t => {
  const fleet = await start(t, gradualWith({ waves: [2, 3, '100%'] }), 6)
  await fleet.write()
  const [first = '', second = ''] = fleet.offered
  await fleet.bake()
  await fleet.kill(first)
  await fleet.kill(second)
  t.is(await fleet.finish(), 'pending')
  await fleet.revive(second)
  t.is(await fleet.finish(), 'committed')
})

test('a value that evicts pods after their bake does not walk through a waiting group', async t => {
  const fleet = await start(t, gradualWith({ promote: 'manual' }))
  await fleet.write()
  for (let round = 0; round < 4; round++) {
    await fleet.bake()
    await fleet.leave(...fleet.offered)
  }
  t.is(fleet.online.size, 2)
})

test('a new pod takes a place only when its process has started', async t => {
  const fleet = await start(t)
  const canary = await fleet.write()
  await fleet.load(canary)
  await fleet.kill(canary)
  await fleet.join('idle', null)
  await fleet.join('new', null)
  await fleet.wait(5 * MINUTE_MS)
  t.deepEqual(fleet.offered, [])
  await fleet.report('new', 1, {})
  t.deepEqual(fleet.offered, ['new'])
})

test('the last wave gives a fatal value to two new nodes per lost place', async t => {
  const fleet = await start(t, gradualWith({ waves: ['100%'] }), 1)
  await fleet.write()
  for (let round = 1; round <= 4; round++) {
    for (const node of fleet.offered) await fleet.kill(node)
    await fleet.join(`new-${round}`)
  }
  t.deepEqual([[...fleet.online], fleet.offered], [['new-3', 'new-4'], []])
  await fleet.control('resume')
  t.is(await fleet.finish(), 'committed')
})

test('a replaced node that returns and leaves again frees no second place', async t => {
  const fleet = await start(t)
  const canary = await fleet.write()
  await fleet.leave(canary)
  const { offered } = fleet
  await fleet.revive(canary)
  await fleet.leave(canary)
  t.deepEqual(fleet.offered, offered)
})

for (const waves of [[1, '100%'], ['100%']])
  test(`pods that reuse one name use up its refills in the waves ${waves.join()}`, async t => {
    const fleet = await start(t, gradualWith({ waves }), 1)
    const node = await fleet.write()
    let evictions = 0
    for (; fleet.offered.length > 0 && evictions < 9; evictions++) {
      await fleet.load(node)
      await fleet.leave(node)
      await fleet.core.submit(ADMIN, 'remove-node', { node })
      await fleet.join(node)
    }
    t.is(evictions, 4)
  })

for (const isNewFirst of [true, false])
  test(`the last wave survives a machine whose replacement starts ${isNewFirst ? 'first' : 'later'}`, async t => {
    const fleet = await start(t, gradualWith({ waves: isNewFirst ? ['100%'] : [1, '100%'] }), 1)
    const node = await fleet.write()
    await (isNewFirst ? fleet.join('new').then(() => fleet.load(node, 'new')) : fleet.bake())
    await fleet.kill(node)
    if (!isNewFirst) await fleet.join('new')
    t.is(await fleet.finish(), 'committed')
  })

test('a timed policy waits for the process of a canary that returns', async t => {
  const fleet = await start(t, timedWith({ bake: '1m', maxRestarts: 1 }))
  const canary = await fleet.write()
  await fleet.load(canary)
  await fleet.kill(canary)
  await fleet.wait(2 * MINUTE_MS)
  await fleet.revive(canary)
  await fleet.report(canary, fleet.revision, { state: 'gone' })
  await fleet.wait(2 * MINUTE_MS)
  t.deepEqual(fleet.offered, [canary])
})

test('a wave does not pass after every node that it added was evicted', async t => {
  const fleet = await start(
    t,
    gradualWith({ waves: [{ where: { zone: 'a' } }, { where: { zone: 'b' } }, '100%'] }),
  )
  for (const zone of ['a', 'b']) await fleet.join(zone, {}, { zone })
  await fleet.write()
  await fleet.bake()
  await fleet.load('b')
  await fleet.leave('b')
  t.deepEqual([await fleet.finish(), fleet.offered], ['pending', ['a']])
  await fleet.control('resume')
  t.is(await fleet.finish(), 'committed')
})

test('a replaced machine does not hide a lost first wave from the next write', async t => {
  const fleet = await start(t)
  for (const node of ['new-1', 'new-2']) {
    await fleet.kill(await fleet.write())
    await fleet.join(node)
  }
  t.is(await fleet.write(), '')
})

test('a scale-down during a freeze loses no node that never received the change', async t => {
  const fleet = await start(t)
  const canary = await fleet.write()
  await fleet.core.submit(ADMIN, 'freeze', {})
  await fleet.leave(canary)
  await fleet.leave(...(fleet.rollout.cohort?.members ?? []))
  await fleet.core.submit(ADMIN, 'thaw', {})
  t.is(await fleet.finish(), 'committed')
})

test('a failure budget does not hide an entirely lost first wave from the next write', async t => {
  const fleet = await start(t, gradualWith({ failureBudget: 1 }))
  for (const node of ['new-1', 'new-2']) {
    await fleet.kill(await fleet.write())
    await fleet.join(node)
  }
  t.is(await fleet.write(), '')
})

test('a percentage wave that lost a node does not grow before a node has finished a bake', async t => {
  const fleet = await start(t, gradualWith({ waves: ['25%', '100%'] }))
  await fleet.kill(await fleet.write())
  for (const node of ['new-1', 'new-2']) await fleet.join(node)
  t.is(fleet.offered.length, 1)
  t.is(await fleet.finish(), 'committed')
})

test('a percentage wave does not add each pod that joins before its process starts', async t => {
  const fleet = await start(t, gradualWith({ waves: ['10%', '100%'] }))
  const canary = await fleet.write()
  for (const node of ['new-1', 'new-2']) await fleet.join(node, null)
  t.deepEqual(fleet.offered, [canary])
  t.is(await fleet.finish(), 'committed')
})

test('a group that empties right after a lost first wave does not commit', async t => {
  const fleet = await start(t, gradualWith(), 3)
  await fleet.leave(await fleet.write())
  await fleet.leave(...fleet.offered)
  await fleet.leave(await fleet.write())
  t.is(await fleet.finish(), 'pending')
})

test('a node that joins does not replace a canary whose process has stopped', async t => {
  const fleet = await start(t)
  const canary = await fleet.write()
  await fleet.report(canary, fleet.revision, { state: 'gone', baking: true })
  await fleet.join('new')
  t.deepEqual(fleet.offered, [canary])
})

test('a policy that cannot pause refuses a pause while the gate holds back its commit', async t => {
  const fleet = await start(t, timedWith({ bake: '1m' }), 3)
  await fleet.load(await fleet.write())
  await fleet.wait(MINUTE_MS)
  const [, returning = '', last = ''] = fleet.offered
  await fleet.load(...fleet.offered.filter(node => node !== last))
  await fleet.kill(returning)
  await fleet.load(last)
  await fleet.revive(returning)
  await t.throwsAsync(fleet.control('pause'), { code: 'KONOR_ENGINE_NOT_POSSIBLE' })
  t.is(fleet.outcome, 'pending')
  t.is(await fleet.finish(), 'committed')
})
