import type { Clock } from '../../lib/ports/clock.ts'
import { nodeOutages } from './node-outages.ts'
import type { Condition } from './watch-conditions.ts'

/** Alerts on offline nodes. Excludes expected departures: graceful leaves (`left`) and ephemeral nodes. */
export function offlineNodes(clock: Clock): Condition {
  return nodeOutages(
    {
      kind: 'offline-nodes',
      problem: 'went offline unexpectedly',
      sinceMs: ({ ephemeral, sinceMs }, liveness) =>
        liveness === 'offline' && ephemeral !== true ? sinceMs : undefined,
    },
    clock,
  )
}
