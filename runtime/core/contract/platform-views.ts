import type { DeploymentState } from './deployment-views.ts'

/** The dependency graph of deployments, which determines their creation order. */
export interface DependenciesView {
  /** In creation order. Deletion uses the reverse. Without a path, deployments with no edges are omitted. */
  readonly nodes: readonly DependencyNode[]
  readonly edges: readonly DependencyEdge[]
  /** The number of deployments without edges, which are not in `nodes`. */
  readonly unconnected: number
  /** For a query with a path, what a change to its outputs would affect. */
  readonly touches?: Touched
}

export interface DependencyNode {
  readonly path: string
  readonly uses: string
  readonly state: DeploymentState
  /** See `DeploymentView.held`. */
  readonly held?: string
  /** It references a deployment that the reader may not see, so an edge is missing. */
  readonly needsOthers?: true
  /** 0 without dependencies, otherwise one more than its highest dependency. */
  readonly step: number
  /** Groups whose processes get its outputs. */
  readonly for: readonly string[]
}

/** `from` needs these outputs of `to`. */
export interface DependencyEdge {
  readonly from: string
  readonly to: string
  readonly outputs: readonly string[]
}

export interface Touched {
  /** The deployments that would be replanned, directly or transitively, in order. */
  readonly deployments: readonly string[]
  readonly groups: readonly string[]
  /** True if there are more that the reader may not see. */
  readonly hasOthers: boolean
}

export const ORDER_CHECKS = ['order', 'form', 'reference', 'cycle', 'rights', 'quota', 'rule'] as const

/**
 * One reason to reject deployment operations. `order` covers everything without its own check, such as an unknown
 * offer.
 */
export interface Violation {
  readonly check: (typeof ORDER_CHECKS)[number]
  /** The deployment's path, or the Namespace for a quota. Omitted if it concerns several deployments. */
  readonly path?: string
  readonly message: string
  /** The location in the deployment's document. */
  readonly pointer?: string
}

export interface ValidationView {
  readonly valid: boolean
  readonly violations: readonly Violation[]
  /** The paths in creation order. Empty if they are invalid. */
  readonly order: readonly string[]
}

export interface QuotaView {
  readonly path: string
  /** `of` is `deployments` or an offer name. `used` counts all deployments below the path until they are deleted. */
  readonly limits: readonly { readonly of: string; readonly max: number; readonly used: number }[]
}
