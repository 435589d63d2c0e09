import type { ErrorCode } from '../../../actors/domain/errors/index.ts'
import { RemoteError } from '../../client/remote-error.ts'

export function isRefusal(error: unknown, ...codes: readonly ErrorCode[]): boolean {
  return error instanceof RemoteError && codes.some(code => code === error.problem.code)
}

/** Resolves with undefined if central responds with that error. */
export async function unlessRefused<Answer>(
  code: ErrorCode,
  answer: Promise<Answer>,
): Promise<Answer | undefined> {
  try {
    return await answer
  } catch (error) {
    if (isRefusal(error, code)) return undefined
    throw error
  }
}
