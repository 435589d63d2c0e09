import { allProcessesOf } from '../../../../actors/subscription/idle-processes.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { harmsAppliedNodes } from '../../../core/contract/evidence-basis.ts'
import {
  isUnhealthyStatus,
  type NodeRolloutStatus,
  nodeStatusOf,
} from '../../../core/contract/node-status.ts'
import { type ActorRecord, contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isUnhealthy } from '../../../core/kinds/group/revision-progress.ts'
import { oncePerKey } from '../../../lib/collections/once-per-key.ts'
import { cohortOf, revisionOf, statusFacts } from './group-reads.ts'
import { evidenceOf } from './rollout-evidence.ts'

/** Returns a function that computes a node's current status in a group. It must not outlast a request. */
export function nodeStatuses(view: StateView): (sub: ActorRecord<'sub'>) => NodeRolloutStatus {
  const rolloutOf = oncePerKey((name: string) => {
    const record = view.get(groupAddress(name))
    if (record === undefined) return undefined
    const group = contextOf(record)
    const evidence = group.candidate === null ? undefined : evidenceOf(view, name, group.candidate.revision)
    return {
      cohort: cohortOf(view, group),
      revision: revisionOf(record),
      isHarmful: harmsAppliedNodes(evidence),
    }
  })
  return record => {
    const sub = contextOf(record)
    const rollout = rolloutOf(sub.group)
    const facts = statusFacts(view, record, rollout?.cohort)
    const is = nodeStatusOf(facts, rollout?.revision)
    if (is === 'applied' && rollout?.isHarmful === true) return 'harmed'
    if (isUnhealthyStatus(is) || is === 'absent' || is === 'left') return is
    if (facts.liveness === 'suspect') return 'suspect'
    return is !== 'draining' && allProcessesOf(sub).some(isUnhealthy) ? 'unhealthy' : is
  }
}
