// A job that changes no ConfigSet, layer or plain document names no resource. These fields record what it concerns.

import { type Address, kindOf, pathAfterKind } from '../../../../../actors/domain/address.ts'
import type { JobInput } from '../../../../../actors/job/context.ts'
import { namespacesOf } from '../../../governance/namespaces.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { addressOfDocument, type ManifestDocument } from '../../../manifest/manifest-document.ts'
import { changesWhatRuns } from '../../commands/group-changes.ts'
import { groupNamed } from '../../state-queries.ts'
import { declaredGroups } from '../versions/documents-to-changes.ts'

/** Maximum length of `visibleWith`. A pipeline stores it for each merge. */
const VISIBLE_WITH_MAX = 100

export function unlistedFields(
  view: StateView,
  declared: readonly ManifestDocument[],
  settled: Iterable<ManifestDocument>,
): Pick<JobInput, 'visibleWith' | 'updatedGroups'> {
  const updatedGroups = declaredGroups(declared)
    .filter(group => changesWhatRuns(groupNamed(view, group.name), group))
    .map(({ name }) => name)
  // Roles belong to Namespaces, so one resource represents the others of its kind there.
  const byOwner = new Map<string, Address>()
  for (const document of [...declared, ...settled]) {
    const address = addressOfDocument(document)
    const named = document.kind === 'ConfigSet' ? undefined : document.namespace
    const owner = named ?? namespacesOf(view, `/${pathAfterKind(address)}`)[0]?.path
    byOwner.set(`${kindOf(address)} ${owner}`, address)
  }
  return {
    ...(byOwner.size > 0 && { visibleWith: [...byOwner.values()].slice(0, VISIBLE_WITH_MAX) }),
    ...(updatedGroups.length > 0 && { updatedGroups }),
  }
}
