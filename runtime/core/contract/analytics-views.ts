import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { Liveness, Page, PageRequest } from './views.ts'

/** Views of health, analytics and alerts. Times are ISO 8601 UTC, and ratios range from 0 to 1. */

export type HealthState = 'healthy' | 'degraded' | 'unknown'

export interface RangeView {
  readonly mean: number
  readonly max: number
  readonly min?: number
}

/** A node's current health. Unknown values are omitted. */
export interface VitalsView {
  readonly name: string
  readonly state: HealthState
  /** Why the node is not healthy. */
  readonly reasons: readonly string[]
  readonly liveness: Liveness
  readonly version: string
  readonly platform: { readonly kind: string; readonly provider: string; readonly container: string }
  readonly heardAt?: string
  readonly heardByGossipAt?: string
  readonly heardByLinkAt?: string
  /** The median to its peers, as measured by the node. */
  readonly roundTripMs?: number
  /** The latest measurement from central. */
  readonly centralRoundTripMs?: number
  readonly loss?: number
  readonly loopLagP99Ms?: number
  readonly loopLagMaxMs?: number
  readonly load1?: number
  readonly cpuShare?: number
  readonly rssBytes?: number
  readonly memoryFreeBytes?: number
  readonly memoryTotalBytes?: number
  readonly uptimeMs?: number
  readonly processes?: number
}

export interface HealthBucketView {
  readonly at: string
  readonly heard: number
  readonly suspicions: number
  readonly probes: number
  readonly probesLost: number
  readonly roundTripMs?: RangeView
  readonly centralRoundTripMs?: RangeView
  readonly loss?: RangeView
  readonly loopLagMs?: RangeView
  readonly load1?: RangeView
  readonly cpuShare?: number
  readonly rssBytes?: number
  readonly memoryFreeBytes?: number
}

export interface NodeHealthView extends VitalsView {
  readonly history: {
    readonly resolution: '10s' | '1m' | '1h'
    readonly from: string
    readonly to: string
    readonly buckets: readonly HealthBucketView[]
  }
  readonly alerts: readonly AlertView[]
}

export interface VersionShareView {
  readonly version: string
  readonly nodes: number
  readonly live: number
}

export interface PlatformShareView {
  readonly kind: string
  readonly provider: string
  readonly virtualization: string
  readonly container: string
  readonly nodes: number
  readonly live: number
}

export interface AlertView {
  readonly id: string
  readonly kind: string
  readonly subject: string
  readonly severity: 'warning' | 'critical'
  readonly state: 'raised' | 'cleared'
  readonly summary: string
  readonly evidence: Readonly<Record<string, CborValue>>
  readonly raisedAt: string
  readonly clearedAt?: string
  readonly reason?: string
  readonly deliveries: { readonly waiting: number; readonly delivered: number; readonly undelivered: number }
}

/** The result of a test alert for one receiver or webhook. */
export interface AlertTestView {
  readonly receiver: string
  readonly type: string
  readonly taken: boolean
  readonly answer: string
}

export type FleetOrder = 'name' | 'round-trip' | 'loss' | 'lag' | 'load' | 'memory' | 'heard'

export interface HealthRange {
  readonly resolution: '10s' | '1m' | '1h'
  /** Wall clock milliseconds. Defaults to the newest 100 buckets. */
  readonly fromMs?: number
  readonly toMs?: number
}

/** Health and analytics queries. Throws `KONOR_ENGINE_NOT_FOUND` and `KONOR_ENGINE_INVALID`. */
export interface AnalyticsReads {
  nodeHealth(name: string, range: HealthRange): Promise<NodeHealthView>
  /** Returns the current health of every node, by name or worst first. */
  fleetHealth(page: PageRequest, order: FleetOrder, keep?: (node: string) => boolean): Page<VitalsView>
  versions(page: PageRequest, keep?: (node: string) => boolean): Page<VersionShareView>
  platforms(page: PageRequest, keep?: (node: string) => boolean): Page<PlatformShareView>
  /** Returns alerts, newest first. */
  alerts(
    page: PageRequest,
    filter: { readonly state?: string; readonly kind?: string },
    keep?: (address: string) => boolean,
  ): Page<AlertView>
}
