/*
 * Stops a waiting change that harms an upstream group. Without a failure budget there, the first node that rejects it
 * or exceeds `maxRestarts` does so. With a budget, each such node causes a check that counts all of them.
 */
import type { Amount } from '../domain/cohort.ts'
import type { GroupOrder, GroupStatus } from '../domain/group-order.ts'
import type { Instruction } from '../domain/instruction.ts'
import type { Stamped } from '../domain/statechart.ts'

/** Maximum number of processes whose crashes a wait counts. The most recent are retained. */
const CRASHES_KEPT_MAX = 256

export interface UpstreamTrouble {
  /** Crashes during the soak, by `crashKey`. */
  readonly crashes?: readonly (readonly [process: string, times: number])[]
  readonly hasDroppedCrashes?: true
  /** The upstream groups whose failed nodes are being counted. */
  readonly counting?: readonly string[]
}

export type Crash = {
  readonly group: string
  readonly node: string
  readonly process: string
  readonly times: number
}

type Context = GroupOrder & UpstreamTrouble & { readonly name?: string }
type Cause = (Crash | GroupStatus) & Stamped

export function upstreamBudget({ budgets }: GroupOrder, group: string): Amount | undefined {
  return budgets?.find(one => one.group === group)?.failureBudget
}

export function crashKey({ group, node, process }: Omit<Crash, 'times'>): string {
  return `${group}/${node}/${process}`
}

/** Returns a process's crashes during the soak, including these. Crashes in other groups do not count. */
export function crashesWith({ evidence, crashes = [] }: Context, event: Crash): number {
  if (evidence?.groups.includes(event.group) !== true) return 0
  return event.times + (crashes.find(([process]) => process === crashKey(event))?.[1] ?? 0)
}

export function crashesTooOften(context: Context, event: Crash): boolean {
  return exceedsMaxRestarts(context, event) && upstreamBudget(context, event.group) === undefined
}

function exceedsMaxRestarts(context: Context, event: Crash): boolean {
  return crashesWith(context, event) > (context.evidence?.maxRestarts ?? Infinity)
}

/** A check reads the state in which its result is folded, so one open check covers every later cause. */
function needsCheck(context: Context, event: Cause): boolean {
  if (upstreamBudget(context, event.group) === undefined || context.counting?.includes(event.group))
    return false
  if ('state' in event) return event.state === 'degraded'
  return context.hasDroppedCrashes === true || exceedsMaxRestarts(context, event)
}

export function checkTrouble(context: Context, event: Cause): readonly Instruction[] {
  const { group, name: wait = group } = context
  const key = `wait/${wait}#trouble.${event.group}.${event.at.seq}`
  return needsCheck(context, event)
    ? [{ do: 'effect', key, kind: 'upstream-trouble', data: { wait, upstream: event.group } }]
    : []
}

export const troubleUpdates = {
  markCounting: (context: Context, event: Cause): UpstreamTrouble =>
    needsCheck(context, event) ? { counting: [...(context.counting ?? []), event.group] } : {},
  clearCounting: ({ counting = [] }: Context, { group }: { readonly group: string }): UpstreamTrouble => ({
    counting: counting.filter(name => name !== group),
  }),
  countCrash(context: Context, event: Crash): UpstreamTrouble {
    const times = crashesWith(context, event)
    if (times === 0) return {}
    const others = (context.crashes ?? []).filter(([process]) => process !== crashKey(event))
    return {
      crashes: [...others, [crashKey(event), times] as const].slice(-CRASHES_KEPT_MAX),
      ...(context.budgets && others.length >= CRASHES_KEPT_MAX && { hasDroppedCrashes: true }),
    }
  },
}
