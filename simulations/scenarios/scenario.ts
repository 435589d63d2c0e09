import type { GroupPlan, NodePlan, Topology } from '../cluster/topology.ts'
import type { Fault, FaultDetail } from '../faults/fault.ts'
import { IDLE_MS, type RunPlan } from '../run/run-plan.ts'
import type { AdminOperation, OperationDetail } from '../workload/admin-operation.ts'

/** A scenario event, timed in seconds after cluster startup. */
export type Event =
  | { readonly atS: number; readonly fault: FaultDetail }
  | { readonly atS: number; readonly by: string; readonly operation: OperationDetail }

/** A short, hand-written simulation that demonstrates one behaviour. */
export interface Scenario {
  readonly name: string
  /** One-line summary. */
  readonly shows: string
  /** A few sentences on what to notice. */
  readonly about: string
  readonly topology: Topology
  readonly events: readonly Event[]
  /** Duration until all faults end. */
  readonly lastsS: number
}

/** Builds a scenario's plan, without random draws or timing jitter. */
export function planOf({ name, topology, events, lastsS }: Scenario): RunPlan {
  const faults: Fault[] = []
  const operations: AdminOperation[] = []
  for (const event of events) {
    const atMs = event.atS * 1_000
    if ('fault' in event) faults.push({ id: `f${faults.length + 1}`, atMs, ...event.fault })
    else
      operations.push({
        id: `d${operations.length + 1}`,
        atMs,
        retryMode: 'retries',
        by: event.by,
        ...event.operation,
      })
  }
  return {
    label: `scenario ${name}`,
    topology,
    faults,
    operations,
    restMs: IDLE_MS,
    stormMs: lastsS * 1_000,
    hasNoJitter: true,
    lost: [],
    finale: 'settle',
  }
}

export function fault(atS: number, detail: FaultDetail): Event {
  return { atS, fault: detail }
}

export function operation(atS: number, by: string, detail: OperationDetail): Event {
  return { atS, by, operation: detail }
}

/** Sets all entries of `/web` to one number. `behave` controls how processes react. */
export function change(atS: number, by: string, value: number, behave = 'accept', path = '/web'): Event {
  return { atS, by, operation: { kind: 'change', path, value, behave, sizeBytes: 0 } }
}

export const EVENTUAL: GroupPlan['policy'] = {
  uses: 'eventual',
  with: { prepareTimeout: '5s', applyTimeout: '10s', progressTimeout: '30s' },
}

export const STRONG: GroupPlan['policy'] = {
  uses: 'strong',
  with: { prepareTimeout: '5s', applyTimeout: '10s', stageTimeout: '20s', settleTimeout: '20s' },
}

/** Returns a cluster with gossip and one group `web`, whose nodes `n1`, … each run a process `app`. */
export function webCluster(nodes: number, policy: GroupPlan['policy']): Topology {
  const plans = Array.from({ length: nodes }, (_, index): NodePlan => {
    return { name: `n${index + 1}`, groups: ['web'], processes: [{ name: 'app', group: 'web' }] }
  })
  return { groups: [{ name: 'web', sets: ['/web'], policy }], nodes: plans, gossip: 'lan' }
}
