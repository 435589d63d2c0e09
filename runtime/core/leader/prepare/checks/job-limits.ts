import type { Digest } from '../../../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { GroupPlan, ResolvedPolicy } from '../../../../../actors/domain/group-plan.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { planBytesOf } from '../../../planner/plan.ts'
import { bundleBytesOf, groupNamed, groupsLayering, pathsOf, planWidthOf } from '../../state-queries.ts'

/** Maximum number of groups per ConfigSet. A change starts in all of them at once, while other writes wait. */
export const SET_GROUPS_MAX = 10_000
/** Maximum plan size for those groups. The plan is one blob, and this leaves headroom below the blob limit. */
export const SET_PLAN_BYTES_MAX = 12 * 1024 * 1024
/** Maximum total size of their distinct bundles. An append fits several times this, so values can still grow. */
export const SET_BUNDLES_BYTES_MAX = 64 * 1024 * 1024

interface Declared {
  readonly name: string
  readonly sets: readonly string[]
}

/** What a job adds to the groups of one ConfigSet. */
interface Growth {
  groups: number
  planBytes: number
  /** The last group that made the plan larger. */
  cause: string
  readonly joining: string[]
}

/**
 * Throws `KONOR_PLAN_TOO_WIDE` for groups that would make a later change to one of their ConfigSets too large. It
 * rejects only growth, so a ConfigSet that is already above a limit can still be changed.
 */
export function refuseTooWide(
  view: StateView,
  declared: readonly Declared[],
  plans: readonly GroupPlan[],
): void {
  if (declared.length === 0) return
  const planOf = new Map(plans.map(plan => [plan.group, plan]))
  for (const [path, { groups, planBytes, cause, joining }] of growthOf(view, declared)) {
    const { count, weight } = planWidthOf(view, path)
    const last = joining.at(-1) ?? cause
    if (groups > 0 && count + groups > SET_GROUPS_MAX)
      throw tooWide(last, path, 'concern %s groups', count + groups, { SET_GROUPS_MAX })
    if (planBytes > 0 && weight + planBytes > SET_PLAN_BYTES_MAX)
      throw tooWide(cause, path, 'have a plan of about %s bytes', weight + planBytes, { SET_PLAN_BYTES_MAX })
    const bytes = bundleBytesOverLimit(
      view,
      path,
      joining.flatMap(name => planOf.get(name) ?? []),
    )
    if (bytes !== undefined)
      throw tooWide(last, path, 'write %s bytes of bundles', bytes, { SET_BUNDLES_BYTES_MAX })
  }
}

function growthOf(view: StateView, declared: readonly Declared[]): ReadonlyMap<string, Growth> {
  const growths = new Map<string, Growth>()
  for (const group of declared) {
    const before = groupNamed(view, group.name)
    const previousPaths = before === undefined ? new Set<string>() : pathsOf(before)
    const has = new Set(group.sets)
    const [bytesBefore, bytes] = [before === undefined ? 0 : planBytesOf(before), planBytesOf(group)]
    for (const path of new Set([...previousPaths, ...has])) {
      const growth = growths.get(path) ?? { groups: 0, planBytes: 0, cause: group.name, joining: [] }
      const more = (has.has(path) ? bytes : 0) - (previousPaths.has(path) ? bytesBefore : 0)
      growth.groups += Number(has.has(path)) - Number(previousPaths.has(path))
      growth.planBytes += more
      if (more > 0) growth.cause = group.name
      if (!previousPaths.has(path)) growth.joining.push(group.name)
      growths.set(path, growth)
    }
  }
  return growths
}

/** Returns the total size of a ConfigSet's distinct bundles if the joining groups add new ones and exceed the limit. */
function bundleBytesOverLimit(
  view: StateView,
  path: string,
  joining: readonly GroupPlan[],
): number | undefined {
  // The indexed sum includes duplicates, so it is an upper bound. Scan the groups only if it exceeds the limit.
  const atMost = joining.reduce((sum, { sizeBytes }) => sum + sizeBytes, bundleBytesOf(view, path))
  if (joining.length === 0 || atMost <= SET_BUNDLES_BYTES_MAX) return undefined
  const sizes = new Map<Digest, number>()
  for (const { candidate, committed } of groupsLayering(view, path)) {
    const bundle = candidate ?? committed
    if (bundle !== null) sizes.set(bundle.digest, bundle.sizeBytes)
  }
  const known = sizes.size
  for (const { digest, sizeBytes } of joining) sizes.set(digest, sizeBytes)
  const bytes = [...sizes.values()].reduce((sum, size) => sum + size, 0)
  return sizes.size > known && bytes > SET_BUNDLES_BYTES_MAX ? bytes : undefined
}

function tooWide(
  group: string,
  path: string,
  what: string,
  found: number,
  named: Readonly<Record<string, number>>,
): KonorError {
  const [[bound, max] = ['', 0]] = Object.entries(named)
  const cause = `with group ${group}, a change of ${path} would ${what.replace('%s', String(found))}`
  const message = `${cause}, and the limit is ${max}: copy ${path} to another path for additional groups`
  return new KonorError('KONOR_PLAN_TOO_WIDE', message, { details: { group, path, bound, max, found } })
}

/** Throws `KONOR_PLAN_TOO_FAR` if a plan reaches more nodes than one of its groups' policies allows. */
export function refuseTooManyNodes(view: StateView, plans: readonly GroupPlan[]): void {
  const reached = plans.reduce((sum, { group }) => sum + (groupNamed(view, group)?.nodes ?? 0), 0)
  for (const { group, policy } of plans) {
    const max = maxNodesOf(policy)
    if (max === undefined || reached <= max) continue
    const message = `this change reaches ${reached} nodes, but policy ${policy.name} of group ${group} allows at most ${max}`
    throw new KonorError('KONOR_PLAN_TOO_FAR', message, { details: { group, max, found: reached } })
  }
}

/** Returns the smallest `maxNodes` in a policy chain. */
export function maxNodesOf({ options, then }: ResolvedPolicy): number | undefined {
  const own = options.maxNodes
  const next = then === undefined ? undefined : maxNodesOf(then)
  if (typeof own !== 'number') return next
  return next === undefined ? own : Math.min(own, next)
}
