// Finds the services that stall a soak. A rare service can fail on all its nodes while most of the group works.

import type { CountedNode } from '../domain/counts.ts'
import { SINCE } from '../domain/fold-version.ts'
import type { Stamp } from '../domain/instruction.ts'
import { isWidespread } from '../domain/process-health.ts'
import type { Revision } from '../domain/revision.ts'
import { failingNodes, type NodeOutcomes, outcomesOf, recountServices } from '../domain/service-tally.ts'
import type { GroupContext } from './context.ts'

type Counters = Pick<GroupContext, 'services'>

/** Starts the tally with a revision that no node has yet, so that each node is added before it is removed. */
export function servicesField({ services }: Counters, from: Revision, { fold }: Stamp): Counters {
  return services !== undefined || fold < SINCE.soaksJudgeServices ? {} : { services: { from, tally: [] } }
}

/** Returns the tally after one node joined, left or changed. */
export function recountGroupServices(
  { services }: Counters,
  before: CountedNode | null,
  after: CountedNode | null,
): Counters {
  if (services === undefined) return {}
  const { from } = services
  const tally = recountServices(services.tally, outcomesFrom(before, from), outcomesFrom(after, from))
  return tally === services.tally ? {} : { services: { from, tally } }
}

function outcomesFrom(node: CountedNode | null, from: Revision): NodeOutcomes {
  const condition = node?.offline === false && (node.active ?? 0) >= from ? node.condition : undefined
  const { services = [], finished = [], faults = [] } = condition ?? {}
  return outcomesOf([...services, ...finished], faults)
}

/** Returns the service that most recently failed on over half of the nodes on which it had worked until then. */
export function brokenService({
  services,
}: Counters): { readonly process: string; readonly since: Revision } | undefined {
  return services?.tally
    .flatMap(one =>
      Object.keys(one.flagged)
        .map(Number)
        .flatMap(since => {
          const failing = failingNodes(one, since)
          return isWidespread(failing, one.nodes - failingNodes(one) + failing, 0)
            ? { process: one.process, since }
            : []
        }),
    )
    .sort((a, b) => b.since - a.since)[0]
}
