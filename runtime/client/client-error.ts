import type { ErrorCode } from '../../actors/vocabulary/errors/index.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Job, Problem } from './api.generated.ts'
import { RemoteError } from './remote-error.ts'

interface Facts {
  readonly job?: Job | undefined
  readonly idempotencyKey?: string | undefined
  readonly mayHaveHappened?: boolean
}

/** Whatever a call of the client fails with, but for the reason of an `AbortSignal`. It never holds the key. */
export class ClientError extends Error {
  /** Stable; each has a page in `docs/reference/errors`. A newer central may answer one that is not listed here. */
  readonly code: ErrorCode | (string & {})
  /** Whether the same call may succeed later. The client has retried already. */
  readonly retryable: boolean
  /** What central answered; undefined when none did. */
  readonly problem: Problem | undefined
  /** Of `waitForJob`: the job as it was last seen. */
  readonly job: Job | undefined
  /** Of a write: true when an attempt got no clear answer, so that the write may have been done all the same. */
  readonly mayHaveHappened: boolean
  /** Of a write that a key makes safe to repeat: call it again with this one, and it is done once. */
  readonly idempotencyKey: string | undefined

  constructor(error: Error, facts: Facts = {}) {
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

/** Whether a thrown thing is an error of the client, of this code or of any. */
export function isClientError(thrown: unknown, code?: ErrorCode): thrown is ClientError {
  return thrown instanceof ClientError && (code === undefined || thrown.code === code)
}

/** An operating error as users get it; anything else stays what it is. */
export function forUsers(thrown: unknown, facts?: Facts): unknown {
  return thrown instanceof RemoteError || thrown instanceof KonorError
    ? new ClientError(thrown, facts)
    : thrown
}
