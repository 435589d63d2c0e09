import { DIGEST_BUCKETS, type MemberAddress, type MemberId, type Update } from './messages.ts'
import type { MemberView } from './step.ts'

/**
 * `candidate`: others say that it lives, or accuse it, and we have no proof that it exists. It counts nowhere.
 * `dead` and `left` are tombstones.
 */
export type MemberStatus = 'candidate' | 'alive' | 'suspect' | 'dead' | 'left'

/** What one member holds about another. Replaced, never changed: records may be shared among simulated members. */
export interface MemberRecord {
  readonly id: MemberId
  readonly status: MemberStatus
  readonly epoch: number
  readonly incarnation: number
  /** Sorted, at most `ACCUSERS_MAX`; of a suspect, a dead, or an accused candidate. */
  readonly accusers: readonly MemberId[]
  /** Empty while unknown. */
  readonly address: MemberAddress
  readonly metaHash?: string
  readonly signature?: Uint8Array
  /** Whether it was ever announced as a member: what returns has joined before. */
  readonly joined: boolean
  /** When the status began, in time of the member that holds the record. */
  readonly sinceMs: number
}

export function isLive(record: MemberRecord): boolean {
  return record.status === 'alive' || record.status === 'suspect'
}

/** What the record says to others; undefined of a candidate, which we do not vouch for, unless it is accused. */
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

/** A place in time of one member's life, as it counts it itself. */
export interface Life {
  readonly epoch: number
  readonly incarnation: number
}

/** Negative when `a` is before `b`, 0 when they are the same life. Wall clocks have no part in it. */
export function compareLives(a: Life, b: Life): number {
  return a.epoch - b.epoch || a.incarnation - b.incarnation
}

/** Incarnations by which an accusation may be ahead of what its subject has said; more would use them up. */
const INCARNATION_LEAP_MAX = 2 ** 20

/** Whether a claimed life is so far ahead of the known one that it counts only on its subject's own word. */
export function isBeyond(claimed: Life, known: Life): boolean {
  if (claimed.epoch !== known.epoch) return claimed.epoch > known.epoch
  return claimed.incarnation - known.incarnation > INCARNATION_LEAP_MAX
}

/** Whether nothing but a new epoch can follow: a member that left stays away until it is started again. */
export function endsEpoch(record: MemberRecord, life: Life): boolean {
  return record.status === 'left' && life.epoch <= record.epoch
}

/** FNV-1a, 32 bits (Fowler, Noll, Vo; RFC 9923). Finds differences; members that speak at all are authenticated. */
const OFFSET_BASIS = 0x811c9dc5
const PRIME = 0x01000193

/** The bucket of a digest in which a member counts. */
export function bucketOf(id: MemberId): number {
  return hashText(OFFSET_BASIS, id) % DIGEST_BUCKETS
}

/**
 * 32 bits of what a record adds to the digest: id, epoch, incarnation, and whether it is suspected. Only the living
 * count, because tombstones are cleared away at different times. A member that heard of a life by a packet alone has
 * missed the record that its member signed, and may know an address or metadata of before: so that counts as another
 * view.
 */
export function recordHash(record: MemberRecord): number {
  if (record.status !== 'alive' && record.status !== 'suspect') return 0
  const withId = hashText(OFFSET_BASIS, record.id)
  const isHearsay = record.status === 'alive' && record.signature === undefined
  const status = isHearsay ? 'heard' : record.status
  const withLife = hashText(withId, `/${record.epoch}/${record.incarnation}/${status}`)
  return avalanche(withLife)
}

function hashText(start: number, text: string): number {
  let hash = start
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), PRIME)
  return hash >>> 0
}

/** Spreads every bit over the whole word (MurmurHash3's finalizer), because hashes of a bucket are added up. */
function avalanche(word: number): number {
  let mixed = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return (mixed ^ (mixed >>> 16)) >>> 0
}
