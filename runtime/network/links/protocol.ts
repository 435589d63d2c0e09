import type { Digest } from '../../../actors/vocabulary/canonical/digest.ts'
import type { Desire } from '../../../actors/vocabulary/desire.ts'
import type { Claim, HistoryMark } from '../../../actors/vocabulary/history.ts'
import type { GroupReport } from '../../../actors/vocabulary/report.ts'
import type { Generation, Revision } from '../../../actors/vocabulary/revision.ts'
import type { ValueKey } from '../../lib/sealing/value-key.ts'

/**
 * What agents and central say to each other, one CBOR map a message (`t` names it). Protocol range is negotiated in
 * `hello`; unknown fields and unknown messages are ignored, so N and N-1 work together.
 */
export const LINK_PROTOCOL = { min: 1, max: 1 } as const

/** First message of an agent whose key is not known yet; may be sent once for each token. */
export interface Redeem {
  readonly t: 'redeem'
  readonly token: string
  readonly secret: string
  readonly name: string
}

/** First message of a known agent, and what follows a redemption. */
export interface AgentHello {
  readonly t: 'hello'
  readonly protocol: readonly [number, number]
  readonly cluster: string
  readonly name: string
  /** The highest command order the agent ever accepted: a restored central must fence above it. */
  readonly timeline: number
  readonly epoch: number
  readonly labels: Readonly<Record<string, string>>
  readonly platform: Readonly<Record<string, string>>
  readonly version: string
  /** It opens sealed values. An older agent does not, and is given no bundle that holds some. */
  readonly opens?: boolean
  /** It takes `groups`. An older agent learns of a group from a welcome alone, so central ends its link for that. */
  readonly regroups?: boolean
  /** The `--name` that it was started with, if any. Central shows it where the node has another. */
  readonly chosenName?: string
  /** Another one at each start of the agent: two at once are two agents with one key. An older agent says none. */
  readonly run?: string
  /** How far it has heard a history; null: no central told it. An older agent says nothing, and answers no `survey`. */
  readonly history?: HistoryMark | null
  /** What peers have passed on to it since its last welcome: that may lie beyond `history`. */
  readonly borrowed?: readonly Borrowed[]
  /** A central of this cluster that turned it away since its last welcome. */
  readonly met?: MetCentral
}

export interface Borrowed {
  readonly group: string
  readonly revision: Revision
  readonly digest: Digest
}

export interface MetCentral {
  readonly address: string
  readonly claim: Claim
  readonly isLooking: boolean
}

/** A central that looks or has taken over answers `hello` with this: it asks what the node runs, and may fetch that. */
export interface SurveyMessage {
  readonly t: 'survey'
}

/** Answers `survey`, in as many messages as it takes. */
export interface RunsMessage {
  readonly t: 'runs'
  readonly groups: readonly GroupRun[]
  readonly isLast: boolean
}

export interface GroupRun {
  readonly group: string
  /** Digest of what its programs are served; null before the first. */
  readonly active: Digest | null
  /** The highest revision that the node has heard of. */
  readonly highest: Revision
  /** The newest generation that a central signed as committed. */
  readonly proof?: Generation & {
    readonly timeline: number
    readonly epoch: number
    readonly signature: Uint8Array
  }
}

/** Asks for the keys of sealed values in bundles of a group. An older central ignores it. */
export interface AskValueKeys {
  readonly t: 'ask-value-keys'
  readonly group: string
  readonly ids: readonly string[]
}

/** The agent's whole state (at link-up) or the groups that changed. Resent until `recorded` names its `seq`. */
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
  /** Of an agent: its statistics, as they ride on gossip packets too. At most `LINK_HEARTBEAT_BYTES_MAX`. */
  readonly heartbeat?: Uint8Array
}

/** What the processes of a node measured of one thing while they ran one revision. */
export interface MeasuredMean {
  readonly group: string
  readonly revision: Revision
  readonly metric: string
  /** Measurements, and their mean. */
  readonly count: number
  readonly mean: number
}

/** Measurements since the last such message. An older central ignores it; one that is lost is not repeated. */
export interface MeasuredMessage {
  readonly t: 'measured'
  /** How long ago the first of them was taken. */
  readonly overMs: number
  readonly means: readonly MeasuredMean[]
}

/** An application that the node keeps as its repository says, as `konta status` tells it. */
export interface AppReport {
  readonly name: string
  readonly state: AppState
  /** Commits: the one that the repository has, and the one that runs. */
  readonly wanted: string | null
  readonly applied: string | null
  readonly reason: string
  readonly services: readonly { readonly name: string; readonly health: string }[]
}

export const APP_STATES = ['healthy', 'deploying', 'failed', 'drifted', 'blocked', 'pinned'] as const
export type AppState = (typeof APP_STATES)[number]

/** All applications of the node, said anew when one of them changed. An older central ignores it. */
export interface AppsMessage {
  readonly t: 'apps'
  readonly apps: readonly AppReport[]
}

/** What came of a `steer` message: without a code it is done. */
export interface SteeredMessage {
  readonly t: 'steered'
  readonly n: number
  readonly code?: string
  readonly message?: string
}

/** A part of a long message between central and a runner (`runner-protocol.ts`). Older ones ignore it. */
export interface PieceMessage {
  readonly t: 'piece'
  readonly bytes: Uint8Array
  readonly isLast: boolean
}

export interface PieceTaken {
  readonly t: 'piece-taken'
}

/** The agent leaves in good order (SIGTERM): central needs no suspicion. */
export interface LeaveMessage {
  readonly t: 'leave'
}

export type AgentMessage =
  | Redeem
  | AgentHello
  | AskValueKeys
  | ReportMessage
  | FetchMessage
  | PingMessage
  | PongMessage
  | MeasuredMessage
  | AppsMessage
  | SteeredMessage
  | PieceMessage
  | PieceTaken
  | LeaveMessage
  | RunsMessage
  | ChunkMessage
  | Refused

export interface Redeemed {
  readonly t: 'redeemed'
  readonly token: string
  /** Absent for a token that only binds labels. */
  readonly group?: string
  /** The name the node really has (its own from an earlier redemption wins). */
  readonly name: string
}

export interface Welcome {
  readonly t: 'welcome'
  readonly protocol: number
  readonly node: string
  readonly timeline: number
  readonly epoch: number
  /** Groups the node belongs to: others that it still stores are removed. */
  readonly groups: readonly string[]
  readonly heartbeatMs: number
  /** The highest sequence of a report that counted: another one counts only above it. Absent from an older central. */
  readonly reportSeq?: number
  /** How to be a member of the cluster's gossip; absent while central takes no part in it. */
  readonly gossip?: GossipInvitation
  /** For each group the key that seals its bundles on their way between agents; absent from an older central. */
  readonly bundleKeys?: readonly { readonly group: string; readonly key: Uint8Array }[]
  /** Where the history of this central stands; absent from an older one. Desires and pongs move it on. */
  readonly history?: HistoryMark
  /** Groups that the node joined in the history that this central took over from: it goes on serving them, stale. */
  readonly keeps?: readonly string[]
}

/** A selector has given a linked node another group, or a group another key: all groups, as in a welcome. */
export interface GroupsMessage extends Pick<Welcome, 'timeline' | 'epoch' | 'groups' | 'bundleKeys'> {
  readonly t: 'groups'
}

/** All that a node needs to take part in gossip. The link that carries it is encrypted and of central's pinned key. */
export interface GossipInvitation {
  readonly preset: 'lan' | 'safe' | 'fast' | 'wan'
  /** Keys of 32 bytes, the one to seal with first. The agent holds these and no others. */
  readonly keys: readonly Uint8Array[]
  /** Members that let others in, `IP:PORT`: central, then some that live. */
  readonly seeds: readonly string[]
  /** An older central says none, and an older agent ignores it. */
  readonly post?: ParcelPost
}

/** When central issued gossip keys: its own epoch in gossip, then the stage of the rotation. Both only grow. */
export interface KeyIssue {
  readonly epoch: number
  readonly stage: number
}

/** Gossip keys, sealed for one node that was away (`key-parcel.ts`). */
export interface KeyParcel {
  readonly label: Uint8Array
  readonly bytes: Uint8Array
}

/** How nodes that missed a rotation get the new keys from members. */
export interface ParcelPost {
  /** Opens the parcels for this node. Only it and central have that key. */
  readonly key: Uint8Array
  /** Of the keys in the invitation. */
  readonly issue: KeyIssue
  /** For other nodes: to be kept, and handed to them when they ask. */
  readonly parcels: readonly KeyParcel[]
}

/** The keyring moved on, or the seeds did. Repeating it is harmless. */
export interface GossipNotice {
  readonly t: 'gossip'
  readonly gossip: GossipInvitation
}

/**
 * Where the centrals of the cluster listen for agents: said after the welcome, and when one is new. Tokens name those
 * that there were when they were made. An older agent ignores it.
 */
export interface CentralsMessage {
  readonly t: 'centrals'
  /** `HOST:PORT`. */
  readonly addresses: readonly string[]
}

export interface DesireMessage {
  readonly t: 'desire'
  readonly desire: Desire
  /** Central's signature over what the desire says is committed, for peers that cannot hear it themselves. */
  readonly proof?: Uint8Array
  /** A small bundle that the desire names for the first time: it saves the fetch. An older agent ignores it. */
  readonly bundle?: Uint8Array
  readonly history?: HistoryMark
  readonly traceparent?: string
}

/** A report is durable: the agent may stop resending it. */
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

/** Answers `ask-value-keys`, in order: the keys that this node may have. */
export interface ValueKeysMessage {
  readonly t: 'value-keys'
  readonly keys: readonly ValueKey[]
}

export const APP_ACTIONS = ['rollback', 'unpin', 'retry'] as const
export type AppAction = (typeof APP_ACTIONS)[number]

/** Somebody steers an application of the node; `steered` answers. An older agent ignores it. */
export interface SteerMessage {
  readonly t: 'steer'
  readonly n: number
  readonly app: string
  readonly action: AppAction
  /** Of a rollback: the commit to go back to; left out: the release before. */
  readonly to?: string
  /** The same when it is asked again because nobody answered: it is done once. An older central does not say it. */
  readonly request?: string
}

export interface PongMessage {
  readonly t: 'pong'
  readonly n: number
  /** Of central. */
  readonly history?: HistoryMark
}

/** The peer did something that is refused; the link closes after it when `final`. */
export interface Refused {
  readonly t: 'refused'
  readonly code: string
  readonly message: string
  readonly final: boolean
  /** What was refused: a token id, a digest. */
  readonly about?: string
  /** Of a central that only looks, or has another history than the agent: the leadership that refuses. */
  readonly claim?: Claim
}

export type CentralMessage =
  | Redeemed
  | Welcome
  | GroupsMessage
  | GossipNotice
  | CentralsMessage
  | DesireMessage
  | Recorded
  | ChunkMessage
  | ValueKeysMessage
  | SteerMessage
  | PieceMessage
  | PieceTaken
  | SurveyMessage
  | FetchMessage
  | PingMessage
  | PongMessage
  | Refused
