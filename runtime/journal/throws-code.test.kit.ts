import type { ExecutionContext } from 'ava'
import type { ErrorCode } from '../../actors/domain/errors/index.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'

/** Asserts that the promise rejects with a `KonorError` of this code. */
export async function throwsCode(
  t: ExecutionContext,
  code: ErrorCode,
  promise: Promise<unknown>,
): Promise<void> {
  const error = await t.throwsAsync(promise)
  t.true(isKonorError(error, code), `expected ${code}, but: ${String(error)}`)
}
