import type { Revision } from '../../../actors/vocabulary/revision.ts'
import type { AppReport } from '../../network/links/protocol.ts'
import type { EntryDiff, Liveness } from './views.ts'

/** What nodes run that restored or copied data lacks: what taking over changes on them. */
export interface FleetDiffView {
  readonly changed: boolean
  readonly groups: readonly FleetGroupDiff[]
  /** On a central that only looks: how much of the fleet it has seen. */
  readonly look?: {
    /** Nodes that have told what they run. */
    readonly told: number
    /** Nodes that have not come, and those whose agents cannot tell: nothing is known of what they run. */
    readonly unheard: readonly string[]
    readonly tooOld: readonly string[]
    /** What agents call themselves whose keys this data does not know. */
    readonly unknownNodes: readonly string[]
    /** Groups that a node serves, and is not in by this data. */
    readonly unknownGroups: readonly string[]
  }
}

export interface FleetGroupDiff {
  readonly group: string
  /** Decides how the nodes get this data. */
  readonly policy: string
  /** The newest revision that was committed to its nodes. */
  readonly running: Revision
  /** From that revision to this data; left out while no node has given its bundle. */
  readonly changes?: readonly EntryDiff[]
}

/** An application from Git on one server, as `konta status` there tells it. */
export interface AppView extends AppReport {
  readonly node: string
  /** Of that server: what one that is away told last may be over. */
  readonly liveness: Liveness
  /** When the server told it. */
  readonly heardAt: string
}

/** A member of gossip as central sees it. */
export interface GossipMemberView {
  /** Null: no node of this cluster has its key; it counts nowhere. */
  readonly node: string | null
  readonly member: string
  readonly address: string
  readonly status: 'alive' | 'suspect' | 'dead' | 'left'
  /** Of the last probe of central that it answered. */
  readonly roundTripMs?: number
}

/** Central as a member of gossip, and what it knows of the others. */
export interface GossipView {
  readonly preset: string
  readonly address: string
  readonly member: string
  /** Lifeguard's score of central itself: 0 is well. */
  readonly localHealth: number
  /** A crash is journaled within this; a new leader accuses nobody before. */
  readonly detectionBoundMs: number
  readonly keys: {
    readonly generation: number
    readonly phase: 'settled' | 'installing' | 'using' | 'removing'
    readonly since?: string
    /** Ids of keys; never keys. */
    readonly primary: string
    readonly ids: readonly string[]
    /** Nodes that the phase waits for, a few of them. */
    readonly waitingFor: readonly string[]
    readonly waitingForCount: number
    /** A node was removed: a rotation follows by itself. */
    readonly owed: boolean
  }
  /** Members that are nodes of this cluster, by status, and those that are not. */
  readonly counts: {
    readonly alive: number
    readonly suspect: number
    readonly dead: number
    readonly left: number
    readonly foreign: number
  }
  readonly members: readonly GossipMemberView[]
  /** Members beyond those shown. */
  readonly membersMore: number
}

/** One of the centrals of a cluster. */
export interface CentralView {
  readonly name: string
  readonly role: 'leading' | 'following' | 'looking'
  readonly epoch: number
  /** Where REST is. */
  readonly url: string
  /** Records that it has not folded yet. */
  readonly behind: number
  /** When it took its role. */
  readonly since: string
  /** Why it would not take the lead now. */
  readonly unable?: string
}

/** What came of a hand-over. `from` and `leader` are the same when the central that was named led already. */
export interface HandOverView {
  readonly from: string
  readonly leader: string
  readonly epoch: number
}
