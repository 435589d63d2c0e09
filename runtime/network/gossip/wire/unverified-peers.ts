// Handling of unverified peers: challenge cookies, held requests and rate limiting.

import { createHmac, timingSafeEqual } from 'node:crypto'
import type { Random } from '../../../lib/ports/random.ts'
import type { MemberAddress, Message } from '../core/messages.ts'
import {
  COOKIE_BYTES,
  COOKIE_LIFETIME_MS,
  HELD_REQUEST_LIFETIME_MS,
  HELD_REQUEST_SENDS_MAX,
  HELD_REQUESTS_MAX,
  SOURCE_BURST_PACKETS,
  SOURCE_CELLS,
  SOURCE_PACKETS_PER_SECOND,
} from './wire-limits.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

const SECRET_BYTES = 32

/** Stateless challenges. A cookie is recomputed from the values that it proves. */
export interface Cookies {
  /** Returns the cookie that `session` at `address` must echo. */
  issue(session: string, address: string, nowMs: number): Uint8Array
  /** Whether `cookie` was issued for exactly this session and address within the last 10 to 20 seconds. */
  verify(cookie: Uint8Array, session: string, address: string, nowMs: number): boolean
  /** Invalidates all issued cookies. */
  renew(): void
}

/**
 * A cookie is HMAC-SHA256(secret, period, session, address)[0..16]. Echoing it proves that the session sent a packet
 * after the challenge (no replay) and is reachable at that address (no spoofing).
 */
export function createCookies(random: Random): Cookies {
  let secret = random.bytes(SECRET_BYTES)

  function cookieOf(session: string, address: string, period: number): Uint8Array {
    const digest = createHmac('sha256', secret).update(`${period} ${session} ${address}`).digest()
    return Uint8Array.from(digest.subarray(0, COOKIE_BYTES))
  }

  return {
    issue: (session, address, nowMs) => cookieOf(session, address, periodOf(nowMs)),
    verify(cookie, session, address, nowMs) {
      if (cookie.length !== COOKIE_BYTES) return false
      const period = periodOf(nowMs)
      return [period, period - 1].some(at => timingSafeEqual(cookieOf(session, address, at), cookie))
    },
    renew() {
      secret = random.bytes(SECRET_BYTES)
    },
  }
}

function periodOf(nowMs: number): number {
  return Math.floor(nowMs / COOKIE_LIFETIME_MS)
}

/** Placeholder session for a challenge to an address with no known peer. */
const NO_SESSION = 'whoever'

/**
 * Challenges to addresses with no known peer. A member with several addresses may respond from a different one, so
 * this retains the destinations of the last `HELD_REQUESTS_MAX` challenges.
 */
export class InitialChallenges {
  readonly #cookies: Cookies
  readonly #addresses = new Map<string, MemberAddress>()

  constructor(cookies: Cookies) {
    this.#cookies = cookies
  }

  issue(to: MemberAddress, nowMs: number): Uint8Array {
    const cookie = this.#cookies.issue(NO_SESSION, to, nowMs)
    setNewest(this.#addresses, nameOf(cookie), to, HELD_REQUESTS_MAX)
    return cookie
  }

  /** Returns the address that was recently challenged with this cookie. */
  addressOf(cookie: Uint8Array, nowMs: number): MemberAddress | undefined {
    const address = this.#addresses.get(nameOf(cookie))
    if (address === undefined || !this.#cookies.verify(cookie, NO_SESSION, address, nowMs)) return undefined
    return address
  }
}

function nameOf(cookie: Uint8Array): string {
  return Buffer.from(cookie).toString('hex')
}

interface HeldRequest {
  readonly message: Message
  readonly atMs: number
  sends: number
}

/**
 * Holds the newest ping or join for each address. A peer that does not know this session drops the request and sends a
 * challenge. The request is resent after the handshake, so that first contact does not fail a probe.
 */
export class HeldRequests {
  /** Oldest first. */
  readonly #held = new Map<MemberAddress, HeldRequest>()

  get size(): number {
    return this.#held.size
  }

  record(message: Message, to: MemberAddress, nowMs: number): void {
    if (message.kind !== 'ping' && message.kind !== 'join') return
    setNewest(this.#held, to, { message, atMs: nowMs, sends: 0 }, HELD_REQUESTS_MAX)
  }

  /** Returns the held request for this address, unless it has expired or reached its resend limit. */
  take(address: MemberAddress, nowMs: number): Message | undefined {
    const held = this.#held.get(address)
    if (held === undefined) return undefined
    if (nowMs - held.atMs <= HELD_REQUEST_LIFETIME_MS && held.sends++ < HELD_REQUEST_SENDS_MAX)
      return held.message
    this.#held.delete(address)
    return undefined
  }
}

/** Limits the work that unverified senders can cause. */
export interface SourceLimiter {
  /** Whether another packet of an unknown session from this host may be processed now. */
  admits(host: string, nowMs: number): boolean
}

/**
 * Token buckets in a fixed-size table. A keyed hash of the source address selects the cell, so an outsider cannot
 * target another host's cell, and a flood from many addresses uses no memory. Hosts that share a cell share its
 * tokens. That only delays first contact, because known sessions bypass the limiter.
 */
export function createSourceLimiter(secret: Uint8Array): SourceLimiter {
  const tokens = new Float64Array(SOURCE_CELLS).fill(SOURCE_BURST_PACKETS)
  const filledAtMs = new Float64Array(SOURCE_CELLS)
  return {
    admits(host, nowMs) {
      const cell = createHmac('sha256', secret).update(host).digest().readUInt32BE() % SOURCE_CELLS
      const sinceMs = Math.max(0, nowMs - (filledAtMs[cell] ?? nowMs))
      const refill = (sinceMs / 1_000) * SOURCE_PACKETS_PER_SECOND
      const held = Math.min(SOURCE_BURST_PACKETS, (tokens[cell] ?? 0) + refill)
      filledAtMs[cell] = nowMs
      tokens[cell] = held < 1 ? held : held - 1
      return held >= 1
    },
  }
}
