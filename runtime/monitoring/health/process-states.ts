// Classifies one process name on one node. A service that does not run is a failure only with evidence of harm.

import { jobAddress } from '../../../actors/domain/addresses.ts'
import { faultOf, momentaryFaultOf, works } from '../../../actors/domain/process-health.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import {
  type Absence,
  absenceOf,
  isOverdue,
  isStartingBesideOthers,
  workingProcesses,
} from '../../../actors/subscription/absences.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { isReverted } from '../../core/leader/suspected-change.ts'
import type { ProcessSample } from './anomalies/failing-process.ts'
import { mitigationOfRevision } from '../../core/leader/mitigation.ts'

/** A process that starts within this time after a change may have restarted for it. */
const RESTART_MS_MAX = 60_000

export const EXIT_REASONS = {
  change: 'clean exit soon after a change; an undo does not restart it',
  loop: 'clean exit within a minute of each start',
} as const

export interface GroupFacts {
  readonly view: StateView
  readonly group: GroupContext
  readonly wallMs: number
  /** The process names that work on any node. */
  readonly working: ReadonlySet<string>
}

export function groupFacts(
  view: StateView,
  group: GroupContext,
  members: readonly SubscriptionContext[],
  wallMs: number,
): GroupFacts {
  return { view, group, wallMs, working: workingProcesses(members) }
}

export function stateOf(
  facts: GroupFacts,
  sub: SubscriptionContext,
  process: string,
): ProcessSample['state'] {
  const instances = sub.known?.filter(one => one.process === process) ?? []
  if (instances.some(one => momentaryFaultOf(one) === 'hung')) return 'hung'
  if (isStartingBesideOthers(sub, process, facts.working, facts.wallMs)) return 'idle'
  const unhealthy = instances.find(one => one.unhealthy)
  if (unhealthy !== undefined) return unhealthy.revision === null ? 'starting' : 'unhealthy'
  // `kube-sync` cannot see its pods, so they have not recovered.
  if (instances.some(({ slow, state }) => slow && state === 'stale')) return 'down'
  if (!instances.some(({ state }) => state === 'gone' || state === 'refused')) return 'healthy'
  if (!instances.every(one => one.state === 'gone' || faultOf(one) === 'failing')) return 'down'
  if (facts.group.processes?.includes(process)) return absentState(facts, sub, process)
  const hasCrashed = instances.some(
    ({ state, unlisted, baking, exits = 0 }) => state === 'gone' && exits > 0 && !unlisted && !baking,
  )
  return hasCrashed ? 'missing' : 'down'
}

function absentState(facts: GroupFacts, sub: SubscriptionContext, process: string): ProcessSample['state'] {
  const absence = absenceOf(sub, process)
  // The node has not reported since fold version 35.
  if (absence === undefined)
    return sub.known?.some(one => one.process === process && one.instance !== '') ? 'missing' : 'idle'
  if (absence.cause === 'failed') return 'missing'
  if (absence.cause === 'stopped')
    return changeBefore(facts, absence) !== undefined && !hasSuccessor(sub, absence) ? 'missing' : 'idle'
  if (!isOverdue(absence, facts.wallMs)) return 'idle'
  return absence.cause === 'interrupted' || isOutage(facts, sub, process) ? 'overdue' : 'idle'
}

/** After a rename, a process that `spec.processes` does not list yet has started, and serves the requests. */
function hasSuccessor({ known = [] }: SubscriptionContext, { changedMs = Infinity }: Absence): boolean {
  const fromMs = changedMs + RESTART_MS_MAX
  return known.some(one => one.unlisted && works(one) && one.requests === 'counted' && one.sinceMs > fromMs)
}

/** Returns the ordinary change that a clean stop followed. One that was rolled back before the stop does not count. */
export function changeBefore(
  { view, group }: GroupFacts,
  { after = [] }: Pick<Absence, 'after'>,
): Revision | undefined {
  return after.find((revision, index) => {
    const change = group.revisions.find(one => one.revision === revision)
    if (change === undefined || change.kind === 'restore' || change.isUrgent) return false
    // Only the job shows that a revision is an undo. Without it, the stop is too old for a new alert.
    if (view.get(jobAddress(change.job)) === undefined || mitigationOfRevision(view, change).isUndo)
      return false
    return index === 0 || (change.outcome === 'committed' && !isReverted(view, group, change))
  })
}

/** A kill switch may be meant to end a service. */
export function followsMitigation(facts: GroupFacts, exit: Pick<Absence, 'after'>): boolean {
  return exit.after !== undefined && changeBefore(facts, exit) === undefined
}

/**
 * Whether a service that has never started on a node is an outage. A name that has never connected in the group may be
 * a one-off command, unless it has replaced all of the group's services.
 */
function isOutage(
  { group, working }: GroupFacts,
  { known = [] }: SubscriptionContext,
  process: string,
): boolean {
  const { processes = [], startedProcesses = [], runTime } = group
  const isRenamed = known.some(one => one.unlisted && works(one))
  if (working.has(process) || isRenamed) return false
  const services = startedProcesses.filter(name => processes.includes(name))
  return services.length > 0 ? services.includes(process) : runTime !== undefined && !known.some(works)
}
