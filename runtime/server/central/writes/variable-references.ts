// Finds the entries that `konor run --interpolate` would change together with a key. Sealed values cannot be searched.

import type { EntryDiff } from '../../../core/contract/views.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import type { Layer } from '../../../core/planner/resolve-bundle.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { variableName } from '../../../lib/text/variable-name.ts'

const REFERENCE = /(?<!\$)\$\{([A-Za-z_]\w*)(?:\}|:-)/g

type Reference = readonly [name: string, user: string]

/** Many groups share a layer, which is then searched once. */
const referencesByEntries = new WeakMap<Entries, readonly Reference[]>()

export function withReferences(changes: readonly EntryDiff[], layers: readonly Layer[]): EntryDiff[] {
  const effective = layers.flatMap(({ entries }, at) =>
    referencesIn(entries).filter(([, user]) => !layers.slice(at + 1).some(later => user in later.entries)),
  )
  const byName = Map.groupBy(effective, ([name]) => variableName(name))
  return changes.map(change => {
    const users = byName.size === 0 ? undefined : byName.get(variableName(change.key))
    return users === undefined ? change : { ...change, usedBy: [...new Set(users.map(([, user]) => user))] }
  })
}

function referencesIn(entries: Entries): readonly Reference[] {
  const found =
    referencesByEntries.get(entries) ??
    Object.entries(entries).flatMap(([key, value]) => {
      const text = typeof value === 'string' ? value : isSealed(value) ? '' : JSON.stringify(value)
      return text.includes('${')
        ? [...text.matchAll(REFERENCE)].map(([, name = '']): Reference => [name, key])
        : []
    })
  referencesByEntries.set(entries, found)
  return found
}
