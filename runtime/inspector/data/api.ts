import { BASE } from './base.ts'

/** What central says when it does not do what was asked (RFC 9457). */
export interface ProblemBody {
  readonly title?: string
  readonly detail?: string
  readonly code?: string
  readonly errors?: readonly Fault[]
}

/** One mistake in what was sent, and where in the document it is. */
export interface Fault {
  readonly pointer?: string
  readonly message: string
}

/** A refusal, or no answer at all: then `status` is 0. */
export class Problem extends Error {
  readonly status: number
  readonly code: string
  readonly errors: readonly string[]
  readonly faults: readonly Fault[]

  constructor(status: number, { title, detail, code = '', errors = [] }: ProblemBody) {
    super(detail ?? title ?? 'central is unreachable')
    this.status = status
    this.code = code
    this.errors = errors.map(({ message }) => message)
    this.faults = errors
  }

  /** Central is away, not refusing: the same question has an answer later. */
  get isAway(): boolean {
    return this.status === 0 || this.status >= 500
  }
}

export function problemOf(thrown: unknown): Problem {
  return thrown instanceof Problem ? thrown : new Problem(0, { title: String(thrown) })
}

const API = `${BASE}/api/v1`

/** Shows that a write comes from this page; central gave it with the session. */
let csrf = ''

export function useCsrf(token: string): void {
  csrf = token
}

/** What keeps the session of this browser, which other tabs share: they may begin another one, or end it. */
interface SessionKeeper {
  /**
   * Takes up the session that there is by now; throws where this page should not go on with it unasked. The session of
   * another person is taken up only when somebody pressed a button, and not when the page writes by itself.
   */
  renew(isByItself: boolean): Promise<void>
  /** Answers whether this page stays all the same. */
  hasEnded(): boolean
}

let keeper: SessionKeeper | undefined

export function keepSession(by: SessionKeeper): void {
  keeper = by
}

export async function getJson<Body>(path: string, signal?: AbortSignal): Promise<Body> {
  return answerOf<Body>(await asked(path, { ...(signal && { signal }) }))
}

/** An answer, and the record up to which central knew when it gave it. */
export interface Indexed<Body> {
  readonly body: Body
  readonly timeline: number
  readonly seq: number
}

export async function getIndexed<Body>(path: string, signal: AbortSignal): Promise<Indexed<Body>> {
  const response = await asked(path, { signal })
  const [timeline = 0, seq = 0] = (response.headers.get('Konor-Index') ?? '').split('-').map(Number)
  return { body: await answerOf<Body>(response), timeline, seq }
}

export interface Write {
  readonly body?: unknown
  /** In place of `body`: a manifest as it was typed, so that mistakes are told with their lines. */
  readonly yaml?: string
  /** The version or revision that the person saw. */
  readonly ifMatch?: string | undefined
  /** Why, for the job and the audit. */
  readonly message?: string
  readonly signal?: AbortSignal
  /** The page writes it by itself: nobody pressed anything. */
  readonly isByItself?: boolean
}

export async function send<Body>(
  method: 'POST' | 'PUT' | 'PATCH' | 'DELETE',
  path: string,
  { body, yaml, ifMatch, message = '', signal, isByItself = false }: Write = {},
): Promise<Body> {
  const headers: Record<string, string> = {}
  if (body !== undefined) headers['Content-Type'] = 'application/json'
  if (yaml !== undefined) headers['Content-Type'] = 'application/yaml'
  if (message !== '') headers['Konor-Message'] = encodeURIComponent(message.toWellFormed())
  if (ifMatch !== undefined) headers['If-Match'] = `"${ifMatch}"`
  const text = body === undefined ? { body: yaml ?? null } : { body: JSON.stringify(body) }
  const attempt = async (): Promise<Body> => {
    const all = { ...headers, 'X-Konor-CSRF': csrf }
    return answerOf<Body>(await asked(path, { method, headers: all, ...text, ...(signal && { signal }) }))
  }
  try {
    return await attempt()
  } catch (thrown) {
    if (!(thrown instanceof Problem) || thrown.code !== 'KONOR_API_CSRF' || !keeper) throw thrown
    await keeper.renew(isByItself)
    return attempt()
  }
}

async function asked(path: string, init: RequestInit): Promise<Response> {
  try {
    return await fetch(`${API}${path}`, { credentials: 'same-origin', ...init })
  } catch (cause) {
    if (init.signal?.aborted === true) throw cause
    throw new Problem(0, { title: 'central is unreachable' })
  }
}

async function answerOf<Body>(response: Response): Promise<Body> {
  const text = await response.text()
  const body = parsed(text)
  if (response.ok) return body as Body
  if (response.status === 401 && keeper?.hasEnded() === true)
    throw new Problem(401, {
      detail: 'your session has expired: sign in in another tab, then try again here',
    })
  throw new Problem(response.status, (body ?? { title: text.slice(0, 200) }) as ProblemBody)
}

function parsed(text: string): unknown {
  if (text === '') return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
