import { isFlagEntry } from './flags/flag.ts'
import { FlagBudget } from './flags/check-flag.ts'
import { whitespaceHint } from './normalize-source.ts'
import { createDeferredChecks } from './deferred-checks.ts'
import { YAML_WARNINGS_MAX, refuseTooManyDocuments, refuseLargeSources } from './manifest-bounds.ts'
import type { DeferredCheck, ManifestDocument, ManifestSource } from './manifest-document.ts'
import { Problems, refusalOf } from './problems.ts'
import type { ReadDocument } from './read-document.ts'
import { readDocuments } from './read-documents.ts'
import type { DocumentKind } from './document-kind.ts'
import { validateDocument } from './validate-document.ts'

/**
 * Parses and validates all documents of all files, in order. Returns all of them, or throws one error:
 * - `KONOR_MANIFEST_INVALID`, with up to 100 problems and a count of the rest. Each has a file, a 1-based line, a JSON
 *   pointer and what was expected.
 * - `KONOR_MANIFEST_KIND_UNAVAILABLE`, if the only problems are kinds that are not supported yet.
 * - `KONOR_MANIFEST_TOO_LARGE`, past 20 MiB or 10,000 documents.
 *
 * `kinds` are the supported kinds. With `deferChecks`, runs no CEL and compiles no schema. The documents carry those
 * checks in `deferred`.
 */
export function parseManifests(
  sources: readonly ManifestSource[],
  kinds: readonly DocumentKind[],
  { deferChecks = false } = {},
): ManifestDocument[] {
  return joinFiles(sources, parseFiles(sources, kinds, { deferChecks }))
}

/** A valid document. `target` is the resource that it declares, and `namedBy` the field with its name. */
export interface Declared {
  readonly document: ManifestDocument
  readonly target: string
  readonly namedBy: string
}

/** Like `parseManifests`, but returns the documents of each file, and accepts files without any. */
export function parseFiles(
  sources: readonly ManifestSource[],
  kinds: readonly DocumentKind[],
  { deferChecks = false } = {},
): readonly (readonly Declared[])[] {
  refuseLargeSources(sources)
  const problems = new Problems()
  const flags = new FlagBudget()
  let seen = 0
  const files = sources.map(source => {
    problems.hint = () => whitespaceHint(source.text)
    const found = readDocuments(source, (line, problem) => problems.add(source.file, () => line, problem))
    refuseTooManyDocuments((seen += found.length))
    const declared: Declared[] = []
    for (const document of found)
      validate(source.file, document, { kinds, deferChecks, flags }, declared, problems)
    return declared
  })
  if (problems.count === 0) return files
  problems.hint = () => ''
  refuseDuplicates(files.flat(), problems)
  throw refusalOf(problems)
}

/** Returns the documents of a submission, from the documents of each of its files. Throws as `parseManifests` does. */
export function joinFiles(
  sources: readonly ManifestSource[],
  files: readonly (readonly Declared[])[],
): ManifestDocument[] {
  const [declared, problems] = [files.flat(), new Problems()]
  refuseTooManyDocuments(declared.length)
  refuseDuplicates(declared, problems)
  if (declared.length === 0)
    problems.add(sources[0]?.file ?? '-', () => 1, { pointer: '', message: 'expected at least one document' })
  if (problems.count > 0) throw refusalOf(problems)
  return declared.map(({ document }) => document)
}

interface Validation {
  readonly kinds: readonly DocumentKind[]
  readonly deferChecks: boolean
  readonly flags: FlagBudget
}

function validate(
  file: string,
  read: ReadDocument,
  { kinds, deferChecks, flags }: Validation,
  declared: Declared[],
  problems: Problems,
): void {
  const { asides = [] } = read
  const warnings = asides.length === 0 ? {} : { asides: asides.slice(0, YAML_WARNINGS_MAX) }
  const deferred: DeferredCheck[] = []
  const checks = deferChecks ? createDeferredChecks(read, deferred) : {}
  const validated = validateDocument(read.value, { file, line: read.lineOf(''), ...warnings }, kinds, checks)
  if ('document' in validated) {
    const { document, kind, name } = validated
    const names = { target: `${kind.kind} ${name}`, namedBy: kind.namedBy }
    if (deferred.length === 0) declared.push({ ...names, document: withFlagLines(document, read, flags) })
    else if (document.kind === 'Plain') declared.push({ ...names, document: { ...document, deferred } })
    else throw new TypeError(`a ${document.kind} cannot carry deferred checks`)
  } else if ('unavailable' in validated) {
    const { unavailable } = validated
    problems.addUnavailable(file, () => read.lineOf(unavailable.pointer), unavailable)
  } else {
    for (const { pointer, message } of validated.problems)
      problems.add(file, () => read.lineOf(pointer), { pointer: read.written?.(pointer) ?? pointer, message })
  }
}

function withFlagLines(document: ManifestDocument, read: ReadDocument, flags: FlagBudget): ManifestDocument {
  if (document.kind !== 'ConfigSet') return document
  const { entries } = document
  const problems = Object.keys(entries)
    .filter(key => isFlagEntry(entries[key]))
    .flatMap(key => flags.problemOf(entries[key], ['spec', 'entries', key]) ?? [])
  if (problems.length === 0) return document
  const flagLines = Object.fromEntries(problems.map(({ pointer }) => [pointer, read.lineOf(pointer)]))
  return { ...document, origin: { ...document.origin, flagLines } }
}

/** Rejects two documents for one resource, even if they are equal, because it is unclear which one to edit next. */
function refuseDuplicates(declared: readonly Declared[], problems: Problems): void {
  const first = new Map<string, ManifestDocument>()
  for (const { document, target, namedBy } of declared) {
    const earlier = first.get(target)
    if (earlier === undefined) {
      first.set(target, document)
      continue
    }
    const { file, line } = earlier.origin
    const pointer = `/metadata/${namedBy}`
    const message = `duplicate ${target}: it is also declared at ${file}:${line}`
    problems.add(document.origin.file, () => document.origin.line, { pointer, message })
  }
}

/**
 * Like `parseManifests` with `deferChecks`, but a large manifest does not block other callers. `pause` runs between
 * its files.
 */
export type ReadManifests = (
  sources: readonly ManifestSource[],
  pause?: () => Promise<void>,
) => Promise<readonly ManifestDocument[]>
