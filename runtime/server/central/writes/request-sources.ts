// Users submit a whole repository for review. A request stores only the files that change something.

import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { RequestContent } from '../../../core/contract/writes.ts'
import {
  documentChanges,
  sealPlainDocument,
} from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import type {
  ManifestDocument,
  ManifestSource,
  PlainDocument,
} from '../../../core/manifest/manifest-document.ts'
import { readDocuments } from '../../../core/manifest/read-documents.ts'
import { yamlText } from '../../../lib/text/yaml-text.ts'
import { parseAhead, type ReadSources } from './parse-ahead.ts'
import { refuseUnreadable } from './refusals.ts'
import { isRequestable, orRefusal } from './request-content.ts'
import type { WritesContext } from './writes-context.ts'

/** A longer text is refused if it cannot be parsed. The search for secrets in it would block all writes. */
const INVALID_LENGTH_MAX = 1024 * 1024

interface Files {
  readonly sources: readonly ManifestSource[]
  readonly documents: readonly ManifestDocument[]
}

/** A document as it was written. It has passed validation. */
interface RawDocument {
  readonly kind: string
  readonly metadata: { readonly name?: string; readonly path?: string }
}

export function rawDocuments(source: ManifestSource): readonly RawDocument[] {
  return readDocuments({ ...source, wasAccepted: true }, () => {}).map(
    ({ value }) => value as unknown as RawDocument,
  )
}

/** Also omits the kinds that no request can hold. A Namespace must not be stored, because it has secret URLs. */
export function changingFiles({ sources, documents }: Files, settled?: ReadonlySet<ManifestDocument>): Files {
  const requestable = documents.filter(one => !isDirect(one))
  const changing = new Set(requestable.flatMap(one => (settled?.has(one) ? [] : one.origin.file)))
  const mixed = new Set(documents.filter(isDirect).map(({ origin }) => origin.file))
  return {
    sources: sources
      .filter(({ file }) => changing.has(file))
      .map(source => {
        if (!mixed.has(source.file)) return source
        const kept = rawDocuments(source).filter(({ kind }) => isRequestable(kind))
        return { ...source, text: kept.map(one => yamlText(one)).join('---\n') }
      }),
    documents: requestable.filter(({ origin }) => changing.has(origin.file)),
  }
}

/** Parses a user's draft, and omits its unchanged documents of the kinds that no request can hold. */
export async function parseDraft(
  context: WritesContext,
  content: RequestContent,
  principal: string,
): Promise<{ readonly content: RequestContent; readonly read: ReadSources }> {
  const { leader } = context
  const { sources } = content
  const read = await parseAhead(context, sources)
  if (sources.some(({ text }) => text.length > INVALID_LENGTH_MAX)) read(sources)
  const kept = orRefusal(() => {
    const documents = sources.length === 0 ? [] : read(sources)
    const direct = documents.filter(isDirect)
    refuseUnreadable(leader.view, principal, direct)
    const changes = documentChanges(
      leader.view,
      direct.map(one => sealPlainDocument(leader, one)),
    )
    return direct.length > 0 && changes.length === 0
      ? changingFiles({ sources, documents }).sources
      : undefined
  })
  // The draft reports any problem.
  if (kept === undefined || kept instanceof KonorError) return { content, read }
  return { content: { ...content, sources: kept }, read: await parseAhead(context, kept) }
}

function isDirect(document: ManifestDocument): document is PlainDocument {
  return document.kind === 'Plain' && !isRequestable(document.of)
}
