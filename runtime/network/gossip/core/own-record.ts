// What a member says of itself: that it lives, that an accusation is false, that it leaves.

import { isRunning, type MemberState } from './member-state.ts'
import type { RecordState, Update } from './messages.ts'
import { isBeyond, type MemberRecord } from './member-record.ts'
import { reportConflict } from './transitions.ts'

/** Our own record, signed where there is a seal. */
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

/** Tells everyone of our present life, or that we leave. */
export function announceSelf(state: MemberState, recordState: 'alive' | 'left' = 'alive'): void {
  const update = ownUpdate(state, recordState)
  storeSelf(state, update, recordState)
  state.queue.put(update)
}

/** Puts our own record into the table, where others that ask find it. */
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
  const slot = state.table.set(record)
  if (slot !== undefined) state.order.insert(slot)
}

/**
 * Takes an update about this member from another one. A life is (epoch, incarnation), and only we can begin a later
 * one: that is how a false accusation is refuted. With us at epoch 3, incarnation 5:
 *
 *     update            means                                    we
 *     any, epoch 4      our stored epoch is behind               report a conflict
 *     suspect, epoch 2  an accusation of an earlier start        announce our present life
 *     suspect (3, 4)    an accusation that is refuted already    do nothing
 *     suspect (3, 5)    an accusation of this life               go on as (3, 6)
 *     alive (3, 5)      our own record, passed on                do nothing
 *     alive (3, 7)      another process has our id               report a conflict, go on as (3, 8)
 */
export function hearOfSelf(state: MemberState, update: Update): void {
  const { self } = state
  if (self.phase !== 'running') return
  if (isForged(state, update)) return reportConflict(state, self.id, 'forged')
  if (update.epoch > self.epoch) return reportConflict(state, self.id, 'own-epoch-behind', update.address)
  const isAlive = update.state === 'alive'
  if (update.epoch < self.epoch) {
    if (!isAlive && !state.queue.has(self.id)) announceSelf(state)
    return
  }
  const isLaterLife = update.incarnation > self.incarnation
  const isOfOtherProcess = update.state === 'left' || (isAlive && isLaterLife)
  if (isOfOtherProcess) reportConflict(state, self.id, 'own-id-in-use', update.address)
  const overridesUs = isLaterLife || (!isAlive && update.incarnation === self.incarnation)
  if (overridesUs) refute(state, update)
}

function refute(state: MemberState, update: Update): void {
  const { self } = state
  // Members that check signatures ignore so large a leap, and following it would use up our incarnations.
  if (state.seal !== undefined && isBeyond(update, self)) return
  self.incarnation = update.incarnation + 1
  state.awareness.adjust(1)
  announceSelf(state)
  state.events.push({ type: 'SELF_REFUTED', incarnation: self.incarnation })
}

/** `alive` and `left` must bear our signature. Accusations come from others and have none. */
function isForged({ seal }: MemberState, update: Update): boolean {
  if (seal === undefined || update.state === 'suspect' || update.state === 'dead') return false
  return update.signature === undefined || !seal.verify(update)
}

/** Rounds of gossip that a farewell has at most. */
const FAREWELL_ROUNDS = 10

/** Says farewell, for as long as it takes to tell enough members. */
export function startLeaving(state: MemberState): void {
  if (!isRunning(state)) return
  const { config, nowMs, schedule, self, table } = state
  const isAlone = table.live <= 1
  self.phase = 'leaving'
  state.probe = undefined
  schedule.joinAtMs = Infinity
  announceSelf(state, 'left')
  schedule.departAtMs = isAlone ? nowMs : nowMs + FAREWELL_ROUNDS * config.gossipIntervalMs
}

/** Whether the farewell was told as often as news is, or has had its time. */
export function departIfDone(state: MemberState): void {
  const { nowMs, queue, schedule, self, table } = state
  // A member that stood still until its time was over says farewell in the next round, when there are others.
  const hasTime = nowMs < schedule.departAtMs || (queue.hasUnsent && table.live > 0)
  if (self.phase !== 'leaving' || (queue.has(self.id) && hasTime)) return
  self.phase = 'left'
  state.events.push({ type: 'SELF_LEFT' })
}
