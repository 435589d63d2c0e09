import {
  type AckMessage,
  DATAGRAM_BYTES_MAX,
  DATAGRAM_SPARE_BYTES,
  type GossipMessage,
  type MemberAddress,
  type MemberId,
  type Message,
  type PingMessage,
  type PingRequestMessage,
  type Update,
} from './messages.ts'
import { messageSizeBytes } from './message-size.ts'
import { isLive, type MemberRecord, toUpdate } from './member-record.ts'
import type { MemberState } from './member-state.ts'
import { retransmitLimit } from './config.ts'

/** Messages that can piggyback updates. */
type PiggybackMessage = PingMessage | AckMessage | PingRequestMessage | GossipMessage

/** The maximum growth of the list header as updates are added. */
const LIST_HEAD_GROWTH_BYTES = 2

export function sendDatagram(state: MemberState, to: MemberAddress, message: Message): void {
  if (to !== '') state.outputs.push({ kind: 'datagram', to, message })
}

/**
 * Sends a message with piggybacked updates. An accusation of the receiver goes first (Lifeguard's buddy system), so a
 * suspect learns of it from every member that contacts it.
 */
export function sendWithUpdates(
  state: MemberState,
  to: MemberAddress,
  receiverId: MemberId | undefined,
  carrier: PiggybackMessage,
): void {
  const accusation = receiverId === undefined ? undefined : accusationOf(state, receiverId)
  const pinned = accusation === undefined ? carrier.updates : [...carrier.updates, accusation]
  const queued = takeUpdates(state, { ...carrier, updates: pinned }, accusation?.id)
  const message = { ...carrier, updates: queued.length === 0 ? pinned : [...pinned, ...queued] }
  sendQueued(state, to, message, queued)
}

/** Sends updates from the queue. A datagram counts against the send budget unless all of them are `alive`. */
function sendQueued(
  state: MemberState,
  to: MemberAddress,
  message: PiggybackMessage,
  queued = message.updates,
): void {
  if (queued.some(update => update.state !== 'alive'))
    state.budget.spend(state.nowMs, messageSizeBytes(message))
  sendDatagram(state, to, message)
}

/** Returns the queued updates that fit in the message. */
function takeUpdates(
  state: MemberState,
  carrier: PiggybackMessage,
  except: MemberId | undefined,
): readonly Update[] {
  if (state.queue.size === 0) return []
  const reservedBytes = DATAGRAM_SPARE_BYTES + LIST_HEAD_GROWTH_BYTES
  const roomBytes = DATAGRAM_BYTES_MAX - reservedBytes - messageSizeBytes(carrier)
  return state.queue.take(roomBytes, retransmitLimit(state.config, state.table.live), {
    except: except ?? '',
    aliveOnly: state.budget.isSpent(state.nowMs),
  })
}

/** Returns the current accusation against a member, if any. */
function accusationOf(state: MemberState, id: MemberId): Update | undefined {
  const record = state.table.get(id)
  return record === undefined || record.status === 'alive' ? undefined : toUpdate(record)
}

/** Sends a member its own record so that it can refute it, at most once per period. */
export function sendRecordToSubject(state: MemberState, id: MemberId, to: MemberAddress): void {
  const record = state.table.get(id)
  const update = record === undefined ? undefined : toUpdate(record)
  if (update === undefined) return
  if (!state.notices.mayRepeat(`remind/${id}`, state.nowMs, state.config.probeIntervalMs)) return
  sendDatagram(state, to, { kind: 'gossip', updates: [update] })
}

/** Space for updates in an otherwise empty datagram, assuming the longest list header. */
const UPDATE_BYTES_MAX =
  DATAGRAM_BYTES_MAX - DATAGRAM_SPARE_BYTES - messageSizeBytes({ kind: 'gossip', updates: [] }) - 2

/**
 * Sends queued updates to a few random members. Application events do not use the send budget.
 * @param unsentOnly selects the early round, which sends only unsent updates and has the same retransmit limit.
 */
export function gossipRound(state: MemberState, unsentOnly: boolean): void {
  const { budget, config, log, nowMs, queue, table } = state
  if (queue.size === 0 && !log.hasWaiting) return
  const limit = retransmitLimit(config, table.live)
  const receivers = pickMembers(state, config.fanout, record => receivesGossip(state, record))
  if (unsentOnly) return forward(state, receivers, limit)
  for (const { address } of receivers) {
    const updates = queue.take(UPDATE_BYTES_MAX, limit, { aliveOnly: budget.isSpent(nowMs) })
    if (updates.length > 0) sendQueued(state, address, { kind: 'gossip', updates })
    const event = log.take(limit)
    if (event !== undefined) sendDatagram(state, address, event)
  }
}

/**
 * Sends the same updates to all receivers of an early round. After the first send, they would no longer count as
 * unsent. This round may overdraw the send budget, so that repeats of old updates cannot delay new ones.
 */
function forward(state: MemberState, receivers: readonly MemberRecord[], limit: number): void {
  const [first, ...others] = receivers
  if (first === undefined) return
  const updates = state.queue.take(UPDATE_BYTES_MAX, limit, { unsentOnly: true })
  if (updates.length === 0) return
  sendQueued(state, first.address, { kind: 'gossip', updates })
  for (const { address } of others) {
    const again = state.queue.takeAgain(updates, limit)
    if (again.length > 0) sendQueued(state, address, { kind: 'gossip', updates: again })
  }
}

/** Live members receive gossip, and dead ones do for a while, so that a member wrongly declared dead can refute it. */
function receivesGossip({ config, nowMs }: MemberState, record: MemberRecord): boolean {
  if (isLive(record)) return true
  return record.status === 'dead' && nowMs - record.sinceMs < config.gossipToDeadMs
}

/** Random draws per requested member before falling back to a full scan. A few suffice if many members qualify. */
const DRAWS_PER_MEMBER = 16

/**
 * Picks `count` distinct random members that satisfy `isWanted`, excluding this one. Returns fewer only if no more
 * exist.
 * @param slotsPerMatch multiplies the draws, so that a table of mostly tombstones needs no scan either.
 */
export function pickMembers(
  state: Pick<MemberState, 'table' | 'random' | 'self'>,
  count: number,
  isWanted: (record: MemberRecord) => boolean,
  slotsPerMatch = 1,
): MemberRecord[] {
  const { table, random, self } = state
  const { slots } = table
  const picked: MemberRecord[] = []
  const mayBePicked = (record: MemberRecord | undefined): record is MemberRecord =>
    record !== undefined &&
    record.id !== self.id &&
    isWanted(record) &&
    picked.every(({ id }) => id !== record.id)
  for (let draw = 0; draw < DRAWS_PER_MEMBER * slotsPerMatch * count && picked.length < count; draw++) {
    const record = table.at(Math.floor(random.fraction() * slots))
    if (mayBePicked(record)) picked.push(record)
  }
  if (picked.length === count) return picked
  // Fall back to a full scan, because each missing helper makes an accusation less reliable.
  const left = [...table.records()].filter(mayBePicked)
  while (picked.length < count && left.length > 0) {
    const [record] = left.splice(Math.floor(random.fraction() * left.length), 1)
    if (record !== undefined) picked.push(record)
  }
  return picked
}
