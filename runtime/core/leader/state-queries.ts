import type { GroupContext } from '../../../actors/group/context.ts'
import type { DeclaredPolicyContext } from '../../../actors/policy/statechart.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import type { OfferSpec } from '../../../actors/deployment/offer.ts'
import { CLUSTER, groupAddress, policyAddress } from '../../../actors/domain/addresses.ts'
import { referencedPolicies } from '../../../policies/resolve-policy.ts'
import {
  type ActorRecord,
  contextOf,
  isDone,
  liveContextAt,
  contextAt,
  isInState,
} from '../kernel/actor-record.ts'
import type { ActorIndex, StateView, Total } from '../kernel/kernel-state.ts'
import type { Freeze } from '../../../actors/cluster/statechart.ts'
import { planBytesOf } from '../planner/plan.ts'
import { documentAddress } from '../../../actors/domain/address.ts'
import type { DocumentContext } from '../../../actors/document/statechart.ts'

/** Returns a group unless it is missing or deleted. */
export function groupNamed(view: StateView, name: string): GroupContext | undefined {
  return liveContextAt(view, groupAddress(name))
}

/** Returns a declared policy unless it is missing or deleted. */
export function declaredPolicy(view: StateView, name: string): DeclaredPolicyContext | undefined {
  return liveContextAt(view, policyAddress(name))
}

/** Returns the groups and offers that use these policies, directly or through `then`. */
export function usersOfPolicies(
  view: StateView,
  names: readonly string[],
): { readonly groups: readonly string[]; readonly offers: readonly string[] } {
  if (names.length === 0) return { groups: [], offers: [] }
  const affected = new Set(names)
  const others = view.list('policy').map(one => contextOf(one))
  // Iterating a `Set` also visits the items that are added meanwhile.
  for (const next of affected)
    for (const other of others) if (referencedPolicies(other.with).includes(next)) affected.add(other.name)
  const groups = [...affected].flatMap(policy => groupsUsing(view, policy)).map(({ name }) => name)
  const offers = view
    .list('offer')
    .map(record => contextOf(record))
    .filter(({ spec }) => affected.has((spec as Partial<OfferSpec>).upgrade?.policy ?? ''))
  return { groups: groups.toSorted(), offers: offers.map(({ name }) => name) }
}

/** Returns the current freeze, or null. */
export function freezeOf(view: StateView): Freeze | null {
  return contextAt(view, CLUSTER)?.frozen ?? null
}

/** Returns whether a freeze holds a rollout. */
export function isFrozenFor(
  view: StateView,
  rollout: Pick<RolloutContext, 'passesFreeze'> | undefined,
): boolean {
  return freezeOf(view) !== null && rollout?.passesFreeze !== true
}

type Indexed = Pick<StateView, 'listUnder'>

const BY_SET = indexOfGroups(pathsOf, planBytesOf)
const BUNDLES_BY_SET = indexOfGroups(
  pathsOf,
  ({ candidate, committed }) => (candidate ?? committed)?.sizeBytes ?? 0,
)
const BY_POLICY = indexOfGroups(({ policy }) => [policy])
const BY_PIN = indexOfGroups(({ committed }) =>
  Object.entries(committed?.pins ?? {}).map(([path, { version }]) => pinKey(path, version)),
)
const BY_PAST_SET = indexOfGroups(({ revisions }) => {
  const paths = new Set<string>()
  for (const { sets } of revisions) for (const path of sets) paths.add(path)
  return paths
})

/** Returns the paths that affect a group: those that it declares and those that it still runs. */
export function pathsOf({ sets, committed }: GroupContext): ReadonlySet<string> {
  return new Set([...sets, ...(committed?.sets ?? [])])
}

/** Returns the groups that declare or run a path, sorted by name. */
export function groupsLayering(view: Indexed, path: string): readonly GroupContext[] {
  return view.listUnder(BY_SET, path).map(contextOf)
}

/** Returns the groups that have a path in a retained revision, sorted by name. */
export function groupsThatLayered(view: Indexed, path: string): readonly GroupContext[] {
  return view.listUnder(BY_PAST_SET, path).map(contextOf)
}

/** Returns the groups that name a policy, sorted by name. */
export function groupsUsing(view: Indexed, policy: string): readonly GroupContext[] {
  return view.listUnder(BY_POLICY, policy).map(contextOf)
}

/** Whether any group has committed this version of a path. */
export function isVersionRunning(view: StateView, path: string, version: number): boolean {
  return view.totalUnder(BY_PIN, pinKey(path, version)).count > 0
}

/** Returns the number of groups that a change to a path affects, and their bytes in its plan. */
export function planWidthOf(view: StateView, path: string): Total {
  return view.totalUnder(BY_SET, path)
}

/** Returns the total bundle size of those groups. A shared bundle counts once per group. */
export function bundleBytesOf(view: StateView, path: string): number {
  return view.totalUnder(BUNDLES_BY_SET, path).weight
}

function pinKey(path: string, version: number): string {
  return `${version} ${path}`
}

/** Deleted groups are not indexed. */
function indexOfGroups(
  keysOf: (group: GroupContext) => Iterable<string>,
  weightOf: (group: GroupContext) => number = () => 0,
): ActorIndex<'group'> {
  return {
    kind: 'group',
    keysOf: record => (isDone(record) ? [] : keysOf(contextOf(record))),
    weightOf: record => weightOf(contextOf(record)),
  }
}

/** Returns a plain document's current declaration, or undefined if there is none. */
export function declaredDocument(view: StateView, kind: string, name: string): DocumentContext | undefined {
  const record = view.get(documentAddress(kind, name))
  return record === undefined || isInState(record, 'deleted') ? undefined : contextOf(record)
}

/** Whether a wait lacks evidence, and only a repair upstream or `skip-wait` lets it continue. */
export function isWaitPaused(record: ActorRecord<'wait'>): boolean {
  return (
    isInState(record, 'untested') ||
    isInState(record, 'stalled', 'paused') ||
    isInState(record, 'stalled', 'unchecked')
  )
}
