import { KonorError } from '../../../actors/domain/errors/konor-error.ts'

/** Maximum total size of one job's manifests, in UTF-8 bytes. */
export const MANIFEST_BYTES_MAX = 20 * 1024 * 1024
/** Maximum number of documents in one submission, across all files. It holds 500 services of 20 documents. */
export const SUBMITTED_DOCUMENTS_MAX = 10_000
/** Maximum number of documents that one job changes. */
export const DOCUMENTS_MAX = 1_000
/** Maximum number of keys in one ConfigSet. */
export const ENTRIES_MAX = 10_000
/** Maximum number of keys in one resolved bundle. */
export const BUNDLE_KEYS_MAX = 10_000
/** Maximum canonical size of one resolved bundle, or of one ConfigSet's entries. */
export const BUNDLE_BYTES_MAX = 16 * 1024 * 1024
/** Approximate maximum size of a plain document's `spec`. The state holds all of them. */
export const DOCUMENT_BYTES_MAX = 256 * 1024
/** Maximum nesting of arrays and objects in one value. */
export const VALUE_DEPTH_MAX = 32
/** Maximum number of ConfigSets that one group may layer. */
export const GROUP_SETS_MAX = 100
/** Maximum number of processes that a group may expect on its nodes, and the maximum name length. */
export const GROUP_PROCESSES_MAX = 32
export const PROCESS_NAME_LENGTH_MAX = 128
/** Maximum number of labels on one document, and the maximum value length. */
export const LABELS_MAX = 64
export const LABEL_LENGTH_MAX = 256
export const SECRET_REFERENCE_LENGTH_MAX = 2_048
/** Maximum length of a JavaScript or TypeScript file with a statechart, in characters. */
export const CODE_LENGTH_MAX = 256 * 1024
/** Maximum number of problems reported at once. The rest are only counted. */
export const MANIFEST_ERRORS_MAX = 100
/** Maximum number of warnings per document about values that other YAML parsers read differently. */
export const YAML_WARNINGS_MAX = 10
/**
 * Maximum number of lexical tokens in one file. This bounds memory, because a syntax tree is far larger than its text.
 */
export const LEXEMES_MAX = 1_000_000
/** Maximum syntactic nesting in one file, because the parser recurses. Far above what `VALUE_DEPTH_MAX` needs. */
export const SYNTAX_DEPTH_MAX = 256
/** Maximum expansion of one file's aliases (`*name`), in characters plus nodes. Prevents a "billion laughs" attack. */
export const ALIAS_WEIGHT_MAX = 1024 * 1024

/** Throws `KONOR_MANIFEST_TOO_LARGE` if the sources exceed a limit of one job. It does not parse them. */
export function refuseLargeSources(sources: readonly { readonly text: string }[]): void {
  let sizeBytes = 0
  for (const { text } of sources) sizeBytes += Buffer.byteLength(text)
  if (sizeBytes > MANIFEST_BYTES_MAX) {
    const found = `${(sizeBytes / 1024 / 1024).toFixed(1)} MiB`
    throw tooLarge(`${found} (limit: ${MANIFEST_BYTES_MAX / 1024 / 1024} MiB)`, MANIFEST_BYTES_MAX, sizeBytes)
  }
  // The parser counts the documents in other styles, which takes seconds.
  refuseTooManyDocuments(sources.reduce((sum, { text }) => sum + (text.match(/^kind:/gm)?.length ?? 0), 0))
}

export function refuseTooManyDocuments(count: number): void {
  if (count > SUBMITTED_DOCUMENTS_MAX)
    throw tooLarge(`more than ${SUBMITTED_DOCUMENTS_MAX} documents`, SUBMITTED_DOCUMENTS_MAX, count)
}

export function tooLarge(what: string, bound: number, found: number): KonorError {
  const message = `The manifests contain ${what}: split them into several jobs`
  return new KonorError('KONOR_MANIFEST_TOO_LARGE', message, { details: { bound, found } })
}
