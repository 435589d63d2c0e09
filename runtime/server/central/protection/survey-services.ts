import type { ProcessReport } from '../../../../actors/domain/report.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import {
  COVERAGE_TEXTS,
  type CoverageState,
  type RequestCoverage,
} from '../../../core/contract/request-coverage.ts'

const COVERAGE_ROWS_MAX = 64

/** One process name. Each list has one report for each node. */
export interface Service {
  readonly process: string
  readonly nodes: ReadonlySet<string>
  readonly reports: readonly ProcessReport[]
}

/** Returns the process names that run on these nodes, sorted. */
export function surveyServices(online: readonly SubscriptionContext[]): readonly Service[] {
  const byName = new Map<string, Map<string, ProcessReport>>()
  for (const { node, known = [] } of online)
    for (const report of known) {
      if (report.state === 'gone') continue
      const reports = byName.get(report.process) ?? new Map<string, ProcessReport>()
      byName.set(report.process, reports.set(node, report))
    }
  return [...byName]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([process, reports]) => ({
      process,
      nodes: new Set(reports.keys()),
      reports: [...reports.values()],
    }))
}

export function coverageOf({ requests, failingSince, canary }: ProcessReport): CoverageState {
  if (failingSince !== undefined) return 'failing'
  return canary === undefined ? (requests ?? 'unknown') : 'canary'
}

/** Returns one row for each process name and state, problems first. */
export function requestCoverage(services: readonly Service[]): readonly RequestCoverage[] {
  return (Object.keys(COVERAGE_TEXTS) as CoverageState[])
    .flatMap(state =>
      services.flatMap(({ process, reports }) => {
        const nodes = reports.filter(one => coverageOf(one) === state).length
        return nodes === 0 ? [] : { process, state, nodes }
      }),
    )
    .slice(0, COVERAGE_ROWS_MAX)
}
