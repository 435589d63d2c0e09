import type { HeartbeatSink } from '../../../monitoring/health/health-fleet.ts'
import type { OnMeasured } from '../../../monitoring/checks/measured-store.ts'
import type { Leader } from '../../../core/leader/leader.ts'
import type { KeyPair, LinkTransport } from '../../../network/links/link.ts'
import { LongMessages } from '../../../network/links/long-messages.ts'
import type { AppsMessage, SteeredMessage } from '../../../network/links/protocol.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Faults } from '../../../lib/ports/fault-points.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import type { LinkMembership } from '../membership/link-membership.ts'
import type { HistoryGate } from './survey.ts'

export interface AppsListener {
  heard(node: string, message: AppsMessage): void
  answered(node: string, message: SteeredMessage): void
}

/** Hears agents that have engines. */
export interface RunnersListener {
  heard(node: string, link: LongMessages, message: Uint8Array): void
  unlinked(node: string, link: LongMessages): void
}

export interface LinkHostOptions {
  readonly leader: Leader
  readonly transport: LinkTransport
  /** Central's own keys: agents pin the public one. */
  readonly keyPair: KeyPair
  readonly clusterId: string
  readonly gate: HistoryGate
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults: Faults
  /** Gossip, where central takes part in it; without it links alone say which nodes are alive. */
  readonly membership?: LinkMembership
  readonly sink?: HeartbeatSink
  /** Where agents find the centrals of this cluster, with commas between; undefined: where they found this one. */
  centrals?(): string | undefined
  /** Told what the processes of a node measured. */
  readonly onMeasured?: OnMeasured
  /** Told of the applications that agents keep. */
  readonly apps?: AppsListener
  readonly runners?: RunnersListener | undefined
  /** Gives agents the keys of sealed values; left out: nothing is sealed here. */
  readonly seals?: Seals
  readonly options: {
    /** `host:port` to listen at; port 0 takes a free one. */
    readonly listen: string
    readonly connectionsMax?: number
    readonly heartbeatMs?: number
    /** Silence of a link after which its node is suspect; several heartbeats. */
    readonly suspectAfterMs?: number
    /** How long a suspect node has to come back before it is offline. */
    readonly offlineAfterMs?: number
    /** Nobody is accused before so much has passed, nor before the bound that follows from the times above. */
    readonly accusesAfterMs?: number
  }
}

/** Counters since the start, and levels (`links`, `connected`) as they are now. */
export interface LinkHostStats {
  /** Open links, welcomed or not. */
  readonly links: number
  /** Welcomed agents. */
  readonly connected: number
  readonly desires: number
  readonly reports: number
  readonly refused: number
  /** Nodes that gossip calls dead and that speak on their links. */
  readonly disputed: number
}

/** Links open at once, unless the host is told otherwise. */
export const CONNECTIONS_MAX = 20_000
/** How long a link may take from its opening, or its last redemption, to `hello`. */
export const HELLO_TIMEOUT_MS = 5_000
/** How long a handshake below may take. */
export const HANDSHAKE_TIMEOUT_MS = 10_000
/** Redemptions on one link: as many tokens as an agent may hold. */
export const REDEEMS_PER_LINK_MAX = 1_024
/** Refused redemptions on one link; then it is closed. */
export const REDEEM_FAILURES_PER_LINK_MAX = 8
/** Refused redemptions of one address at once, before it has to wait for `REDEEM_FAILURE_REFILL_MS` each. */
export const REDEEM_FAILURES_PER_ADDRESS_MAX = 20
export const REDEEM_FAILURE_REFILL_MS = 6_000
/** Redemptions of one address that are under way at once; others wait their turn, their links held. */
export const REDEEMS_AT_ONCE_PER_ADDRESS_MAX = 32
/** Addresses whose attempts are remembered; past it the one that tried longest ago is forgotten. */
export const ADDRESSES_REMEMBERED_MAX = 10_000
/** Reports of one link that wait for their record; until one has it nothing more is read from that link. */
export const REPORTS_WAITING_MAX = 32
/** Groups in one report: what follows from all of them must fit in the fold of one input. */
export const REPORT_GROUPS_MAX = 64
/** Messages of one link between two looks at it; fetches and redemptions have bounds of their own. */
export const MESSAGES_PER_SWEEP_MAX = 500
/** Chunks on their way to all links together: what transfers may hold in memory. */
export const CHUNKS_AT_ONCE_MAX = 128
/** A reader that takes no chunk for so long stops counting, so that it holds up nobody but itself. */
export const CHUNK_SLOT_MS = 2_000
/**
 * Furthest that an agent may push the order of commands: a restored backup missed less than that. Timelines are called
 * after when they began (`runtime/journal/new-timeline.ts`), by a clock that may have been a year ahead.
 */
export const TIMELINE_AHEAD_MS_MAX = 366 * 86_400_000
export const EPOCH_JUMP_MAX = 1_000_000_000
/** Internal messages that one input of liveness may cause: far fewer than the fold allows. */
export const LIVENESS_MESSAGES_MAX = 800
/** Absent nodes in one input, each of which costs about six internal messages. */
export const ABSENCES_PER_INPUT_MAX = 250
/** How often a node that is gone is looked at again: its time may be up, or the rollout decided that it held up. */
export const ABSENCE_LOOK_INTERVAL_MS = 5_000
/** How often the host looks at its links, and at most so often liveness becomes a record. */
export const SWEEP_INTERVAL_MS = 500
export const LIVENESS_RECORD_INTERVAL_MS = 1_000
/** How long the link of a node that gossip doubts has to answer a ping before the doubt shows. */
export const LINK_ANSWER_MS = 1_000
