import { contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { ManifestDocument, PlainDocument } from '../manifest/manifest-document.ts'
import { hintFor } from '../manifest/nearest-name.ts'
import { EVERYONE } from './person.ts'
import type { NamespaceSpec } from './vocabulary.ts'

/**
 * Warns of teams that namespaces among these documents give a role, and that nobody is in: no Team declares them, there
 * or here, and no key was made with them. It may be right, since both can follow; a slip locks people out.
 */
export function unknownTeams(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  const isOf = (document: ManifestDocument, kind: string): document is PlainDocument =>
    document.kind === 'Plain' && document.of === kind
  const namespaces = documents.filter(document => isOf(document, 'namespace'))
  if (namespaces.length === 0) return []
  const together = documents.filter(document => isOf(document, 'team')).map(({ name }) => name)
  const known = new Set([EVERYONE, ...together, ...teamsIn(view)])
  return namespaces.flatMap(({ name, spec }) => {
    const { roles = {} } = spec as NamespaceSpec
    return [...new Set(Object.values(roles).flat())]
      .filter(team => !known.has(team))
      .map(
        team =>
          `Namespace ${name} gives a role to ${team}, which no Team declares and no key is in${hintFor(team, known)}`,
      )
  })
}

function teamsIn(view: StateView): readonly string[] {
  const declared = view.list('team').filter(record => !isIn(record, 'deleted'))
  const keys = view.list('key').filter(record => !isDone(record))
  return [
    ...declared.map(record => contextOf(record).name),
    ...keys.flatMap(record => contextOf(record).teams),
  ]
}
