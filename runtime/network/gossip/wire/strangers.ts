// Before a peer is known: cookies that challenge it, requests that wait for it, and a limit on what it may cost.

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

const SECRET_BYTES = 32

/** Challenges without memory: a cookie is recomputed from what it proves. */
export interface Cookies {
  /** What `session` at `address` must send back. */
  issue(session: string, address: string, nowMs: number): Uint8Array
  /** Whether `cookie` was issued for just this session and address within the last 10 to 20 seconds. */
  verify(cookie: Uint8Array, session: string, address: string, nowMs: number): boolean
  /** Makes every cookie that was issued void. */
  renew(): void
}

/**
 * A cookie is HMAC-SHA256(secret, period, session, address)[0..16]. A session that sends one back has sealed a packet
 * after we asked, so it lives and no recording speaks; and it can be reached at that address, so nobody borrows it.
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

/** A session of no peer: what is asked at an address before anybody is known there. */
const NO_SESSION = 'whoever'

/**
 * Challenges to addresses at which nobody is known. An answer may come from another address (a member with several), so
 * it is kept which address each was sent to: of the last `HELD_REQUESTS_MAX` of them.
 */
export class Knocks {
  readonly #cookies: Cookies
  readonly #addresses = new Map<string, MemberAddress>()

  constructor(cookies: Cookies) {
    this.#cookies = cookies
  }

  issue(to: MemberAddress, nowMs: number): Uint8Array {
    const cookie = this.#cookies.issue(NO_SESSION, to, nowMs)
    const name = nameOf(cookie)
    this.#addresses.delete(name)
    this.#addresses.set(name, to)
    const eldest = this.#addresses.keys().next()
    if (this.#addresses.size > HELD_REQUESTS_MAX && eldest.done !== true) this.#addresses.delete(eldest.value)
    return cookie
  }

  /** The address that was asked with this cookie not long ago. */
  addressOf(cookie: Uint8Array, nowMs: number): MemberAddress | undefined {
    const address = this.#addresses.get(nameOf(cookie))
    if (address === undefined || !this.#cookies.verify(cookie, NO_SESSION, address, nowMs)) return undefined
    return address
  }
}

function nameOf(cookie: Uint8Array): string {
  return Buffer.from(cookie).toString('hex')
}

interface Held {
  readonly message: Message
  readonly atMs: number
  sends: number
}

/**
 * The newest ping or join that went to each address. A peer that does not know our session drops it and asks for our
 * proof; when that is settled the request is sent again, so that a first meeting costs no failed probe.
 */
export class HeldRequests {
  /** In the order in which they were sent. */
  readonly #held = new Map<MemberAddress, Held>()

  get size(): number {
    return this.#held.size
  }

  note(message: Message, to: MemberAddress, nowMs: number): void {
    if (message.kind !== 'ping' && message.kind !== 'join') return
    this.#held.delete(to)
    this.#held.set(to, { message, atMs: nowMs, sends: 0 })
    const eldest = this.#held.keys().next()
    if (this.#held.size > HELD_REQUESTS_MAX && eldest.done !== true) this.#held.delete(eldest.value)
  }

  /** What is still worth sending again to this address. */
  take(address: MemberAddress, nowMs: number): Message | undefined {
    const held = this.#held.get(address)
    if (held === undefined) return undefined
    if (nowMs - held.atMs <= HELD_REQUEST_LIFETIME_MS && held.sends++ < HELD_REQUEST_SENDS_MAX)
      return held.message
    this.#held.delete(address)
    return undefined
  }
}

/** Bounds what strangers can make this process do. */
export interface SourceLimiter {
  /** Whether one more packet of an unknown session from this host may be looked at now. */
  admits(host: string, nowMs: number): boolean
}

/**
 * Token buckets in a table that is allocated once: a source has the cell that a keyed hash of its address names, so
 * nobody outside can aim at the cell of another, and a flood from a million addresses takes no memory. Hosts that
 * share a cell share its tokens, which only delays a first meeting: known sessions never come here.
 */
export function createSourceLimiter(secret: Uint8Array): SourceLimiter {
  const tokens = new Float64Array(SOURCE_CELLS).fill(SOURCE_BURST_PACKETS)
  const filledAtMs = new Float64Array(SOURCE_CELLS)
  return {
    admits(host, nowMs) {
      const cell = createHmac('sha256', secret).update(host).digest().readUInt32BE() % SOURCE_CELLS
      const sinceMs = Math.max(0, nowMs - (filledAtMs[cell] ?? nowMs))
      const gained = (sinceMs / 1_000) * SOURCE_PACKETS_PER_SECOND
      const held = Math.min(SOURCE_BURST_PACKETS, (tokens[cell] ?? 0) + gained)
      filledAtMs[cell] = nowMs
      tokens[cell] = held < 1 ? held : held - 1
      return held >= 1
    },
  }
}
