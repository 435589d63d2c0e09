import type { Revision } from '../../../actors/vocabulary/revision.ts'
import type { AppReport } from '../../network/links/protocol.ts'
import type { EntryDiff, Liveness } from './views.ts'

/** The difference between what nodes run and restored or copied data, which a takeover would change. */
export interface FleetDiffView {
  readonly changed: boolean
  readonly groups: readonly FleetGroupDiff[]
  /** In recovery mode, how much of the fleet this central has seen. */
  readonly look?: {
    /** The number of nodes that have reported what they run. */
    readonly told: number
    /** Nodes that have not connected, and nodes whose agents are too old to report. What they run is unknown. */
    readonly unheard: readonly string[]
    readonly tooOld: readonly string[]
    /** The self-reported names of agents whose keys are not in this data. */
    readonly unknownNodes: readonly string[]
    /** Groups that a node serves but does not belong to in this data. */
    readonly unknownGroups: readonly string[]
  }
}

export interface FleetGroupDiff {
  readonly group: string
  /** The policy that would roll out this data. */
  readonly policy: string
  /** The newest revision that was committed to its nodes. */
  readonly running: Revision
  /** The changes from that revision to this data. Omitted until a node has sent its bundle. */
  readonly changes?: readonly EntryDiff[]
}

/** An application deployed from Git on one server, as `konta status` reports it there. */
export interface AppView extends AppReport {
  readonly node: string
  /** The server's liveness. The last report of an offline server may be outdated. */
  readonly liveness: Liveness
  /** When the server sent the report. */
  readonly heardAt: string
}

/** A gossip member as seen by central. */
export interface GossipMemberView {
  /** Null if no node of this cluster has the member's key. Such a member is not counted. */
  readonly node: string | null
  readonly member: string
  readonly address: string
  readonly status: 'alive' | 'suspect' | 'dead' | 'left'
  /** From the last probe by central that it acknowledged. */
  readonly roundTripMs?: number
}

/** Central's own gossip state and its view of the other members. */
export interface GossipView {
  readonly preset: string
  readonly address: string
  readonly member: string
  /** Central's Lifeguard local health score. 0 is healthy. */
  readonly localHealth: number
  /** A crash is journaled within this time. A new leader suspects no node before it elapses. */
  readonly detectionBoundMs: number
  readonly keys: {
    readonly generation: number
    readonly phase: 'settled' | 'installing' | 'using' | 'removing'
    readonly since?: string
    /** Key IDs, never the keys. */
    readonly primary: string
    readonly ids: readonly string[]
    /** A sample of the nodes that the phase waits for. */
    readonly waitingFor: readonly string[]
    readonly waitingForCount: number
    /** A node was removed, so a rotation follows automatically. */
    readonly owed: boolean
  }
  /** This cluster's nodes by status, and the number of foreign members. */
  readonly counts: {
    readonly alive: number
    readonly suspect: number
    readonly dead: number
    readonly left: number
    readonly foreign: number
  }
  readonly members: readonly GossipMemberView[]
  /** The number of members not shown. */
  readonly membersMore: number
}

export interface CentralView {
  readonly name: string
  readonly role: 'leading' | 'following' | 'looking'
  readonly epoch: number
  /** The REST URL. */
  readonly url: string
  /** The number of records that it has not folded yet. */
  readonly behind: number
  /** When it entered its role. */
  readonly since: string
  /** Why it cannot become the leader now. */
  readonly unable?: string
}

/** The result of a handover. `from` equals `leader` if the named central was already the leader. */
export interface HandOverView {
  readonly from: string
  readonly leader: string
  readonly epoch: number
}
