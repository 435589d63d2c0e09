// Derives from the nodes' reports what a rollout can observe of each service: how it loads a change, and its traffic.

import type { ProcessReport } from '../../../../actors/domain/report.ts'
import { REQUEST_SLOT_MS, REQUEST_SLOTS_MAX } from '../../../../actors/domain/request-counts.ts'
import { isEnoughToJudge, NO_TRAFFIC, TRAFFIC_MEMORY_MS } from '../../../../actors/domain/traffic.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import {
  COVERAGE_TEXTS,
  type CoverageState,
  type RequestCoverage,
} from '../../../core/contract/request-coverage.ts'
import { LOADS, type ServiceEvidence } from '../../../core/contract/service-evidence.ts'
import { type ServiceReport, serviceReportsOf } from '../../../core/leader/service-reports.ts'

const ROWS_MAX = 64
const WINDOWS_PER_HOUR = 3_600_000 / (REQUEST_SLOTS_MAX * REQUEST_SLOT_MS)

/** One process name. `reports` has one report for each node. */
export interface Service extends ServiceEvidence {
  readonly nodes: ReadonlySet<string>
  readonly reports: readonly ServiceReport[]
}

/** Returns the process names that run on these nodes, sorted. */
export function surveyServices(online: readonly SubscriptionContext[]): readonly Service[] {
  return [...Map.groupBy(online.flatMap(serviceReportsOf), ({ process }) => process)]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([process, reports]) => ({
      process,
      loads: LOADS.find(loads => reports.some(one => one.loads === loads)) ?? 'unknown',
      requestsPerMinute: Math.round(
        reports.reduce((sum, { traffic }) => sum + (traffic?.perHour ?? 0), 0) / 60,
      ),
      routes: reports.reduce((most, { traffic }) => Math.max(most, traffic?.routes ?? 0), 0),
      nodes: new Set(reports.map(({ node }) => node)),
      reports,
    }))
}

/** Only such a service can have `--port`. Its report does not show whether it has. */
export function isStartedByRun({ wrapper, withoutCommand }: ServiceReport): boolean {
  return wrapper === true && withoutCommand !== true
}

/** In a group that lists its services, any other process may be a script. */
export function listedServices(
  { processes = [] }: Pick<GroupContext, 'processes'>,
  all: readonly Service[],
): readonly Service[] {
  return processes.length === 0 ? all : all.filter(({ process }) => processes.includes(process))
}

export function evidenceViews(services: readonly Service[]): readonly ServiceEvidence[] {
  return services
    .slice(0, ROWS_MAX)
    .map(({ process, loads, requestsPerMinute, routes }) => ({ process, loads, requestsPerMinute, routes }))
}

/** Returns the most requests within three minutes of the last day. */
export function peakOf({ traffic = NO_TRAFFIC }: ServiceReport, wallMs: number): number {
  return wallMs - traffic.peakAtMs > TRAFFIC_MEMORY_MS ? 0 : traffic.peak
}

/** Returns the mean number of requests within three minutes, in the busiest hour of the last day. */
export function steadyRateOf(report: ServiceReport, wallMs: number): number {
  const { perHour, busiestHour } = report.traffic ?? NO_TRAFFIC
  return Math.min(peakOf(report, wallMs), Math.max(perHour, busiestHour) / WINDOWS_PER_HOUR)
}

/**
 * Whether a rollout could have judged the service's requests at some time in the last day.
 * @param waves Returns the nodes whose requests each bake pools.
 */
export function hadEnoughTraffic(
  { process, reports }: Service,
  { busyTimes = [] }: Pick<GroupContext, 'busyTimes'>,
  wallMs: number,
  waves: () => readonly (readonly string[])[],
): boolean {
  if (reports.some(one => isEnoughToJudge(peakOf(one, wallMs)))) return true
  // An earlier node's traffic is no evidence for a service that can no longer count.
  const canCount = reports.some(one => one.requests !== 'unsupported' && !one.lostSource)
  if (canCount && busyTimes.some(one => one.process === process && wallMs - one.atMs <= TRAFFIC_MEMORY_MS))
    return true
  // The peaks of two nodes can be hours apart, so only their rates add up.
  const shares = new Map(reports.map(one => [one.node, steadyRateOf(one, wallMs)]))
  const sumOf = (nodes: Iterable<string>): number =>
    [...nodes].reduce((sum, one) => sum + (shares.get(one) ?? 0), 0)
  return isEnoughToJudge(sumOf(shares.keys())) && waves().some(nodes => isEnoughToJudge(sumOf(nodes)))
}

/** `canary` is the released name of `counted` for a Deployment with a canary pod. */
export function coverageOf({ requests = 'unknown', failingSince, canary }: CoveredReport): CoverageState {
  if (failingSince !== undefined) return 'failing'
  return requests === 'counted' && canary !== undefined ? 'canary' : requests
}

type CoveredReport = Pick<ProcessReport, 'failingSince' | 'canary'> & { readonly requests?: CoverageState }

/** Returns one row for each process name and state, problems first. */
export function requestCoverage(services: readonly Service[]): readonly RequestCoverage[] {
  return (Object.keys(COVERAGE_TEXTS) as CoverageState[])
    .flatMap(state =>
      services.flatMap(({ process, reports }) => {
        const nodes = reports.filter(one => coverageOf(one) === state).length
        return nodes === 0 ? [] : { process, state, nodes }
      }),
    )
    .slice(0, ROWS_MAX)
}
