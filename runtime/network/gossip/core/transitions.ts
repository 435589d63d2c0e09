import type { ConflictReason } from './step.ts'
import {
  compareMemberVersions,
  isLive,
  type MemberVersion,
  type MemberRecord,
  toUpdate,
  toView,
} from './member-record.ts'
import type { MemberState } from './member-state.ts'
import { mergeAccusers, Suspicion } from './suspicion.ts'
import type { MemberAddress, MemberId, Update } from './messages.ts'
import { requiredConfirmations, suspicionMinMs } from './config.ts'

/** A member that is proven to be alive. */
export interface AliveMember extends MemberVersion {
  readonly id: MemberId
  readonly address: MemberAddress
  readonly metaHash?: string
  readonly signature?: Uint8Array
}

/** Expected extra probers of a new suspect, per required confirmation. */
const CONFIRMERS_PER_CONFIRMATION = 2

export function becomeAlive(state: MemberState, aliveMember: AliveMember): void {
  const before = state.table.get(aliveMember.id)
  const record: MemberRecord = {
    ...aliveMember,
    status: 'alive',
    accusers: [],
    joined: true,
    sinceMs: before?.status === 'alive' ? before.sinceMs : state.nowMs,
  }
  store(state, record)
  state.suspicions.stop(aliveMember.id)
  state.candidates.remove(aliveMember.id)
  enqueueUpdate(state, record)
  announceAlive(state, before, record)
}

/** Starts a suspicion of one version. Any later version ends it. */
export function becomeSuspect(
  state: MemberState,
  before: MemberRecord,
  version: MemberVersion,
  accusers: readonly MemberId[],
): void {
  const { config, table, nowMs } = state
  const minMs = suspicionMinMs(config, table.live)
  const suspicion = new Suspicion({
    startedAtMs: nowMs,
    minMs,
    maxMs: minMs * config.suspicionMaxFactor,
    confirmationsWanted: requiredConfirmations(config, table.live),
  })
  for (const accuser of accusers) suspicion.accuse(accuser)
  const record: MemberRecord = {
    ...withoutSignature(before),
    epoch: version.epoch,
    incarnation: version.incarnation,
    status: 'suspect',
    accusers: mergeAccusers([], accusers),
    sinceMs: nowMs,
  }
  store(state, record)
  state.suspicions.start(record.id, suspicion)
  enqueueUpdate(state, record)
  considerConfirming(state, record)
  const wasWaiting = state.damper.recordSuspicion(record.id, nowMs)
  if (!wasWaiting)
    state.events.push({ type: 'MEMBER_SUSPECT', member: toView(record), accusers: record.accusers })
}

/** Adds further accusers of the same version. */
export function confirmSuspect(
  state: MemberState,
  record: MemberRecord,
  accusers: readonly MemberId[],
): void {
  const suspicion = state.suspicions.get(record.id)
  if (suspicion === undefined) return
  const wanted = accusers.filter(accuser => suspicion.accuse(accuser))
  const merged = mergeAccusers(record.accusers, accusers)
  if (merged === record.accusers) return
  const confirmed = { ...record, accusers: merged }
  store(state, confirmed)
  state.suspicions.touch()
  if (wanted.length > 0) enqueueUpdate(state, confirmed)
}

export function becomeDead(
  state: MemberState,
  before: MemberRecord,
  version: MemberVersion,
  accusers: readonly MemberId[],
): void {
  // Accusers of an earlier version do not count for this one.
  const isSameSuspicion = before.status === 'suspect' && compareMemberVersions(before, version) === 0
  const record: MemberRecord = {
    ...withoutSignature(before),
    epoch: version.epoch,
    incarnation: version.incarnation,
    status: 'dead',
    accusers: mergeAccusers(isSameSuspicion ? before.accusers : [], accusers),
    sinceMs: state.nowMs,
  }
  storeTombstone(state, record)
  if (!record.joined || before.status === 'left' || before.status === 'dead') return
  if (state.damper.recordDeath(record.id, state.nowMs))
    state.events.push({ type: 'MEMBER_DEAD', member: toView(record), accusers: record.accusers })
}

export function becomeLeft(state: MemberState, before: MemberRecord | undefined, update: Update): void {
  const { id, epoch } = update
  const sameEpoch = before !== undefined && before.epoch === epoch
  const record: MemberRecord = {
    id,
    epoch,
    incarnation: sameEpoch ? Math.max(before.incarnation, update.incarnation) : update.incarnation,
    status: 'left',
    accusers: [],
    address: before?.address ?? '',
    ...(before?.metaHash === undefined ? {} : { metaHash: before.metaHash }),
    ...(update.signature === undefined ? {} : { signature: update.signature }),
    joined: before?.joined ?? false,
    sinceMs: state.nowMs,
  }
  storeTombstone(state, record)
  state.damper.forget(id)
  if (record.joined) state.events.push({ type: 'MEMBER_LEFT', member: toView(record) })
}

/** Records an unverified version of a member. It is excluded from all counts until it responds. */
export function becomeCandidate(
  state: MemberState,
  before: MemberRecord | undefined,
  version: MemberVersion,
  { id, accusers = [], address }: Pick<Update, 'id' | 'accusers' | 'address'>,
): void {
  const { candidates, table, nowMs, random } = state
  const record: MemberRecord = {
    id,
    epoch: version.epoch,
    incarnation: version.incarnation,
    status: 'candidate',
    accusers: mergeAccusers([], accusers),
    address: address ?? before?.address ?? '',
    joined: before?.joined ?? false,
    sinceMs: nowMs,
  }
  store(state, record)
  if (record.address !== '') candidates.add(id, table.live, nowMs, random.fraction())
  // Forward an accusation of an unknown member. Others may know the member, and it needs the chance to refute.
  if (record.accusers.length > 0) enqueueUpdate(state, record)
}

export function reportConflict(
  state: MemberState,
  id: MemberId,
  reason: ConflictReason,
  address?: MemberAddress,
): void {
  if (!state.notices.mayRepeat(`${reason}/${id}/${address ?? ''}`, state.nowMs, 60_000)) return
  state.events.push({ type: 'MEMBER_CONFLICT', id, reason, ...(address === undefined ? {} : { address }) })
}

export function store(state: MemberState, record: MemberRecord): void {
  const slot = state.table.set(record)
  if (slot !== undefined) state.order.insert(slot)
}

/** Returns the update to share for a record. With signing, unsigned `alive` and `left` records are not shared. */
export function shareableUpdateOf({ seal }: MemberState, record: MemberRecord): Update | undefined {
  const update = toUpdate(record)
  const needsProof = update?.state === 'alive' || update?.state === 'left'
  return needsProof && seal !== undefined && update.signature === undefined ? undefined : update
}

/** Queues a record for gossip. */
export function enqueueUpdate(state: MemberState, record: MemberRecord): void {
  const update = shareableUpdateOf(state, record)
  if (update === undefined) return
  // Members imported in bulk are already known to others, so they are not gossiped. Digests repair any gaps.
  if (state.isImportingView && update.state === 'alive') state.queue.drop(update.id)
  else state.queue.put(update)
}

function storeTombstone(state: MemberState, record: MemberRecord): void {
  store(state, record)
  state.suspicions.stop(record.id)
  state.candidates.remove(record.id)
  if (state.probe?.targetId === record.id) state.probe = undefined
  enqueueUpdate(state, record)
}

function announceAlive(state: MemberState, before: MemberRecord | undefined, record: MemberRecord): void {
  const member = toView(record)
  if (before?.joined !== true) {
    state.newcomers++
    state.events.push({ type: 'MEMBER_JOINED', member })
  } else if (!isLive(before)) {
    if (state.damper.recordReturn(record.id, state.nowMs)) state.events.push({ type: 'MEMBER_ALIVE', member })
  } else if (state.damper.isWaiting(record.id)) return
  else if (before.status === 'suspect') state.events.push({ type: 'MEMBER_ALIVE', member })
  else announceChange(state, before, record)
}

/** Emits `MEMBER_UPDATED` if a live member moved, restarted or changed its metadata. */
export function announceChange(state: MemberState, before: MemberRecord, record: MemberRecord): void {
  if (differs(before, record)) state.events.push({ type: 'MEMBER_UPDATED', member: toView(record) })
}

function differs(a: MemberRecord, b: MemberRecord): boolean {
  return a.epoch !== b.epoch || a.address !== b.address || a.metaHash !== b.metaHash
}

/** Accusations are unsigned, so their receivers have no use for the `alive` signature. */
function withoutSignature(record: MemberRecord): MemberRecord {
  const { signature: _, ...rest } = record
  return rest
}

/**
 * Makes a few members probe a suspect next instead of their usual target. This confirms a death or prompts a
 * refutation sooner, without extra datagrams.
 */
function considerConfirming(state: MemberState, record: MemberRecord): void {
  if (record.accusers.includes(state.self.id)) return
  const called = CONFIRMERS_PER_CONFIRMATION * (state.config.confirmations + 1)
  if (state.random.fraction() * state.table.live < called) state.probeNext = record.id
}
