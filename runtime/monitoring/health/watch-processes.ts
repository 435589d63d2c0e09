import { groupAddress } from '../../../actors/domain/addresses.ts'
import { contextOf, isInState, liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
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
  const missing = view
    .listBelow(`sub/${group}/`)
    .filter(record => isInState(record, 'following'))
    .map(record => contextOf(record))
    // The process state of an offline node is unknown, and another alert reports the node.
    .filter(({ offline, sinceMs }) => !offline && wallMs - sinceMs >= MISSING_AFTER_MS)
    .flatMap(({ node, known = [] }) =>
      known.filter(({ state }) => state === 'gone').map(({ process }) => `${process} on ${node}`),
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
