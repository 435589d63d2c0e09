import type { ErrorCode } from '../../actors/domain/errors/index.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Job, Problem } from './api.generated.ts'
import { RemoteError } from './remote-error.ts'

interface ErrorContext {
  readonly job?: Job | undefined
  readonly idempotencyKey?: string | undefined
  readonly mayHaveHappened?: boolean
}

/** The error of every failed client call, except for an `AbortSignal`'s reason. It never contains the API key. */
export class ClientError extends Error {
  /** A stable code with a page in `docs/reference/errors`. A newer central may return an unlisted code. */
  readonly code: ErrorCode | (string & {})
  /** Whether the same call may succeed later. The client has already retried. */
  readonly retryable: boolean
  /** Central's response. Undefined if no central responded. */
  readonly problem: Problem | undefined
  /** For `waitForJob`, the last known state of the job. */
  readonly job: Job | undefined
  /** For a write, true if an attempt had no definite response, so the write may have been applied. */
  readonly mayHaveHappened: boolean
  /** For an idempotent write, the key to retry with so that it is applied only once. */
  readonly idempotencyKey: string | undefined

  constructor(error: Error, facts: ErrorContext = {}) {
    super(error.message, error.cause === undefined ? undefined : { cause: error.cause })
    const problem = error instanceof RemoteError ? error.problem : undefined
    this.name = 'ClientError'
    this.code = problem?.code ?? (error as KonorError).code
    this.retryable = problem === undefined ? (error as KonorError).spec.retryable : problem.retryable
    this.problem = problem
    this.job = facts.job
    this.mayHaveHappened = facts.mayHaveHappened ?? false
    this.idempotencyKey = facts.idempotencyKey
  }
}

/** Whether a thrown value is a `ClientError`, optionally with the given code. */
export function isClientError(thrown: unknown, code?: ErrorCode): thrown is ClientError {
  return thrown instanceof ClientError && (code === undefined || thrown.code === code)
}

/** Wraps an operational error in a `ClientError`. Returns other errors unchanged. */
export function toClientError(thrown: unknown, facts?: ErrorContext): unknown {
  return thrown instanceof RemoteError || thrown instanceof KonorError
    ? new ClientError(thrown, facts)
    : thrown
}
