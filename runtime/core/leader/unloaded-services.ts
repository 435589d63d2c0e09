// Finds the services that may not have run a change. Stored verdicts depend on it (`derive-verdict.ts`).

import type { Revision } from '../../../actors/domain/revision.ts'
import type { UnloadedService } from '../../../actors/domain/verdict.ts'
import { LOADS } from '../contract/service-evidence.ts'
import { contextOf, isDone } from '../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../kernel/kernel-state.ts'
import { serviceReportsOf } from './service-reports.ts'
import { groupNamed } from './state-queries.ts'

/** A job can have thousands of groups, and few have such a service. */
const WITH_WEAK_LOADS: ActorIndex<'sub'> = {
  kind: 'sub',
  keysOf(record) {
    const { group, offline, known = [], idle } = contextOf(record)
    const isWeak = idle !== undefined || known.some(({ loads }) => isWeakLoad(loads))
    return !isDone(record) && !offline && isWeak ? [group] : []
  },
}

/** Reads the online nodes, and omits a service that started after `untilMs`. */
export function unloadedServices(
  view: StateView,
  name: string,
  revision: Revision | null,
  untilMs = Infinity,
): readonly UnloadedService[] {
  const nodes = view.listUnder(WITH_WEAK_LOADS, name).map(contextOf)
  const group = nodes.length === 0 ? undefined : groupNamed(view, name)
  if (group === undefined) return []
  const { processes: listed = [], revisions } = group
  // In a group that lists its services, any other process may be a script.
  const reports = nodes
    .flatMap(serviceReportsOf)
    .filter(({ process, sinceMs }) => sinceMs <= untilMs && (listed.length === 0 || listed.includes(process)))
  const weak = [...Map.groupBy(reports, ({ process }) => process)]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([process, own]) => {
      const cause = LOADS.filter(isWeakLoad).find(loads => own.some(one => one.loads === loads))
      return cause === undefined ? [] : { process, cause }
    })
  // A workload that was scaled down later may have tested the change.
  const atMs = revisions.find(one => one.revision === revision)?.atMs ?? 0
  const idle = nodes.flatMap(({ node, idle: processes = [], idleAtMs = 0 }) =>
    idleAtMs <= atMs ? processes.map(({ process }) => ({ process, cause: 'idle', node }) as const) : [],
  )
  return [...weak, ...idle]
}

function isWeakLoad(loads: string | undefined): loads is 'never' | 'unverified' {
  return loads === 'never' || loads === 'unverified'
}
