// An idle process acts for workloads without pods, such as `kube-sync` for a Deployment at zero replicas. It still
// receives revisions. It tests none, so its node counts as one without that process.

import { works } from '../domain/process-health.ts'
import type { GroupReport, ProcessReport } from '../domain/report.ts'

interface SplitReport {
  readonly counted: GroupReport
  readonly idle: readonly ProcessReport[] | undefined
}

/** Removes the idle processes from a report. A process with a fault is never idle. */
export function withoutIdleProcesses(report: GroupReport): SplitReport {
  const idle = report.programs?.filter(one => one.idle && works(one)) ?? []
  if (idle.length === 0) return { counted: report, idle: undefined }
  const programs = report.programs?.filter(one => !idle.includes(one)) ?? []
  const names = new Set(idle.map(({ process }) => process))
  for (const { process } of programs) names.delete(process)
  return { counted: { ...report, programs, processes: Math.max(0, report.processes - names.size) }, idle }
}

/** Returns every process that reads the group on a node, with the idle ones last. */
export function allProcessesOf({
  known = [],
  idle = [],
}: Partial<Record<'known' | 'idle', readonly ProcessReport[] | undefined>>): readonly ProcessReport[] {
  return idle.length === 0 ? known : [...known, ...idle]
}
