import {
  encodeStatistics,
  type PlatformKind,
  PLATFORM_KINDS,
} from '../../runtime/network/links/statistics-codec.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'

/** Statistics are cached for this long, so that gossip and the link share one sample. */
export const STATISTICS_FRESH_MS = 4_000

const OVERLOAD_LAG_MS = 100
const OVERLOAD_CPU_SHARE = 0.25

export interface NodeStatisticsOptions {
  readonly gauge: ResourceSampler
  readonly clock: Clock
  readonly version: string
  /** The platform facts that central receives. `kind` is the type of environment. */
  readonly platform: Readonly<Record<string, string>>
  /** Returns the number of registrations of local processes. */
  readonly processes: () => number
  /** Called after a sample that shows a stall or high CPU use, which central should get before the next replaces it. */
  readonly onOverloaded?: () => void
}

/** The statistics that this agent reports about itself. */
export interface NodeStatistics {
  /** Returns the encoded statistics, at most 192 bytes. */
  heartbeat(): Uint8Array
  /** Records a completed probe of a peer. */
  recordProbe(reached: boolean, roundTripMs?: number): void
  stop(): void
}

export function createNodeStatistics(options: NodeStatisticsOptions): NodeStatistics {
  const { gauge, clock, version, processes } = options
  const platform = kindOf(options.platform['kind'])
  const probes = new PeerProbes()
  const startedAtMs = clock.monotonicMs()
  let lastSample = { atMs: startedAtMs, cpuMs: gauge.cpuMs() }
  let encoded: Uint8Array | undefined

  const sample = (nowMs: number): Uint8Array => {
    const lag = gauge.takeLoopLag()
    const cpuMs = gauge.cpuMs()
    const memory = gauge.memory()
    const passedMs = nowMs - lastSample.atMs
    const cpuShare = passedMs > 0 ? (cpuMs - lastSample.cpuMs) / passedMs : 0
    lastSample = { atMs: nowMs, cpuMs }
    // Deferred, so that the caller has stored the sample by then.
    if (options.onOverloaded && (lag.maxMs >= OVERLOAD_LAG_MS || cpuShare >= OVERLOAD_CPU_SHARE))
      clock.startTimer(0, options.onOverloaded)
    return encodeStatistics({
      loopLagP99Ms: lag.p99Ms,
      loopLagMaxMs: lag.maxMs,
      load1: gauge.load1(),
      cpuShare,
      rssBytes: memory.rssBytes,
      memoryFreeBytes: memory.freeBytes,
      memoryTotalBytes: memory.totalBytes,
      ...probes.summarize(nowMs),
      version,
      platform,
      uptimeMs: nowMs - startedAtMs,
      processes: processes(),
    })
  }

  return {
    heartbeat() {
      const nowMs = clock.monotonicMs()
      if (encoded === undefined || nowMs - lastSample.atMs >= STATISTICS_FRESH_MS) encoded = sample(nowMs)
      return encoded
    },
    recordProbe: (reached, roundTripMs) => probes.ended(clock.monotonicMs(), reached, roundTripMs),
    stop: () => gauge.stop(),
  }
}

function kindOf(kind: string | undefined): PlatformKind {
  return PLATFORM_KINDS.find(known => known === kind) ?? 'unknown'
}

/** Local measurements of this process and its machine. */
export interface ResourceSampler {
  /** Returns the event loop lag since the last call, in milliseconds. */
  takeLoopLag(): { readonly p99Ms: number; readonly maxMs: number }
  /** Returns this process's user and system CPU time since its start. */
  cpuMs(): number
  /** Returns the one-minute load average, or 0 if unavailable. */
  load1(): number
  memory(): { readonly rssBytes: number; readonly freeBytes: number; readonly totalBytes: number }
  stop(): void
}

/** The window over which peer probes are counted. */
export const PROBES_WINDOW_MS = 60_000
/** Maximum number of retained probes. Gossip sends one or two per second. */
export const PROBES_MAX = 256

interface ProbeResult {
  readonly atMs: number
  /** Undefined if the probe got no response. */
  readonly roundTripMs: number | undefined
  readonly reached: boolean
}

/** Network quality to the peers, from this node's probes in the last minute. */
export class PeerProbes {
  #ended: ProbeResult[] = []

  ended(atMs: number, reached: boolean, roundTripMs?: number): void {
    this.#ended.push({ atMs, reached, roundTripMs })
    if (this.#ended.length > PROBES_MAX) this.#ended.shift()
  }

  /** Returns the median round-trip time and the share of lost probes. Both are absent without probes. */
  summarize(nowMs: number): { readonly peerRoundTripMs?: number; readonly peerLoss?: number } {
    this.#ended = this.#ended.filter(({ atMs }) => atMs > nowMs - PROBES_WINDOW_MS)
    const probes = this.#ended.length
    if (probes === 0) return {}
    const times = this.#ended.flatMap(({ roundTripMs }) => (roundTripMs === undefined ? [] : [roundTripMs]))
    const median = times.sort((a, b) => a - b)[Math.floor((times.length - 1) / 2)]
    const lost = this.#ended.filter(({ reached }) => !reached).length
    return { peerLoss: lost / probes, ...(median === undefined ? {} : { peerRoundTripMs: median }) }
  }
}
