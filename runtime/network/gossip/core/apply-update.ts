import { applyUpdateAboutSelf } from './own-record.ts'
import { compareMemberVersions, endsEpoch, isImplausiblyAhead, type MemberRecord } from './member-record.ts'
import type { MemberState } from './member-state.ts'
import type { MemberId, Update } from './messages.ts'
import {
  announceChange,
  becomeAlive,
  becomeCandidate,
  becomeDead,
  becomeLeft,
  becomeSuspect,
  confirmSuspect,
  type AliveMember,
  reportConflict,
  store,
  enqueueUpdate,
} from './transitions.ts'

/** How an update arrived: from its subject, as a broadcast, or in an anti-entropy sync, where it may be stale. */
export type Via = 'subject' | 'gossip' | 'sync'

/** Accusers needed for a member to accept `dead` without running its own suspicion timer. */
const DEAD_ACCUSERS_MIN = 2

/**
 * Merges an update about a member. Merging is commutative and idempotent: the precedence is epoch, then graceful
 * leave, then incarnation, then the more severe state, and accusers accumulate.
 */
export function applyUpdate(state: MemberState, update: Update, via: Via): void {
  if (update.id === state.self.id) {
    if (via !== 'subject') applyUpdateAboutSelf(state, update)
    return
  }
  const stored = state.table.get(update.id)
  if (stored !== undefined && endsEpoch(stored, update)) return
  if (update.state === 'alive') applyAlive(state, stored, update, via)
  else if (update.state === 'left') applyLeft(state, stored, update, via)
  else applyAccusation(state, stored, update, via)
}

function applyAlive(state: MemberState, stored: MemberRecord | undefined, update: Update, via: Via): void {
  const later = stored === undefined ? 1 : compareMemberVersions(update, stored)
  if (later < 0) return
  if (stored !== undefined && later === 0 && stored.status !== 'candidate')
    return addSignature(state, stored, update)
  const proof = proofOf(state, update, via)
  if (proof === 'forged') return
  const isTrusted =
    proof !== 'hearsay' ||
    (state.seal === undefined && (stored?.status === 'alive' || stored?.status === 'suspect'))
  if (!isTrusted) {
    if (stored !== undefined && needsSignedUpdate(state, stored, update)) return
    if (stored?.status === 'alive' || stored?.status === 'suspect' || update.address === undefined) return
    if (later > 0 || stored?.address === '') {
      const accusers = later === 0 ? (stored?.accusers ?? []) : []
      becomeCandidate(state, stored, update, { id: update.id, address: update.address, accusers })
    }
    return
  }
  becomeAlive(state, toAliveMember(update, stored, proof === 'signed'))
  applyEarlyAccusation(state, update.id)
  if (stored?.status === 'candidate' && later === 0 && stored.accusers.length > 0) {
    const joined = state.table.get(update.id)
    if (joined !== undefined) becomeSuspect(state, joined, update, stored.accusers)
  }
}

/** Adds the signature to an `alive` record that was learned first-hand, so that it can be gossiped. */
function addSignature(state: MemberState, stored: MemberRecord, update: Update): void {
  if (stored.status !== 'alive' || stored.signature !== undefined || update.signature === undefined) return
  if (proofOf(state, update, 'gossip') !== 'signed') return
  const record: MemberRecord = {
    ...stored,
    address: update.address ?? stored.address,
    ...(update.metaHash === undefined ? {} : { metaHash: update.metaHash }),
    signature: update.signature,
  }
  store(state, record)
  enqueueUpdate(state, record)
  announceChange(state, stored, record)
}

function applyLeft(state: MemberState, stored: MemberRecord | undefined, update: Update, via: Via): void {
  if (stored !== undefined && update.epoch < stored.epoch) return
  const proof = proofOf(state, update, via)
  if (proof === 'forged' || (proof === 'hearsay' && state.seal !== undefined)) return
  becomeLeft(state, stored, update)
}

/**
 * Applies `suspect` or `dead`. `dead` counts only as `suspect` unless it has several accusers and did not arrive in a
 * sync.
 */
function applyAccusation(
  state: MemberState,
  stored: MemberRecord | undefined,
  update: Update,
  via: Via,
): void {
  const { accusers = [] } = update
  const later = stored === undefined ? 1 : compareMemberVersions(update, stored)
  if (later < 0 || (stored?.status === 'dead' && later === 0)) return
  if (stored !== undefined && needsSignedUpdate(state, stored, update)) return state.early.hold(update)
  if (update.state === 'dead' && via !== 'sync' && accusers.length >= DEAD_ACCUSERS_MIN)
    return becomeDead(state, stored ?? unknown(update), update, accusers)
  if (stored?.status !== 'alive' && stored?.status !== 'suspect') {
    accuseUnproven(state, stored, update, later)
    return
  }
  if (stored.status === 'alive' || later > 0) becomeSuspect(state, stored, update, accusers)
  else confirmSuspect(state, stored, accusers)
}

/** Applies an accusation that arrived before the member's new epoch was known. */
function applyEarlyAccusation(state: MemberState, id: MemberId): void {
  const stored = state.table.get(id)
  const early = stored === undefined ? undefined : state.early.take(id, stored)
  // Treat it as a sync. The member is responsive, so it gets a chance to refute before it counts as dead.
  if (early !== undefined) applyAccusation(state, stored, early, 'sync')
}

/** With signed records, only a known member itself can advance its epoch. */
function needsSignedUpdate(state: MemberState, stored: MemberRecord, update: Update): boolean {
  return state.seal !== undefined && stored.joined && isImplausiblyAhead(update, stored)
}

function accuseUnproven(
  state: MemberState,
  stored: MemberRecord | undefined,
  update: Update,
  later: number,
): void {
  const known = later === 0 ? (stored?.accusers ?? []) : []
  const accusers = [...new Set([...known, ...(update.accusers ?? [])])]
  if (later === 0 && accusers.length === known.length) return
  becomeCandidate(state, stored, update, { id: update.id, accusers })
}

function unknown({ id, epoch, incarnation }: Update): MemberRecord {
  return {
    id,
    epoch,
    incarnation,
    status: 'candidate',
    accusers: [],
    address: '',
    joined: false,
    sinceMs: 0,
  }
}

/** Classifies the evidence behind an `alive` or `left` update. */
function proofOf(
  state: MemberState,
  update: Update,
  via: Via,
): 'signed' | 'first-hand' | 'hearsay' | 'forged' {
  if (state.seal !== undefined && update.signature !== undefined) {
    if (state.seal.verify(update)) return 'signed'
    reportConflict(state, update.id, 'forged')
    return 'forged'
  }
  // With signing enabled, an unsigned update could come from any holder of the group key.
  return via === 'subject' && state.seal === undefined ? 'first-hand' : 'hearsay'
}

function toAliveMember(update: Update, stored: MemberRecord | undefined, signed: boolean): AliveMember {
  const { id, epoch, incarnation, metaHash, signature } = update
  return {
    id,
    epoch,
    incarnation,
    address: update.address ?? stored?.address ?? '',
    ...(metaHash === undefined ? {} : { metaHash }),
    ...(signed && signature !== undefined ? { signature } : {}),
  }
}
