import test from 'ava'
import { createCluster } from './cluster.ts'
import { ours } from './detection-table.ts'

const full = process.env.KONOR_TEST === 'full'

/** The scenario from Rapid (Suresh et al., USENIX ATC 2018): some members lose most inbound packets. */
test('members with 80% inbound loss do not flap or get healthy members removed', t => {
  t.timeout(1_800_000)
  const members = full ? 1_000 : 100
  const deaf = members / 100
  let removedHealthy = 0
  /** Number of transitions of a lossy member between alive and dead, by observer and subject. */
  const changes = new Map<string, number>()
  const dead = new Set<string>()
  const cluster = createCluster(ours('lan'), {
    members,
    seed: 'deaf',
    onViewChange: (observer, viewChange, subject) => {
      if (observer < deaf) return
      const pair = `${observer}/${subject}`
      if (viewChange === 'dead' && subject >= deaf) removedHealthy++
      if (viewChange === 'dead' ? dead.has(pair) : !(viewChange === 'alive' && dead.has(pair))) return
      if (viewChange === 'dead') dead.add(pair)
      else dead.delete(pair)
      changes.set(pair, (changes.get(pair) ?? 0) + 1)
    },
  })
  cluster.runUntil(10_000)
  cluster.network.lossInto = to => (to < deaf ? 0.8 : 0)
  cluster.runUntil(610_000)
  t.is(removedHealthy, 0)
  const most = Math.max(0, ...changes.values())
  t.true(most <= 2, `${most} changes`)
  t.log(`${members} members, ${deaf} of them deaf: at most ${most} changes of one of them`)
})

test('wan has no false deaths and detects a real one over slow, lossy links', t => {
  const members = full ? 200 : 40
  let falseDeaths = 0
  let found = 0
  const cluster = createCluster(ours('wan'), {
    members,
    seed: 'wan',
    network: { latencyMs: 90, jitterMs: 60, loss: 0.03 },
    onViewChange: (_, viewChange, subject) => {
      if (viewChange !== 'dead') return
      if (subject === 0) found++
      else falseDeaths++
    },
  })
  cluster.runUntil(600_000)
  cluster.crash(0)
  // Time until the member is probed, plus the minimum suspicion of 6 · log10 N · T, plus slack for confirmations.
  const boundMs = 5_000 * (6 + 6 * Math.log10(members)) + 60_000
  cluster.runUntil(600_000 + boundMs, () => found === members - 1)
  t.is(found, members - 1)
  t.is(falseDeaths, 0)
})
