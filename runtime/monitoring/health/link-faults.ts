import type { Clock } from '../../lib/ports/clock.ts'
import { nodeOutages } from './node-outages.ts'
import type { Condition } from './watch-conditions.ts'

const KINDS = [
  {
    fault: 'lost',
    kind: 'unlinked-nodes',
    problem: 'responded to gossip but had no link to central for a minute',
  },
  {
    fault: 'stalling',
    kind: 'stalling-links',
    problem: 'had links that kept stalling, probably because of an MTU black hole',
  },
] as const

/** Alerts on live nodes without a working link. Each fault has its own kind, because the remedies differ. */
export function linkFaults(clock: Clock): readonly Condition[] {
  return KINDS.map(({ fault, kind, problem }) =>
    nodeOutages(
      {
        kind,
        problem,
        sinceMs: ({ linkFault }) => (linkFault?.kind === fault ? linkFault.sinceMs : undefined),
      },
      clock,
    ),
  )
}
