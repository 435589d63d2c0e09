import type { PolicyOptions } from '../../actors/domain/policy-options.ts'
import type { Override } from '../../actors/domain/layering.ts'
import type { SharedLogKind } from '../world/simulated-shared-journal.ts'
import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import type { AfterSpec } from '../../actors/domain/group-order.ts'
import { type NodeLabels, labelsText } from '../../actors/domain/node-labels.ts'

/** A simulated group and its policy. */
export interface GroupPlan {
  readonly name: string
  /** Ordered paths of the group's ConfigSets. Groups may share them. */
  readonly sets: readonly string[]
  readonly after?: AfterSpec
  readonly absentAfter?: string
  /** The processes that each node must run. */
  readonly processes?: readonly string[]
  /** The cluster starts without the group. A `declare-group` operation creates it. */
  readonly isDeclaredLater?: true
  readonly overrides?: readonly Override[]
  readonly merge?: 'deep'
  /** The group's selector. */
  readonly nodes?: Override['where']
  /** A ConfigSet that a `relayer` operation adds as the last of `sets`, or removes. */
  readonly spareSet?: string
  readonly policy: PolicyPlan
}

export interface PolicyPlan {
  readonly uses:
    | 'strong'
    | 'eventual'
    | 'gradual'
    | 'guarded'
    | 'guarded-strict'
    | 'canary'
    | 'constrained'
    | 'custom'
  readonly with: PolicyOptions
  /** The statechart of a `custom` policy. */
  readonly machine?: object
}

/** A path that several groups may share. */
export const SHARED_PATH = '/shared'
/** The metric that processes report if their group's policy has checks. */
export const ERROR_METRIC = 'errorRate'
/** The name of a URL, a program, a Prometheus series and a Check that always measure 1. */
export const CONSTANT_CHECK = 'simulated_one'
/** The second minute of a run, and the ways to close a calendar for it. */
export const CLOSED_PERIOD = { fromMs: 60_000, toMs: 120_000 }
export const CLOSED_CALENDARS: readonly PolicyPlan['with'][] = [
  { windows: [{ from: '00:02', to: '00:01' }] },
  { freezes: [{ from: '2025-01-01T00:01', to: '2025-01-01T00:02' }] },
  { windows: [{ days: 'tue-wed', from: '01:02', to: '01:01', zone: 'Europe/Berlin' }] },
  { freezes: [{ from: '2025-01-01T00:01', to: '2025-01-01T00:02', zone: 'Europe/London' }] },
]

/** Returns a policy and those that follow it through `then`. */
export function policyChain(policy: PolicyPlan): PolicyPlan[] {
  const handsOver = policy.uses === 'canary' || policy.uses === 'constrained'
  const next = policy.with.then ?? (handsOver ? 'guarded-strict' : undefined)
  if (next === undefined) return [policy]
  // `then` can be a name, or a policy without options.
  const described = typeof next === 'string' ? { uses: next } : next
  return [policy, ...policyChain({ with: {}, ...described } as PolicyPlan)]
}

/** Returns the names of the groups whose policy is a custom statechart. */
export function customGroups({ groups }: Topology): string[] {
  return groups.flatMap(({ name, policy }) => (policy.uses === 'custom' ? name : []))
}

/** Returns a group's direct and indirect upstream groups. */
export function groupsBefore(topology: Topology, group: string): string[] {
  const { after } = topology.groups.find(({ name }) => name === group) ?? {}
  return (after?.groups ?? []).flatMap(name => [name, ...groupsBefore(topology, name)])
}

/** Returns every path that a group may layer, from the lowest to the highest. */
export function layersOf({ sets, spareSet, overrides = [] }: GroupPlan): string[] {
  return [...sets, ...(spareSet === undefined ? [] : [spareSet]), ...overrides.map(({ set }) => set)]
}

/**
 * `process` is the name reported to the agent, if it differs from `name`. Use it for a second instance of one
 * application.
 */
export interface ProcessPlan {
  readonly name: string
  readonly group: string
  readonly process?: string
  /** With any number, including 0, the process answers its agent's polls for request counts. */
  readonly requestsPerSecond?: number
  /** The share of requests that fail regardless of any change. Defaults to 0.005. */
  readonly failureRate?: number
  /** The process also counts the route `mail`, once in so many seconds. */
  readonly routeEveryS?: number
  /** These numbers are only means, and `Cluster.loadEffects` change them. See `varied-traffic.ts`. */
  readonly hasVariedTraffic?: true
  /** Without an agent, the process exits, as under the SDK's default. Other simulated processes opt out. */
  readonly require?: boolean
}

/** A node with its groups and processes. */
export interface NodePlan {
  readonly name: string
  readonly groups: readonly string[]
  /** Token labels, which select overrides. */
  readonly labels?: Override['where']
  /** The labels that a `relabel` operation gives the node. */
  readonly laterLabels?: Override['where']
  /** The node joins with an ephemeral token, as a pod does. */
  readonly isEphemeral?: true
  /** Its agent serves one program, as under `konor run --join`. */
  readonly isContainer?: true
  readonly processes: readonly ProcessPlan[]
}

/** The initial layout of a cluster. */
export interface Topology {
  readonly groups: readonly GroupPlan[]
  readonly nodes: readonly NodePlan[]
  /** Gives the first two groups' own paths to two teams. The first team's Namespace may require approvals. */
  readonly teams?: { readonly approvals: number }
  /** Number of centrals. Defaults to 1. Several centrals share one log. */
  readonly centrals?: number
  /** Kind of the shared log. Defaults to `plain`. */
  readonly log?: SharedLogKind
  /** Enables gossip for central and agents. Without it, only links determine liveness. */
  readonly gossip?: PresetName
  /** Number of records between checkpoints. Defaults to central's own default. */
  readonly checkpointRecords?: number
  /** Lowers the size of central's slices of work. */
  readonly sliceSizeMax?: number
  /** Number of webhooks that receive alerts. Defaults to none. */
  readonly receivers?: number
}

/** Returns the request for a token that adds this node to a group. */
export function tokenRequestOf({ labels, isEphemeral }: NodePlan): {
  readonly uses: number
  readonly ephemeral?: true
  readonly binds?: NodeLabels
} {
  return { uses: 1, ...(isEphemeral && { ephemeral: true }), ...(labels && { binds: { labels } }) }
}

/** Returns the key that only the ConfigSet at this path has from the start. */
export function markerKeyOf(path: string): string {
  return `at${path.replaceAll('/', '-')}`
}

/** Returns a suffix that is equal for nodes that must receive the same bundles, and empty without token labels. */
export function variantOfNode({ nodes }: Topology, node: string): string {
  const { labels, laterLabels } = nodes.find(({ name }) => name === node) ?? {}
  if (laterLabels !== undefined) return ` for ${node}`
  return labels === undefined ? '' : ` for ${labelsText({ labels })}`
}

/** Returns a group's manifest. Its policy is declared separately, as `p-NAME`. */
export function groupDocument({
  name,
  sets,
  overrides,
  merge,
  nodes,
  after,
  absentAfter,
  processes,
}: GroupPlan): string {
  const spec = { sets, overrides, merge, nodes, policy: `p-${name}`, after, absentAfter, processes }
  return manifestDocument('Group', { name }, spec)
}

/** Returns the manifest of a group's policy, and of the Check that it names. */
export function policyDocument({ name, policy }: GroupPlan): string {
  const { machine, with: options } = policy
  const custom = { machine, with: options, unverified: 'the model checker does not run in virtual time' }
  const document = manifestDocument('Policy', { name: `p-${name}` }, machine ? custom : policy)
  if (!options.checks?.includes(CONSTANT_CHECK)) return document
  return document + manifestDocument('Check', { name: CONSTANT_CHECK }, { all: [{ url: CONSTANT_CHECK }] })
}

/** Returns one document of a manifest file. */
export function manifestDocument(kind: string, metadata: object, spec: object): string {
  return `---\n${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n`
}
