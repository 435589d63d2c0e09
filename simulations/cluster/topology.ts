import type { Override } from '../../actors/vocabulary/layering.ts'
import type { SharedLogKind } from '../world/simulated-shared-journal.ts'
import type { PresetName } from '../../runtime/network/gossip/core/config.ts'
import type { After } from '../../actors/vocabulary/group-order.ts'
import { type NodeLabels, labelsText } from '../../actors/vocabulary/node-labels.ts'

/** A simulated group and its policy. */
export interface GroupPlan {
  readonly name: string
  /** Ordered paths of the group's ConfigSets. Groups may share them. */
  readonly sets: readonly string[]
  readonly after?: After
  readonly absentAfter?: string
  /** The cluster starts without the group. A `declare-group` operation creates it. */
  readonly isDeclaredLater?: true
  readonly overrides?: readonly Override[]
  readonly policy: {
    readonly uses: 'strong' | 'eventual' | 'gradual' | 'canary' | 'constrained'
    readonly with: Readonly<Record<string, unknown>>
  }
}

/**
 * `process` is the name reported to the agent, if it differs from `name`. Use it for a second instance of one
 * application.
 */
export interface ProcessPlan {
  readonly name: string
  readonly group: string
  readonly process?: string
}

/** A node with its groups and processes. */
export interface NodePlan {
  readonly name: string
  readonly groups: readonly string[]
  /** Token labels, which select overrides. */
  readonly labels?: Override['where']
  readonly processes: readonly ProcessPlan[]
}

/** The initial layout of a cluster. */
export interface Topology {
  readonly groups: readonly GroupPlan[]
  readonly nodes: readonly NodePlan[]
  /** Number of centrals. Defaults to 1. Several centrals share one log. */
  readonly centrals?: number
  /** Kind of the shared log. Defaults to `plain`. */
  readonly log?: SharedLogKind
  /** Enables gossip for central and agents. Without it, only links determine liveness. */
  readonly gossip?: PresetName
  /** Number of records between checkpoints. Defaults to central's own default. */
  readonly checkpointRecords?: number
  /** Number of webhooks that receive alerts. Defaults to none. */
  readonly receivers?: number
}

/** Returns the request for a token that adds this node to a group. */
export function tokenRequestOf({ labels }: NodePlan): { readonly uses: number; readonly binds?: NodeLabels } {
  return { uses: 1, ...(labels && { binds: { labels } }) }
}

/** Returns the key that only the ConfigSet at this path has from the start. */
export function markerKeyOf(path: string): string {
  return `at${path.replaceAll('/', '-')}`
}

/** Returns a suffix that is equal for nodes that must receive the same bundles, and empty without token labels. */
export function variantOfNode({ nodes }: Topology, node: string): string {
  const { labels } = nodes.find(({ name }) => name === node) ?? {}
  return labels === undefined ? '' : ` for ${labelsText({ labels })}`
}

/** Returns a group's manifest. Its policy is declared separately, as `p-NAME`. */
export function groupDocument({ name, sets, overrides, after, absentAfter }: GroupPlan): string {
  return manifestDocument('Group', { name }, { sets, overrides, policy: `p-${name}`, after, absentAfter })
}

/** Returns one document of a manifest file. */
export function manifestDocument(kind: string, metadata: object, spec: object): string {
  return `---\n${JSON.stringify({ apiVersion: 'konorkestra/v1', kind, metadata, spec })}\n`
}
