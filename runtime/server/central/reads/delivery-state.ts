// Decides from a node's last report whether its agent and its processes have some values.

import { isRetired } from '../../../../actors/domain/node-condition.ts'
import { worksNow } from '../../../../actors/domain/process-health.ts'
import type { ProcessReport } from '../../../../actors/domain/report.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { type NamedNodes, NODES_NAMED_MAX } from '../../../core/contract/node-delivery.ts'

export interface WantedValues {
  readonly areIn: (revision: Revision) => boolean
  /** Without it, a key that needs a restart counts as delivered. */
  readonly hasKey?: (key: string) => boolean
}

export type DeliveryState = 'delivered' | 'awaiting-start' | 'lacking' | 'offline'

export function deliveryStateOf(
  { offline, active, progress, known, faults = [] }: SubscriptionContext,
  { areIn, hasKey }: WantedValues,
): DeliveryState {
  if (offline) return 'offline'
  if (active === null || !areIn(active)) return 'lacking'
  // A stored report may list no processes.
  if (known === undefined)
    return progress?.revision === active && progress.phase !== 'applied' ? 'lacking' : 'delivered'
  const behind = known.filter(
    one => (one.revision === null || !areIn(one.revision)) && !isRetired(one, active),
  )
  // Each start of a crashing process gets the values, although none lives long enough to acknowledge them.
  const isRestarting = ({ process, revision, hung }: ProcessReport): boolean =>
    revision === null &&
    !hung &&
    progress?.phase !== 'rejected' &&
    faults.some(one => one.process === process)
  if (behind.some(one => one.state !== 'gone' && !isRestarting(one))) return 'lacking'
  const needsRestart = hasKey !== undefined && known.some(one => one.restartRequired?.some(hasKey))
  // `kube-sync` acknowledges a mitigation of an unavailable workload before all pods are replaced.
  const isUpdating = hasKey !== undefined && known.some(({ slow, unhealthy }) => slow && unhealthy)
  return behind.length > 0 || needsRestart || isUpdating ? 'awaiting-start' : 'delivered'
}

export function nameNodes(
  nodes: readonly Pick<SubscriptionContext, 'node' | 'faults' | 'known'>[],
): NamedNodes {
  const items = nodes.slice(0, NODES_NAMED_MAX).map(({ node, faults = [], known = [] }) => ({
    node,
    ...(faults.length > 0 && {
      faults: faults.map(({ since: _since, ...fault }) =>
        fault.cause === 'crashing' && isRunning(known, fault.process) ? { ...fault, running: true } : fault,
      ),
    }),
  }))
  return { total: nodes.length, items }
}

function isRunning(known: readonly ProcessReport[], name: string | undefined): boolean {
  const instances = known.filter(({ process }) => process === name)
  return instances.length > 0 && instances.every(worksNow)
}
