// Reports whether each process counts requests, and whether it is flagged.

import type { ProcessReport } from '../../actors/domain/report.ts'
import { NO_TRAFFIC } from '../../actors/domain/traffic.ts'
import type { GroupState } from './group-state.ts'

export function withRequestStatus(
  listed: readonly ProcessReport[],
  state: GroupState,
): readonly ProcessReport[] {
  if (!isWatched(state)) return listed
  const isPolled = new Map<string, boolean>()
  for (const { process, requests } of state.registrations.values())
    isPolled.set(process, requests ?? isPolled.get(process) ?? false)
  // Central counts a node's oldest flag, and that of an urgent change stalls no soak.
  const hasFlag = state.requests.some(({ process, flag }) => flag !== undefined && isPolled.has(process))
  const { withoutSource, withoutRoutes, withoutDurations, stopped, withUnreadLines } = state.countingGaps
  return listed.map(given => {
    if (given.state === 'gone') return given
    const one: ProcessReport = {
      ...given,
      ...(withUnreadLines.includes(given.process) && { unreadLines: true }),
    }
    const uncounted: ProcessReport = {
      ...one,
      requests: 'uncounted',
      ...(withoutSource.includes(one.process) && { lostSource: true }),
    }
    if (isPolled.get(one.process) === false) return { ...one, requests: 'unsupported' }
    const known = state.requests.find(({ process }) => process === one.process)
    if (known === undefined) return uncounted
    const counting: ProcessReport = {
      ...one,
      requests: known.isIdle ? 'idle' : 'counted',
      traffic: state.traffic.get(one.process) ?? NO_TRAFFIC,
      ...(known.idleSinceMs !== undefined && { idleSinceMs: known.idleSinceMs }),
      ...(withoutRoutes.includes(one.process) && { withoutRoutes: true }),
      ...(withoutDurations.includes(one.process) && { withoutDurations: true }),
      ...(stopped.includes(one.process) && { countsStopped: true }),
    }
    const flag = known.flag ?? (hasFlag ? undefined : known.urgentFlag)
    if (flag === undefined) return uncounted.lostSource ? uncounted : counting
    const { onset, baseline, beganAtMs, rule, count, isRefusing } = flag
    const percent = Math.round((100 * (isRefusing ? (count.refused ?? 0) : count.failed)) / count.total)
    return {
      ...counting,
      failingSince: onset,
      ...(beganAtMs && { failingAtMs: beganAtMs }),
      // An older agent may have stored a flag for refusals, which it did not mark.
      ...(percent > 0 && { failingPercent: percent }),
      ...(isRefusing && { refusing: true }),
      ...(baseline.total > 0 && !rule.isLate && { baseline }),
    }
  })
}

/** A new baseline changes no report. */
export function hasRequestStatusChanged(before: GroupState, after: GroupState): boolean {
  if (isWatched(before) !== isWatched(after) || before.countingGaps !== after.countingGaps) return true
  if (before.traffic !== after.traffic) return true
  return before.requests !== after.requests && statusKey(before) !== statusKey(after)
}

function isWatched({ desire, requests }: GroupState): boolean {
  return desire?.watchRequests === true || requests.length > 0
}

function statusKey({ requests }: GroupState): string {
  return JSON.stringify(
    requests.map(({ process, isIdle, flag, urgentFlag }) => [
      process,
      isIdle,
      flag?.onset,
      urgentFlag?.onset,
    ]),
  )
}
