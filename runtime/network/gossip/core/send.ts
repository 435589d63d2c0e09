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

/** Messages with room for news. */
type Carrier = PingMessage | AckMessage | PingRequestMessage | GossipMessage

/** Bytes that the head of the list may grow by when it is filled. */
const LIST_HEAD_GROWTH_BYTES = 2

export function sendDatagram(state: MemberState, to: MemberAddress, message: Message): void {
  if (to !== '') state.outputs.push({ kind: 'datagram', to, message })
}

/**
 * Sends a message to a member and fills it with news. What is said of the receiver itself goes first (Lifeguard's
 * buddy system): a suspect hears of it from every member that speaks with it.
 */
export function sendWithNews(
  state: MemberState,
  to: MemberAddress,
  receiverId: MemberId | undefined,
  carrier: Carrier,
): void {
  const accusation = receiverId === undefined ? undefined : accusationOf(state, receiverId)
  const pinned = accusation === undefined ? carrier.updates : [...carrier.updates, accusation]
  const news = takeNews(state, { ...carrier, updates: pinned }, accusation?.id)
  sendDatagram(state, to, { ...carrier, updates: news.length === 0 ? pinned : [...pinned, ...news] })
}

/** News that still fits into the message. */
function takeNews(state: MemberState, carrier: Carrier, except: MemberId | undefined): readonly Update[] {
  if (state.queue.size === 0) return []
  const reservedBytes = DATAGRAM_SPARE_BYTES + LIST_HEAD_GROWTH_BYTES
  const roomBytes = DATAGRAM_BYTES_MAX - reservedBytes - messageSizeBytes(carrier)
  return state.queue.take(roomBytes, retransmitLimit(state.config, state.table.live), {
    except: except ?? '',
  })
}

/** What we would hold against a member, if anything. */
function accusationOf(state: MemberState, id: MemberId): Update | undefined {
  const record = state.table.get(id)
  return record === undefined || record.status === 'alive' ? undefined : toUpdate(record)
}

/** Tells a member what we hold about it, so that it can object; at most once in a period. */
export function remind(state: MemberState, id: MemberId, to: MemberAddress): void {
  const record = state.table.get(id)
  const update = record === undefined ? undefined : toUpdate(record)
  if (update === undefined) return
  if (!state.notices.mayRepeat(`remind/${id}`, state.nowMs, state.config.probeIntervalMs)) return
  sendDatagram(state, to, { kind: 'gossip', updates: [update] })
}

/** Bytes for updates in a datagram that carries nothing else, with the longest head of a list. */
const NEWS_ROOM_BYTES =
  DATAGRAM_BYTES_MAX - DATAGRAM_SPARE_BYTES - messageSizeBytes({ kind: 'gossip', updates: [] }) - 2

/**
 * Tells a few members at random what is still to be told.
 *
 * @param unsentOnly is the early round: what was never sent, once, out of the same budget.
 */
export function gossipRound(state: MemberState, unsentOnly: boolean): void {
  const { config, log, queue, table } = state
  if (queue.size === 0 && !log.hasWaiting) return
  const limit = retransmitLimit(config, table.live)
  const receivers = pickMembers(state, config.fanout, record => hears(state, record))
  if (unsentOnly) return forward(state, receivers, limit)
  for (const { address } of receivers) {
    const updates = queue.take(NEWS_ROOM_BYTES, limit)
    if (updates.length > 0) sendDatagram(state, address, { kind: 'gossip', updates })
    const event = log.take(limit)
    if (event !== undefined) sendDatagram(state, address, event)
  }
}

/** All receivers of an early round hear the same: what is sent to the first is no longer unsent for the second. */
function forward(state: MemberState, receivers: readonly MemberRecord[], limit: number): void {
  const [first, ...others] = receivers
  if (first === undefined) return
  const updates = state.queue.take(NEWS_ROOM_BYTES, limit, { unsentOnly: true })
  if (updates.length === 0) return
  sendDatagram(state, first.address, { kind: 'gossip', updates })
  for (const { address } of others) {
    const again = state.queue.retake(updates, limit)
    if (again.length > 0) sendDatagram(state, address, { kind: 'gossip', updates: again })
  }
}

/** The living, and for a while the dead: a member that was wrongly called dead can object only if it hears of that. */
function hears({ config, nowMs }: MemberState, record: MemberRecord): boolean {
  if (isLive(record)) return true
  return record.status === 'dead' && nowMs - record.sinceMs < config.gossipToDeadMs
}

/**
 * Random draws for each member that is wanted, before all members are looked at. Where many are suitable, few draws are
 * enough.
 */
const DRAWS_PER_MEMBER = 16

/**
 * `count` different members at random for which `isWanted` holds, never ourselves; fewer only when there are no more.
 */
export function pickMembers(
  state: Pick<MemberState, 'table' | 'random' | 'self'>,
  count: number,
  isWanted: (record: MemberRecord) => boolean,
): MemberRecord[] {
  const { table, random, self } = state
  const { slots } = table
  const picked: MemberRecord[] = []
  const mayBePicked = (record: MemberRecord | undefined): record is MemberRecord =>
    record !== undefined &&
    record.id !== self.id &&
    isWanted(record) &&
    picked.every(({ id }) => id !== record.id)
  for (let draw = 0; draw < DRAWS_PER_MEMBER * count && picked.length < count; draw++) {
    const record = table.at(Math.floor(random.fraction() * slots))
    if (mayBePicked(record)) picked.push(record)
  }
  if (picked.length === count) return picked
  // Members that chance did not draw are taken too: each helper less makes an accusation less believable.
  const left = [...table.records()].filter(mayBePicked)
  while (picked.length < count && left.length > 0) {
    const [record] = left.splice(Math.floor(random.fraction() * left.length), 1)
    if (record !== undefined) picked.push(record)
  }
  return picked
}
