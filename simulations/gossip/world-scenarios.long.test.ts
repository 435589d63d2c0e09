import test from 'ava'
import { PRESETS } from '../../runtime/network/gossip/core/config.ts'
import { assemble, isConverged } from './assembled.test.kit.ts'
import { createCluster } from './cluster.ts'
import { ours } from './detection-table.ts'
import { GRID, type GridOptions, measureGrid, MODES } from './lifeguard-table.ts'
import { runLossy } from './experiment.ts'
import { idOf } from './our-participant.ts'

const full = process.env.KONOR_TEST === 'full'

// These tests block the event loop, and AVA ends a file after 20 minutes without a result. The benchmarks
// `gossip-loss`, `gossip-large` and `gossip-stalls` run the sweeps of loss and slow members at their full size.

test('up to 5% datagram loss causes no false deaths', t => {
  const members = full ? 100 : 50
  const nodeHours = full ? 500 : 10
  for (const loss of [0.01, 0.05]) {
    const run = runLossy(ours('lan'), members, nodeHours / 2 / members, loss, `loss ${loss}`)
    t.is(run.falseDeaths, 0, `${loss}`)
  }
})

test('under 25% datagram loss, suspected members refute in time', t => {
  const nodeHours = full ? 25 : 3
  const run = runLossy(ours('lan'), 50, nodeHours / 50, 0.25, 'quarter')
  t.true(run.suspicions > 0)
  t.is(run.falseDeaths, 0)
})

test('a member stalled for 1 to 10 s causes no false deaths, and survives a short stall', t => {
  for (const stallMs of [1_000, 2_500, 5_000, 10_000]) {
    for (let seed = 0; seed < (full ? 10 : 3); seed++) {
      let wrong = 0
      let called = 0
      const cluster = createCluster(ours('lan'), {
        members: 20,
        seed: `stall ${stallMs} ${seed}`,
        onViewChange: (_, viewChange, subject) => {
          if (viewChange !== 'dead') return
          if (subject === 0) called++
          else wrong++
        },
      })
      cluster.runUntil(5_000 + seed * 137)
      cluster.pause(0)
      cluster.runUntil(cluster.nowMs + stallMs)
      cluster.resume(0)
      cluster.runUntil(cluster.nowMs + 30_000)
      t.is(wrong, 0)
      if (stallMs < 3_000) t.is(called, 0)
    }
  }
})

test('with slow members, Lifeguard and our protocol avoid the false deaths of plain SWIM', t => {
  const grid: GridOptions = {
    ...GRID,
    concurrent: full ? [4, 16] : [16],
    stallsMs: [8_192, 32_768],
    intervalsMs: [1],
    forMs: 70_000,
    seeds: 1,
  }
  const [swim, lifeguard, lan] = MODES.map(mode => measureGrid(mode, grid))
  if (swim === undefined || lifeguard === undefined || lan === undefined) return t.fail()
  t.true(swim.falseDeaths > 0, `${swim.falseDeaths}`)
  t.true(lifeguard.falseDeaths <= 0.02 * swim.falseDeaths, `${lifeguard.falseDeaths}`)
  t.true(lan.falseDeaths <= 0.01 * swim.falseDeaths, `${lan.falseDeaths}`)
  t.is(lan.falseDeathsByHealthy, 0)
  t.true(lan.firstDeadMedianMs <= lifeguard.firstDeadMedianMs)
})

test('two halves merge again after a one-minute partition', t => {
  const members = 20
  for (let seed = 0; seed < (full ? 100 : 4); seed++) {
    const { network, participants, world } = assemble(members, `halves ${seed}`)
    world.runUntil(20_000)
    network.isCut = (from, to) => from % 2 !== to % 2
    world.runUntil(80_000)
    t.true(participants.every(({ member }) => member.liveCount === members / 2))
    network.isCut = () => false
    world.runUntil(170_000, () => isConverged(participants))
    t.true(isConverged(participants), `seed ${seed}`)
  }
})

test('the cluster converges after a rolling restart of all members within a minute', t => {
  const members = 30
  for (let seed = 0; seed < (full ? 100 : 3); seed++) {
    const { participants, restart, world } = assemble(members, `rolling ${seed}`)
    world.runUntil(10_000)
    for (let number = 0; number < members; number++) {
      world.crash(number)
      world.runUntil(world.nowMs + 300)
      restart(number)
      world.runUntil(world.nowMs + 1_500)
    }
    world.runUntil(world.nowMs + 35_000, () => isConverged(participants))
    t.true(isConverged(participants), `seed ${seed}`)
    t.true(participants.every(({ member }) => member.get(idOf(0))?.epoch === 2))
  }
})

test('all tombstones expire, so member churn does not leak memory', t => {
  const config = { ...PRESETS.lan, tombstoneMs: 120_000 }
  const { participants, world } = assemble(12, 'churn', config)
  world.runUntil(10_000)
  for (let number = 6; number < 12; number++) world.crash(number)
  world.runUntil(60_000)
  t.is([...(participants[0]?.member.records() ?? [])].length, 12)
  world.runUntil(400_000)
  for (const { member } of participants.slice(0, 6)) t.is([...member.records()].length, 6)
})
