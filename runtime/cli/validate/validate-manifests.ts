import { type ErrorDetail, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { addressOfDocument, type ManifestDocument } from '../../core/manifest/manifest-document.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { Problems, refusalOf } from '../../core/manifest/problems.ts'
import type { ReadDocument } from '../../core/manifest/read-document.ts'
import { readDocuments } from '../../core/manifest/read-documents.ts'
import { KINDS } from '../../kinds.ts'
import type { ExpandedSource } from '../entries-from.ts'
import type { WarningListener } from '../formats/read-import.ts'
import { loadManifests, withOffers } from '../manifest-files.ts'
import { type Finding, collectFindings } from './document-findings.ts'

export interface Validation {
  /** The address of each declared resource. */
  readonly resources: readonly string[]
  readonly warnings: readonly string[]
}

/** Runs every check that needs no central on the manifests that `-f` names. Throws `KONOR_MANIFEST_INVALID`. */
export async function validateManifests(named: readonly string[], isStrict: boolean): Promise<Validation> {
  const notes: string[] = []
  const advisories: string[] = []
  const note: WarningListener = (text, level) => void (level === 'advisory' ? advisories : notes).push(text)
  const loaded = await loadManifests(named, { note })
  const documents = parseManifests(await withOffers(loaded, named, note), KINDS)
  const warnings = refuseInvalid(loaded, documents, await collectFindings(documents), isStrict)
  if (isStrict && notes.length > 0)
    throw new KonorError('KONOR_MANIFEST_INVALID', `Nothing was changed: ${notes[0]}`, {
      errors: notes.map((message): ErrorDetail => ({ message })),
    })
  return { resources: documents.map(addressOfDocument), warnings: [...notes, ...advisories, ...warnings] }
}

/** Throws `KONOR_MANIFEST_INVALID` for the errors among the findings, and returns the warnings. */
export function refuseInvalid(
  sources: readonly ExpandedSource[],
  documents: readonly ManifestDocument[],
  findings: readonly Finding[],
  isStrict: boolean,
): string[] {
  const lineOf = writtenLines(sources, documents)
  const problems = new Problems()
  const warnings: string[] = []
  for (const finding of findings) {
    const { file } = finding.document.origin
    const { pointer, message, isWarning = false, isAdvisory = false } = finding
    if ((isStrict && !isAdvisory) || !isWarning) problems.add(file, () => lineOf(finding), finding)
    else warnings.push(`${file}:${lineOf(finding)} ${pointer}: ${message}`)
  }
  if (problems.count > 0) throw refusalOf(problems)
  return warnings
}

/** Returns a function that finds the line of a finding in the text that the user wrote. */
function writtenLines(sources: readonly ExpandedSource[], documents: readonly ManifestDocument[]) {
  const read = new Map<string, readonly ReadDocument[]>()
  return ({ document, pointer }: Finding): number => {
    const { file, line } = document.origin
    const { text = '', written = text } = sources.find(source => source.file === file) ?? {}
    const all = read.get(file) ?? readDocuments({ file, text: written }, () => {})
    read.set(file, all)
    const index = documents.filter(({ origin }) => origin.file === file).indexOf(document)
    return all[index]?.lineOf(pointer) ?? line
  }
}
