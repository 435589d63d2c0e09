import { HEALTHY_LOG, type LogConditions } from '../world/log-service/log-conditions.ts'
import { percent, type FaultDefinition, type FaultDefinitions, seconds } from './fault-definition.ts'
import type { Draw } from './draw.ts'

export interface Shared {
  readonly share: number
  readonly forMs: number
}

/** Faults inside the log service that several centrals share. */
export const LOG_FAULTS: FaultDefinitions<{
  /** The log accepts nothing until it elects a new leader. Pending proposals are kept or dropped. */
  'log-election': { readonly electionMs: number }
  /** The log's leader and one connected central are partitioned from the rest, and the leader has not noticed yet. */
  'log-old-leader': { readonly central: string; readonly electionMs: number; readonly forMs: number }
  'log-lag': Shared
  'log-answers-lost': Shared
  'log-late': Shared
  'log-in-flight': Shared
  'log-redelivery': Shared
  'log-stall': Shared
  'log-words-lost': Shared
  'log-forgets': Shared
  'log-slow': Shared
}> = {
  'log-election': {
    draw: ifStream(draw => ({ electionMs: 200 + draw.integer(5_000) })),
    describe: ({ electionMs }) =>
      `the log's leader fails, and a new one is elected after ${seconds(electionMs)}`,
    inject({ cluster, recordInstant }, { electionMs }) {
      recordInstant()
      cluster.central.sharedLog?.service?.changeLeader(electionMs)
    },
  },
  'log-old-leader': {
    draw: ifStream(draw => ({
      central: draw.pick(draw.centrals),
      electionMs: 200 + draw.integer(5_000),
      forMs: draw.exponentialMs(6_000),
    })),
    describe: ({ central, forMs }) =>
      `the log's leader and ${central} are partitioned from the rest for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { central, electionMs, forMs }) {
      const service = cluster.central.sharedLog?.service
      service?.isolateLeader([central], electionMs)
      if (service !== undefined) recordLasting(forMs, () => service.healPartition())
    },
  },
  'log-lag': logFault('log replicas lag', share => ({ lagMs: share * 6_000 })),
  'log-answers-lost': logFault('log responses are lost', share => ({ responsesLost: share })),
  'log-late': logFault('requests reach the log after they time out', share => ({
    requestsLate: share,
  })),
  'log-in-flight': logFault('the log rejects appends while others are in flight', share => ({
    inFlight: share,
  })),
  'log-redelivery': logFault('the log duplicates some messages and skips others', share => ({
    duplicated: share,
    skipped: share / 4,
  })),
  'log-stall': logFault('log consumers stall', share => ({ stalls: share })),
  'log-words-lost': logFault('leader heartbeats are lost', share => ({ heartbeatsLost: share })),
  'log-forgets': logFault('the log does not deduplicate messages, and its responses are lost', share => ({
    dedupeMs: 0,
    responsesLost: share,
  })),
  'log-slow': logFault('the log is slow', share => ({ slowMs: share * 1_000 })),
}

function ifStream<Detail>(definition: (draw: Draw) => Detail): (draw: Draw) => Detail | undefined {
  return draw => (draw.centrals.length > 1 && draw.topology.log === 'stream' ? definition(draw) : undefined)
}

/** Creates a fault that affects a share of the log's operations. */
function logFault(
  what: string,
  degradeBy: (share: number) => Partial<LogConditions>,
): FaultDefinition<Shared> {
  return {
    draw: ifStream(draw => ({ share: draw.share(0.05, 0.5), forMs: draw.exponentialMs(6_000) })),
    describe: ({ share, forMs }) => `${what} (intensity ${percent(share)}) for ${seconds(forMs)}`,
    inject({ cluster, recordLasting }, { share, forMs }) {
      const conditions = cluster.central.sharedLog?.service?.conditions
      if (conditions === undefined) return
      const degraded = degradeBy(share)
      Object.assign(conditions, degraded)
      recordLasting(forMs, () => {
        for (const name of Object.keys(degraded) as (keyof LogConditions)[])
          conditions[name] = HEALTHY_LOG[name]
      })
    },
  }
}
