import { nodeAddress } from '../../../actors/domain/addresses.ts'
import { contextOf, isDone, isInState } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import type { Condition, Finding } from './watch-conditions.ts'

/** Raises one alert for each node on which `konor run` reports a file that was changed by hand. */
export const driftedFiles: Condition = {
  kind: 'drifted-file',
  clearReason: 'the node no longer reports a drifted file',
  evaluate(view: StateView): readonly Finding[] {
    const nodes = new Set<string>()
    for (const record of view.list('sub')) {
      const { node, known = [] } = contextOf(record)
      if (
        known.some(({ drifted }) => drifted !== undefined) &&
        !isDone(record) &&
        isInState(record, 'following')
      )
        nodes.add(node)
    }
    // The alert omits groups and paths, because its readers may lack access to the group.
    return [...nodes].map(node => ({
      subject: nodeAddress(node),
      summary: `a file that konor run manages on ${node} was changed or deleted: run konor describe node ${node}`,
    }))
  },
}
