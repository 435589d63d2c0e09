import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { decodeCanonical } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import { encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import type { HistoryMark } from '../../actors/vocabulary/history.ts'
import type { Borrowed, GossipInvitation } from '../../runtime/network/links/protocol.ts'
import type { ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import { emptyRecord, type GroupRecord } from './group-record.ts'

/** The cluster that the agent joined, as its first token named it. */
export interface JoinedCluster {
  readonly id: string
  /** Where its link listens; a later token may name a newer address. */
  readonly address: string
  readonly key: Uint8Array
  /** Where its centrals were, as one of them said last; absent before. */
  readonly centrals?: readonly string[]
}

/** How this node takes part in the cluster's gossip. Like all of the state it is sealed: it holds keys. */
export interface StoredGossip {
  readonly invitation: GossipInvitation
  /** Where others reached this member when it ran last, `IP:PORT`; null before it was ever bound. */
  readonly address: string | null
  /** Where other members were: the addresses to ask while central is away. */
  readonly members: readonly string[]
}

/** What seals the bundles of a group on their way between agents. Only members of the group have it. */
export interface BundleKey {
  readonly group: string
  readonly key: Uint8Array
}

/** Opens sealed values in bundles of a group. */
export interface HeldValueKey extends ValueKey {
  readonly group: string
}

/** A token given to this agent. Its secret is kept until it is redeemed: redemption is repeated until it succeeded. */
export interface HeldToken {
  readonly id: string
  /** Absent from a token that only binds labels. */
  readonly group?: string
  readonly secret: string | null
  readonly state: 'pending' | 'redeemed' | 'refused'
  /** Why central refused it, in its words. */
  readonly refusal?: string
}

/**
 * Everything the agent knows across restarts, besides its keys and the generations. It is written as a whole, so fields
 * that one `update` changes are never found apart.
 *
 * - `tokens` are all of `cluster`, which is null until the first one is given. Once a token was redeemed, the id and
 *   the key of `cluster` never change.
 * - A token has its `secret` exactly while it is `pending`.
 * - `groups` has one record a group at most, also of groups that were left. The write that leaves a group drops its
 *   `valueKeys`.
 */
export interface NodeState {
  /** How often the agent started on this directory: makes report sequences rise across restarts. */
  readonly boot: number
  /** The highest (timeline, epoch) of a command that was ever accepted. */
  readonly timeline: number
  readonly epoch: number
  /** How far it has heard the history of its central; null until one told it. */
  readonly history: HistoryMark | null
  /** The newest revisions that peers passed on since its last welcome. */
  readonly borrowed: readonly Borrowed[]
  /** Groups that central does not know it to be in, since central took over from older data: they are served, stale. */
  readonly orphaned: readonly string[]
  /** The node's name: its own wish until central has said what it really is. */
  readonly name: string | null
  readonly cluster: JoinedCluster | null
  readonly tokens: readonly HeldToken[]
  readonly groups: readonly GroupRecord[]
  /** Null until central has invited the node, and after it was removed. */
  readonly gossip: StoredGossip | null
  readonly bundleKeys: readonly BundleKey[]
  readonly valueKeys: readonly HeldValueKey[]
  /** As they were given last: a start without any keeps them. */
  readonly labels: Readonly<Record<string, string>>
}

/**
 * Layout of the encoded state; another one is refused, never guessed at. Fields that are only added keep it: an agent
 * of the version before leaves what it does not know as it is, so that going back loses nothing either.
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

/** `counter` rises with every write: of two valid copies the higher is newer. */
export interface CountedState {
  readonly counter: number
  readonly state: NodeState
  /** Small bundles that have no file yet. */
  readonly carried?: readonly Uint8Array[]
}

export function encodeNodeState(counted: CountedState): Uint8Array {
  // The state is made of plain records, arrays and scalars, which is what CBOR holds; an interface has no index
  // signature, so the compiler cannot see it. The encoder refuses anything else.
  return encodeCanonical({ v: VERSION, ...counted } as unknown as CborValue)
}

/**
 * Undefined when the bytes are of another layout. The seal authenticated them: only we can have written them. What
 * records did not hold yet when an earlier version wrote them is filled in.
 */
export function decodeNodeState(bytes: Uint8Array): CountedState | undefined {
  const value = decodeCanonical(bytes) as unknown as CountedState & { readonly v: number }
  if (value.v !== VERSION) return undefined
  // A state of an earlier agent lacks the fields that came later: they begin as they do at a first start.
  const { counter, state, carried = [] } = value
  const groups = state.groups.map(group => ({ ...emptyRecord(group.group), ...group }))
  return { counter, state: { ...emptyNodeState, ...state, groups }, carried }
}

/** Groups that were left, of which the activation number is kept; of more, those that were left last. */
export const LEFT_GROUPS_MAX = 1_024

/** The state with another record of a group. A node that has left a group needs its keys no more. */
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
