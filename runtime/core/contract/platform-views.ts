import type { DeploymentState } from './deployment-views.ts'

/** Deployments, and which refers to which: the graph that orders their making. */
export interface DependenciesView {
  /** In the order of making; taking away goes the other way. Without a path, those with no edge are left out. */
  readonly nodes: readonly DependencyNode[]
  readonly edges: readonly DependencyEdge[]
  /** Deployments that neither need nor are needed, and are not among `nodes`. */
  readonly unconnected: number
  /** Asked with a path: what a change of its outputs would reach. */
  readonly touches?: Touched
}

export interface DependencyNode {
  readonly path: string
  readonly uses: string
  readonly state: DeploymentState
  /** As the deployment itself says it. */
  readonly held?: string
  /** It refers to a deployment that the reader may not see, so an edge is missing. */
  readonly needsOthers?: true
  /** 0 where it needs nothing; otherwise one more than the last that it needs. */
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
  /** Those that are planned anew, directly or through others, in that order. */
  readonly deployments: readonly string[]
  readonly groups: readonly string[]
  /** There are more, which the reader may not see. */
  readonly hasOthers: boolean
}

export const ORDER_CHECKS = ['order', 'form', 'reference', 'cycle', 'rights', 'quota', 'rule'] as const

/** One reason why orders would be refused. `order` is all that has no check of its own, as an unknown offer. */
export interface Violation {
  readonly check: (typeof ORDER_CHECKS)[number]
  /** Of the deployment; of a quota, its namespace. Left out where it is about several deployments. */
  readonly path?: string
  readonly message: string
  /** Where it stands in the document of the deployment. */
  readonly pointer?: string
}

export interface ValidationView {
  readonly valid: boolean
  readonly violations: readonly Violation[]
  /** The paths in the order of making; empty where they are not valid. */
  readonly order: readonly string[]
}

/** The quotas of one namespace. */
export interface QuotaView {
  readonly path: string
  /** `of` is `deployments`, or the name of an offer. `used` counts all that is ordered below the path and not gone. */
  readonly limits: readonly { readonly of: string; readonly max: number; readonly used: number }[]
}
