import {
  anyValue,
  array,
  boolean,
  type Infer,
  integer,
  liveness,
  mapOf,
  number,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import type { Page, PageRequest } from './views.ts'

/** Views of health, analytics and alerts. Ratios range from 0 to 1. */

const amount = { ...number, minimum: 0 }

const ratio = { ...amount, maximum: 1 }

const range = object({ mean: amount, max: amount }, { min: amount })
export interface RangeView extends Infer<typeof range> {}

const required = {
  name: text(),
  state: {
    ...oneOf('healthy', 'degraded', 'unknown'),
    description: 'a node is `healthy` only if recent measurements confirm it',
  },
  reasons: array(text('a reason why the node is not healthy')),
  liveness,
  version: text('the agent version'),
  platform: object({ kind: oneOf('cloud', 'on-premises', 'unknown'), provider: text(), container: text() }),
}

const measured = {
  lastSeenAt: time,
  lastSeenByGossipAt: time,
  lastSeenByLinkAt: time,
  roundTripMs: { ...amount, description: 'the median round-trip time to peers, measured by the node' },
  /** The latest measurement from central. */
  centralRoundTripMs: amount,
  loss: ratio,
  loopLagP99Ms: amount,
  loopLagMaxMs: amount,
  load1: amount,
  cpuShare: amount,
  rssBytes: amount,
  memoryFreeBytes: amount,
  memoryTotalBytes: amount,
  uptimeMs: amount,
  processes: integer,
}

export const vitalsSchema = object(required, measured)
/** A node's current health. Unknown values are omitted. */
export interface VitalsView extends Infer<typeof vitalsSchema> {}

export type HealthState = VitalsView['state']

const bucket = object(
  { at: time, heard: integer, suspicions: integer, probes: integer, probesLost: integer },
  {
    roundTripMs: range,
    centralRoundTripMs: range,
    loss: range,
    loopLagMs: range,
    load1: range,
    cpuShare: amount,
    rssBytes: amount,
    memoryFreeBytes: amount,
  },
)
export interface HealthBucketView extends Infer<typeof bucket> {}

const history = object({
  resolution: oneOf('10s', '1m', '1h'),
  from: time,
  to: time,
  buckets: array(bucket),
})

export const nodeHealthSchema = object(
  { ...required, history, alerts: array(ref<AlertView>('Alert')) },
  measured,
)
export interface NodeHealthView extends Infer<typeof nodeHealthSchema> {}

const shares = { nodes: integer, live: integer }

export const versionShareSchema = object({ version: text(), ...shares })
export interface VersionShareView extends Infer<typeof versionShareSchema> {}

export const platformShareSchema = object({
  kind: text(),
  provider: text(),
  virtualization: text(),
  container: text(),
  ...shares,
})
export interface PlatformShareView extends Infer<typeof platformShareSchema> {}

export const alertSchema = object(
  {
    id: text('KIND/SUBJECT'),
    kind: text(),
    subject: text('an actor address'),
    severity: oneOf('warning', 'critical'),
    state: oneOf('raised', 'cleared'),
    summary: text(),
    evidence: mapOf(anyValue),
    raisedAt: time,
    deliveries: object({ waiting: integer, delivered: integer, undelivered: integer }),
  },
  { clearedAt: time, reason: text() },
)
export interface AlertView extends Infer<typeof alertSchema> {}

/** The caller passes the receiver types, because a higher layer defines them. */
export const alertTestSchema = (receiverTypes: readonly string[]) =>
  object({
    receiver: text(
      "the receiver's name, the ID and host of a webhook, or receivers for an invalid receivers file",
    ),
    type: oneOf(...receiverTypes, 'webhook', 'file'),
    taken: boolean,
    answer: text("the receiver's response, or the reason for the failure"),
  })
/** The result of a test alert for one receiver or webhook. */
export interface AlertTestView extends Infer<ReturnType<typeof alertTestSchema>> {}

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
