// Counts the nodes of each process name, and those on which it is in trouble. Waves, urgent changes and soaks share it.

import type { Amount, ProcessTally, TroubleVerdict } from '../domain/cohort.ts'
import { type CountedNode, phaseFor, type RevisionRef } from '../domain/counts.ts'
import { includesSorted } from '../domain/lower-bound.ts'
import { newFailures } from '../domain/node-condition.ts'
import { isWidespread } from '../domain/process-health.ts'
import { legacyNamesProcess } from '../domain/legacy-reasons.ts'
import { isFailure } from '../domain/process-outcome.ts'

/** Maximum number of process names in a tally. Any further one only uses the failure budget. */
const PROCESSES_MAX = 64

/** Whether a node has neither applied nor rejected the revision. A node that only misses a process has responded. */
export function owesResponse(wanted: RevisionRef, status: CountedNode): boolean {
  const phase = phaseFor(status, wanted)
  return phase === 'pending' || (phase !== 'rejected' && status.progress?.phase !== 'applied')
}

/** Returns the processes because of which a node rejects the revision, or has not proved it. */
export function troubledProcesses(wanted: RevisionRef, status: CountedNode): readonly string[] {
  const { services = [], faults = [], unbaked = services, isUnstable } = status.condition ?? {}
  if (owesResponse(wanted, status)) return services
  const phase = phaseFor(status, wanted)
  if (phase === 'rejected') return rejectingProcesses(wanted, status)
  // An earlier crash loop ends later than the bake that its fix has finished.
  if (phase === 'applied' && status.owes === undefined) return []
  return [...faults.flatMap(({ process }) => process ?? []), ...(isUnstable ? unbaked : [])]
}

/** If a process newly fails, the old faults of the node's other processes do not count against the revision. */
function rejectingProcesses(
  { revision }: RevisionRef,
  { condition, progress }: CountedNode,
): readonly string[] {
  const { services = [], gone = [], faults = [], outcomes } = condition ?? {}
  const known = [...services, ...gone.map(({ process }) => process)]
  if (outcomes === undefined)
    return known.filter(process => legacyNamesProcess(progress?.reason ?? '', process))
  const oldFaults = faults.filter(({ since }) => since < revision)
  const added = newFailures(outcomes, oldFaults)
  const failures = added.length > 0 ? added : outcomes.filter(isFailure)
  return known.filter(process => failures.some(one => one.process === process))
}

/**
 * Includes the scripts that have succeeded with the revision. One failed run would otherwise be their only one.
 * On a node that rejects the revision, it omits the processes whose outcome is unknown.
 */
export function processesOf(wanted: RevisionRef, status: CountedNode): readonly string[] {
  const { services = [], finished = [], outcomes } = status.condition ?? {}
  const counted =
    outcomes !== undefined && phaseFor(status, wanted) === 'rejected'
      ? services.filter(process => outcomes.some(one => one.process === process))
      : services
  return status.active === wanted.revision ? [...counted, ...finished] : counted
}

/** Whether a process has yet to answer, on a node on which another one has rejected the revision. */
function isPending({ condition }: CountedNode, process: string): boolean {
  return condition?.outcomes?.some(one => one.process === process && one.code === 'pending') === true
}

/** Adds or removes one node. An offline node counts for no process. */
export function withProcessesTallied<Tally extends ProcessTally>(
  wanted: RevisionRef,
  tally: Tally,
  node: string,
  status: CountedNode | null,
  by: 1 | -1,
): Tally {
  if (status?.offline !== false || (tally.affected && !includesSorted(tally.affected, node))) return tally
  const troubled = troubledProcesses(wanted, status)
  const isRejected = phaseFor(status, wanted) === 'rejected'
  const processes = [...tally.processes]
  for (const process of new Set([...processesOf(wanted, status), ...troubled])) {
    const found = processes.findIndex(one => one.process === process)
    const known = processes[found] ?? { nodes: 0, troubled: 0, rejected: 0 }
    const change = troubled.includes(process) ? by : 0
    processes[found < 0 ? processes.length : found] = {
      process,
      nodes: known.nodes + by,
      troubled: known.troubled + (isRejected && isPending(status, process) ? by : change),
      rejected: known.rejected + (isRejected ? change : 0),
    }
  }
  return { ...tally, processes: processes.slice(0, PROCESSES_MAX) }
}

/** Returns undefined if no process is in trouble on too many of its nodes. */
export function judgeProcesses({ processes }: ProcessTally, budget: Amount): TroubleVerdict | undefined {
  if (processes.some(({ rejected, nodes }) => isWidespread(rejected, nodes, budget))) return 'fatal'
  return processes.some(({ troubled, nodes }) => isWidespread(troubled, nodes, budget))
    ? 'blocking'
    : undefined
}
