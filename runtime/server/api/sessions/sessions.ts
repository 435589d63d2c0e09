import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { isDigest } from '../../../../actors/vocabulary/canonical/digest.ts'
import type { Holder } from '../../../core/contract/caller.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { SignInMemory } from '../../../core/identity/identity-provider.ts'
import { cookieIn, CookieSeal } from './cookie-seal.ts'
import { EndedSessions } from './ended-sessions.ts'
import { SIGN_IN_MS, SignInMemories } from './sign-in.ts'

/** How long a session lasts after it was last used. */
export const SESSION_MS = 12 * 60 * 60 * 1000
/** Using a session prolongs it when it is older than this: not every answer needs to carry a cookie. */
export const PROLONG_AFTER_MS = 10 * 60 * 1000

const ID_BYTES = 16
const DIGEST_BYTES = 32
const TIME_BYTES = 6
/** Behind them stands the name of a person, and how often they had been locked out. */
const PLAIN_BYTES = ID_BYTES + DIGEST_BYTES + TIME_BYTES

export interface SessionsOptions {
  /** A secret that central keeps on its disk, so that sessions outlive a restart. */
  readonly secret: Uint8Array
  readonly clock: Clock
  readonly random: Random
  /** Left out: in memory alone. */
  readonly ended?: EndedSessions
}

/**
 * The sessions of browsers. A session is in its cookie, sealed, and nowhere else: central keeps only the ids of those
 * that were ended before their time.
 */
export class Sessions {
  /** Cookies of one host are shared by all of its ports: each cluster calls its own otherwise. */
  readonly cookieName: string
  /** Of browsers that are at the identity provider. */
  readonly signIns: SignInMemories
  /** Of pages that may have to go on at another central. */
  readonly tickets: SessionTickets
  readonly #seal: CookieSeal
  readonly #csrfKey: Uint8Array
  readonly #clock: Clock
  readonly #random: Random
  readonly #ended: EndedSessions

  constructor({ secret, clock, random, ended = new EndedSessions(clock) }: SessionsOptions) {
    this.#seal = new CookieSeal(derive(secret, 'seal', 32), random)
    this.#csrfKey = derive(secret, 'csrf', 32)
    this.cookieName = `konor_${Buffer.from(derive(secret, 'cookie', 4)).toString('hex')}`
    const signInSeal = new CookieSeal(derive(secret, 'sign-in', 32), random)
    this.signIns = new SignInMemories(`${this.cookieName}_sign_in`, signInSeal, clock)
    const ticketSeal = new CookieSeal(derive(secret, 'ticket', 32), random)
    this.tickets = new SessionTickets(ticketSeal, clock, random, ended)
    this.#clock = clock
    this.#random = random
    this.#ended = ended
  }

  begin(holder: Holder): BrowserSession {
    const id = Buffer.from(this.#random.bytes(ID_BYTES)).toString('hex')
    return { id, holder, untilMs: this.#clock.wallMs() + SESSION_MS }
  }

  /** The session in a `Cookie` header, unless it ran out or was ended. */
  in(cookies: string | undefined): BrowserSession | undefined {
    const session = this.#open(cookieIn(cookies, this.cookieName) ?? '')
    return session !== undefined && this.#clock.wallMs() < session.untilMs && this.isOpen(session)
      ? session
      : undefined
  }

  /** Whether nobody has ended it. */
  isOpen({ id }: BrowserSession): boolean {
    return !this.#ended.has(id)
  }

  /**
   * The same session for longer, when it is time to say so to the browser. A person from the identity provider is
   * asked to come again: it may not let them in any more.
   */
  prolonged(session: BrowserSession): BrowserSession | undefined {
    if ('person' in session.holder) return undefined
    const untilMs = this.#clock.wallMs() + SESSION_MS
    return untilMs - session.untilMs < PROLONG_AFTER_MS ? undefined : { ...session, untilMs }
  }

  /** Ends it for every copy of its cookie. */
  end({ id }: BrowserSession): Promise<void> {
    return this.#ended.add(id, this.#clock.wallMs() + SESSION_MS)
  }

  /** What a page must repeat in a header to write: another site can make a browser send a cookie, but not that. */
  csrfOf({ id }: BrowserSession): string {
    return createHmac('sha256', this.#csrfKey).update(id).digest('base64url')
  }

  isCsrfOf(session: BrowserSession, given: unknown): boolean {
    const wanted = Buffer.from(this.csrfOf(session))
    const shown = Buffer.from(typeof given === 'string' ? given : '')
    return shown.length === wanted.length && timingSafeEqual(shown, wanted)
  }

  seal({ id, holder, untilMs }: BrowserSession): string {
    const time = Buffer.alloc(TIME_BYTES)
    time.writeUIntBE(untilMs, 0, TIME_BYTES)
    const digest = 'person' in holder ? Buffer.alloc(DIGEST_BYTES) : Buffer.from(holder.keyDigest, 'hex')
    const { locks = 0 } = holder
    // No name has a space. Without a lock the text is what earlier releases read, too.
    const text = `${'person' in holder ? holder.person : ''}${locks === 0 ? '' : ` ${locks}`}`
    return this.#seal.seal(Buffer.concat([Buffer.from(id, 'hex'), digest, time, Buffer.from(text, 'utf8')]))
  }

  #open(text: string): BrowserSession | undefined {
    const plain = this.#seal.open(text)
    if (plain === undefined || plain.length < PLAIN_BYTES) return undefined
    const keyDigest = plain.toString('hex', ID_BYTES, ID_BYTES + DIGEST_BYTES)
    const untilMs = plain.readUIntBE(ID_BYTES + DIGEST_BYTES, TIME_BYTES)
    const [person = '', locks = '0'] = plain.toString('utf8', PLAIN_BYTES).split(' ')
    const id = plain.toString('hex', 0, ID_BYTES)
    if (person !== '') return { id, holder: { person, locks: Number(locks) }, untilMs }
    return isDigest(keyDigest) ? { id, holder: { keyDigest, locks: Number(locks) }, untilMs } : undefined
  }
}

function derive(secret: Uint8Array, purpose: string, sizeBytes: number): Uint8Array {
  const info = `konorkestra/session/v1/${purpose}`
  return new Uint8Array(hkdfSync('sha256', secret, new Uint8Array(), info, sizeBytes))
}

/** Somebody at a browser. It may do what the key that was shown may, or the person, as long as they may. */
export interface BrowserSession {
  readonly id: string
  readonly holder: Holder
  readonly untilMs: number
}

/** Gives the browser its session: no script can read it, and no other site makes the browser send it. */
export function setSessionCookie(
  sessions: Sessions,
  session: BrowserSession,
  request: FastifyRequest,
  reply: FastifyReply,
): void {
  sendCookie(sessions.cookieName, sessions.seal(session), SESSION_MS / 1000, request, reply)
}

export function clearSessionCookie(sessions: Sessions, request: FastifyRequest, reply: FastifyReply): void {
  sendCookie(sessions.cookieName, '', 0, request, reply)
}

/** What the browser shows when it comes back from the identity provider. */
export function setSignInCookie(
  { signIns }: Sessions,
  memory: SignInMemory,
  request: FastifyRequest,
  reply: FastifyReply,
): void {
  sendCookie(signIns.cookieName, signIns.seal(memory), SIGN_IN_MS / 1000, request, reply)
}

function sendCookie(
  name: string,
  value: string,
  maxAgeSeconds: number,
  { protocol, headers }: FastifyRequest,
  reply: FastifyReply,
): void {
  const secure = protocol === 'https' || headers['x-forwarded-proto'] === 'https' ? '; Secure' : ''
  const cookie = `${name}=${value}; Path=/; Max-Age=${maxAgeSeconds}; HttpOnly; SameSite=Strict${secure}`
  reply.removeHeader('Set-Cookie').header('Set-Cookie', cookie)
}

/** How long a ticket is good: a page that is open has a new one long before that. */
export const TICKET_MS = 3 * 60_000

/** With which a page whose central is gone goes on at another one, as who it was there. */
export interface SessionTicket {
  readonly id: string
  readonly session: BrowserSession
  /** How the browser called the central that gave it. */
  readonly from: string
  readonly untilMs: number
}

/**
 * A cookie belongs to one host, and a central that is gone can sign nobody in elsewhere: so a page has a ticket before
 * that happens. Any central of the cluster takes it, once, and for as long as the session itself is open.
 */
class SessionTickets {
  readonly #seal: CookieSeal
  readonly #clock: Clock
  readonly #random: Random
  readonly #ended: EndedSessions

  constructor(seal: CookieSeal, clock: Clock, random: Random, ended: EndedSessions) {
    this.#seal = seal
    this.#clock = clock
    this.#random = random
    this.#ended = ended
  }

  create(session: BrowserSession, from: string): string {
    const id = Buffer.from(this.#random.bytes(ID_BYTES)).toString('hex')
    const ticket: SessionTicket = { id, session, from, untilMs: this.#clock.wallMs() + TICKET_MS }
    return this.#seal.seal(Buffer.from(JSON.stringify(ticket)))
  }

  /** The ticket in a text; undefined when it is too old or was used, or when its session has ended. */
  open(text: string): SessionTicket | undefined {
    const plain = this.#seal.open(text)
    if (plain === undefined) return undefined
    const ticket = JSON.parse(plain.toString('utf8')) as SessionTicket
    const nowMs = this.#clock.wallMs()
    const isOpen = nowMs < ticket.untilMs && nowMs < ticket.session.untilMs
    return isOpen && !this.#ended.has(ticket.id) && !this.#ended.has(ticket.session.id) ? ticket : undefined
  }

  /** It is good no more: here at once, and at the other centrals as soon as they hear of it. */
  spend({ id, untilMs }: SessionTicket): Promise<void> {
    return this.#ended.add(id, untilMs)
  }
}
