import type { Clock } from '../../lib/ports/clock.ts'
import { type HealthMeasures, measure, type NodeMeasures } from './health-store.ts'
import { decodeStatistics, isRefused, type Statistics } from '../../network/links/statistics-codec.ts'

/** Maximum tracked nodes. Further ones are ignored and counted in a metric. */
const FLEET_NODES_MAX = 20_000

/** The latest data from a node. Times are this process's monotonic milliseconds. */
export interface NodeVitals {
  readonly statistics?: Statistics
  readonly statisticsAtMs?: number
  readonly gossipAtMs?: number
  readonly linkAtMs?: number
  /** The latest round-trip time from central. */
  readonly centralRoundTripMs?: number
}

type TrackedNode = { -readonly [Name in keyof NodeVitals]: NodeVitals[Name] } & { measures: HealthMeasures }

/** Cumulative counters. */
export interface FleetCounts {
  readonly received: number
  /** Rejected statistics, by reason. */
  readonly refused: Readonly<Record<string, number>>
  /** Nodes beyond `FLEET_NODES_MAX`. */
  readonly overflown: number
}

/** Tracks each node's latest heartbeat data, and aggregates its measurements for the current time bucket. */
export class HealthFleet implements HeartbeatSink {
  readonly #clock: Clock
  readonly #nodes = new Map<string, TrackedNode>()
  readonly #refused: Record<string, number> = {}
  #received = 0
  #overflown = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get counts(): FleetCounts {
    return { received: this.#received, refused: { ...this.#refused }, overflown: this.#overflown }
  }

  received({ node, via, heartbeat, roundTripMs, loopLagMs }: ReceivedHeartbeat): void {
    const tracked = this.#track(node)
    if (tracked === undefined) return
    this.#received++
    const nowMs = this.#clock.monotonicMs()
    if (via === 'gossip') tracked.gossipAtMs = nowMs
    else tracked.linkAtMs = nowMs
    measure(tracked.measures, 'heard', 1)
    if (roundTripMs !== undefined) roundTrip(tracked, roundTripMs)
    if (heartbeat !== undefined) this.#take(tracked, heartbeat, nowMs)
    else if (isMeasure(loopLagMs)) measure(tracked.measures, 'lagMax', loopLagMs * 10)
  }

  probed({ node, reached, roundTripMs }: ProbedNode): void {
    const tracked = this.#track(node)
    if (tracked === undefined) return
    measure(tracked.measures, 'probes', 1)
    if (!reached) measure(tracked.measures, 'probesLost', 1)
    else if (roundTripMs !== undefined) roundTrip(tracked, roundTripMs)
  }

  /** Records that the journal marked the node as suspect or offline. */
  suspected(node: string): void {
    const tracked = this.#track(node)
    if (tracked !== undefined) measure(tracked.measures, 'suspicions', 1)
  }

  vitals(node: string): NodeVitals | undefined {
    return this.#nodes.get(node)
  }

  /** Returns when the node was last seen on any channel, or undefined if not since startup. */
  lastSeenMs(node: string): number | undefined {
    const tracked = this.#nodes.get(node)
    if (tracked === undefined) return undefined
    const { gossipAtMs, linkAtMs } = tracked
    if (gossipAtMs === undefined || linkAtMs === undefined) return gossipAtMs ?? linkAtMs
    return Math.max(gossipAtMs, linkAtMs)
  }

  /**
   * Returns each node's measurements since the last call and starts the next bucket. Drops the nodes for which
   * `exists` is false.
   */
  takeBucket(exists: (node: string) => boolean): NodeMeasures[] {
    const rows: NodeMeasures[] = []
    for (const [node, tracked] of this.#nodes) {
      if (!exists(node)) {
        this.#nodes.delete(node)
        continue
      }
      const { measures } = tracked
      if (Object.keys(measures).length === 0) continue
      tracked.measures = {}
      rows.push({ node, measures })
    }
    return rows
  }

  #track(node: string): TrackedNode | undefined {
    const known = this.#nodes.get(node)
    if (known !== undefined) return known
    if (this.#nodes.size >= FLEET_NODES_MAX) {
      this.#overflown++
      return undefined
    }
    const tracked: TrackedNode = { measures: {} }
    this.#nodes.set(node, tracked)
    return tracked
  }

  #take(tracked: TrackedNode, heartbeat: Uint8Array, nowMs: number): void {
    const decoded = decodeStatistics(heartbeat)
    if (isRefused(decoded)) {
      measure(tracked.measures, 'refused', 1)
      this.#refused[decoded.refused] = (this.#refused[decoded.refused] ?? 0) + 1
      return
    }
    tracked.statistics = decoded
    tracked.statisticsAtMs = nowMs
    addStatistics(tracked.measures, decoded)
  }
}

function roundTrip(tracked: TrackedNode, roundTripMs: number): void {
  if (!isMeasure(roundTripMs)) return
  tracked.centralRoundTripMs = roundTripMs
  measure(tracked.measures, 'centralCount', 1)
  measure(tracked.measures, 'centralSumUs', roundTripMs * 1_000)
  measure(tracked.measures, 'centralMaxUs', roundTripMs * 1_000)
}

function addStatistics(measures: HealthMeasures, statistics: Statistics): void {
  const { peerRoundTripMs, peerLoss } = statistics
  measure(measures, 'statistics', 1)
  if (peerRoundTripMs !== undefined) {
    measure(measures, 'peerCount', 1)
    measure(measures, 'peerSumUs', peerRoundTripMs * 1_000)
    measure(measures, 'peerMinUs', peerRoundTripMs * 1_000)
    measure(measures, 'peerMaxUs', peerRoundTripMs * 1_000)
  }
  if (peerLoss !== undefined) {
    measure(measures, 'lossCount', 1)
    measure(measures, 'lossSumPm', peerLoss * 1_000)
    measure(measures, 'lossMaxPm', peerLoss * 1_000)
  }
  measure(measures, 'lagSum', statistics.loopLagP99Ms * 10)
  measure(measures, 'lagMax', statistics.loopLagMaxMs * 10)
  measure(measures, 'loadSum', statistics.load1 * 100)
  measure(measures, 'loadMax', statistics.load1 * 100)
  measure(measures, 'cpuSumPm', statistics.cpuShare * 1_000)
  measure(measures, 'rssMaxKib', statistics.rssBytes / 1_024)
  measure(measures, 'memoryFreeMinKib', statistics.memoryFreeBytes / 1_024)
}

function isMeasure(value: number | undefined): value is number {
  return value !== undefined && Number.isFinite(value) && value >= 0
}

/** A heartbeat as central received it. */
export interface ReceivedHeartbeat {
  readonly node: string
  readonly via: 'gossip' | 'link'
  /** The opaque statistics that came with it, at most `LINK_HEARTBEAT_BYTES_MAX`. */
  readonly heartbeat?: Uint8Array
  readonly roundTripMs?: number
  readonly loopLagMs?: number
}

/** The outcome of one of central's probes. */
export interface ProbedNode {
  readonly node: string
  readonly reached: boolean
  readonly roundTripMs?: number
}

/**
 * Receives all heartbeats and probe results. It is called for thousands of nodes, so it must be cheap and never throw.
 */
export interface HeartbeatSink {
  received(heartbeat: ReceivedHeartbeat): void
  probed(probe: ProbedNode): void
}
