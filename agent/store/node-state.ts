import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../actors/domain/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { HistoryMark } from '../../actors/domain/history.ts'
import type { PeerRevision, GossipInvitation } from '../../runtime/network/links/protocol.ts'
import type { ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import { emptyRecord, type GroupRecord } from './group-record.ts'

/** The cluster that the agent joined, as identified by its first token. */
export interface JoinedCluster {
  readonly id: string
  /** Central's link address. A later token may update it. */
  readonly address: string
  readonly key: Uint8Array
  /** The addresses of all centrals, as last reported by one of them. Absent before that. */
  readonly centrals?: readonly string[]
}

/** This node's gossip configuration. It contains keys, and is encrypted like the rest of the state. */
export interface StoredGossip {
  readonly invitation: GossipInvitation
  /** This member's last advertised `IP:PORT`. Null if it was never bound. */
  readonly address: string | null
  /** The last known addresses of other members, used while central is unreachable. */
  readonly members: readonly string[]
}

/** Encrypts a group's bundles in transit between agents. Only members of the group have it. */
export interface BundleKey {
  readonly group: string
  readonly key: Uint8Array
}

/** Decrypts the sealed values in a group's bundles. */
export interface HeldValueKey extends ValueKey {
  readonly group: string
}

/** A join token of this agent. Redemption is retried until it succeeds, so the secret is retained until then. */
export interface HeldToken {
  readonly id: string
  /** Absent from a token that only binds labels. */
  readonly group?: string
  readonly secret: string | null
  readonly state: 'pending' | 'redeemed' | 'refused'
  /** Central's reason for rejecting it. */
  readonly refusal?: string
}

/**
 * Everything that the agent persists, except its keys and the generations. It is written as a whole, so each `update`
 * is atomic.
 *
 * - All `tokens` belong to `cluster`, which is null until the first token. After a token is redeemed, the ID and key
 *   of `cluster` never change.
 * - A token has its `secret` exactly while it is `pending`.
 * - `groups` has at most one record per group, including groups that the node has left. The write that leaves a group
 *   drops its `valueKeys`.
 */
export interface NodeState {
  /** The number of agent starts in this directory. It keeps report sequence numbers increasing across restarts. */
  readonly boot: number
  /** The fence: the highest (timeline, epoch) of any accepted command. */
  readonly timeline: number
  readonly epoch: number
  /** The latest position in central's history that this node has seen. Null until a central reports one. */
  readonly history: HistoryMark | null
  /** The newest revisions received from peers since the last welcome. */
  readonly borrowed: readonly PeerRevision[]
  /** Groups whose membership central lost in a takeover from older data. They are still served, as stale. */
  readonly orphaned: readonly string[]
  /** The node's name. It is the requested name until central assigns the actual one. */
  readonly name: string | null
  readonly cluster: JoinedCluster | null
  readonly tokens: readonly HeldToken[]
  readonly groups: readonly GroupRecord[]
  /** Null until central invites the node, and after the node is removed. */
  readonly gossip: StoredGossip | null
  readonly bundleKeys: readonly BundleKey[]
  readonly valueKeys: readonly HeldValueKey[]
  /** The last configured labels. A start without labels retains them. */
  readonly labels: Readonly<Record<string, string>>
  /** The token labels from the last welcome, for templates that are rendered while central is unreachable. */
  readonly boundLabels?: Readonly<Record<string, string>>
}

/**
 * The version of the encoded state. Any other version is rejected. Adding fields does not change it: an older agent
 * preserves unknown fields, so a downgrade loses nothing.
 */
const VERSION = 1

export const emptyNodeState: NodeState = {
  boot: 0,
  timeline: 0,
  epoch: 0,
  history: null,
  borrowed: [],
  orphaned: [],
  name: null,
  cluster: null,
  tokens: [],
  groups: [],
  gossip: null,
  bundleKeys: [],
  valueKeys: [],
  labels: {},
}

/** The bundle data that is stored with the state. */
export interface Inlined {
  /** Small bundles that have no file yet. */
  readonly carried?: readonly Uint8Array[]
  /** The entries of a `DeltaLog`. */
  readonly deltas?: readonly Uint8Array[]
}

export function inlinedBytes({ carried = [], deltas = [] }: Inlined): number {
  return [...carried, ...deltas].reduce((sum, { length }) => sum + length, 0)
}

/** `counter` increases with every write and identifies the newer of two valid copies. */
export interface VersionedState extends Inlined {
  readonly counter: number
  readonly state: NodeState
}

export function encodeNodeState(counted: VersionedState): Uint8Array {
  // The state contains only plain records, arrays and scalars. The cast is needed because interfaces have no index
  // signature. The encoder rejects anything else.
  return encodeCanonical({ v: VERSION, ...counted } as unknown as CborValue)
}

/**
 * Returns undefined for another layout version. The bytes are trusted because decryption authenticated them. Fields
 * that an earlier version did not write get defaults.
 */
export function decodeNodeState(bytes: Uint8Array): VersionedState | undefined {
  const value = decodeCanonical(bytes) as unknown as VersionedState & { readonly v: number }
  if (value.v !== VERSION) return undefined
  // Fields that an older agent did not write get their first-start values.
  const { counter, state, carried = [], deltas } = value
  const groups = state.groups.map(group => ({ ...emptyRecord(group.group), ...group }))
  return { counter, state: { ...emptyNodeState, ...state, groups }, carried, ...(deltas && { deltas }) }
}

/** Maximum number of left groups whose activation number is retained. The most recently left are kept. */
export const LEFT_GROUPS_MAX = 1_024

/** Replaces a group's record. Leaving a group also drops its value keys. */
export function withRecord(state: NodeState, record: GroupRecord): NodeState {
  const { group, member } = record
  const groups = [...state.groups.filter(one => one.group !== group), record]
  const left = member ? [] : groups.filter(one => !one.member)
  const forgotten = left.length > LEFT_GROUPS_MAX ? left[0] : undefined
  return {
    ...state,
    groups: groups.filter(one => one !== forgotten),
    valueKeys: member ? state.valueKeys : state.valueKeys.filter(one => one.group !== group),
  }
}
