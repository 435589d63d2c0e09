import { isKubeSync } from '../../../../../actors/domain/report.ts'
import { isSealed } from '../../../../lib/sealing/sealed-value.ts'
import type { Caller } from '../../../contract/caller.ts'
import type { EntryChange } from '../../../contract/writes.ts'
import { contextOf } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { distinctiveParts, hasCopy } from '../../../manifest/detect-secrets.ts'
import { mayReveal } from '../../may-reveal.ts'
import type { Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { declaredSet } from './documents-to-changes.ts'

/** Returns the keys of `seal`, and those of `sealNew` that the edit adds and that every consumer can receive sealed. */
export function keysToSeal(
  preparation: Preparation,
  { path, set, seal = [], sealNew = [], unseal = [] }: Omit<EntryChange, 'remove'>,
): readonly string[] {
  if (sealNew.length === 0 || hasKubeSync(preparation.view, path)) return seal
  const { entries } = declaredSet(preparation, path)
  const added = sealNew.filter(key => Object.hasOwn(set, key) && !Object.hasOwn(entries, key))
  return [...new Set([...seal, ...added.filter(key => !unseal.includes(key))])]
}

/** Bounds the time of the search for copies. */
const ORIGINALS_MAX = 1_000

/**
 * Adds to `seal` the keys whose value newly contains a sealed value of this path, or of another layer of its groups.
 * The edit's own secrets count too. Stored ones count only if the caller may reveal them,
 * because one write would test thousands of guesses at once.
 */
export function withCopiesSealed<Change extends Pick<EntryChange, 'path' | 'set' | 'seal' | 'unseal'>>(
  preparation: Preparation,
  caller: Caller,
  change: Change,
): Change {
  const { path, set, seal = [], unseal = [] } = change
  const decided = new Set([...seal, ...unseal])
  // A kill switch reads no other layer.
  const open = Object.keys(set).filter(key => !decided.has(key) && hasCopy(set[key], ['']))
  if (open.length === 0) return change
  const { entries } = declaredSet(preparation, path)
  const own = Object.entries(set)
    .filter(([key]) => seal.includes(key) || (isSealed(entries[key]) && !unseal.includes(key)))
    .flatMap(([key, value]) => (isSealed(value) ? [] : distinctiveParts(key, value)))
  const originals = [...new Set([...sealedTextsAround(preparation, caller, path), ...own])].slice(
    0,
    ORIGINALS_MAX,
  )
  if (originals.length === 0 || hasKubeSync(preparation.view, path)) return change
  // A value that has one secret as plain text can still gain another.
  const isNewCopy = (key: string, text: string): boolean =>
    hasCopy(set[key], [text]) && !hasCopy(entries[key], [text])
  const copies = open.filter(
    key => hasCopy(set[key], originals) && originals.some(text => isNewCopy(key, text)),
  )
  return copies.length === 0 ? change : { ...change, seal: [...seal, ...copies] }
}

function sealedTextsAround(preparation: Preparation, caller: Caller, path: string): readonly string[] {
  const layers = groupsLayering(preparation.view, path).flatMap(({ sets }) => sets)
  return [...new Set([path, ...layers])].flatMap(one => {
    const sealed = Object.entries(declaredSet(preparation, one).entries).filter(([, value]) =>
      isSealed(value),
    )
    if (sealed.length === 0 || !mayReveal(preparation, caller, one)) return []
    const opened = preparation.seals.openKnown(one, Object.fromEntries(sealed))
    return Object.entries(opened).flatMap(([key, value]) => distinctiveParts(key, value))
  })
}

/** `kube-sync` rejects a sealed value unless its binding has a Secret, and central does not know the bindings. */
function hasKubeSync(view: StateView, path: string): boolean {
  return groupsLayering(view, path).some(({ name }) =>
    view.listBelow(`sub/${name}/`).some(record => {
      const { known = [], idle = [] } = contextOf(record)
      return known.some(isKubeSync) || idle.some(isKubeSync)
    }),
  )
}
