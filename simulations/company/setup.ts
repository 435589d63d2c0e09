// The production checklist's set-up, with bakes and soaks that are a fifteenth as long.

import {
  type GroupPlan,
  manifestDocument,
  type NodePlan,
  type PolicyPlan,
  type Topology,
} from '../cluster/topology.ts'
import type { OrdinaryEvent } from '../drills/ordinary-events.ts'
import { platformNodes, SERVICE, withVariedTraffic, WORKER } from '../drills/platforms.ts'

/** The pipeline applies the first two ConfigSets. People request changes of the third. All need approval. */
export const SHARED = '/shared'
export const SHOP = '/shop'
export const BILLING = '/billing'
export const AUTHOR = 'author'
export const PIPELINE = 'pipeline'
export const REVIEWER = 'reviewer'

export interface Service {
  readonly path: string
  readonly staging: string
  readonly production: string
  readonly platform: 'pods' | 'hosts'
  /** What happens to production all day. Staging meets only the first, which is the deploy. */
  readonly events: readonly OrdinaryEvent[]
}

export const SERVICES = [
  {
    path: SHOP,
    staging: 'shop-staging',
    production: 'shop-prod',
    platform: 'pods',
    events: ['pod-deploy', 'autoscaling', 'spot-loss', 'recycling'],
  },
  {
    path: BILLING,
    staging: 'billing-staging',
    production: 'billing-prod',
    platform: 'hosts',
    events: ['deploy-in-place', 'patch-reboot', 'recycling', 'cron-job'],
  },
] as const satisfies readonly Service[]

const STAGING_NODES = 2
/** The waves add one, two, two and one node. */
const PRODUCTION_NODES = 6

// Reboots and the product's grace periods are not scaled, so the timeout is a fifth as long.
const progressTimeout = '3m'

const STAGING_POLICY: PolicyPlan = { uses: 'guarded-strict', with: { bake: '20s', progressTimeout } }
/** The budget is one node, as the checklist suggests for a small group. */
const PRODUCTION_POLICY: PolicyPlan = {
  uses: 'guarded-strict',
  with: { bake: '40s', progressTimeout, failureBudget: 1 },
}

export const TOPOLOGY: Topology = {
  centrals: 2,
  groups: SERVICES.flatMap(({ path, staging, production }): GroupPlan[] => {
    const common = { sets: [SHARED, path], processes: [SERVICE] }
    return [
      { ...common, name: staging, policy: STAGING_POLICY },
      { ...common, name: production, policy: PRODUCTION_POLICY, after: { groups: [staging], soak: '2m' } },
    ]
  }),
  nodes: withVariedTraffic(
    SERVICES.flatMap(({ platform, staging, production }) => [
      ...platformNodes(platform, staging, STAGING_NODES, `${staging}-`),
      ...platformNodes(platform, production, PRODUCTION_NODES, `${production}-`),
    ]),
  )
    .map(withSecondWorker)
    .map(node => ({ ...node, processes: node.processes.map(one => ({ ...one, require: true })) })),
}

/** Each production group has the rare service on its third node. Billing also has it on its last. */
function withSecondWorker(node: NodePlan): NodePlan {
  const group = SERVICES[1].production
  if (node.name !== `${group}-${PRODUCTION_NODES}`) return node
  return { ...node, processes: [...node.processes, { name: WORKER, group, requestsPerSecond: 0 }] }
}

export const NAMESPACES = [SHARED, SHOP, BILLING]
  .map(path =>
    manifestDocument(
      'Namespace',
      { path },
      { approvals: 1, roles: { editor: [AUTHOR], publisher: [REVIEWER, PIPELINE] } },
    ),
  )
  .join('')

export function groupsUsing(path: string): readonly string[] {
  return TOPOLOGY.groups.flatMap(({ name, sets }) => (sets.includes(path) ? name : []))
}
