import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import { PROBLEM_MEDIA_TYPE } from '../core/contract/problem.ts'
import type { Problem } from '../core/contract/problem-views.ts'
import { RemoteError } from './remote-error.ts'
import type { HttpResponse } from './transport.ts'

/** Statuses that a proxy returns when its upstream does not respond. */
const GATEWAY_STATUSES: ReadonlySet<number> = new Set([502, 503, 504])

/** Converts an unsuccessful response to an error. */
export async function errorOfResponse(
  response: HttpResponse,
  base: string,
): Promise<RemoteError | KonorError> {
  const { status, headers } = response
  if (headers.get('content-type')?.startsWith(PROBLEM_MEDIA_TYPE) === true) {
    const problem = (await response.json()) as Problem | null
    if (typeof problem?.code === 'string') return new RemoteError(problem)
  } else await response.body?.cancel()
  if (GATEWAY_STATUSES.has(status))
    return new KonorError(
      'KONOR_CLI_UNREACHABLE',
      `${base} returned ${status}: no central is available behind this address`,
    )
  const location = headers.get('location')
  if (status >= 400 || location === null || !URL.canParse(location, base))
    return unexpected(`${base} returned ${status} without a problem document`)
  const { origin, pathname } = new URL(location, base)
  return unexpected(
    `${base} redirects to ${origin}${pathname}, and the client does not send API keys to redirect targets: use central's own URL`,
  )
}

export function unexpected(message: string): KonorError {
  return new KonorError('KONOR_CLI_UNEXPECTED_ANSWER', message)
}

export function timedOut(base: string): KonorError {
  return new KonorError('KONOR_CLI_TIMED_OUT', `${base} did not respond in time`)
}

export function unreachable(base: string, cause: unknown): KonorError {
  const why = causeCode(cause)
  const message = `cannot reach central at ${base}${why === undefined ? '' : ` (${why})`}`
  return new KonorError('KONOR_CLI_UNREACHABLE', message, { cause })
}

/** For a write that got no response. A timeout and central's own errors already report the unknown outcome. */
export function withUnknownOutcome(error: Error): Error {
  if (!isKonorError(error, 'KONOR_CLI_UNREACHABLE')) return error
  return new KonorError(error.code, `${error.message}. The request may have taken effect`, {
    cause: error.cause,
    help: `If the command makes a change, check \`konor get jobs\` before you repeat it. ${error.help}`,
  })
}

/** Returns the system error code behind a `fetch` failure. */
export function causeCode(error: unknown): string | undefined {
  const cause = error instanceof Error ? error.cause : undefined
  const code = cause instanceof Error && 'code' in cause ? cause.code : undefined
  return typeof code === 'string' ? code : undefined
}

/** Whether `fetch` failed before connecting, so that no central can have received the request. */
export function wasNeverSent(error: unknown): boolean {
  return /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$|CERT/.test(causeCode(error) ?? '')
}
