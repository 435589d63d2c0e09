import test from 'ava'
import { decodeStatistics, isRefused, type Statistics } from '../../runtime/network/links/statistics-codec.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { createResourceSampler } from '../agent-host.ts'
import {
  createNodeStatistics,
  PeerProbes,
  PROBES_MAX,
  PROBES_WINDOW_MS,
  STATISTICS_FRESH_MS,
} from './node-statistics.ts'

function decode(bytes: Uint8Array): Statistics {
  const decoded = decodeStatistics(bytes)
  if (isRefused(decoded)) throw new Error(decoded.refused)
  return decoded
}

test('an agent reports measurements of itself and of its peers', t => {
  const clock = new VirtualClock()
  let cpuMs = 0
  const nodeStatistics = createNodeStatistics({
    gauge: {
      takeLoopLag: () => ({ p99Ms: 3, maxMs: 9 }),
      cpuMs: () => cpuMs,
      load1: () => 0.5,
      memory: () => ({ rssBytes: 1_048_576, freeBytes: 2_097_152, totalBytes: 4_194_304 }),
      stop() {},
    },
    clock,
    version: '1.2.3',
    platform: { kind: 'cloud' },
    processes: () => 3,
  })
  t.is(decode(nodeStatistics.heartbeat()).peerLoss, undefined)
  for (const roundTripMs of [5, 1, 3]) nodeStatistics.recordProbe(true, roundTripMs)
  nodeStatistics.recordProbe(false)
  const early = nodeStatistics.heartbeat()
  clock.advanceBy(STATISTICS_FRESH_MS)
  cpuMs = STATISTICS_FRESH_MS / 4
  t.is(decode(early).peerLoss, undefined, 'gossip and the link share one sample')
  t.deepEqual(decode(nodeStatistics.heartbeat()), {
    loopLagP99Ms: 3,
    loopLagMaxMs: 9,
    load1: 0.5,
    cpuShare: 0.25,
    rssBytes: 1_048_576,
    memoryFreeBytes: 2_097_152,
    memoryTotalBytes: 4_194_304,
    peerRoundTripMs: 3,
    peerLoss: 0.25,
    version: '1.2.3',
    platform: 'cloud',
    uptimeMs: STATISTICS_FRESH_MS,
    processes: 3,
  })
})

test('probes count for a minute, and their number is bounded', t => {
  const probes = new PeerProbes()
  probes.ended(0, false)
  for (let index = 0; index < PROBES_MAX; index++) probes.ended(10, true, 2)
  t.deepEqual(probes.summarize(20), { peerLoss: 0, peerRoundTripMs: 2 })
  t.deepEqual(probes.summarize(10 + PROBES_WINDOW_MS), {})
})

test('a blocked event loop shows as lag', async t => {
  const gauge = createResourceSampler(20)
  t.teardown(() => gauge.stop())
  // Busy-wait to block the event loop.
  const untilMs = performance.now() + 120
  while (performance.now() < untilMs);
  const [seen, next] = await pollUntil('a sample is taken', () => {
    const lag = gauge.takeLoopLag()
    return lag.maxMs > 0 && [lag, gauge.takeLoopLag()]
  })
  t.true((seen?.maxMs ?? 0) >= 100)
  t.deepEqual(next, { p99Ms: 0, maxMs: 0 })
  t.true(gauge.memory().rssBytes > 0 && gauge.cpuMs() > 0)
})

test('only a sample with a stall or high CPU use asks for an early report', t => {
  const clock = new VirtualClock()
  const now = { lagMs: 5, cpuMs: 0, strained: 0 }
  const gauge = {
    takeLoopLag: () => ({ p99Ms: now.lagMs, maxMs: now.lagMs }),
    cpuMs: () => now.cpuMs,
    load1: () => 0,
    memory: () => ({ rssBytes: 1, freeBytes: 1, totalBytes: 1 }),
    stop() {},
  }
  const onOverloaded = () => void now.strained++
  const nodeStatistics = createNodeStatistics({
    gauge,
    clock,
    version: '1',
    platform: {},
    processes: () => 0,
    onOverloaded,
  })
  const counts = [{}, { lagMs: 800 }, { lagMs: 5 }, { cpuMs: 5_000 }].map(change => {
    Object.assign(now, change)
    clock.advanceBy(5_000)
    nodeStatistics.heartbeat()
    clock.advanceBy(1)
    return now.strained
  })
  t.deepEqual(counts, [0, 1, 1, 2])
})
