// Names the services that may not have run a job's change. Their acknowledgement shows only that it was delivered.

import type { JobContext } from '../../../../actors/job/context.ts'
import { contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../core/kernel/kernel-state.ts'
import { keysText } from '../../../core/leader/committed-values.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { visibleText } from '../../../lib/text/printable-text.ts'
import { listedServices, surveyServices } from '../protection/evidence.ts'

const REASONS = {
  never: 'because it loads a change only at its next start',
  unverified: 'because nothing confirms that it loads a change',
  idle: 'because its workloads run no pod',
} as const

/** A job can have thousands of groups, and few have such a service. */
const WITH_WEAK_LOADS: ActorIndex<'sub'> = {
  kind: 'sub',
  keysOf(record) {
    const { group, offline, known = [], idle } = contextOf(record)
    const isWeak = idle !== undefined || known.some(({ loads = '' }) => loads in REASONS)
    return !isDone(record) && !offline && isWeak ? [group] : []
  },
}

/** A service that started after the job had finished is omitted, once the group has another revision. */
export function untestedServices(
  view: StateView,
  name: string,
  revision: number | null,
  finishedAtMs: number | null,
): readonly { readonly loads: string; readonly text: string }[] {
  const nodes = view.listUnder(WITH_WEAK_LOADS, name).map(contextOf)
  const group = nodes.length === 0 ? undefined : groupNamed(view, name)
  if (group === undefined) return []
  const untilMs = group.committed?.revision === revision ? Infinity : (finishedAtMs ?? Infinity)
  // A workload that was scaled down later may have tested the change.
  const idle = nodes.flatMap(({ node, idle: processes = [], idleAtMs = 0 }) =>
    idleAtMs <= (group.revisions.find(one => one.revision === revision)?.atMs ?? 0)
      ? processes.map(({ process }) => ({
          loads: 'idle',
          text: `${visibleText(process)} on ${node} in ${name}`,
        }))
      : [],
  )
  const weak = listedServices(group, surveyServices(nodes))
    .filter(({ reports }) => reports.some(({ sinceMs }) => sinceMs <= untilMs))
    .map(({ process, loads }) => ({ loads, text: `${visibleText(process)} in ${name}` }))
  return [...weak, ...idle]
}

export function untestedServiceNotes(
  view: StateView,
  { outcomes, finishedAtMs }: JobContext,
): readonly string[] {
  const found = outcomes.flatMap(({ group, outcome, revision }) =>
    outcome === 'committed' ? untestedServices(view, group, revision, finishedAtMs) : [],
  )
  return Object.entries(REASONS).flatMap(([loads, reason]) => {
    const services = found.flatMap(one => (one.loads === loads ? one.text : []))
    return services.length === 0 ? [] : `untested: ${keysText(services)}, ${reason}`
  })
}
