import type { Layered } from '../../../actors/domain/layering.ts'
import { durationMs } from '../../../actors/domain/duration.ts'
import type { AfterSpec, GroupOrder, Upstream } from '../../../actors/domain/group-order.ts'
import type { GroupPlan } from '../../../actors/domain/group-plan.ts'
import { includesVersion, type Pin, type Pins } from '../../../actors/domain/revision.ts'
import { upstreamOf } from '../kinds/group/order.ts'
import { type Plan, finalizePlan } from './plan.ts'

/** A group as it will be declared after the job, with what it runs now. */
export interface OrderedGroup extends Layered {
  readonly after: AfterSpec | undefined
  /** Undefined before the first commit. */
  readonly pins: Pins | undefined
}

/**
 * Returns what each planned group waits for. A group waits for a group before it if the job changes both, or if it
 * receives a version of a path that the other group also uses. The second rule covers a retry and a new layer, which
 * could otherwise carry a stopped version downstream.
 *
 * `stoppedNeeds` adds the conditions of earlier jobs whose stopped values or layers a plan would deliver.
 * `hasValues` is true if an upstream group will run every value that a plan changes in a path.
 *
 * A group's first revision has no soak, because the group has nothing to run meanwhile.
 */
export function orderOf(
  plans: readonly GroupPlan[],
  groupNamed: (name: string) => OrderedGroup | undefined,
  stoppedNeeds: (plan: GroupPlan) => readonly Upstream[],
  hasValues: (upstream: string, plan: GroupPlan, path: string) => boolean = () => false,
): readonly GroupOrder[] {
  const ordered = plans.filter(({ group }) => groupNamed(group)?.after !== undefined)
  if (ordered.length === 0) return []
  const planned = new Map(plans.map(one => [one.group, one]))
  return ordered.flatMap(plan => {
    const { group, pins } = plan
    const inherited = stoppedNeeds(plan)
    const { after, pins: running } = groupNamed(group) ?? {}
    const received = Object.entries(pins)
      .filter(([path, { digest }]) => running?.[path]?.digest !== digest)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([path, pin]) => neededVersions(path, pin, running?.[path]))
    const upstream = upstreamOf(group, name => groupNamed(name)?.after?.groups ?? []).flatMap(
      (name): Upstream[] => {
        const { sets = [], pins: committed } = groupNamed(name) ?? {}
        // After a revert or an undo, two versions have the same values. The upstream group needs only one of them.
        const tested = received.flatMap(need => {
          const { path, version } = need
          const pin = (planned.get(name)?.pins ?? committed)?.[path]
          if (pin === undefined || includesVersion(pin, version)) return need
          return hasValues(name, plan, path) ? neededVersions(path, pin) : need
        })
        const own = inherited.filter(one => one.group === name)
        const needs = [...tested, ...own.flatMap(one => one.needs)].filter(({ path }) => sets.includes(path))
        const layers = own.find(one => one.layers !== undefined)?.layers
        if (layers !== undefined) return [{ group: name, needs, layers }]
        return planned.has(name) || needs.length > 0 ? [{ group: name, needs }] : []
      },
    )
    const soakMs = running === undefined ? 0 : durationMs(after?.soak ?? '0s')
    return upstream.length === 0 ? [] : [{ group, upstream, soakMs }]
  })
}

/** Returns the versions that a group with this pin runs. Those of a partial pin that it already ran are omitted. */
export function neededVersions(
  path: string,
  { version, digest, plus }: Pin,
  running?: Pin,
): Upstream['needs'] {
  const versions =
    plus === undefined
      ? [newestLacking(version, running)]
      : [version, ...plus].filter(one => !includesVersion(running, one))
  return versions.map(one => ({ path, version: one, digest }))
}

/** A group may have received the newest versions early, such as an urgent change that upstream groups never commit. */
function newestLacking(version: number, running: Pin | undefined): number {
  let lacking = version
  while (running?.plus?.includes(lacking) === true) lacking--
  return includesVersion(running, lacking) ? version : lacking
}

/** Returns the plan with the order in its steps, so that its digest covers the order. */
export function withOrder(plan: Plan, order: readonly GroupOrder[]): Plan {
  if (order.length === 0) return plan
  const { digest: _, steps, ...body } = plan
  const stepIds = new Map(steps.map(({ target, id }) => [target, id]))
  const byTarget = new Map(order.map(one => [`group/${one.group}`, one]))
  const orderedSteps = steps.map(({ effectKey: __, ...step }) => {
    const found = byTarget.get(step.target)
    if (found === undefined) return step
    const groups = found.upstream.map(({ group }) => group)
    const needs = groups.flatMap(group => stepIds.get(`group/${group}`) ?? [])
    return { ...step, needs, after: { groups, soakMs: found.soakMs } }
  })
  return finalizePlan({ ...body, steps: orderedSteps })
}
