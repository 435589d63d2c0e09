import { ClusterGossip } from '../../../runtime/server/central/membership/cluster-gossip.ts'

/**
 * Makes central's gossip member report every node as alive from its welcome on. Simulated agents are not gossip
 * members, because each member stores a record of every other, and one machine cannot hold thousands of them.
 */
export function assumeGossip(): void {
  let notify: Parameters<ClusterGossip['watch']>[0] | undefined
  ClusterGossip.prototype.watch = listener => {
    notify = listener
    return () => {}
  }
  ClusterGossip.prototype.postFor = node => {
    notify?.(node, { status: 'alive', epoch: 1 })
    return {}
  }
}
