/*
 * Starts a soak again when a deploy or a restart, and not a recovery, ends an outage of an upstream service. Otherwise,
 * the young processes of several deploys would add up to a soak that none of them survived.
 */
import { SINCE } from '../domain/fold-version.ts'
import type { GroupStatus } from '../domain/group-order.ts'
import type { Revision } from '../domain/revision.ts'
import type { Stamped } from '../domain/statechart.ts'

/** A process may be unhealthy for this long merely because it shuts down. */
const SHUTDOWN_MS_MAX = 60_000
/** A deploy may start new processes first. They end the outage this long before the failing ones go. */
const SURGE_MS_MAX = 10 * 60_000

export interface UpstreamOutages {
  /** The last time in which a service of each group was broken with the change. Since fold version 35. */
  readonly outages?: readonly { readonly group: string; readonly fromMs: number; readonly toMs?: number }[]
}

/** @param own the revision that brought the change to the status's group. */
export function trackOutages(
  { outages = [] }: UpstreamOutages,
  { group, brokenSince = -1, replacedSince = -1, at }: GroupStatus & Stamped,
  own: Revision,
): UpstreamOutages & { readonly soakedMs?: 0 } {
  if (at.fold < SINCE.replacementsRestartSoaks) return {}
  const last = outages.find(one => one.group === group)
  const { fromMs = at.timeMs, toMs = at.timeMs } = last ?? {}
  const isRestarted =
    replacedSince >= own && toMs - fromMs > SHUTDOWN_MS_MAX && at.timeMs - toMs <= SURGE_MS_MAX
  const [wasBroken, isBroken] = [last !== undefined && last.toMs === undefined, brokenSince >= own]
  const next = isBroken ? { group, fromMs: at.timeMs } : { group, fromMs, toMs }
  return {
    ...(isRestarted && { soakedMs: 0 }),
    ...(wasBroken !== isBroken && { outages: [...outages.filter(one => one !== last), next] }),
  }
}
