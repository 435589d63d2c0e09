import type { NodePlan } from '../cluster/topology.ts'
import type { OrdinaryEvent } from './ordinary-events.ts'

/** The process that serves requests, and a rare process that serves none. */
export const SERVICE = 'app'
export const WORKER = 'worker'
export const ZONES = 3

/**
 * The ways to run a service, each with the events that it meets.
 * - `hosts`: permanent machines.
 * - `pods`: ephemeral nodes, such as pods with a sidecar agent or autoscaled machines.
 * - `daemon-set`: pods that use their host's agent. Some hosts have no pod, so the group cannot list its processes.
 */
export const PLATFORM_EVENTS = {
  hosts: ['deploy-in-place', 'patch-reboot', 'recycling', 'cron-job', 'full-disk', 'failover'],
  pods: ['pod-deploy', 'autoscaling', 'spot-loss', 'recycling', 'stopped-service', 'failover'],
  'daemon-set': ['pod-move', 'deploy-in-place', 'patch-reboot', 'failover'],
} as const satisfies Readonly<Record<string, readonly OrdinaryEvent[]>>
/** `containers` are ephemeral nodes of `konor run --join`. They need the `Orchestrator` of the benchmark `noise`. */
export type Platform = keyof typeof PLATFORM_EVENTS | 'containers'

const REQUESTS_PER_SECOND = 10
const NODES_PER_WORKER = 10
const PODS_PER_SPARE_HOST = 4

/** Returns `count` nodes that run the service, and the spare hosts of a DaemonSet. The third node has a worker. */
export function platformNodes(platform: Platform, group: string, count: number, prefix = 'n'): NodePlan[] {
  const spare = platform === 'daemon-set' ? Math.ceil(count / PODS_PER_SPARE_HOST) : 0
  const service = { name: SERVICE, group, requestsPerSecond: REQUESTS_PER_SECOND, routeEveryS: 4 }
  const worker = { name: WORKER, group, requestsPerSecond: 0 }
  return Array.from({ length: count + spare }, (_, index) => ({
    name: `${prefix}${index + 1}`,
    groups: [group],
    labels: { zone: `z${(index % ZONES) + 1}` },
    processes:
      index >= count
        ? []
        : [service, ...(index % NODES_PER_WORKER === 2 && platform !== 'containers' ? [worker] : [])],
    ...(platform === 'pods' && { isEphemeral: true }),
    ...(platform === 'containers' && { isEphemeral: true, isContainer: true }),
  }))
}

/** Gives the service on these nodes traffic that every rule of `guarded-strict` can judge. */
export function withVariedTraffic(
  nodes: readonly NodePlan[],
  requestsPerSecond = REQUESTS_PER_SECOND,
): NodePlan[] {
  const traffic = { requestsPerSecond, routeEveryS: 2, hasVariedTraffic: true } as const
  return nodes.map(node => ({
    ...node,
    processes: node.processes.map(one => (one.name === SERVICE ? { ...one, ...traffic } : one)),
  }))
}
