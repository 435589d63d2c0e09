import { type Address, addressNamed } from '../../../../actors/domain/address.ts'
import { SINCE } from '../../../../actors/domain/fold-version.ts'
import { ownerOf } from '../../governance/access.ts'
import { namespacesOf } from '../../governance/namespaces.ts'
import { contextOf, isDone, liveContexts } from '../../kernel/actor-record.ts'
import type { Audit, CommandResult } from '../../kernel/input.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { groupsLayering } from '../state-queries.ts'
import type { DocumentChange } from './declare-body.ts'
import { refuse } from './refusals.ts'
import { formatNames } from '../../../lib/text/format-names.ts'

/** Maximum number of names in an error message. The rest are only counted. */
export const USERS_NAMED_MAX = 10

/** Rejects the deletion of a path that groups list, because their processes would lose its keys. */
export function refuseListedSet(view: StateView, path: string, audit: Audit): CommandResult | undefined {
  const groups = groupsListing(view, path)
  if (groups.length === 0) return undefined
  const message = `${path} is listed by ${namesWithNoun(groups, 'group')}, whose processes would lose its keys`
  const details = { groups: groups.slice(0, USERS_NAMED_MAX), count: groups.length }
  return refuse('KONOR_ENGINE_IN_USE', message, details, audit)
}

/** Returns the groups whose declaration lists a path. */
export function groupsListing(view: StateView, path: string): readonly string[] {
  return groupsLayering(view, path)
    .filter(({ sets }) => sets.includes(path))
    .map(({ name }) => name)
}

export function nodesIn(view: StateView, group: string): readonly string[] {
  return liveContexts(view.listBelow(`sub/${group}/`)).map(({ node }) => node)
}

const OWNABLE = ['group', 'policy', 'check', 'offer', 'source'] as const

/** Rejects the deletion of a Namespace that owns documents, even if forced, because nothing would govern them. */
export function refuseOwningNamespace(
  view: StateView,
  documents: readonly DocumentChange[],
  audit: Audit,
): CommandResult | undefined {
  const path = documents.find(({ kind, declare }) => kind === 'namespace' && declare === null)?.name
  if (path === undefined) return undefined
  const owned = OWNABLE.flatMap(kind => view.list(kind).map(({ address }): Address => address)).filter(
    address => ownerOf(view, address) === path,
  )
  if (owned.length === 0) return undefined
  const message = `Namespace ${path} owns ${namesWithNoun(owned, 'document')}: delete them, or change their metadata.namespace`
  return refuse('KONOR_ENGINE_IN_USE', message, { path }, audit)
}

/** Rejects the deletion of a group that has nodes, because their processes would lose all configuration. */
export function refuseGroupWithNodes(
  view: StateView,
  group: string,
  audit: Audit,
): CommandResult | undefined {
  const nodes = nodesIn(view, group)
  if (nodes.length === 0) return undefined
  const message = `group ${group} has ${namesWithNoun(nodes, 'node')}, whose processes would lose their configuration`
  const details = { nodes: nodes.slice(0, USERS_NAMED_MAX), count: nodes.length }
  return refuse('KONOR_ENGINE_IN_USE', message, details, audit)
}

/** Rejects the deletion of a group that others come after, because changes would then reach those untested. */
export function refuseUpstreamGroup(view: StateView, group: string, audit: Audit): CommandResult | undefined {
  const groups = view
    .list('group')
    .flatMap(one =>
      !isDone(one) && contextOf(one).after?.groups.includes(group) === true ? contextOf(one).name : [],
    )
  if (groups.length === 0) return undefined
  const message = `group ${group} is in spec.after of ${namesWithNoun(groups, 'group')}, which would receive changes without waiting`
  const details = { groups: groups.slice(0, USERS_NAMED_MAX), count: groups.length }
  return refuse('KONOR_ENGINE_IN_USE', message, details, audit)
}

/**
 * Rejects the deletion of the only Namespace above a ConfigSet, because every API key could then read and change the
 * set. Deleted ConfigSets count too, since their history stays readable.
 */
export function refuseOnlyNamespace(
  view: StateView,
  path: string,
  audit: Audit,
  foldVersion: number,
): CommandResult | undefined {
  const above = path.slice(0, path.lastIndexOf('/'))
  if (namespacesOf(view, above).length > 0) return undefined
  const opened = view
    .list('configset')
    .map(record => contextOf(record))
    .filter(one => namespacesOf(view, one.path)[0]?.path === path)
    .map(one => one.path)
  if (opened.length === 0) {
    const hasStacks = foldVersion >= SINCE.onlyNamespaceOfDeploymentStays && hasBelow(view, 'stack', path)
    const why = `without Namespace ${path}, every API key could read and change the deployments below it`
    return hasStacks ? refuse('KONOR_ENGINE_IN_USE', why, { path }, audit) : undefined
  }
  const sets = namesWithNoun(opened, 'ConfigSet')
  const message = `without Namespace ${path}, every API key could read and change ${sets}, and read their history`
  const details = { sets: opened.slice(0, USERS_NAMED_MAX), count: opened.length }
  return refuse('KONOR_ENGINE_IN_USE', message, details, audit)
}

/** Rejects the deletion of a Namespace that has nodes, because the next team at this path would own them. */
export function refuseNamespaceOfMachines(
  view: StateView,
  path: string,
  audit: Audit,
): CommandResult | undefined {
  const nodes = liveContexts(view.list('node')).flatMap(one =>
    one.bound?.namespace === path ? one.name : [],
  )
  const tokens = liveContexts(view.list('token')).flatMap(one =>
    one.binds?.namespace === path ? one.id : [],
  )
  const groups = liveContexts(view.list('group')).flatMap(one =>
    one.selector?.namespace === path ? one.name : [],
  )
  const users = Object.entries({ node: nodes, token: tokens, group: groups })
    .filter(([, names]) => names.length > 0)
    .map(([what, names]) => namesWithNoun(names.toSorted(), what))
  if (users.length === 0) return undefined
  const message = `the nodes of ${path} are used by ${users.join('; ')}: a new Namespace at this path would gain control of them`
  return refuse('KONOR_ENGINE_IN_USE', message, { path }, audit)
}

/** Deleted ConfigSets count, because their history is retained. */
export function hasBelow(view: StateView, kind: 'stack' | 'configset', path: string): boolean {
  return view.get(addressNamed(kind, path)) !== undefined || view.listBelow(`${kind}${path}/`).length > 0
}

/** Formats a list, such as `the nodes n1, n2 and 40 more`. */
export function namesWithNoun(names: readonly string[], what: string): string {
  return `the ${what}${names.length === 1 ? '' : 's'} ${formatNames(names, USERS_NAMED_MAX)}`
}
