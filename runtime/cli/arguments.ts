import { KonorError, type KonorErrorOptions } from '../../actors/domain/errors/konor-error.ts'
import { isPath } from '../../actors/domain/names.ts'

export function usageError(message: string, options?: KonorErrorOptions): KonorError {
  return new KonorError('KONOR_CLI_USAGE', message, options)
}

/** Returns the error for a flag with an invalid value. The message quotes the value, so never pass a secret. */
export function invalidValue(flag: string, expected: string, given: string | undefined): KonorError {
  return usageError(`${flag}: expected ${expected}, got ${JSON.stringify(given)}`)
}

/** Collects the values of a repeatable flag. */
export function repeated(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value]
}

export function positiveInteger(flag: string, text: string, expected = 'a positive integer'): number {
  const number = Number(text)
  if (Number.isSafeInteger(number) && number > 0) return number
  throw invalidValue(flag, expected, text)
}

/** Parses an optional sequence number or version. Unlike `positiveInteger`, it accepts only decimal digits. */
export function sequence(
  flag: string,
  text: string | undefined,
  expected = 'a positive integer',
): number | undefined {
  if (text === undefined) return undefined
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw invalidValue(flag, expected, text)
}

export function checkedPath(path: string, example = '/shop/orders-db'): string {
  if (isPath(path)) return path
  throw usageError(`${JSON.stringify(path)}: expected a path such as ${example}`)
}
