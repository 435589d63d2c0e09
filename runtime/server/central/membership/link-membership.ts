import type { MemberStatus } from '../../../network/gossip/core/member-record.ts'
import type { GossipInvitation } from '../../../network/links/protocol.ts'

/** Gossip's view of a node's member. */
export interface MemberOfNode {
  readonly status: Exclude<MemberStatus, 'candidate'>
  /** The member's boot number. It increases with each restart. */
  readonly epoch: number
}

/** The link host's interface to gossip: how agents join it, and what it reports about their nodes. */
export interface LinkMembership {
  /** Returns what an agent currently needs to join gossip. */
  invitation(): GossipInvitation
  /**
   * Returns the node-specific part of an invitation. The node now receives the keys, so its own envelope is discarded.
   */
  envelopesFor(node: string): Pick<GossipInvitation, 'post'>
  /** Creates a key envelope for each node without a link. Call after the keys change. */
  packEnvelopes(isLinked: (node: string) => boolean): void
  /** Stage number of the keys in the invitation. It increases as they rotate. */
  readonly keyStage: number
  bundleKey(group: string, rekeyed: number, scope?: string): Uint8Array
  /**
   * Reports gossip's view of each node, now and on every change. Undefined means that gossip no longer knows the node.
   * Returns an unsubscribe function.
   */
  watch(listener: (node: string, memberState: MemberOfNode | undefined) => void): () => void
  /** Whether gossip is receiving messages from a dead node. The recovery of a flapping node is reported late. */
  isReturning(node: string): boolean
  /** Registers a listener that runs after the shared invitation changes. */
  onKeysChanged(listener: () => void): () => void
}
