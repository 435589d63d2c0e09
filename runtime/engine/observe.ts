import type { ConfigSetContext } from '../../actors/configset/chart.ts'
import type { GroupContext } from '../../actors/group/context.ts'
import type { PolicyContext } from '../../actors/policy/chart.ts'
import { configSetAddress } from '../../actors/vocabulary/address.ts'
import { policyAddress } from '../../actors/vocabulary/addresses.ts'
import type { Pin } from '../../actors/vocabulary/revision.ts'
import type { ResolvedPolicy } from '../../actors/vocabulary/group-plan.ts'
import { builtInPolicies } from '../../policies/built-in.ts'
import { type DeclaredPolicy, resolvePolicy } from '../../policies/resolve-policy.ts'
import { contextOf, isDone } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Head, Observed, ObservedGroup } from '../planner/observed.ts'
import { isTakenBack } from './standing-set.ts'

/**
 * What the compiler is told of the state: the groups that layer one of `paths` or are named, the named policies, and
 * all they refer to.
 */
export function observe(
  view: StateView,
  { paths, groups, policies: named }: Readonly<Record<'paths' | 'groups' | 'policies', ReadonlySet<string>>>,
  /** Policies that are about to be declared: those that go on with one of them do so as it will be. */
  soon: readonly DeclaredPolicy[] = [],
): Observed {
  const heads: Record<string, Head> = {}
  const observed: Record<string, ObservedGroup> = {}
  const policies: Record<string, ResolvedPolicy> = {}
  const noteHead = (path: string): void => {
    const head = headOf(view, path)
    if (head !== undefined) heads[path] = head
  }
  const notePolicy = (name: string): void => {
    const resolved = policyNamed(view, name, soon)
    if (resolved !== undefined) policies[name] = resolved
  }
  for (const name of builtInPolicies.keys()) notePolicy(name)
  // A document may make a group of a policy that an earlier job declared.
  for (const name of named) notePolicy(name)
  for (const path of paths) noteHead(path)
  for (const record of view.list('group')) {
    if (isDone(record)) continue
    const group = contextOf<GroupContext>(record)
    const concerned =
      groups.has(group.name) ||
      group.sets.some(path => paths.has(path)) ||
      (group.committed?.sets.some(path => paths.has(path)) ?? false)
    if (!concerned) continue
    observed[group.name] = observedGroup(group)
    notePolicy(group.policy)
    for (const path of [...group.sets, ...(group.committed?.sets ?? [])]) noteHead(path)
  }
  const standing = standingHeads(view, heads)
  return { heads, groups: observed, policies, ...(Object.keys(standing).length === 0 ? {} : { standing }) }
}

/** What runs of the paths whose newest version was taken back from every group. */
function standingHeads(view: StateView, heads: Readonly<Record<string, Head>>): Record<string, Head> {
  const newest: Record<string, Pin> = {}
  for (const record of view.list('group')) {
    if (isDone(record)) continue
    for (const [path, pin] of Object.entries(contextOf<GroupContext>(record).committed?.pins ?? {}))
      if (pin.version > (newest[path]?.version ?? 0) && Object.hasOwn(heads, path)) newest[path] = pin
  }
  return Object.fromEntries(
    Object.entries(newest).filter(
      ([path, pin]) => heads[path]?.version !== pin.version && isTakenBack(view, path, pin),
    ),
  )
}

export function headOf(view: StateView, path: string): Head | undefined {
  const record = view.get(configSetAddress(path))
  if (record === undefined) return undefined
  const { version, digest, deleted } = contextOf<ConfigSetContext>(record).head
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
    const known = record === undefined ? undefined : contextOf<PolicyContext>(record)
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
