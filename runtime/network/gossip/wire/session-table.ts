import type { MemberAddress, MemberId } from '../core/messages.ts'
import type { PairKeys } from './session-keys.ts'
import { COOKIE_LIFETIME_MS, REPLAY_WINDOW_PACKETS, SESSIONS_MAX } from './wire-limits.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/** A session that has proven to be live, reachable at its address, and owned by its member. */
export interface PeerSession {
  readonly session: string
  readonly id: MemberId
  readonly window: ReplayWindow
  readonly pair: PairKeys
  address: MemberAddress
  /** The key ID of its newest packet, and its reported keyring digest. */
  keyId: string
  keyringDigest: string
  lastSeenAtMs: number
}

/** A session that passed a challenge with packet `counter`. */
export interface Admission {
  readonly session: string
  readonly id: MemberId
  readonly address: MemberAddress
  readonly counter: number
  readonly pair: PairKeys
}

interface Retired {
  readonly newest: number
  readonly atMs: number
}

/**
 * The verified sessions: one per address, one per member, and at most `SESSIONS_MAX`, with LRU eviction. Unverified
 * sessions are not stored and cost no memory.
 */
export class SessionTable {
  /** Least recently seen first. */
  readonly #sessions = new Map<string, PeerSession>()
  readonly #byAddress = new Map<MemberAddress, string>()
  readonly #byMember = new Map<MemberId, string>()
  /** Removed sessions whose cookies may still be valid. A replayed echo must not revive them. */
  readonly #retired = new Map<string, Retired>()
  /** Alternative addresses at which a session was reached, because a member may have several. */
  readonly #alternateAddresses = new Map<MemberAddress, string>()
  readonly #onForgotten: () => void
  readonly #sizeMax: number

  /** @param onForgotten called when retired sessions had to be discarded. The cookies must then be renewed. */
  constructor(onForgotten: () => void, sizeMax: number = SESSIONS_MAX) {
    this.#onForgotten = onForgotten
    this.#sizeMax = sizeMax
  }

  get size(): number {
    return this.#sessions.size
  }

  find(session: string): PeerSession | undefined {
    return this.#sessions.get(session)
  }

  /** Returns the session verified at this address, or else one that was reached through it. */
  at(address: MemberAddress): PeerSession | undefined {
    const session = this.#byAddress.get(address) ?? this.#alternateAddresses.get(address)
    return session === undefined ? undefined : this.#sessions.get(session)
  }

  addressOf(id: MemberId): MemberAddress | undefined {
    const session = this.#byMember.get(id)
    return session === undefined ? undefined : this.#sessions.get(session)?.address
  }

  values(): Iterable<PeerSession> {
    return this.#sessions.values()
  }

  /** Marks a session as the most recently seen. */
  touch(peer: PeerSession, nowMs: number): void {
    peer.lastSeenAtMs = nowMs
    this.#sessions.delete(peer.session)
    this.#sessions.set(peer.session, peer)
  }

  /**
   * Admits a session that passed a challenge, replacing any earlier session of its address or member. Returns
   * undefined if its packet is a replay from a retired session.
   */
  admit({ session, id, address, counter, pair }: Admission, nowMs: number): PeerSession | undefined {
    const retired = this.#retired.get(session)
    if (retired !== undefined && counter <= retired.newest) return undefined
    for (const former of [this.#byAddress.get(address), this.#byMember.get(id)])
      if (former !== undefined) this.#retire(former, nowMs)
    const oldest = this.#sessions.keys().next()
    if (this.#sessions.size >= this.#sizeMax && oldest.done !== true) this.#retire(oldest.value, nowMs)
    const peer: PeerSession = {
      session,
      id,
      window: new ReplayWindow(counter),
      pair,
      address,
      keyId: '',
      keyringDigest: '',
      lastSeenAtMs: nowMs,
    }
    this.#retired.delete(session)
    this.#sessions.set(session, peer)
    this.#byAddress.set(address, session)
    this.#byMember.set(id, session)
    return peer
  }

  /** Records that a packet sent to `address` reached the session. */
  recordAlternateAddress(address: MemberAddress, session: string): void {
    setNewest(this.#alternateAddresses, address, session, this.#sizeMax)
  }

  /** Moves a session to a newly verified address. */
  move(peer: PeerSession, address: MemberAddress, nowMs: number): void {
    const former = this.#byAddress.get(address)
    if (former !== undefined && former !== peer.session) this.#retire(former, nowMs)
    this.#byAddress.delete(peer.address)
    this.#byAddress.set(address, peer.session)
    peer.address = address
  }

  #retire(session: string, nowMs: number): void {
    const peer = this.#sessions.get(session)
    if (peer === undefined) return
    this.#sessions.delete(session)
    this.#byAddress.delete(peer.address)
    this.#byMember.delete(peer.id)
    for (const [known, { atMs }] of this.#retired) {
      if (nowMs - atMs < 2 * COOKIE_LIFETIME_MS) break
      this.#retired.delete(known)
    }
    if (this.#retired.size >= this.#sizeMax) {
      this.#retired.clear()
      this.#onForgotten()
    }
    this.#retired.set(session, { newest: peer.window.newest, atMs: nowMs })
  }
}

const WORD_BITS = 32

/**
 * Anti-replay window for one session (RFC 4303, section 3.4.3, with the ring of RFC 6479). It accepts each counter at
 * most once, and none that lags the newest by the window size or more. `floor` is the counter of the packet that
 * proved the session live. Earlier packets could be replays, so all counters up to it are rejected.
 */
export class ReplayWindow {
  readonly #bits = new Uint32Array(REPLAY_WINDOW_PACKETS / WORD_BITS)
  readonly #floor: number
  #newest: number

  constructor(floor: number) {
    this.#floor = floor
    this.#newest = floor
  }

  /** The highest accepted counter. */
  get newest(): number {
    return this.#newest
  }

  /** Whether `counter` would be accepted. */
  admits(counter: number): boolean {
    if (counter <= this.#floor || counter <= this.#newest - REPLAY_WINDOW_PACKETS) return false
    return counter > this.#newest || !this.#has(counter)
  }

  /** Accepts `counter`. Returns false and changes nothing if it is a duplicate or too old. */
  take(counter: number): boolean {
    if (!this.admits(counter)) return false
    this.#forgetUpTo(counter)
    const slot = counter % REPLAY_WINDOW_PACKETS
    this.#bits[slot >>> 5] = (this.#bits[slot >>> 5] ?? 0) | (1 << (slot & 31))
    return true
  }

  /** Clears the slots of the counters after the newest, up to `counter`. */
  #forgetUpTo(counter: number): void {
    if (counter <= this.#newest) return
    if (counter - this.#newest >= REPLAY_WINDOW_PACKETS) this.#bits.fill(0)
    else
      for (let next = this.#newest + 1; next <= counter; next++) {
        const slot = next % REPLAY_WINDOW_PACKETS
        this.#bits[slot >>> 5] = (this.#bits[slot >>> 5] ?? 0) & ~(1 << (slot & 31))
      }
    this.#newest = counter
  }

  #has(counter: number): boolean {
    const slot = counter % REPLAY_WINDOW_PACKETS
    return ((this.#bits[slot >>> 5] ?? 0) & (1 << (slot & 31))) !== 0
  }
}
