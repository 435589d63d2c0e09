import type { DocumentContext } from '../../../actors/document/chart.ts'
import { documentKind } from '../../../actors/vocabulary/address.ts'
import type { Control } from '../../control/control.ts'
import type { Standing } from '../../engine/leader.ts'
import { declaredDocument } from '../../engine/documents-to-changes.ts'
import type { DocumentView } from '../../control/views.ts'
import { contextOf, isIn } from '../../kernel/actor-record.ts'
import { isoTime } from '../../ports/iso-time.ts'
import { notFound } from './not-found.ts'
import { pageOf } from './page-of.ts'

/** Reads of plain documents, of any kind: a deleted one is not there. */
export function createDocumentReads(leader: Standing): Pick<Control, 'document' | 'documents'> {
  return {
    document(kind, name) {
      const found = declaredDocument(leader.view, kind, name)
      if (found === undefined) throw notFound(kind, name)
      return documentView(found)
    },
    documents: (kind, page, keep = () => true) =>
      pageOf(
        {
          items: leader.view
            .list(documentKind(kind))
            .filter(record => !isIn(record, 'deleted') && keep(contextOf(record).name)),
          keyOf: record => contextOf(record).name,
          view: record => documentView(contextOf(record)),
        },
        page,
      ),
  }
}

function documentView({ name, labels, spec, head }: DocumentContext): DocumentView {
  return {
    ...(name.startsWith('/') ? { path: name } : { name }),
    ...spec,
    labels,
    version: head.version,
    updatedAt: isoTime(head.atMs),
    by: head.by,
  }
}
