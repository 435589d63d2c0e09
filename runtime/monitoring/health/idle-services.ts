// An idle service is evidence for neither side. Three hung nodes beside three that stopped yesterday are an outage.
// One killed process in a planned stop is not. So a stopped node counts, unless it stopped before the failure.

import { START_MAX_MS } from '../../../actors/domain/process-health.ts'
import { absenceOf } from '../../../actors/subscription/absences.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import type { Evaluation, JudgedNode } from './judge-symptoms.ts'
import { type GroupFacts, stateOf } from './process-states.ts'

/** Omits the services that were idle when the newest symptom began, and the nodes that have no others. */
export function withoutIdleServices(
  at: Evaluation & GroupFacts,
  members: readonly SubscriptionContext[],
  nodes: readonly JudgedNode[],
): readonly JudgedNode[] {
  const subs = new Map(members.flatMap(sub => (sub.absences === undefined ? [] : [[sub.node, sub] as const])))
  if (subs.size === 0) return nodes
  let failedMs = -Infinity
  for (const { node, symptoms } of nodes)
    for (const { process, is, beganMs } of symptoms) {
      const absence = is === 'missing' ? absenceOf(subs.get(node) ?? {}, process) : undefined
      // A supervisor kills a process only after its grace period, so that end may belong to the same planned stop.
      const wallMs = absence ? absence.sinceMs - START_MAX_MS : at.wallMs - at.monotonicMs + beganMs
      failedMs = Math.max(failedMs, wallMs)
    }
  return nodes.flatMap(one => {
    const sub = subs.get(one.node)
    const idle = sub?.absences?.flatMap(({ process, cause, sinceMs }) =>
      (cause === 'starting' || sinceMs < failedMs) &&
      stateOf(at, sub, process) === 'idle' &&
      one.symptoms.every(symptom => symptom.process !== process || !symptom.isLasting)
        ? process
        : [],
    )
    if (!idle?.length) return one
    const processes = one.processes.filter(name => !idle.includes(name))
    const symptoms = one.symptoms.filter(({ process }) => !idle.includes(process))
    return processes.length === 0 ? [] : { ...one, processes, symptoms }
  })
}
