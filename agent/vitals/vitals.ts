import {
  encodeStatistics,
  type PlatformKind,
  PLATFORM_KINDS,
} from '../../runtime/network/links/statistics-codec.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'

/** Asked again sooner than this, the same is told: gossip and link share one look. */
export const VITALS_FRESH_MS = 4_000

export interface VitalsOptions {
  readonly gauge: Gauge
  readonly clock: Clock
  readonly version: string
  /** The platform's facts as central gets them; `kind` says where the machine stands. */
  readonly platform: Readonly<Record<string, string>>
  /** Registrations of local processes. */
  readonly processes: () => number
}

/** What this agent tells others of itself. */
export interface Vitals {
  /** Encoded statistics, at most 192 bytes. */
  heartbeat(): Uint8Array
  /** A probe of a peer ended. */
  probed(reached: boolean, roundTripMs?: number): void
  stop(): void
}

export function createVitals(options: VitalsOptions): Vitals {
  const { gauge, clock, version, processes } = options
  const platform = kindOf(options.platform['kind'])
  const probes = new PeerProbes()
  const startedAtMs = clock.monotonicMs()
  let looked = { atMs: startedAtMs, cpuMs: gauge.cpuMs() }
  let encoded: Uint8Array | undefined

  const look = (nowMs: number): Uint8Array => {
    const lag = gauge.takeLoopLag()
    const cpuMs = gauge.cpuMs()
    const memory = gauge.memory()
    const passedMs = nowMs - looked.atMs
    const cpuShare = passedMs > 0 ? (cpuMs - looked.cpuMs) / passedMs : 0
    looked = { atMs: nowMs, cpuMs }
    return encodeStatistics({
      loopLagP99Ms: lag.p99Ms,
      loopLagMaxMs: lag.maxMs,
      load1: gauge.load1(),
      cpuShare,
      rssBytes: memory.rssBytes,
      memoryFreeBytes: memory.freeBytes,
      memoryTotalBytes: memory.totalBytes,
      ...probes.look(nowMs),
      version,
      platform,
      uptimeMs: nowMs - startedAtMs,
      processes: processes(),
    })
  }

  return {
    heartbeat() {
      const nowMs = clock.monotonicMs()
      if (encoded === undefined || nowMs - looked.atMs >= VITALS_FRESH_MS) encoded = look(nowMs)
      return encoded
    },
    probed: (reached, roundTripMs) => probes.ended(clock.monotonicMs(), reached, roundTripMs),
    stop: () => gauge.stop(),
  }
}

function kindOf(kind: string | undefined): PlatformKind {
  return PLATFORM_KINDS.find(known => known === kind) ?? 'unknown'
}

/** What a process can measure of itself and its machine without asking anybody. */
export interface Gauge {
  /** How late the event loop ran since the last call, in milliseconds. */
  takeLoopLag(): { readonly p99Ms: number; readonly maxMs: number }
  /** Processor time of this process, user and system, since its start. */
  cpuMs(): number
  /** Load average over one minute; 0 where there is none. */
  load1(): number
  memory(): { readonly rssBytes: number; readonly freeBytes: number; readonly totalBytes: number }
  /** Stops measuring. */
  stop(): void
}

/** How long a probe of a peer counts. */
export const PROBES_WINDOW_MS = 60_000
/** Probes that are remembered: gossip makes one or two a second. */
export const PROBES_MAX = 256

interface Ended {
  readonly atMs: number
  /** Undefined when nobody answered. */
  readonly roundTripMs: number | undefined
  readonly reached: boolean
}

/** The way to the peers, as this node's own probes found it over the last minute. */
export class PeerProbes {
  #ended: Ended[] = []

  ended(atMs: number, reached: boolean, roundTripMs?: number): void {
    this.#ended.push({ atMs, reached, roundTripMs })
    if (this.#ended.length > PROBES_MAX) this.#ended.shift()
  }

  /** The median round trip of those that were measured, and the share without an answer; absent without any. */
  look(nowMs: number): { readonly peerRoundTripMs?: number; readonly peerLoss?: number } {
    this.#ended = this.#ended.filter(({ atMs }) => atMs > nowMs - PROBES_WINDOW_MS)
    const probes = this.#ended.length
    if (probes === 0) return {}
    const times = this.#ended.flatMap(({ roundTripMs }) => (roundTripMs === undefined ? [] : [roundTripMs]))
    const median = times.sort((a, b) => a - b)[Math.floor((times.length - 1) / 2)]
    const lost = this.#ended.filter(({ reached }) => !reached).length
    return { peerLoss: lost / probes, ...(median === undefined ? {} : { peerRoundTripMs: median }) }
  }
}
