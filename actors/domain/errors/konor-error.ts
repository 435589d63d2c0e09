import { type ErrorCode, errors } from './index.ts'
import type { ErrorSpec } from './error-spec.ts'

/** One problem in a document: its JSON pointer, the expected value and its position in the file. */
export interface ErrorDetail {
  readonly pointer?: string
  readonly message: string
  readonly file?: string
  readonly line?: number
}

export interface KonorErrorOptions {
  readonly cause?: unknown
  readonly errors?: readonly ErrorDetail[]
  /** Facts about this occurrence, such as the changed resource or the exceeded limit. Never include a secret. */
  readonly details?: Readonly<Record<string, unknown>>
  /** Overrides the table's help text where that would mislead. */
  readonly help?: string
}

/** An operational error with a stable code from the error table. Programmer errors use assertions instead. */
export class KonorError extends Error {
  readonly code: ErrorCode
  readonly errors: readonly ErrorDetail[]
  readonly details: Readonly<Record<string, unknown>>
  readonly #help: string | undefined

  constructor(code: ErrorCode, message: string, options: KonorErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.name = 'KonorError'
    this.code = code
    this.errors = options.errors ?? []
    this.details = options.details ?? {}
    this.#help = options.help
  }

  /** The suggested next step. */
  get help(): string | undefined {
    return this.#help ?? this.spec.help
  }

  get spec(): ErrorSpec {
    return errors[this.code]
  }
}

/** Returns whether a thrown value is a `KonorError`, optionally with the given code. */
export function isKonorError(thrown: unknown, code?: ErrorCode): thrown is KonorError {
  return thrown instanceof KonorError && (code === undefined || thrown.code === code)
}
