import type { GroupContext } from '../../../actors/group/context.ts'
import { type NodeLabels } from '../../../actors/domain/node-labels.ts'

const namesByGroup = new WeakMap<GroupContext, readonly string[]>()

/** Returns the label names that a group's declared overrides, or those of a listed revision, depend on. */
export function overrideLabelNames(group: GroupContext | undefined): readonly string[] {
  if (group === undefined) return []
  const known = namesByGroup.get(group)
  if (known !== undefined) return known
  const layerings = new Set([group, group.committed, ...group.revisions].map(one => one?.layering))
  const overrides = [...layerings].flatMap(one => one?.overrides ?? [])
  const names = [...new Set(overrides.flatMap(({ where }) => Object.keys(where)))].sort()
  namesByGroup.set(group, names)
  return names
}

/**
 * Identifies the nodes that may share a group's bundles with each other. They have the same variant of every listed
 * revision, and only they share a peer key. Empty for a group without overrides.
 */
export function peerScopeOf(group: GroupContext | undefined, bound: NodeLabels | undefined): string {
  const names = overrideLabelNames(group)
  if (names.length === 0) return ''
  const labels = new Map(Object.entries(bound?.labels ?? {}))
  const values = names.map(name => labels.get(name) ?? null)
  const owner = values.some(value => value !== null) ? bound?.namespace : undefined
  return JSON.stringify([names, values, owner ?? null])
}
