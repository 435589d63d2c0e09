import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Clock } from '../../runtime/lib/ports/clock.ts'
import { registerSecret } from './secret-mask.ts'

export const SECRET_MAX_BYTES = 256 * 1024
export const RESOLVE_TIMEOUT_MS = 10_000
const CONCURRENT_READS = 4

/** Responses of the store that all references of one revision share, by a key that the resolver chooses. */
export type ReadCache = Map<string, Promise<string>>

/** Throws `KONOR_SECRET_UNAVAILABLE` to be called again. Any other error rejects the revision. */
export type CachingResolver = (
  reference: string,
  signal: AbortSignal,
  cache: ReadCache,
) => string | Promise<string>

export interface ReadOptions {
  readonly resolver: CachingResolver
  readonly clock: Clock
  /** Whether the resolver separates an outage from a refusal. A timeout is then an outage. */
  readonly detectsOutages?: boolean
}

/** The progress of one revision. It outlives an attempt, so that a rate limit cannot block the revision. */
export interface ReadProgress {
  readonly values: Map<string, string>
  readonly cache: ReadCache
  /** The references that the revision cannot do without. */
  readonly required: ReadonlySet<string>
}

export function isOutage(thrown: unknown): boolean {
  return isKonorError(thrown, 'KONOR_SECRET_UNAVAILABLE')
}

/**
 * Adds the missing references to `values`, in order, and returns the errors by reference. It stops at an outage, and
 * at the failure of a required reference.
 */
export async function readReferences(
  options: ReadOptions,
  references: readonly string[],
  { values, cache, required }: ReadProgress,
  signal: AbortSignal,
): Promise<Map<string, unknown>> {
  const unread = references.filter(reference => !values.has(reference))
  const failures = new Map<string, unknown>()
  const readOn = async (): Promise<void> => {
    for (let reference = unread.shift(); reference !== undefined; reference = unread.shift()) {
      try {
        values.set(reference, await readOne(options, reference, cache, signal))
      } catch (thrown) {
        failures.set(reference, thrown)
        if (required.has(reference) || isOutage(thrown)) unread.length = 0
      }
    }
  }
  await Promise.all(Array.from({ length: CONCURRENT_READS }, readOn))
  signal.throwIfAborted()
  return failures
}

async function readOne(
  options: ReadOptions,
  reference: string,
  cache: ReadCache,
  outer: AbortSignal,
): Promise<string> {
  const { resolver, clock, detectsOutages = false } = options
  outer.throwIfAborted()
  const reading = new AbortController()
  const { signal } = reading
  const aborted = new Promise<never>((_, reject) =>
    signal.addEventListener('abort', () => reject(signal.reason as Error)),
  )
  const abort = (): void => reading.abort(outer.reason)
  outer.addEventListener('abort', abort)
  const cancel = clock.startTimer(RESOLVE_TIMEOUT_MS, () => {
    const why = `no response within ${RESOLVE_TIMEOUT_MS / 1_000} s`
    reading.abort(detectsOutages ? new KonorError('KONOR_SECRET_UNAVAILABLE', why) : new Error(why))
  })
  try {
    const value: unknown = await Promise.race([aborted, resolver(reference, signal, cache)])
    if (typeof value !== 'string') throw new Error('the resolver did not return a string')
    if (Buffer.byteLength(value) > SECRET_MAX_BYTES)
      throw new Error(`the value is larger than ${SECRET_MAX_BYTES / 1024} KiB`)
    registerSecret(value)
    return value
  } finally {
    cancel()
    outer.removeEventListener('abort', abort)
  }
}
