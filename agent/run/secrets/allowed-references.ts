import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** A store or a resolver command may normalize these, and so leave the allowed folder. */
const LEAVES_FOLDER = /(?:\.|%2e){2}|%(?:2f|5c|25)|[\\\p{Cc}]/iu

/**
 * Parses the arguments of `--allow-secret` into a test for references. Without any, every reference is allowed. A
 * prefix ends at a boundary, so `vault://kv/shop` does not allow `vault://kv/shopping`. Throws `KONOR_RUN_USAGE`.
 */
export function allowedReferences(prefixes: readonly string[]): (reference: string) => boolean {
  if (prefixes.some(prefix => !/^[a-z][a-z\d+.-]*:[^*]*$/i.test(prefix)))
    throw new KonorError(
      'KONOR_RUN_USAGE',
      '--allow-secret accepts the start of a reference without wildcards, such as vault://secret/shop/',
    )
  return reference =>
    prefixes.length === 0 ||
    prefixes.some(prefix => {
      const rest = reference.slice(prefix.length)
      const isAtBoundary = /[/:#]$/.test(prefix) || /^(?:[/?#]|$)/.test(rest)
      return reference.startsWith(prefix) && isAtBoundary && !LEAVES_FOLDER.test(rest)
    })
}
