import { documentAddress, documentKind } from '../../../actors/domain/address.ts'
import type { SourceProblem } from '../contract/source-views.ts'
import type { FromSource } from '../contract/views.ts'
import { contextAt, contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** The last sync result of `source/NAME` is a plain document at `sync/NAME`. Manifests cannot declare this kind. */
export const SYNC_KIND = 'sync'

export interface SyncState {
  /** The last commit that was read completely. */
  readonly commit?: string
  /** The documents that the source owns, by address. */
  readonly documents: Readonly<Record<string, OwnedDocument>>
  readonly problems: readonly SourceProblem[]
}

export interface OwnedDocument extends Omit<FromSource, 'name'> {
  /**
   * Set when no file declares the document any more. `held` waits for `--prune`. `due` is deleted as soon as it is
   * unused.
   */
  readonly gone?: 'held' | 'due'
  /** Why a `due` document could not be deleted. */
  readonly reason?: string
}

export function syncStateOf(view: StateView, source: string): SyncState {
  const spec = contextAt(view, documentAddress(SYNC_KIND, source))?.spec
  return { documents: {}, problems: [], ...spec }
}

/** Returns the source that owns a document. Prefers a source that still declares it in a file. */
export function owningSource(view: StateView, address: string): (OwnedDocument & FromSource) | undefined {
  const owners = view.list(documentKind(SYNC_KIND)).flatMap(record => {
    const { name, spec } = contextOf(record)
    const owned = (spec as Partial<SyncState>).documents?.[address]
    return owned === undefined ? [] : [{ name, ...owned }]
  })
  return owners.find(({ gone }) => gone === undefined) ?? owners[0]
}

/** Returns the `source` field for a view, or no fields if no source owns the document. */
export function sourceField(view: StateView, address: string) {
  const owner = owningSource(view, address)
  if (owner === undefined) return {}
  const { name, file, commit } = owner
  return { source: { name, file, ...(commit !== undefined && { commit }) } }
}
