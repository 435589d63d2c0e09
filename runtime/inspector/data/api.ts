import { BASE } from './base.ts'
import { createStore } from './store.ts'

/** An error response from central (RFC 9457). */
export interface ProblemBody {
  readonly title?: string
  readonly detail?: string
  readonly code?: string
  readonly errors?: readonly FieldError[]
  readonly details?: { readonly job?: string; readonly role?: string; readonly needed?: string }
}

/** One validation error and its location in the request. */
export interface FieldError {
  readonly pointer?: string
  readonly message: string
}

const NO_ANSWER = 'no-answer'

/** An error response. `status` is 0 if there was no response. */
export class Problem extends Error {
  readonly status: number
  readonly code: string
  readonly errors: readonly string[]
  readonly fieldErrors: readonly FieldError[]
  /** The later job that an undo conflicts with. */
  readonly job: string | undefined
  /** Whether the user can propose the rejected change in a change request. */
  readonly needsRequest: boolean

  constructor(status: number, { title, detail, code = '', errors = [], details }: ProblemBody) {
    super(detail ?? title ?? 'central is unreachable')
    this.status = status
    this.code = code
    this.errors = errors.map(({ message }) => message)
    this.fieldErrors = errors
    this.needsRequest =
      code === 'KONOR_REQUEST_NEEDED' || (details?.role === 'editor' && details.needed === 'publisher')
    this.job = code === 'KONOR_ENGINE_UNDO_CONFLICT' ? details?.job : undefined
  }

  /** Whether central accepts the rejected change with `force=true`. */
  get needsForce(): boolean {
    return this.code === 'KONOR_ENGINE_NEEDS_FORCE'
  }

  /** Whether central's answer is missing, so that a write may have been made. A proxy's error has no code. */
  get isUnanswered(): boolean {
    return this.code === NO_ANSWER || (this.code === '' && (this.status === 502 || this.status === 504))
  }

  /** Whether central is unavailable, so that the same request may succeed later. */
  get isUnavailable(): boolean {
    return this.status === 0 || this.status >= 500
  }
}

export function problemOf(thrown: unknown): Problem {
  return thrown instanceof Problem ? thrown : new Problem(0, { title: String(thrown) })
}

const API = `${BASE}/api/v1`

/** CSRF token for writes. Central issues it with the session. */
let csrf = ''

export function setCsrfToken(token: string): void {
  csrf = token
}

/** Manages the browser's session. Other tabs share it, and may replace or end it. */
interface SessionManager {
  /**
   * Adopts the browser's current session, or throws if the page must not continue with it silently. Another user's
   * session is adopted only after a user action, never for an automatic write.
   */
  renew(isAutomatic: boolean): Promise<void>
  /** Handles an expired session. Returns whether the page stays open. */
  hasEnded(): boolean
}

let sessionManager: SessionManager | undefined

export function setSessionManager(by: SessionManager): void {
  sessionManager = by
}

export async function getJson<Body>(path: string, signal?: AbortSignal): Promise<Body> {
  return bodyOf<Body>(await fetchApi(path, { ...(signal && { signal }) }))
}

/** A response, with the journal position that it reflects. */
export interface Indexed<Body> {
  readonly body: Body
  readonly timeline: number
  readonly seq: number
}

export async function getIndexed<Body>(path: string, signal: AbortSignal): Promise<Indexed<Body>> {
  const response = await fetchApi(path, { signal })
  const [timeline = 0, seq = 0] = (response.headers.get('Konor-Index') ?? '').split('-').map(Number)
  return { body: await bodyOf<Body>(response), timeline, seq }
}

export interface Write {
  readonly body?: unknown
  /** A manifest as typed, sent instead of `body` so that errors can cite its lines. */
  readonly yaml?: string
  /** The version or revision that the user saw, for compare-and-swap. */
  readonly ifMatch?: string | undefined
  /** Central answers a repeated write with the result of the first. */
  readonly idempotencyKey?: string | undefined
  /** The change message for the job and the audit log. */
  readonly message?: string
  readonly signal?: AbortSignal
  /** Whether the page sends the write without a user action. */
  readonly isAutomatic?: boolean
}

export async function send<Body>(
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE',
  path: string,
  { body, yaml, ifMatch, idempotencyKey, message = '', signal, isAutomatic = false }: Write = {},
): Promise<Body> {
  const headers: Record<string, string> = {}
  if (body !== undefined) headers['Content-Type'] = 'application/json'
  if (yaml !== undefined) headers['Content-Type'] = 'application/yaml'
  if (message !== '') headers['Konor-Message'] = encodeURIComponent(message.toWellFormed())
  if (ifMatch !== undefined) headers['If-Match'] = `"${ifMatch}"`
  if (idempotencyKey !== undefined) headers['Idempotency-Key'] = idempotencyKey
  const text = body === undefined ? { body: yaml ?? null } : { body: JSON.stringify(body) }
  const attempt = async (): Promise<Body> => {
    const all = { ...headers, 'X-Konor-CSRF': csrf }
    return bodyOf<Body>(await fetchApi(path, { method, headers: all, ...text, ...(signal && { signal }) }))
  }
  try {
    return await attempt()
  } catch (thrown) {
    if (!(thrown instanceof Problem) || thrown.code !== 'KONOR_API_CSRF' || !sessionManager) throw thrown
    await sessionManager.renew(isAutomatic)
    return attempt()
  }
}

/** Whether the last response came from a central that has no contact with a leader. */
export const isCutOff = createStore(false)

async function fetchApi(path: string, init: RequestInit): Promise<Response> {
  try {
    const response = await fetch(`${API}${path}`, { credentials: 'same-origin', ...init })
    isCutOff.set(response.headers.has('Konor-Stale'))
    return response
  } catch (cause) {
    if (init.signal?.aborted === true) throw cause
    throw new Problem(0, { code: NO_ANSWER })
  }
}

async function bodyOf<Body>(response: Response): Promise<Body> {
  const text = await response.text().catch(() => {
    throw new Problem(0, { code: NO_ANSWER })
  })
  const body = parseBody(text)
  if (response.ok) return body as Body
  if (response.status === 401 && sessionManager?.hasEnded() === true)
    throw new Problem(401, {
      detail: 'your session has expired: sign in in another tab, then try again here',
    })
  throw new Problem(response.status, (body ?? { title: text.slice(0, 200) }) as ProblemBody)
}

function parseBody(text: string): unknown {
  if (text === '') return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
