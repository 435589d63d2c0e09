import { manifestDocument, type Topology } from './topology.ts'

/** The simulated users. `owns` is the index of the group whose own path their team owns. */
export const USERS = {
  editor: { name: 'editor', team: 'first-editors', owns: 0 },
  publisher: { name: 'publisher', team: 'first-publishers', owns: 0 },
  outsider: { name: 'outsider', team: 'second-publishers', owns: 1 },
} as const

/** Returns the path that a user's team owns, if the cluster has it. */
export function ownedPath(
  { groups, teams }: Topology,
  { owns }: { readonly owns: number },
): string | undefined {
  return teams && groups[owns]?.sets.at(-1)
}

/** Returns the manifests of the teams' Namespaces. */
export function namespaceDocuments(topology: Topology): string {
  const { editor, publisher, outsider } = USERS
  const first = { editor: [editor.team], publisher: [publisher.team] }
  const specs = [
    [ownedPath(topology, editor), { roles: first, approvals: topology.teams?.approvals }],
    [ownedPath(topology, outsider), { roles: { publisher: [outsider.team] } }],
  ] as const
  return specs.map(([path, spec]) => (path ? manifestDocument('Namespace', { path }, spec) : '')).join('')
}
