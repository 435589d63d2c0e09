import { applyUpdate } from './apply-update.ts'
import {
  type AckMessage,
  DIGEST_BUCKETS,
  type DigestMessage,
  type MemberAddress,
  type Sender,
  SYNC_RECORDS_MAX,
  type SyncMessage,
  type Update,
} from './messages.ts'
import { bucketOf, isLive, type MemberRecord } from './member-record.ts'
import type { MemberState } from './member-state.ts'
import { pickMembers, sendDatagram } from './send.ts'
import { digestIntervalMs } from './config.ts'
import { shareableUpdateOf } from './transitions.ts'

/** Consecutive acks with a different view hash that trigger an early comparison. */
const MISMATCH_THRESHOLD = 2
/**
 * Above this many newcomers, views are compared in the next period, and the newcomers spread only by comparison. A
 * comparison sends each record once, whereas gossip sends each several times and few per datagram.
 */
const BULK_THRESHOLD = 32
/** Minimum periods between digests triggered by a mismatch. */
const QUIET_PERIODS = 2

/** Starts the scheduled anti-entropy comparison with a random member. */
export function sendScheduledDigest(state: MemberState): void {
  const { config, nowMs, schedule, table } = state
  schedule.digestAtMs = nowMs + digestIntervalMs(config, table.live)
  const [peer] = pickMembers(state, 1, ({ status }) => status === 'alive')
  if (peer !== undefined) sendDigest(state, peer.address)
}

export function sendDigest(state: MemberState, to: MemberAddress): void {
  const { viewHash, buckets } = state.table
  state.digestedAtMs = state.nowMs
  state.viewMismatches = 0
  state.newcomers = 0
  sendDatagram(state, to, { kind: 'digest', viewHash, buckets })
}

/** Counts acks with a different view hash while the queue is empty, which means that one side missed an update. */
export function trackViewMismatch(state: MemberState, from: Sender, { viewHash, subject }: AckMessage): void {
  if (subject !== undefined) return
  // With this many queued, gossip is slower than a comparison.
  const isBehind = state.queue.aliveCount > BULK_THRESHOLD
  if (viewHash === state.table.viewHash || (state.queue.size > 0 && !isBehind)) {
    state.viewMismatches = 0
    return
  }
  state.viewMismatches++
  const quietMs = (isBehind ? 1 : QUIET_PERIODS) * state.config.probeIntervalMs
  if (state.viewMismatches < MISMATCH_THRESHOLD || state.nowMs - state.digestedAtMs < quietMs) return
  sendDigest(state, from.address)
}

/**
 * Responds to a differing digest with the records of the differing buckets. Ignores senders that are not live members.
 */
export function answerDigest(state: MemberState, from: Sender, digest: DigestMessage): void {
  const requester = state.table.get(from.id)
  if (requester === undefined || !isLive(requester)) return
  const own = state.table.buckets
  const buckets: number[] = []
  for (let bucket = 0; bucket < DIGEST_BUCKETS; bucket++)
    if (own[bucket] !== digest.buckets[bucket]) buckets.push(bucket)
  if (buckets.length === 0) return
  const records = recordsIn(state, buckets)
  state.outputs.push({
    kind: 'stream',
    to: requester.address,
    message: { kind: 'sync', buckets, records, wantsAnswer: true },
  })
}

export function applySync(state: MemberState, from: Sender, sync: SyncMessage): void {
  const requester = state.table.get(from.id)
  if (sync.wantsAnswer && requester !== undefined && isLive(requester)) {
    // Collect the response before merging, so that the peer gets this member's earlier view of the dead.
    const records = recordsIn(state, sync.buckets)
    const message: SyncMessage = { kind: 'sync', buckets: sync.buckets, records, wantsAnswer: false }
    state.outputs.push({ kind: 'stream', to: requester.address, message })
  }
  importRecords(state, sync.records)
}

/** Merges another member's records. A few new ones are gossiped, but many spread only by view comparison. */
export function importRecords(state: MemberState, received: readonly Update[]): void {
  const records = received.filter(update => !isUnknownTombstone(state, update))
  state.isImportingView =
    records.filter(({ id }) => state.table.get(id)?.joined !== true).length > BULK_THRESHOLD
  for (const update of records) applyUpdate(state, update, 'sync')
  state.isImportingView = false
}

/**
 * A record has no age, so each import would restart the retention of such a tombstone. Views converge without it,
 * because digests cover only live members. A member is in its own table, so it still refutes its own tombstone.
 */
function isUnknownTombstone({ table }: MemberState, { id, state }: Update): boolean {
  return (state === 'left' || state === 'dead') && table.get(id) === undefined
}

/** Schedules an early view comparison after many members joined at once. */
export function scheduleSyncAfterBulkJoin(state: MemberState): void {
  const { config, nowMs, random, schedule } = state
  if (state.newcomers <= BULK_THRESHOLD) return
  state.newcomers = 0
  const soonMs = Math.max(nowMs, state.digestedAtMs + config.probeIntervalMs)
  const wantedMs = soonMs + random.fraction() * config.probeIntervalMs
  schedule.digestAtMs = Math.min(schedule.digestAtMs, wantedMs)
}

/** Returns the records of some buckets. They include tombstones, because the peer may have missed a departure. */
function recordsIn(state: MemberState, buckets: readonly number[]): readonly Update[] {
  const wanted = new Set(buckets)
  return shareableRecords(state, ({ id }) => wanted.has(bucketOf(id)))
}

/** Returns the wanted records that may be shared, up to the limit of one message. */
export function shareableRecords(
  state: MemberState,
  isWanted: (record: MemberRecord) => boolean,
): readonly Update[] {
  const records: Update[] = []
  for (const record of state.table.records()) {
    if (records.length >= SYNC_RECORDS_MAX) break
    if (!isWanted(record)) continue
    const update = shareableUpdateOf(state, record)
    if (update !== undefined) records.push(update)
  }
  return records
}
