import type { DocumentContext } from '../../actors/document/chart.ts'
import type { JobDocument } from '../../actors/job/context.ts'
import { type Address, documentAddress } from '../../actors/vocabulary/address.ts'
import { digestOf } from '../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import {
  addressOfDocument,
  type ManifestDocument,
  type PlainDocument,
} from '../manifest/manifest-document.ts'
import { type DocumentChange, versionOf } from './routes/documents.ts'

/** A plain document as it is declared now; undefined when it is not. */
export function declaredDocument(view: StateView, kind: string, name: string): DocumentContext | undefined {
  const record = view.get(documentAddress(kind, name))
  return record === undefined || isIn(record, 'deleted') ? undefined : contextOf(record)
}

/**
 * What the plain documents of a job change: nothing where they say what is declared already. Refuses with
 * `KONOR_ENGINE_INVALID` one that refers to what is neither declared nor in the same job.
 */
export function documentChanges(view: StateView, documents: readonly ManifestDocument[]): DocumentChange[] {
  const together = new Set(documents.map(addressOfDocument))
  return documents.flatMap(document => {
    if (document.kind !== 'Plain') return []
    refuseDangling(view, document, together)
    const { of: kind, name, labels, spec } = document
    const digest = digestOf({ labels, spec })
    if (declaredDocument(view, kind, name)?.head.digest === digest) return []
    return [
      { kind, name, base: versionOf(view, documentAddress(kind, name)), declare: { digest, labels, spec } },
    ]
  })
}

/** The changes as a plan names them. */
export function plannedDocuments(changes: readonly DocumentChange[]): readonly JobDocument[] {
  return changes
    .map(({ kind, name, base, declare }) => ({
      address: documentAddress(kind, name),
      version: base + 1,
      digest: declare?.digest ?? null,
    }))
    .sort((a, b) => (a.address < b.address ? -1 : 1))
}

function refuseDangling(view: StateView, document: PlainDocument, together: ReadonlySet<Address>): void {
  const missing = document.refersTo.find(address => !together.has(address) && !isDeclared(view, address))
  if (missing === undefined) return
  const address = addressOfDocument(document)
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `${address} refers to ${missing}, which is not declared: declare it in the same job, or correct the name`,
    { details: { address, missing } },
  )
}

function isDeclared(view: StateView, address: Address): boolean {
  const record = view.get(address)
  return record !== undefined && !isDone(record) && !isIn(record, 'deleted')
}
