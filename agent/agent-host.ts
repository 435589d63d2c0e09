import { mkdir } from 'node:fs/promises'
import { freemem, hostname, loadavg, totalmem } from 'node:os'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import process from 'node:process'
import type { ListenLocal } from '../runtime/lib/ports/local-stream.ts'
import { type ReleaseDirectory, claimDirectory } from '../runtime/lib/ports/node/claim-directory.ts'
import { platformFacts } from '../runtime/lib/ports/node/platform-facts.ts'
import type { StartGossipHost } from './membership/gossip-host.ts'
import type { Gauge } from './vitals/vitals.ts'

/** The machine facilities that an agent needs in addition to clock, disk and network. */
export interface AgentHost {
  /** Returns the host name. */
  name(): string
  /** Describes the machine with short strings, for display and for labels that select nodes. */
  platform(): Readonly<Record<string, string>>
  /**
   * Creates the directory if missing and locks it for this process. Returns `undefined` if another process holds the
   * lock.
   */
  claim(directory: string): Promise<ReleaseDirectory | undefined>
  /** Listens for local processes. Defaults to a Unix socket. */
  readonly listen?: ListenLocal
  /** Starts the gossip transport. Defaults to UDP and TCP sockets. */
  readonly startGossip?: StartGossipHost
  /** Starts to measure the process and the machine. If omitted, nothing is measured. */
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

/** Twenty samples per second. Shorter delays are harmless, and the cost stays low with many agents on one machine. */
const RESOLUTION_MS = 50

export function createNodeGauge(): Gauge {
  const lag = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  lag.enable()
  return {
    takeLoopLag() {
      const [p99Ms, maxMs] = [lagOf(lag.percentile(99)), lagOf(lag.max)]
      // An empty histogram returns meaningless values.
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

/** The histogram holds the intervals between samples. Lag is the excess over the intended interval. */
function lagOf(nanoseconds: number): number {
  return Number.isFinite(nanoseconds) ? Math.max(0, nanoseconds / 1e6 - RESOLUTION_MS) : 0
}
