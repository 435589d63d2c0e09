import { mkdir } from 'node:fs/promises'
import { freemem, hostname, loadavg, totalmem } from 'node:os'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import process from 'node:process'
import type { ListenLocal } from '../runtime/lib/ports/local-stream.ts'
import { type ReleaseDirectory, claimDirectory } from '../runtime/lib/ports/node/claim-directory.ts'
import { platformFacts } from '../runtime/lib/ports/node/platform-facts.ts'
import type { StartGossipHost } from './membership/gossip-host.ts'
import type { Gauge } from './vitals/vitals.ts'

/** What an agent needs of its machine beside clock, disk and network. */
export interface AgentHost {
  /** The machine's name, as its owner chose it. */
  name(): string
  /** What kind of machine it is: short texts for people, and for labels that choose nodes. */
  platform(): Readonly<Record<string, string>>
  /** Makes the directory when missing and claims it for this process alone; undefined when another one has it. */
  claim(directory: string): Promise<ReleaseDirectory | undefined>
  /** How local processes reach the agent; left out: on a Unix socket. */
  readonly listen?: ListenLocal
  /** How the agent takes part in gossip; left out: on UDP and TCP sockets. */
  readonly startGossip?: StartGossipHost
  /** Begins to measure process and machine; left out: nothing is measured. */
  startGauge?(): Gauge
}

/** The machine that this process runs on. */
export const nodeAgentHost: AgentHost = {
  name: hostname,
  platform: platformFacts,
  startGauge: createNodeGauge,
  async claim(directory) {
    await mkdir(directory, { recursive: true, mode: 0o700 })
    return claimDirectory(directory)
  },
}

/** Twenty looks a second: what is shorter delays nobody, and many agents on one machine can afford it. */
const RESOLUTION_MS = 50

/** Measures this process. */
export function createNodeGauge(): Gauge {
  const lag = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  lag.enable()
  return {
    takeLoopLag() {
      const [p99Ms, maxMs] = [lagOf(lag.percentile(99)), lagOf(lag.max)]
      // Nothing was counted before the first turn; the histogram then says what it likes.
      const measured = lag.count === 0 ? { p99Ms: 0, maxMs: 0 } : { p99Ms, maxMs }
      lag.reset()
      return measured
    },
    cpuMs() {
      const { user, system } = process.cpuUsage()
      return (user + system) / 1_000
    },
    load1: () => loadavg()[0] ?? 0,
    memory: () => ({ rssBytes: process.memoryUsage.rss(), freeBytes: freemem(), totalBytes: totalmem() }),
    stop: () => void lag.disable(),
  }
}

/** The histogram holds what lay between two looks: lag is what goes beyond the time that was meant. */
function lagOf(nanoseconds: number): number {
  return Number.isFinite(nanoseconds) ? Math.max(0, nanoseconds / 1e6 - RESOLUTION_MS) : 0
}
