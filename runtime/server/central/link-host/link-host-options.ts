import type { HeartbeatSink } from '../../../monitoring/health/health-fleet.ts'
import type { OnMeasured } from '../../../monitoring/checks/measurement-store.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { KeyPair, LinkTransport } from '../../../network/links/link.ts'
import { LongMessages } from '../../../network/links/long-messages.ts'
import type { AppsMessage, AppControlResult, RequestsAnswer } from '../../../network/links/protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Faults } from '../../../lib/ports/fault-points.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import type { HistoryGuard } from './revision-survey.ts'

export interface AppsListener {
  onMessage(node: string, message: AppsMessage): void
  onControlResult(node: string, message: AppControlResult): void
}

/** Receives messages from runners. */
export interface RunnersListener {
  onMessage(node: string, link: LongMessages, message: Uint8Array): void
  onDisconnect(node: string, link: LongMessages): void
}

export interface LinkHostOptions {
  readonly leader: Leader
  readonly transport: LinkTransport
  /** Central's key pair. Agents pin the public key. */
  readonly keyPair: KeyPair
  readonly clusterId: string
  readonly guard: HistoryGuard
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  /** Set if central takes part in gossip. Otherwise only links determine liveness. */
  readonly membership?: LinkMembership
  readonly sink?: HeartbeatSink
  /** Comma-separated addresses of the cluster's centrals. If undefined, agents use this central's address. */
  centrals?(): string | undefined
  /** Receives the metrics that a node's processes report. */
  readonly onMeasured?: OnMeasured
  readonly onRequests?: (node: string, answer: RequestsAnswer) => void
  /** Receives messages about the applications that agents manage. */
  readonly apps?: AppsListener
  readonly runners?: RunnersListener | undefined
  /** Provides agents with the keys of sealed values. Omitted if nothing is sealed. */
  readonly seals?: Seals
  readonly options: {
    /** `host:port` to listen on. Port 0 picks a free port. */
    readonly listen: string
    readonly connectionsMax?: number
    readonly heartbeatMs?: number
    /** Link silence after which a node becomes suspect. Spans several heartbeats. */
    readonly suspectAfterMs?: number
    /** How long a node stays suspect before it becomes offline. */
    readonly offlineAfterMs?: number
    /**
     * Startup grace period in which no node is marked as failed. Defaults to the detection bound that the
     * timeouts above imply.
     */
    readonly livenessGraceMs?: number
  }
}

/** Counters since startup, and the gauges `links` and `connected`. */
export interface LinkHostStats {
  /** Open links, welcomed or not. */
  readonly links: number
  /** Welcomed agents. */
  readonly connected: number
  /** The number of desired states sent. */
  readonly desires: number
  readonly reports: number
  readonly refused: number
  /** Nodes that gossip reports as dead but whose links are active. */
  readonly disputed: number
}

/** Default maximum number of open links. */
export const CONNECTIONS_MAX = 20_000
/** Deadline for `hello`, measured from the link's opening or its last redemption. */
export const HELLO_TIMEOUT_MS = 5_000
/** Timeout of the transport handshake. */
export const HANDSHAKE_TIMEOUT_MS = 10_000
/** Maximum redemptions per link. Equals the number of tokens that an agent may hold. */
export const REDEEMS_PER_LINK_MAX = 1_024
/** Failed redemptions after which a link is closed. */
export const REDEEM_FAILURES_PER_LINK_MAX = 8
/** Burst of failed redemptions per address. After that, one attempt is allowed per `REDEEM_FAILURE_REFILL_MS`. */
export const REDEEM_FAILURES_PER_ADDRESS_MAX = 20
export const REDEEM_FAILURE_REFILL_MS = 6_000
/** Maximum concurrent redemptions per address. Further ones queue, with their links paused. */
export const REDEEMS_AT_ONCE_PER_ADDRESS_MAX = 32
/** Maximum number of tracked addresses. The least recently used one is evicted. */
export const ADDRESSES_REMEMBERED_MAX = 10_000
/** Maximum unrecorded reports per link. At the limit, central stops reading from the link (backpressure). */
export const REPORTS_WAITING_MAX = 32
/** Inputs of reconnecting agents that are recorded without delay. After that, one record is written per interval. */
export const RECONNECT_BURST_MAX = 16
/**
 * After `LEASE_MS` without an append, the leader records the next batch, even if the batch changes nothing. A short
 * interval keeps that batch small. With an interval of 1 s, 10,000 reconnecting agents write 2 MB instead of 0.6 MB.
 */
export const RECONNECT_RECORD_INTERVAL_MS = 250
/** Maximum groups per report. All resulting messages must fit in the fold of one input. */
export const REPORT_GROUPS_MAX = 64
/** Maximum messages per link between two sweeps. Fetches and redemptions have separate limits. */
export const MESSAGES_PER_SWEEP_MAX = 500
/** Maximum chunks in flight across all links. Bounds the memory that transfers use. */
export const CHUNKS_AT_ONCE_MAX = 128
/** A reader that accepts no chunk for this long loses its slot, so that it cannot block other readers. */
export const CHUNK_SLOT_MS = 2_000
/**
 * Limits how far an agent may advance the timeline and epoch. A restored backup is never further behind. A timeline's
 * ID is its start time (`runtime/journal/new-timeline.ts`), from a clock that may have been a year ahead.
 */
export const TIMELINE_AHEAD_MS_MAX = 366 * 86_400_000
export const EPOCH_JUMP_MAX = 1_000_000_000
/** Maximum internal messages per liveness input. Well below the fold's limit. */
export const LIVENESS_MESSAGES_MAX = 800
/** Maximum absent nodes per input. Each costs about six internal messages. */
export const ABSENCES_PER_INPUT_MAX = 250
/**
 * Interval for rechecking an absent node. Its time limit may have expired, or the rollout that it blocked may have
 * finished.
 */
export const ABSENCE_CHECK_INTERVAL_MS = 5_000
/** Interval between link sweeps, and the minimum interval between liveness records. */
export const SWEEP_INTERVAL_MS = 500
export const LIVENESS_RECORD_INTERVAL_MS = 1_000
/** The ping interval of a node that gossip watches grows by this much with each link, up to the maximum. */
export const PING_INTERVAL_PER_LINK_MS = 20
export const PING_INTERVAL_MS_MAX = 20_000
/** When gossip suspects a node, its link has this long to answer a ping before the suspicion is recorded. */
export const LINK_ANSWER_MS = 1_000
