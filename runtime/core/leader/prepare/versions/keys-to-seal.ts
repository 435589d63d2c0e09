import { isKubeSync } from '../../../../../actors/domain/report.ts'
import type { EntryChange } from '../../../contract/writes.ts'
import { contextOf } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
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

/** `kube-sync` rejects a sealed value unless its binding has a Secret, and central does not know the bindings. */
function hasKubeSync(view: StateView, path: string): boolean {
  return groupsLayering(view, path).some(({ name }) =>
    view.listBelow(`sub/${name}/`).some(record => {
      const { known = [], idle = [] } = contextOf(record)
      return known.some(isKubeSync) || idle.some(isKubeSync)
    }),
  )
}
