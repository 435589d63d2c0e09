import { DIGEST_BUCKETS, type MemberAddress, type MemberId, type Update } from './messages.ts'
import type { MemberView } from './step.ts'

/**
 * A `candidate` is known only from gossip, has not been verified, and is excluded from all counts. `dead` and `left`
 * are tombstones.
 */
export type MemberStatus = 'candidate' | 'alive' | 'suspect' | 'dead' | 'left'

/** One member's record of another. It is immutable, because simulated members may share records. */
export interface MemberRecord {
  readonly id: MemberId
  readonly status: MemberStatus
  readonly epoch: number
  readonly incarnation: number
  /** Sorted, at most `ACCUSERS_MAX`. Set for a suspect, a dead member or an accused candidate. */
  readonly accusers: readonly MemberId[]
  /** Empty while unknown. */
  readonly address: MemberAddress
  readonly metaHash?: string
  readonly signature?: Uint8Array
  /** Whether it was ever announced as a member. This distinguishes a return from a first join. */
  readonly joined: boolean
  /** When the status started, on the local clock. */
  readonly sinceMs: number
}

export function isLive(record: MemberRecord): boolean {
  return record.status === 'alive' || record.status === 'suspect'
}

/**
 * Converts a record to an update for other members. Returns undefined for a candidate, which is unverified, unless it
 * is accused.
 */
export function toUpdate(record: MemberRecord): Update | undefined {
  const { id, status, epoch, incarnation, accusers } = record
  if (status === 'candidate') {
    return accusers.length === 0 ? undefined : { state: 'suspect', id, epoch, incarnation, accusers }
  }
  if (status === 'suspect' || status === 'dead') return { state: status, id, epoch, incarnation, accusers }
  return {
    state: status,
    id,
    epoch,
    incarnation,
    ...(status === 'alive' ? { address: record.address } : {}),
    ...(status === 'alive' && record.metaHash !== undefined ? { metaHash: record.metaHash } : {}),
    ...(record.signature === undefined ? {} : { signature: record.signature }),
  }
}

export function toView(record: MemberRecord): MemberView {
  const { id, epoch, incarnation, address, metaHash } = record
  return { id, epoch, incarnation, address, ...(metaHash === undefined ? {} : { metaHash }) }
}

/** A member's logical version, which only that member advances. */
export interface MemberVersion {
  readonly epoch: number
  readonly incarnation: number
}

/** Negative if `a` precedes `b`, and 0 if they are equal. Wall clocks are not involved. */
export function compareMemberVersions(a: MemberVersion, b: MemberVersion): number {
  return a.epoch - b.epoch || a.incarnation - b.incarnation
}

/**
 * How far an accusation may be ahead of its subject's known incarnation. Larger leaps could exhaust the incarnations.
 */
const INCARNATION_JUMP_MAX = 2 ** 20

/** Whether a claimed version is so far ahead of the known one that only the subject itself may claim it. */
export function isImplausiblyAhead(claimed: MemberVersion, known: MemberVersion): boolean {
  if (claimed.epoch !== known.epoch) return claimed.epoch > known.epoch
  return claimed.incarnation - known.incarnation > INCARNATION_JUMP_MAX
}

/** Whether the member has left and `life` is not in a later epoch. Only a restart can follow a graceful leave. */
export function endsEpoch(record: MemberRecord, version: MemberVersion): boolean {
  return record.status === 'left' && version.epoch <= record.epoch
}

/** 32-bit FNV-1a (Fowler, Noll, Vo; RFC 9923). It only needs to find differences, because senders are authenticated. */
const OFFSET_BASIS = 0x811c9dc5
const PRIME = 0x01000193

/** Returns the digest bucket of a member. */
export function bucketOf(id: MemberId): number {
  return hashText(OFFSET_BASIS, id) % DIGEST_BUCKETS
}

/**
 * Returns a record's 32-bit contribution to the digest, from its ID, epoch, incarnation and suspicion. Only live
 * members count, because tombstones are reaped at different times. An unsigned `alive` record hashes differently: it
 * was learned only from a packet, and its address or metadata may be stale.
 */
export function recordHash(record: MemberRecord): number {
  if (record.status !== 'alive' && record.status !== 'suspect') return 0
  const withId = hashText(OFFSET_BASIS, record.id)
  const isUnsigned = record.status === 'alive' && record.signature === undefined
  const status = isUnsigned ? 'heard' : record.status
  const withVersion = hashText(withId, `/${record.epoch}/${record.incarnation}/${status}`)
  return avalanche(withVersion)
}

function hashText(start: number, text: string): number {
  let hash = start
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), PRIME)
  return hash >>> 0
}

/** MurmurHash3's finalizer. It mixes all bits, because the hashes in a bucket are summed. */
function avalanche(word: number): number {
  let mixed = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return (mixed ^ (mixed >>> 16)) >>> 0
}
