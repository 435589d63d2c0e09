import { groupAddress } from '../../../actors/domain/addresses.ts'
import { absenceOf, isStartingBesideOthers, workingProcesses } from '../../../actors/subscription/absences.ts'
import { liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { followersOf } from '../../core/leader/waves/wave-outlook.ts'
import type { Anomaly } from './anomalies/anomaly.ts'

/** Long enough for a process to restart. */
export const MISSING_AFTER_MS = 30_000
/** Maximum number of processes in an alert's evidence. */
const NAMES_MAX = 8

/** Finds groups in which a known or expected process is not running, and so cannot acknowledge or reject a change. */
export function watchProcesses(view: StateView, wallMs: number): readonly Anomaly[] {
  return liveContexts(view.list('group')).flatMap(({ name }) => missingIn(view, name, wallMs))
}

function missingIn(view: StateView, group: string, wallMs: number): readonly Anomaly[] {
  const members = followersOf(view, group)
  const working = workingProcesses(members)
  // The process state of an offline node is unknown, and another alert reports the node.
  const missing = members.flatMap(sub =>
    (sub.offline ? [] : (sub.known ?? [])).flatMap(({ process, state }) =>
      state === 'gone' &&
      wallMs - (absenceOf(sub, process) ?? sub).sinceMs >= MISSING_AFTER_MS &&
      !isStartingBesideOthers(sub, process, working, wallMs)
        ? `${process} on ${sub.node}`
        : [],
    ),
  )
  if (missing.length === 0) return []
  const named = missing.slice(0, NAMES_MAX)
  const more = missing.length > named.length ? `, and ${missing.length - named.length} more` : ''
  return [
    {
      kind: 'missing-program',
      subject: groupAddress(group),
      severity: 'warning',
      summary: `${group}: ${named.join(', ')}${more} ${missing.length === 1 ? 'is' : 'are'} not running`,
      evidence: { group, programs: named, count: missing.length },
    },
  ]
}
