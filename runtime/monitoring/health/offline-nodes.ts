import type { Clock } from '../../lib/ports/clock.ts'
import { nodeOutages } from './node-outages.ts'
import type { Condition } from './watch-conditions.ts'

/** Long enough for a node to reboot, and for a silent group to raise its own alert first. */
export const OFFLINE_AFTER_MS = 90_000

/** Alerts on offline nodes. Excludes expected departures: graceful leaves (`left`) and ephemeral nodes. */
export function offlineNodes(clock: Clock): Condition {
  return nodeOutages(
    {
      kind: 'offline-nodes',
      clearReason: 'the nodes are online again or were removed',
      problem: 'went offline unexpectedly',
      afterMs: OFFLINE_AFTER_MS,
      sinceMs: ({ ephemeral, sinceMs }, liveness) =>
        liveness === 'offline' && ephemeral !== true ? sinceMs : undefined,
    },
    clock,
  )
}
