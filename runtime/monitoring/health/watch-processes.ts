import { groupAddress, nodeAddress } from '../../../actors/domain/addresses.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { absenceOf, isStartingBesideOthers, workingProcesses } from '../../../actors/subscription/absences.ts'
import { contextAt, liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { forgetLostAdvice } from '../../core/leader/suspected-change.ts'
import { followersOf } from '../../core/leader/waves/wave-outlook.ts'
import type { Anomaly } from './anomalies/anomaly.ts'
import { ALERTS } from './alert-kinds.ts'

/** Long enough for a process to restart. */
export const MISSING_AFTER_MS = ALERTS['missing-program'].afterMs
/** Long enough for a deploy that stops the old nodes first. */
const DESERTED_AFTER_MS = 5 * 60_000
/** Maximum number of processes in an alert's evidence. */
const NAMES_MAX = 8

/** Finds groups in which a known or expected process is not running, and so cannot acknowledge or reject a change. */
export function watchProcesses(view: StateView, wallMs: number): readonly Anomaly[] {
  return liveContexts(view.list('group')).flatMap(group => {
    const missing = missingIn(view, group.name, wallMs)
    return missing.length > 0 ? missing : desertedIn(view, group, wallMs)
  })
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

/** Finds the listed services that have worked, and whose nodes have all gone, for whatever reason. */
function desertedIn(view: StateView, group: GroupContext, wallMs: number): readonly Anomaly[] {
  const { name, processes = [], startedProcesses = [], vacancies = [] } = group
  const services = startedProcesses.filter(one => processes.includes(one))
  if (services.length === 0) return []
  const subs = liveContexts(view.listBelow(`sub/${name}/`))
  if (subs.some(({ offline, known = [] }) => !offline && known.some(one => one.revision !== null))) return []
  const ended = vacancies.filter(({ process }) => services.includes(process))
  const hosts = subs.filter(({ offline, stay }) => offline && stay === undefined)
  const sinceMs = [
    ...ended.map(one => one.changedMs),
    ...hosts.map(({ node }) => contextAt(view, nodeAddress(node))?.sinceMs ?? -Infinity),
  ].reduce((latest, one) => Math.max(latest, one), -Infinity)
  if (sinceMs === -Infinity || wallMs - sinceMs < DESERTED_AFTER_MS) return []
  const named = services.slice(0, NAMES_MAX)
  const advice = ended.length === 0 ? '' : `. ${forgetLostAdvice(name)}`
  return [
    {
      kind: 'missing-program',
      subject: groupAddress(name),
      severity: 'warning',
      summary: `${name}: no node has run ${named.join(', ')} for five minutes${advice}`,
      evidence: { group: name, programs: named, count: services.length },
    },
  ]
}
