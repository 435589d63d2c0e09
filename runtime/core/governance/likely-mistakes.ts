import { contextOf, liveContexts } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { type ManifestDocument, plainDocumentsOfKind } from '../manifest/manifest-document.ts'
import { didYouMean } from '../manifest/nearest-name.ts'
import { declaredDocuments } from './access.ts'
import type { NamespaceSpec } from './vocabulary.ts'
import { EVERYONE } from './user.ts'

/** Returns a one-sentence warning for each valid but probably mistaken setting in these documents. */
export function likelyMistakes(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  return [
    ...unknownTeams(view, documents),
    ...unusedSchemas(view, documents),
    ...documents.flatMap(ambiguousYamlValues),
  ]
}

/** Warns about values that the author may have meant as YAML 1.1 reads them, such as `debug: no` for false. */
function ambiguousYamlValues({ kind, origin: { file, asides = [] } }: ManifestDocument): readonly string[] {
  if (kind !== 'ConfigSet') return []
  return asides
    .filter(({ pointer }) => pointer.startsWith('/spec/entries/'))
    .map(({ line, pointer, message }) => `${file}:${line} ${pointer} is ${message}`)
}

/**
 * Warns if a Namespace sets a schema for a path with no ConfigSet, either stored or in these documents. The set may
 * come later. After a typo, though, the intended path is not validated and its passwords are stored in plaintext.
 */
function unusedSchemas(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  const places = plainDocumentsOfKind(documents, 'namespace').flatMap(({ name, spec }) => {
    const { schema } = spec as NamespaceSpec
    const named = typeof schema === 'object' ? Object.keys(schema) : []
    return named.map(place => ({ name, path: place === '' ? name : `${name}/${place}` }))
  })
  if (places.length === 0) return []
  const declared = view.list('configset').map(record => contextOf(record))
  const known = new Set([
    ...declared.filter(({ head }) => !head.deleted).map(({ path }) => path),
    ...documents.flatMap(document => (document.kind === 'ConfigSet' ? [document.path] : [])),
  ])
  return places
    .filter(({ path }) => !known.has(path))
    .map(({ name, path }) => {
      const near = [...known].filter(one => one.startsWith(`${name}/`))
      return `Namespace ${name} sets a schema for ${path}, but no ConfigSet exists at that path${didYouMean(path, near)}`
    })
}

/**
 * Warns if a Namespace grants a role to a team that no Team resource or API key defines. Either may come later, but a
 * typo locks users out.
 */
function unknownTeams(view: StateView, documents: readonly ManifestDocument[]): readonly string[] {
  const namespaces = plainDocumentsOfKind(documents, 'namespace')
  if (namespaces.length === 0) return []
  const together = plainDocumentsOfKind(documents, 'team').map(({ name }) => name)
  const known = new Set([EVERYONE, ...together, ...teamsIn(view)])
  return namespaces.flatMap(({ name, spec }) => {
    const { roles = {} } = spec as NamespaceSpec
    return [...new Set(Object.values(roles).flat())]
      .filter(team => !known.has(team))
      .map(
        team =>
          `Namespace ${name} grants a role to team ${team}, which has no Team resource and no API keys${didYouMean(team, known)}`,
      )
  })
}

/** Returns the teams that a Team resource declares or that an API key belongs to. */
export function teamsIn(view: StateView): readonly string[] {
  const declared = declaredDocuments(view, 'team').map(({ name }) => name)
  return [...declared, ...liveContexts(view.list('key')).flatMap(({ teams }) => teams)]
}
