// Describes a group that the doctor examines, as plain data.

import type { NodePlan, PolicyPlan, ProcessPlan } from '../cluster/topology.ts'

export const GROUP = 'shop'
export const UPSTREAM = 'staging'

/** `silent` can count requests, and never does. `unable` is like an old SDK. */
export type Counting = 'counts' | 'silent' | 'unable'

export interface NodeSetup {
  readonly labels?: Readonly<Record<string, string>>
  readonly isEphemeral?: true
  readonly services: Readonly<Record<string, Counting>>
}

export interface GroupSetup {
  /** The name of a built-in policy, or the spec of a Policy. */
  readonly policy: PolicyPlan['uses'] | PolicyPlan
  readonly nodes: readonly NodeSetup[]
  readonly listed?: readonly string[]
}

export interface UpstreamSetup extends GroupSetup {
  /** Defaults to 20 seconds. */
  readonly soak?: string
  /** What happens before the doctor is asked. Except for `lost-node`, it happens to all nodes. */
  readonly event?: 'lost-node' | 'power-cut' | 'shutdown' | 'stopped-services'
}

/** An upstream group shares the group's only ConfigSet. */
export interface Setup extends GroupSetup {
  readonly upstream?: UpstreamSetup
}

export const SERVING: NodeSetup = { services: { web: 'counts' } }

export function nodesLike(length: number, node: NodeSetup = SERVING): readonly NodeSetup[] {
  return Array.from({ length }, () => node)
}

export function planNode(group: string, index: number, { services, ...token }: NodeSetup): NodePlan {
  return {
    name: `${group}${index + 1}`,
    groups: [group],
    ...token,
    processes: Object.entries(services).map(([name, counting]) => planProcess(group, name, counting)),
  }
}

export function planProcess(group: string, name: string, counting: Counting): ProcessPlan {
  const traffic = { requestsPerSecond: counting === 'counts' ? 10 : 0, failureRate: 0 }
  return { name, group, ...(counting !== 'unable' && traffic) }
}
