import { documentAddress, documentKind } from '../../../actors/vocabulary/address.ts'
import type { SourceProblem } from '../contract/source-views.ts'
import type { FromSource } from '../contract/views.ts'
import { contextAt, contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'

/** What was last read from `source/NAME` is a plain document at `sync/NAME`, which no manifest can declare. */
export const SYNC_KIND = 'sync'

export interface Synced {
  /** The commit that was last read to its end. */
  readonly commit?: string
  /** What the source owns, by address. */
  readonly documents: Readonly<Record<string, OwnedDocument>>
  readonly problems: readonly SourceProblem[]
}

export interface OwnedDocument extends Omit<FromSource, 'name'> {
  /** No file declares it any more. `held`: it waits for `--prune`. `due`: it goes as soon as nothing uses it. */
  readonly gone?: 'held' | 'due'
  /** Why one that is due could not be removed. */
  readonly reason?: string
}

export function syncedOf(view: StateView, source: string): Synced {
  const spec = contextAt(view, documentAddress(SYNC_KIND, source))?.spec
  return { documents: {}, problems: [], ...spec }
}

/** The source that owns a document. One that has it in a file goes before one from which it is gone. */
export function owningSource(view: StateView, address: string): (OwnedDocument & FromSource) | undefined {
  const owners = view.list(documentKind(SYNC_KIND)).flatMap(record => {
    const { name, spec } = contextOf(record)
    const owned = (spec as Partial<Synced>).documents?.[address]
    return owned === undefined ? [] : [{ name, ...owned }]
  })
  return owners.find(({ gone }) => gone === undefined) ?? owners[0]
}

/** The field `source` of a view, where a source owns the document. */
export function sourceField(view: StateView, address: string) {
  const owner = owningSource(view, address)
  if (owner === undefined) return {}
  const { name, file, commit } = owner
  return { source: { name, file, ...(commit !== undefined && { commit }) } }
}
