// A member's updates about itself: announcing, refuting and leaving.

import { isRunning, type MemberState } from './member-state.ts'
import type { RecordState, Update } from './messages.ts'
import { isImplausiblyAhead, type MemberRecord } from './member-record.ts'
import { reportConflict, store } from './transitions.ts'

/** Returns this member's own update, signed if there is a seal. */
export function ownUpdate(state: MemberState, recordState: RecordState & ('alive' | 'left')): Update {
  const { id, epoch, incarnation, address, metaHash } = state.self
  const alive = recordState === 'alive'
  const update: Update = {
    state: recordState,
    id,
    epoch,
    incarnation,
    ...(alive ? { address } : {}),
    ...(alive && metaHash !== undefined ? { metaHash } : {}),
  }
  return state.seal === undefined ? update : { ...update, signature: state.seal.sign(update) }
}

/** Gossips this member's current incarnation or its graceful leave. */
export function announceSelf(state: MemberState, recordState: 'alive' | 'left' = 'alive'): void {
  const update = ownUpdate(state, recordState)
  storeSelf(state, update, recordState)
  state.queue.put(update)
}

/** Stores this member's own record in the table, from which syncs serve it. */
export function storeSelf(state: MemberState, update: Update, status: 'alive' | 'left'): void {
  const { id, epoch, incarnation, address, metaHash } = state.self
  const record: MemberRecord = {
    id,
    epoch,
    incarnation,
    status,
    accusers: [],
    address,
    ...(metaHash === undefined ? {} : { metaHash }),
    ...(update.signature === undefined ? {} : { signature: update.signature }),
    joined: true,
    sinceMs: state.nowMs,
  }
  store(state, record)
}

/**
 * Handles an update about this member. Only the member itself can advance its (epoch, incarnation), which is how it
 * refutes a false accusation. At epoch 3, incarnation 5:
 * - any update at epoch 4: the stored epoch is behind. Report a conflict.
 * - suspect at epoch 2: it concerns an earlier start. Announce the current version.
 * - suspect (3, 4): already refuted. Ignore it.
 * - suspect (3, 5): refute it with (3, 6).
 * - alive (3, 5): this member's own record. Ignore it.
 * - alive (3, 7): another process has this ID. Report a conflict and continue as (3, 8).
 */
export function applyUpdateAboutSelf(state: MemberState, update: Update): void {
  const { self } = state
  if (self.phase !== 'running') return
  if (isForged(state, update)) return reportConflict(state, self.id, 'forged')
  if (update.epoch > self.epoch) return reportConflict(state, self.id, 'own-epoch-behind', update.address)
  const isAlive = update.state === 'alive'
  if (update.epoch < self.epoch) {
    if (!isAlive && !state.queue.has(self.id)) announceSelf(state)
    return
  }
  const isNewerIncarnation = update.incarnation > self.incarnation
  const isOfOtherProcess = update.state === 'left' || (isAlive && isNewerIncarnation)
  if (isOfOtherProcess) reportConflict(state, self.id, 'own-id-in-use', update.address)
  const overridesUs = isNewerIncarnation || (!isAlive && update.incarnation === self.incarnation)
  if (overridesUs) refute(state, update)
}

function refute(state: MemberState, update: Update): void {
  const { self } = state
  // Members that verify signatures ignore such a large leap, and following it could exhaust the incarnations.
  if (state.seal !== undefined && isImplausiblyAhead(update, self)) return
  self.incarnation = update.incarnation + 1
  state.awareness.adjust(1)
  announceSelf(state)
  state.events.push({ type: 'SELF_REFUTED', incarnation: self.incarnation })
}

/** `alive` and `left` must have this member's signature. Accusations come from others and are unsigned. */
function isForged({ seal }: MemberState, update: Update): boolean {
  if (seal === undefined || update.state === 'suspect' || update.state === 'dead') return false
  return update.signature === undefined || !seal.verify(update)
}

/** Maximum gossip rounds for a graceful leave. */
const LEAVE_ROUNDS = 10

/** Starts a graceful leave, which lasts until enough members have been notified. */
export function startLeaving(state: MemberState): void {
  if (!isRunning(state)) return
  const { config, nowMs, schedule, self, table } = state
  const isAlone = table.live <= 1
  self.phase = 'leaving'
  state.probe = undefined
  schedule.joinAtMs = Infinity
  announceSelf(state, 'left')
  schedule.departAtMs = isAlone ? nowMs : nowMs + LEAVE_ROUNDS * config.gossipIntervalMs
}

/** Completes the leave once its update has reached the retransmit limit or its time has expired. */
export function finishLeaveIfDone(state: MemberState): void {
  const { nowMs, queue, schedule, self, table } = state
  // A member that was paused past the deadline still announces its leave in the next round, if others exist.
  const hasTime = nowMs < schedule.departAtMs || (queue.isUnsent(self.id) && table.live > 0)
  if (self.phase !== 'leaving' || (queue.has(self.id) && hasTime)) return
  self.phase = 'left'
  state.events.push({ type: 'SELF_LEFT' })
}
