import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type ErrorCode, errors } from '../../../actors/domain/errors/index.ts'
import type { ErrorSpec } from '../../../actors/domain/errors/error-spec.ts'
import type { Problem } from './problem-views.ts'

export const PROBLEM_MEDIA_TYPE = 'application/problem+json'

/** Returns the stable, relative URL of an error code's page. */
function errorPagePath(code: string): string {
  return `/docs/reference/errors/${errorPageName(code)}`
}

/** Returns the page name for an error code: `KONOR_API_NOT_FOUND` → `konor-api-not-found`. */
export function errorPageName(code: string): string {
  return code.toLowerCase().replaceAll('_', '-')
}

/** Builds the problem document for an operational error from the error table. Includes no stack or cause. */
export function problemOf(error: KonorError, instance: string, traceId: string): Problem {
  const { status, title, retryable } = error.spec
  return {
    type: errorPagePath(error.code),
    title,
    status,
    detail: error.message,
    instance,
    code: error.code,
    retryable,
    traceId,
    errors: error.errors,
    ...(error.help !== undefined && error.help !== error.spec.help && { help: error.help }),
    ...(Object.keys(error.details).length > 0 ? { details: error.details } : {}),
  }
}

/** The meaning of each CLI exit code. */
export const EXIT_MEANINGS: Readonly<Record<number, string>> = {
  0: 'ok',
  1: 'differences found, or a negative result',
  2: 'usage',
  3: 'not found',
  4: 'conflict or stale',
  5: 'denied',
  6: 'unreachable',
  7: 'timed out',
  8: 'rollout or job failed',
  9: 'policy check inconclusive: it reached a limit',
  20: 'internal',
}

export const ERROR_CODES = (Object.keys(errors) as ErrorCode[]).sort()

export function errorPage(code: ErrorCode): string {
  const spec: ErrorSpec = errors[code]
  return `# ${code}

${spec.title}.

${spec.help}

| | |
|---|---|
| HTTP status | ${spec.status} |
| Exit code of \`konor\` | ${spec.exit} (${EXIT_MEANINGS[spec.exit] ?? 'other'}) |
| Retryable | ${spec.retryable ? 'yes' : 'no'} |
`
}

/** The error for a write that timed out. The record may or may not be in the journal. */
export function outcomeUnknownError(why = 'too many journal servers are unreachable'): KonorError {
  return new KonorError('KONOR_ENGINE_UNDECIDED', `the outcome of the write is unknown: ${why}`)
}
