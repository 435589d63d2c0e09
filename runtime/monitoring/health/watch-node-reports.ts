import { nodeAddress } from '../../../actors/domain/addresses.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { contextOf, isDone, isInState } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Condition, Finding } from './watch-conditions.ts'

/** Raises one alert for each node on which `konor run` reports a file that was changed by hand. */
export const driftedFiles: Condition = {
  kind: 'drifted-file',
  evaluate: view =>
    findingsOf(
      view,
      ({ known = [] }) => known.some(({ drifted }) => drifted !== undefined),
      node =>
        `a file that konor run manages on ${node} was changed or deleted: run konor describe node ${node}`,
    ),
}

/** Rollouts excuse such a node, so nothing else shows that it falls behind. */
export const unwritableDisks: Condition = {
  kind: 'unwritable-disk',
  evaluate: view =>
    findingsOf(
      view,
      ({ faults = [] }) => faults.some(({ cause }) => cause === 'unwritable'),
      node => `the agent on ${node} cannot write to its data directory, and may serve outdated values`,
    ),
}

/** An alert omits groups and paths, because its readers may lack access to the group. */
function findingsOf(
  view: StateView,
  isReported: (sub: SubscriptionContext) => boolean,
  summaryOf: (node: string) => string,
): readonly Finding[] {
  const records = view
    .list('sub')
    .filter(one => isReported(contextOf(one)) && !isDone(one) && isInState(one, 'following'))
  const nodes = new Set(records.map(one => contextOf(one).node))
  return [...nodes].map(node => ({ subject: nodeAddress(node), summary: summaryOf(node) }))
}
