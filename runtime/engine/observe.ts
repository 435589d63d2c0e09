import type { GroupContext } from '../../actors/group/context.ts'
import { configSetAddress } from '../../actors/vocabulary/address.ts'
import { policyAddress } from '../../actors/vocabulary/addresses.ts'
import type { ResolvedPolicy } from '../../actors/vocabulary/group-plan.ts'
import { builtInPolicies } from '../../policies/built-in.ts'
import { type DeclaredPolicy, resolvePolicy } from '../../policies/resolve-policy.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Head, Observed, ObservedGroup } from '../planner/observed.ts'
import { groupsLayering, isVersionRunning, pathsOf } from './group-indexes.ts'
import { groupNamed } from './group-named.ts'
import { isTakenBack, runningGroups } from './standing-set.ts'

/**
 * What the compiler is told of the state: the groups that layer one of `paths` or are named, the named policies, and
 * all they refer to. `listed` are paths that groups are about to layer: their other groups have no part in that.
 */
export function observe(
  view: StateView,
  {
    paths,
    listed,
    groups,
    policies: named,
  }: Readonly<Record<'paths' | 'listed' | 'groups' | 'policies', ReadonlySet<string>>>,
  /** Policies that are about to be declared: those that go on with one of them do so as it will be. */
  soon: readonly DeclaredPolicy[] = [],
): Observed {
  const heads: Record<string, Head> = {}
  const observed: Record<string, ObservedGroup> = {}
  const policies: Record<string, ResolvedPolicy> = {}
  const noteHead = (path: string): void => {
    const head = Object.hasOwn(heads, path) ? undefined : headOf(view, path)
    if (head !== undefined) heads[path] = head
  }
  const notePolicy = (name: string): void => {
    const resolved = Object.hasOwn(policies, name) ? undefined : policyNamed(view, name, soon)
    if (resolved !== undefined) policies[name] = resolved
  }
  for (const name of builtInPolicies.keys()) notePolicy(name)
  // A document may make a group of a policy that an earlier job declared.
  for (const name of named) notePolicy(name)
  for (const path of [...paths, ...listed]) noteHead(path)
  const unpinned = new Set(listed)
  const concerned = [
    ...[...groups].flatMap(name => groupNamed(view, name) ?? []),
    ...[...paths].flatMap(path => groupsLayering(view, path)),
  ]
  for (const group of new Set(concerned)) {
    observed[group.name] = observedGroup(group)
    notePolicy(group.policy)
    for (const path of pathsOf(group)) noteHead(path)
    for (const path of group.sets) if (group.committed?.pins[path] === undefined) unpinned.add(path)
  }
  const standing = standingHeads(view, heads, unpinned)
  return { heads, groups: observed, policies, ...(Object.keys(standing).length === 0 ? {} : { standing }) }
}

/** What runs of the paths whose newest version was taken back from every group. Only a new pin asks for that. */
function standingHeads(
  view: StateView,
  heads: Readonly<Record<string, Head>>,
  unpinned: ReadonlySet<string>,
): Record<string, Head> {
  const standing: Record<string, Head> = {}
  for (const path of unpinned) {
    const head = heads[path]
    if (head === undefined || isVersionRunning(view, path, head.version)) continue
    const [newest] = runningGroups(view, path)
    if (newest !== undefined && isTakenBack(view, path, newest.pin)) standing[path] = newest.pin
  }
  return standing
}

export function headOf(view: StateView, path: string): Head | undefined {
  const record = view.get(configSetAddress(path))
  if (record === undefined) return undefined
  const { version, digest, deleted } = contextOf(record).head
  return deleted ? { version, tombstone: true } : { version, digest }
}

/** A declared policy, or a built-in one by its own name with its defaults. */
export function policyNamed(
  view: StateView,
  name: string,
  soon: readonly DeclaredPolicy[] = [],
): ResolvedPolicy | undefined {
  const declared = (wanted: string): DeclaredPolicy | undefined => {
    const record = view.get(policyAddress(wanted))
    const known = record === undefined ? undefined : contextOf(record)
    return soon.find(one => one.name === wanted) ?? known
  }
  return resolvePolicy(declared(name) ?? { name, uses: name, with: {} }, declared)
}

function observedGroup({ sets, policy, committed, lastRevision }: GroupContext): ObservedGroup {
  return {
    sets,
    policy,
    committed: committed && {
      revision: committed.revision,
      digest: committed.digest,
      sets: committed.sets,
      pins: committed.pins,
      ...(committed.adopted && { isAdopted: true as const }),
    },
    lastRevision,
  }
}
