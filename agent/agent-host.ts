import { mkdir } from 'node:fs/promises'
import { freemem, hostname, loadavg, totalmem } from 'node:os'
import process from 'node:process'
import type { ListenLocal } from '../runtime/lib/ports/local-stream.ts'
import { type ReleaseDirectory, claimDirectory } from '../runtime/lib/ports/node/claim-directory.ts'
import { platformFacts } from '../runtime/lib/ports/node/platform-facts.ts'
import type { StartGossipHost } from './membership/gossip-host.ts'
import type { ResourceSampler } from './statistics/node-statistics.ts'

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
  startSampler?(): ResourceSampler
}

/** The machine that this process runs on. */
export const nodeAgentHost: AgentHost = {
  name: hostname,
  platform: platformFacts,
  startSampler: createResourceSampler,
  async claim(directory) {
    await mkdir(directory, { recursive: true, mode: 0o700 })
    return claimDirectory(directory)
  },
}

/** Each sample wakes an idle agent. A stall shorter than this interval is seen only if it delays a sample. */
const LAG_SAMPLE_MS = 1_000

/** Measures the event loop lag as the lateness of a timer. */
export function createResourceSampler(sampleMs = LAG_SAMPLE_MS): ResourceSampler {
  let sampledAtMs = performance.now()
  let worstMs = 0
  const timer = setInterval(() => {
    const nowMs = performance.now()
    worstMs = Math.max(worstMs, nowMs - sampledAtMs - sampleMs)
    sampledAtMs = nowMs
  }, sampleMs).unref()
  return {
    takeLoopLag() {
      // A window has fewer than 100 samples, so its 99th percentile is its maximum.
      const lag = { p99Ms: worstMs, maxMs: worstMs }
      worstMs = 0
      return lag
    },
    cpuMs() {
      const { user, system } = process.cpuUsage()
      return (user + system) / 1_000
    },
    load1: () => loadavg()[0] ?? 0,
    memory: () => ({ rssBytes: process.memoryUsage.rss(), freeBytes: freemem(), totalBytes: totalmem() }),
    stop: () => clearInterval(timer),
  }
}
