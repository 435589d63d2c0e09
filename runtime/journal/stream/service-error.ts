import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { RetryBudget } from './retry-budget.ts'

/** Creates the error for an unreachable service. It implies nothing about the stored data. */
export function unreachable(what: string, cause?: unknown): KonorError {
  return new KonorError('KONOR_JOURNAL_UNREACHABLE', what, { cause })
}

/** Advice for full log storage. A reload is enough only to raise a configured limit. */
export const FREE_SPACE_ADVICE =
  'Free up disk space and restart NATS. To raise `max_file_store` or an account limit, a reload is enough'

export function full(): KonorError {
  const message = `NATS storage is full, and nothing was written. ${FREE_SPACE_ADVICE}`
  return new KonorError('KONOR_JOURNAL_FULL', message)
}

/** Returns the response, or undefined if the service is unreachable. Rethrows other errors. */
export async function unlessUnreachable<T>(pending: Promise<T>): Promise<T | undefined> {
  try {
    return await pending
  } catch (thrown) {
    if (isKonorError(thrown, 'KONOR_JOURNAL_UNREACHABLE')) return undefined
    throw thrown
  }
}

/** Retries while the service is unreachable, until `retryBudget` is exhausted. */
export async function retryWhileUnreachable<T>(
  retryBudget: RetryBudget,
  request: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await request()
    } catch (thrown) {
      if (!isKonorError(thrown, 'KONOR_JOURNAL_UNREACHABLE') || !(await retryBudget.pause())) throw thrown
    }
  }
}
