import test from 'ava'
import { assemble, isConverged } from './assembled.test.kit.ts'
import { createCluster } from './cluster.ts'
import { ours } from './detection-table.ts'

const full = process.env.KONOR_TEST === 'full'
/** serf's send limit per member at its defaults: 1,400 bytes to 3 peers every 200 ms, in both directions. */
const SERF_BOUND_BYTES_PER_SECOND = 328_100 / 8

test('many members that join at once converge within seconds', t => {
  t.timeout(1_800_000)
  const members = full ? 2_000 : 150
  const { participants, world } = assemble(members, 'crowd')
  const views = new Set<number>()
  const boundMs = full ? 10_000 : 5_000
  for (let atMs = 100; atMs <= boundMs; atMs += 100) {
    world.runUntil(atMs)
    for (const { member } of participants) views.add(member.viewHash)
    if (isConverged(participants)) break
  }
  t.true(isConverged(participants))
  t.log(
    `${members} members: converged after ${world.nowMs} ms, ${views.size} intermediate views, sampled in tenths`,
  )
})

test('when 10% of members die at once, exactly those are detected, at a bounded traffic rate', t => {
  t.timeout(1_800_000)
  const members = full ? 1_000 : 100
  const lost = members / 10
  const deaths = new Map<number, number>()
  let falseDeaths = 0
  const cluster = createCluster(ours('lan'), {
    members,
    seed: 'tenth',
    onViewChange: (observer, viewChange, subject) => {
      if (viewChange !== 'dead' || observer < lost) return
      if (subject < lost) deaths.set(subject, (deaths.get(subject) ?? 0) + 1)
      else falseDeaths++
    },
  })
  cluster.runUntil(5_000)
  for (let number = 0; number < lost; number++) cluster.crash(number)
  let peakBytes = 0
  const isDone = () => deaths.size === lost && [...deaths.values()].every(count => count === members - lost)
  for (
    let before = cluster.traffic.bytes;
    cluster.nowMs < 60_000 && !isDone();
    before = cluster.traffic.bytes
  ) {
    cluster.runUntil(cluster.nowMs + 1_000)
    peakBytes = Math.max(peakBytes, (cluster.traffic.bytes - before) / (members - lost))
  }
  t.true(isDone())
  t.is(falseDeaths, 0)
  t.true(peakBytes <= 0.5 * SERF_BOUND_BYTES_PER_SECOND, `${peakBytes} B/s`)
  t.log(
    `${members} members: all found after ${cluster.nowMs - 5_000} ms, at most ${Math.round(peakBytes)} B/s each`,
  )
})
