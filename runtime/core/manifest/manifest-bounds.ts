import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'

/** Bytes of all manifests of one job, as UTF-8. */
export const MANIFEST_BYTES_MAX = 20 * 1024 * 1024
/** Documents of one job, over all its files. */
export const DOCUMENTS_MAX = 1_000
/** Keys of one ConfigSet. */
export const ENTRIES_MAX = 10_000
/** Keys of one resolved bundle. */
export const BUNDLE_KEYS_MAX = 10_000
/** Bytes of one resolved bundle, or of one ConfigSet's entries, in canonical form. */
export const BUNDLE_BYTES_MAX = 16 * 1024 * 1024
/** Bytes of the `spec` of one plain document, about: all of them are in the state. */
export const DOCUMENT_BYTES_MAX = 256 * 1024
/** Arrays and objects inside each other within one value. */
export const VALUE_DEPTH_MAX = 32
/** ConfigSets that one group may layer. */
export const GROUP_SETS_MAX = 100
/** Programs that a group may expect of its nodes, and the longest name of one. */
export const GROUP_PROCESSES_MAX = 32
export const PROCESS_NAME_LENGTH_MAX = 128
/** Labels of one document, and the longest value of one. */
export const LABELS_MAX = 64
export const LABEL_LENGTH_MAX = 256
/** Longest text of a secret reference. */
export const SECRET_REFERENCE_LENGTH_MAX = 2_048
/** Characters of a file of JavaScript or TypeScript that holds a machine. */
export const CODE_LENGTH_MAX = 256 * 1024
/** Problems that are reported at once; more are only counted. */
export const MANIFEST_ERRORS_MAX = 100
/** Values of one document that are told because other readers of YAML take them for something else. */
export const ASIDES_MAX = 10
/** Lexical tokens of one file: what bounds memory, because a syntax tree costs far more than its text. */
export const LEXEMES_MAX = 1_000_000
/** Open constructions of one file; the reader recurses over them. Far above what VALUE_DEPTH_MAX needs. */
export const SYNTAX_DEPTH_MAX = 256
/** What aliases (`*name`) of one file may add, as characters plus nodes: the bound on "billion laughs". */
export const ALIAS_WEIGHT_MAX = 1024 * 1024

/** Refuses (`KONOR_MANIFEST_TOO_LARGE`) more than one job may bring. */
export function refuseTooManyBytes(sources: readonly { readonly text: string }[]): void {
  let sizeBytes = 0
  for (const { text } of sources) sizeBytes += Buffer.byteLength(text)
  if (sizeBytes <= MANIFEST_BYTES_MAX) return
  const found = `${(sizeBytes / 1024 / 1024).toFixed(1)} MiB`
  throw tooLarge(`${found} (limit: ${MANIFEST_BYTES_MAX / 1024 / 1024} MiB)`, MANIFEST_BYTES_MAX, sizeBytes)
}

export function tooLarge(what: string, bound: number, found: number): KonorError {
  const message = `The manifests contain ${what}: split them into several jobs`
  return new KonorError('KONOR_MANIFEST_TOO_LARGE', message, { details: { bound, found } })
}
