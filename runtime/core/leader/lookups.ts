import type { GroupContext } from '../../../actors/group/context.ts'
import type { DeclaredPolicyContext } from '../../../actors/policy/chart.ts'
import type { OfferSpec } from '../../../actors/stack/offer.ts'
import { CLUSTER, groupAddress, policyAddress } from '../../../actors/vocabulary/addresses.ts'
import { namedBy } from '../../../policies/resolve-policy.ts'
import { contextOf, isDone } from '../kernel/actor-record.ts'
import type { ActorIndex, StateView, Total } from '../kernel/kernel-state.ts'
import type { Freeze } from '../../../actors/cluster/chart.ts'
import { planBytesOf } from '../planner/plan.ts'

/** A group that is declared, and not deleted. */
export function groupNamed(view: StateView, name: string): GroupContext | undefined {
  const record = view.get(groupAddress(name))
  return record === undefined || isDone(record) ? undefined : contextOf(record)
}

/** A policy that is declared, and not deleted. */
export function declaredPolicy(view: StateView, name: string): DeclaredPolicyContext | undefined {
  const record = view.get(policyAddress(name))
  return record === undefined || isDone(record) ? undefined : contextOf(record)
}

/** The groups and offers that use these policies, directly or after another policy hands over to them. */
export function usersOfPolicies(
  view: StateView,
  names: readonly string[],
): { readonly groups: readonly string[]; readonly offers: readonly string[] } {
  if (names.length === 0) return { groups: [], offers: [] }
  const steering = new Set(names)
  const others = view.list('policy').map(one => contextOf(one))
  // A set visits what is added to it on the way.
  for (const next of steering)
    for (const other of others) if (namedBy(other.with).includes(next)) steering.add(other.name)
  const groups = [...steering].flatMap(policy => groupsUsing(view, policy)).map(({ name }) => name)
  const offers = view
    .list('offer')
    .map(record => contextOf(record))
    .filter(({ spec }) => steering.has((spec as Partial<OfferSpec>).upgrade?.policy ?? ''))
  return { groups: groups.toSorted(), offers: offers.map(({ name }) => name) }
}

/** The freeze that holds everything up; null when there is none. */
export function freezeOf(view: StateView): Freeze | null {
  const cluster = view.get(CLUSTER)
  return cluster === undefined ? null : contextOf(cluster).frozen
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

/** The paths whose change concerns a group: those that it lists, and those that it still runs. */
export function pathsOf({ sets, committed }: GroupContext): ReadonlySet<string> {
  return new Set([...sets, ...(committed?.sets ?? [])])
}

/** The groups that list or run a path, by name. */
export function groupsLayering(view: Indexed, path: string): readonly GroupContext[] {
  return view.listUnder(BY_SET, path).map(contextOf)
}

/** The groups that have a path in a revision that is kept, by name. */
export function groupsThatLayered(view: Indexed, path: string): readonly GroupContext[] {
  return view.listUnder(BY_PAST_SET, path).map(contextOf)
}

/** The groups that name a policy, by name. */
export function groupsUsing(view: Indexed, policy: string): readonly GroupContext[] {
  return view.listUnder(BY_POLICY, policy).map(contextOf)
}

/** Whether any group has committed this version of a path. */
export function isVersionRunning(view: StateView, path: string, version: number): boolean {
  return view.totalUnder(BY_PIN, pinKey(path, version)).count > 0
}

/** How many groups a change of a path concerns, and the bytes that they take in its plan. */
export function widthOf(view: StateView, path: string): Total {
  return view.totalUnder(BY_SET, path)
}

/** The bytes of the bundles of those groups. A bundle that several of them have counts for each. */
export function bundleBytesOf(view: StateView, path: string): number {
  return view.totalUnder(BUNDLES_BY_SET, path).weight
}

function pinKey(path: string, version: number): string {
  return `${version} ${path}`
}

/** A deleted group stands under no key. */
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
