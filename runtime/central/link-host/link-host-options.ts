import type { Leader } from '../../engine/leader.ts'
import type { KeyPair, LinkTransport } from '../../links/link.ts'
import type { AppsMessage, SteeredMessage } from '../../links/protocol.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Faults } from '../../ports/fault-points.ts'
import type { Logger } from '../../ports/logger.ts'
import type { Random } from '../../ports/random.ts'
import type { Seals } from '../../sealing/seals.ts'
import type { OnMeasured } from '../../checks/measured-store.ts'
import type { HistoryGate } from './survey.ts'
import type { HeartbeatSink } from '../membership/heartbeat-sink.ts'
import type { LinkMembership } from '../membership/link-membership.ts'

export interface AppsListener {
  heard(node: string, message: AppsMessage): void
  answered(node: string, message: SteeredMessage): void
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
  /** Gossip, where central takes part in it; without it links alone say who lives. */
  readonly membership?: LinkMembership
  readonly sink?: HeartbeatSink
  /** Where agents find the centrals of this cluster, with commas between; undefined: where they found this one. */
  centrals?(): string | undefined
  /** Told what the processes of a node measured. */
  readonly onMeasured?: OnMeasured
  /** Told of the applications that agents keep. */
  readonly apps?: AppsListener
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
