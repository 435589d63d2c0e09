import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { RUNNING_IN_LABEL } from '../../../contract/running-label.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { ManifestDocument } from '../../../manifest/manifest-document.ts'
import { groupNamed } from '../../state-queries.ts'

/**
 * Whether a group's first revision has only data that its processes already run. A bake would test nothing, and would
 * leave the first change without a revision to roll back to.
 */
export function startsWithRunningData(
  view: StateView,
  documents: readonly ManifestDocument[],
  { group, sets }: { readonly group: string; readonly sets: readonly string[] },
): boolean {
  if ((groupNamed(view, group)?.lastRevision ?? 0) > 0) return false
  return sets.every(path => {
    const declared = documents.filter(one => one.kind === 'ConfigSet').find(one => one.path === path)
    return (declared ?? contextAt(view, configSetAddress(path)))?.labels[RUNNING_IN_LABEL] === group
  })
}
