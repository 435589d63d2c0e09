// This node's view of the other members, and which of them may share a group with it.

import { createHmac } from 'node:crypto'
import { oncePerObject } from '../../runtime/lib/collections/once-per-object.ts'
import type { MemberStatus } from '../../runtime/network/gossip/core/member-record.ts'
import type { MemberAddress, MemberId } from '../../runtime/network/gossip/core/messages.ts'
import type { BundleKey } from '../store/node-state.ts'
import type { GossipHost } from './gossip-host.ts'

/** Another member as this node sees it. */
export interface SeenMember {
  /** The first 16 bytes of SHA-256 over its public key, as hex. */
  readonly id: MemberId
  readonly status: Exclude<MemberStatus, 'candidate'>
  /** Its gossip address, as `IP:PORT`. */
  readonly address: MemberAddress
  /** See `mayBelongTo`. */
  readonly groupTags?: string
}

/** Returns all members except this node and those that it knows only indirectly. */
export function seenMembers(host: GossipHost | undefined): readonly SeenMember[] {
  if (host === undefined) return []
  return [...host.member.records()].flatMap(({ id, status, address, metaHash }) => {
    if (status === 'candidate' || id === host.member.self.id) return []
    return [{ id, status, address, ...(metaHash === undefined ? {} : { groupTags: metaHash }) }]
  })
}

/** A node's rank among the live nodes of a group, in an order that all of them agree on. */
export interface RankInGroup {
  readonly index: number
  readonly of: number
}

/** Returns the rank of the node `id` among the members that it sees. Without gossip it ranks as the only node. */
export function rankInGroup(
  id: string | undefined,
  members: readonly SeenMember[],
  bundleKey: Uint8Array | undefined,
): RankInGroup {
  if (id === undefined || bundleKey === undefined) return { index: 0, of: 1 }
  const mayBelong = mayBelongTo(bundleKey)
  const others = members.filter(({ status, groupTags }) => status === 'alive' && mayBelong(groupTags))
  return { index: others.filter(other => other.id < id).length, of: others.length + 1 }
}

/** Size of the Bloom filter, which is the metadata hash of a gossip record. */
const TAG_BITS = 128
const BITS_PER_GROUP = 2
const LABEL = 'konorkestra/group-tag/v1'

/**
 * Encodes a member's groups for its gossip record as 32 hex digits. This is a 128-bit Bloom filter with two bits per
 * group, derived with HMAC-SHA256 (RFC 2104) under the group's bundle key. Only a node with that key can identify the
 * group's members.
 */
export function groupTagsOf(bundleKeys: readonly BundleKey[]): string {
  const filter = Buffer.alloc(TAG_BITS / 8)
  for (const { key } of bundleKeys)
    for (const bit of bitsOf(key)) filter[bit >> 3] = (filter[bit >> 3] ?? 0) | (1 << (bit & 7))
  return filter.toString('hex')
}

/**
 * Returns a Bloom filter test for the group of this key, with the bits computed once. False is certain. True may be a
 * false positive, so the member must still prove that it has the key.
 */
export function mayBelongTo(bundleKey: Uint8Array): (groupTags: string | undefined) => boolean {
  const bits = bitsOf(bundleKey)
  return groupTags => {
    const filter = Buffer.from(groupTags ?? '', 'hex')
    if (filter.length !== TAG_BITS / 8) return false
    return bits.every(bit => ((filter[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0)
  }
}

/** Returns a group's bit positions: the first bytes of the HMAC, each modulo the filter size. */
const bitsOf = oncePerObject((bundleKey: Uint8Array): readonly number[] => {
  const code = createHmac('sha256', bundleKey).update(LABEL).digest()
  return [...code.subarray(0, BITS_PER_GROUP)].map(byte => byte % TAG_BITS)
})
