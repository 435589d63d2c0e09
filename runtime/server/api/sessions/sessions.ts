import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { isDigest } from '../../../../actors/domain/canonical/digest.ts'
import type { CredentialHolder } from '../../../core/contract/caller.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { SignInState } from '../../../core/identity/identity-provider.ts'
import { cookieIn, CookieSeal } from './cookie-seal.ts'
import { EndedSessions } from './ended-sessions.ts'
import { SIGN_IN_MS, SignInStates } from './sign-in.ts'

/** Session lifetime after its last use. */
export const SESSION_MS = 12 * 60 * 60 * 1000
/** A session is extended only after this long, so that not every response sets a cookie. */
export const EXTEND_AFTER_MS = 10 * 60 * 1000

const ID_BYTES = 16
const DIGEST_BYTES = 32
const TIME_BYTES = 6
/** The fixed-size prefix. The user's name and lockout count follow it. */
const PLAIN_BYTES = ID_BYTES + DIGEST_BYTES + TIME_BYTES

export interface SessionsOptions {
  /** A secret from central's disk, so that sessions survive a restart. */
  readonly secret: Uint8Array
  readonly clock: Clock
  readonly random: Random
  /** Defaults to an in-memory list. */
  readonly ended?: EndedSessions
}

/**
 * Stateless browser sessions. A session exists only in its encrypted cookie. Central stores only the IDs of signed-out
 * sessions.
 */
export class Sessions {
  /** Unique per cluster, because all ports of a host share cookies. */
  readonly cookieName: string
  /** State of SSO sign-ins in progress. */
  readonly signIns: SignInStates
  /** Failover tickets for continuing a session at another central. */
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
    this.signIns = new SignInStates(`${this.cookieName}_sign_in`, signInSeal, clock)
    const ticketSeal = new CookieSeal(derive(secret, 'ticket', 32), random)
    this.tickets = new SessionTickets(ticketSeal, clock, random, ended)
    this.#clock = clock
    this.#random = random
    this.#ended = ended
  }

  begin(holder: CredentialHolder): BrowserSession {
    const id = Buffer.from(this.#random.bytes(ID_BYTES)).toString('hex')
    return { id, holder, untilMs: this.#clock.wallMs() + SESSION_MS }
  }

  /** Returns the session in a `Cookie` header, unless it has expired or ended. */
  fromCookies(cookies: string | undefined): BrowserSession | undefined {
    const session = this.#open(cookieIn(cookies, this.cookieName) ?? '')
    return session !== undefined && this.#clock.wallMs() < session.untilMs && this.isOpen(session)
      ? session
      : undefined
  }

  /** Whether the session has not been signed out. */
  isOpen({ id }: BrowserSession): boolean {
    return !this.#ended.has(id)
  }

  /**
   * Returns the extended session if an extension is due. SSO sessions are never extended, because the identity
   * provider may have revoked the user's access.
   */
  extendIfDue(session: BrowserSession): BrowserSession | undefined {
    if ('person' in session.holder) return undefined
    const untilMs = this.#clock.wallMs() + SESSION_MS
    return untilMs - session.untilMs < EXTEND_AFTER_MS ? undefined : { ...session, untilMs }
  }

  /** Ends the session for every copy of its cookie. */
  end({ id }: BrowserSession): Promise<void> {
    return this.#ended.add(id, this.#clock.wallMs() + SESSION_MS)
  }

  /**
   * Returns the CSRF token that writes must send in a header. Another site can make a browser send the cookie, but not
   * this token.
   */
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
    // Names contain no spaces. Without a lockout, the format is compatible with earlier releases.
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

/** A browser session. It has the current permissions of its key or user. */
export interface BrowserSession {
  readonly id: string
  readonly holder: CredentialHolder
  readonly untilMs: number
}

/** Sets the session cookie, which is `HttpOnly` and `SameSite=Strict`. */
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

/** Sets the cookie that the browser presents when it returns from the identity provider. */
export function setSignInCookie(
  { signIns }: Sessions,
  memory: SignInState,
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

/** Ticket lifetime. An open page renews its ticket well before then. */
export const TICKET_MS = 3 * 60_000

/** Lets a page continue its session at another central if its own fails. */
export interface SessionTicket {
  readonly id: string
  readonly session: BrowserSession
  /** The host name by which the browser reached the issuing central. */
  readonly from: string
  readonly untilMs: number
}

/**
 * A cookie belongs to one host, and a failed central cannot sign a user in elsewhere, so a page obtains a ticket in
 * advance. Any central of the cluster accepts it once, while the session is still open.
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

  /** Decrypts a ticket. Returns undefined if it has expired or was used, or if its session has ended. */
  open(text: string): SessionTicket | undefined {
    const plain = this.#seal.open(text)
    if (plain === undefined) return undefined
    const ticket = JSON.parse(plain.toString('utf8')) as SessionTicket
    const nowMs = this.#clock.wallMs()
    const isOpen = nowMs < ticket.untilMs && nowMs < ticket.session.untilMs
    return isOpen && !this.#ended.has(ticket.id) && !this.#ended.has(ticket.session.id) ? ticket : undefined
  }

  /** Invalidates the ticket here immediately, and on other centrals once they receive the broadcast. */
  spend({ id, untilMs }: SessionTicket): Promise<void> {
    return this.#ended.add(id, untilMs)
  }
}
