import type { NodeRequests } from '../../../actors/domain/request-counts.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { DesiredState } from '../../../actors/domain/desired-state.ts'
import type { Claim, HistoryMark } from '../../../actors/domain/history.ts'
import type { GroupReport } from '../../../actors/domain/report.ts'
import type { Generation, Revision } from '../../../actors/domain/revision.ts'
import type { AskedRoute } from '../../../actors/domain/route-counts.ts'
import type { ValueKey } from '../../lib/sealing/value-key.ts'
import type { BundleDelta } from './bundle-delta.ts'
import type { FormerKeysAnswer, FormerKeysQuery } from './former-keys.ts'

/**
 * The protocol between agents and central. Each message is one CBOR map whose `t` is its type. `hello` negotiates the
 * version. Unknown fields and messages are ignored, so versions N and N-1 interoperate.
 */
export const LINK_PROTOCOL = { min: 1, max: 1 } as const

/** The first message of an agent whose key is not yet known. It may be sent once per token. */
export interface Redeem {
  readonly t: 'redeem'
  readonly token: string
  readonly secret: string
  readonly name: string
}

/** The first message of a known agent. It also follows a redemption. */
export interface AgentHello {
  readonly t: 'hello'
  readonly protocol: readonly [number, number]
  readonly cluster: string
  readonly name: string
  /** The highest timeline and epoch that the agent has accepted. A restored central must fence above them. */
  readonly timeline: number
  readonly epoch: number
  readonly labels: Readonly<Record<string, string>>
  readonly platform: Readonly<Record<string, string>>
  readonly version: string
  /** The agent can decrypt sealed values. An older agent cannot, and gets no bundle that contains any. */
  readonly opens?: boolean
  /** The agent can verify the signature of a variant. An older agent gets its variant only from central. */
  readonly variants?: boolean
  /**
   * The agent accepts `groups`. An older agent learns its groups only from a welcome, so central closes its link
   * instead.
   */
  readonly regroups?: boolean
  /** The agent accepts `deltas` in a desired state. */
  readonly deltas?: boolean
  /** The agent answers `ask-requests`. */
  readonly requests?: boolean
  /** The agent's `--name`, if any. Central shows it if the node has a different name. */
  readonly chosenName?: string
  /** Unique per agent start. Two concurrent values reveal two agents with one key. Older agents omit it. */
  readonly run?: string
  /** The latest history position that the agent received, or null if none. Older agents omit it and ignore `survey`. */
  readonly history?: HistoryMark | null
  /** Revisions received from peers since the last welcome. They may be newer than `history`. */
  readonly borrowed?: readonly PeerRevision[]
  /** A central of this cluster that rejected the agent since its last welcome. */
  readonly met?: RejectingCentral
}

export interface PeerRevision {
  readonly group: string
  readonly revision: Revision
  readonly digest: Digest
}

export interface RejectingCentral {
  readonly address: string
  readonly claim: Claim
  /** Whether that central is in recovery mode. */
  readonly isLooking: boolean
}

/**
 * The response to `hello` from a central in recovery mode or after a takeover. It asks what the node runs, and central
 * may then fetch those bundles.
 */
export interface SurveyMessage {
  readonly t: 'survey'
}

/** The response to `survey`, split across as many messages as needed. */
export interface RunsMessage {
  readonly t: 'runs'
  readonly groups: readonly GroupRun[]
  readonly isLast: boolean
}

export interface GroupRun {
  readonly group: string
  /** Digest of the bundle served to its processes, or null before the first. */
  readonly active: Digest | null
  /** The highest revision that the node has seen. */
  readonly highest: Revision
  /** The newest generation that a central signed as committed. */
  readonly proof?: Generation & {
    readonly timeline: number
    readonly epoch: number
    readonly signature: Uint8Array
  }
}

/** Requests the keys for the sealed values in a group's bundles. Older centrals ignore it. */
export interface ValueKeysRequest {
  readonly t: 'ask-value-keys'
  readonly group: string
  readonly ids: readonly string[]
}

/**
 * The agent's full state when the link opens, or else the changed groups. Resent until `recorded` acknowledges its
 * `seq`.
 */
export interface ReportMessage {
  readonly t: 'report'
  readonly seq: number
  readonly groups: readonly GroupReport[]
  readonly traceparent?: string
}

export interface FetchMessage {
  readonly t: 'fetch'
  readonly digest: Digest
  readonly offset: number
}

export interface PingMessage {
  readonly t: 'ping'
  readonly n: number
  /** Agents only: the same statistics as in gossip packets. At most `LINK_HEARTBEAT_BYTES_MAX`. */
  readonly heartbeat?: Uint8Array
}

/** The mean of one metric that a node's processes measured while running one revision. */
export interface MeasuredMean {
  readonly group: string
  readonly revision: Revision
  readonly metric: string
  /** Number of measurements. */
  readonly count: number
  readonly mean: number
}

/** Measurements since the previous message. A lost message is not resent. Older centrals ignore it. */
export interface MeasuredMessage {
  readonly t: 'measured'
  /** Age of the oldest measurement. */
  readonly overMs: number
  readonly means: readonly MeasuredMean[]
}

/** Asks for a group's request counts while a candidate bakes. */
export interface RequestsQuery {
  readonly t: 'ask-requests'
  readonly n: number
  readonly group: string
  readonly revision: Revision
  /** Asks for these routes, and for those that the node suspects. */
  readonly routes?: readonly AskedRoute[]
  /** The answer needs no `processes`. */
  readonly onlyRoutes?: true
  /** Also asks for the `history` of this many routes. Older agents ignore it. */
  readonly historyMax?: number
}

export interface RequestsAnswer extends NodeRequests {
  readonly t: 'requests'
  readonly n: number
}

/** The status of an application that the node deploys from its repository, as in `konta status`. */
export interface AppReport {
  readonly name: string
  readonly state: AppState
  /** The repository's commit and the running commit. */
  readonly wanted: string | null
  readonly applied: string | null
  readonly reason: string
  readonly services: readonly { readonly name: string; readonly health: string }[]
}

export const APP_STATES = ['healthy', 'deploying', 'failed', 'drifted', 'blocked', 'pinned'] as const
export type AppState = (typeof APP_STATES)[number]

/** All applications of the node, resent whenever one changes. Older centrals ignore it. */
export interface AppsMessage {
  readonly t: 'apps'
  readonly apps: readonly AppReport[]
}

/** The result of a `steer` message. No `code` means success. */
export interface AppControlResult {
  readonly t: 'steered'
  readonly n: number
  readonly code?: string
  readonly message?: string
}

/** A piece of a long message between central and a runner (`runner-protocol.ts`). Older versions ignore it. */
export interface PieceMessage {
  readonly t: 'piece'
  readonly bytes: Uint8Array
  readonly isLast: boolean
}

export interface PieceAck {
  readonly t: 'piece-taken'
}

/** A graceful leave (SIGTERM), so that central does not suspect the node. */
export interface LeaveMessage {
  readonly t: 'leave'
}

export type AgentMessage =
  | Redeem
  | AgentHello
  | ValueKeysRequest
  | FormerKeysQuery
  | ReportMessage
  | FetchMessage
  | PingMessage
  | PongMessage
  | MeasuredMessage
  | RequestsAnswer
  | AppsMessage
  | AppControlResult
  | PieceMessage
  | PieceAck
  | LeaveMessage
  | RunsMessage
  | ChunkMessage
  | Refused

export interface Redeemed {
  readonly t: 'redeemed'
  readonly token: string
  /** Absent for a token that only binds labels. */
  readonly group?: string
  /** The node's actual name. A name from an earlier redemption takes precedence. */
  readonly name: string
}

export interface Welcome {
  readonly t: 'welcome'
  readonly protocol: number
  readonly node: string
  readonly timeline: number
  readonly epoch: number
  /** The node's groups. The agent removes any others that it still stores. */
  readonly groups: readonly string[]
  readonly heartbeatMs: number
  /** The highest accepted report sequence number. Only higher ones are accepted. Older centrals omit it. */
  readonly reportSeq?: number
  /** Central answers `ask-former-keys`. */
  readonly formerKeys?: boolean
  /** How to join the cluster's gossip. Absent if central does not gossip. */
  readonly gossip?: GossipInvitation
  /** For each group, the key that encrypts its bundles between agents. Older centrals omit it. */
  readonly bundleKeys?: readonly { readonly group: string; readonly key: Uint8Array }[]
  /** This central's history position. `desire` and `pong` messages advance it. Older centrals omit it. */
  readonly history?: HistoryMark
  /**
   * Groups that the node joined in the history that this central took over from. The agent keeps serving them as
   * stale.
   */
  readonly keeps?: readonly string[]
  /** The labels that tokens bound to the node. Absent if it has none, and from older centrals. */
  readonly boundLabels?: Readonly<Record<string, string>>
}

/** Lists all groups, as in a welcome. Sent when a selector adds a linked node to a group or a group's key changes. */
export interface GroupsMessage extends Pick<Welcome, 'timeline' | 'epoch' | 'groups' | 'bundleKeys'> {
  readonly t: 'groups'
}

/**
 * Everything that a node needs to join gossip. It travels over an encrypted link that central's pinned key
 * authenticates.
 */
export interface GossipInvitation {
  readonly preset: 'lan' | 'safe' | 'fast' | 'wan'
  /** 32-byte keys, with the primary encryption key first. They replace all of the agent's keys. */
  readonly keys: readonly Uint8Array[]
  /** Seed members as `IP:PORT`: central first, then some live members. */
  readonly seeds: readonly string[]
  /** Older centrals omit it, and older agents ignore it. */
  readonly post?: EnvelopeDelivery
}

/** The version of a gossip keyring: central's gossip epoch, then the rotation stage. Both only increase. */
export interface KeyIssue {
  readonly epoch: number
  readonly stage: number
}

/** Gossip keys encrypted for one offline node (`key-envelope.ts`). */
export interface KeyEnvelope {
  readonly label: Uint8Array
  readonly bytes: Uint8Array
}

/** Lets nodes that missed a rotation get the new keys from other members. */
export interface EnvelopeDelivery {
  /** Decrypts this node's key envelopes. Only the node and central have this key. */
  readonly key: Uint8Array
  /** The version of the invitation's keys. */
  readonly issue: KeyIssue
  /** Envelopes for other nodes, which the agent stores and returns on request. */
  readonly parcels: readonly KeyEnvelope[]
}

/** Sent when the keyring or the seeds change. Idempotent. */
export interface GossipNotice {
  readonly t: 'gossip'
  readonly gossip: GossipInvitation
}

/**
 * The addresses at which the cluster's centrals listen for agents. Sent after the welcome and when a central is added,
 * because a token lists only the centrals from its creation. Older agents ignore it.
 */
export interface CentralsMessage {
  readonly t: 'centrals'
  /** `HOST:PORT`. */
  readonly addresses: readonly string[]
}

export interface DesiredStateMessage {
  readonly t: 'desire'
  readonly desire: DesiredState
  /** Central's signature over the committed revision, for peers that cannot reach central. */
  readonly proof?: Uint8Array
  /**
   * A small bundle that the desired state references for the first time, inlined to save a fetch. Older agents ignore
   * it.
   */
  readonly bundle?: Uint8Array
  /** Deltas to the bundles that are new on this link. An agent that cannot use one fetches the bundle. */
  readonly deltas?: readonly BundleDelta[]
  readonly history?: HistoryMark
  readonly traceparent?: string
}

/** Acknowledges that a report is durable, so the agent can stop resending it. */
export interface Recorded {
  readonly t: 'recorded'
  readonly seq: number
}

export interface ChunkMessage {
  readonly t: 'chunk'
  readonly digest: Digest
  readonly offset: number
  readonly sizeBytes: number
  readonly bytes: Uint8Array
}

/** The response to `ask-value-keys`: the keys that this node may have, in order. */
export interface ValueKeysMessage {
  readonly t: 'value-keys'
  readonly keys: readonly ValueKey[]
}

export const APP_ACTIONS = ['rollback', 'unpin', 'retry'] as const
export type AppAction = (typeof APP_ACTIONS)[number]

/** Requests an action on one of the node's applications. The response is `steered`. Older agents ignore it. */
export interface AppControlMessage {
  readonly t: 'steer'
  readonly n: number
  readonly app: string
  readonly action: AppAction
  /** For a rollback, the target commit. Default: the previous release. */
  readonly to?: string
  /** Idempotency key, so that a retried request runs only once. Older centrals omit it. */
  readonly request?: string
}

export interface PongMessage {
  readonly t: 'pong'
  readonly n: number
  /** Sent only by central. */
  readonly history?: HistoryMark
  /** Sent only by central. The agent may delay its next ping by this long. Older agents ignore it. */
  readonly restMs?: number
}

/** Rejects a request of the peer. If `final` is set, the link then closes. */
export interface Refused {
  readonly t: 'refused'
  readonly code: string
  readonly message: string
  readonly final: boolean
  /** The subject of the rejection, such as a token ID or a digest. */
  readonly about?: string
  /**
   * The leadership claim of the rejecting central, if it is in recovery mode or has a different history than the
   * agent.
   */
  readonly claim?: Claim
}

export type CentralMessage =
  | Redeemed
  | Welcome
  | GroupsMessage
  | GossipNotice
  | CentralsMessage
  | DesiredStateMessage
  | Recorded
  | ChunkMessage
  | ValueKeysMessage
  | FormerKeysAnswer
  | AppControlMessage
  | PieceMessage
  | PieceAck
  | SurveyMessage
  | RequestsQuery
  | FetchMessage
  | PingMessage
  | PongMessage
  | Refused
