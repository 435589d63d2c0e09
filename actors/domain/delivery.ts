/**
 * An offer's `deliver` option: the runner commits the manifests instead of applying them. See
 * docs/guides/platform/gitops.md.
 */
export type DeliveryOptions = {
  /** The name of a Source. */
  readonly git: string
  /** The folder under that source's `path`. It contains `{name}`. */
  readonly path: string
  /** The runner pushes this branch instead of the source's, and waits for its merge. It contains `{name}`. */
  readonly branch?: string
  /** A template for the commit message. */
  readonly message?: string
  readonly argocd?: boolean | ArgoOptions
}

export const MESSAGE_PLACEHOLDERS = [
  'action',
  'path',
  'name',
  'namespace',
  'job',
  'message',
  'changes',
] as const
export const PLACEHOLDER = /\{([^{}]*)\}/g

export type ArgoOptions = {
  /** The namespace of the Application. */
  readonly namespace?: string
  readonly project?: string
  /** The target cluster, by address or by its name in Argo CD. Defaults to Argo CD's own cluster. */
  readonly destination?: string
}

/** The location of a deployment's manifests, as last reported by its runner. */
export interface Delivery {
  readonly source: string
  readonly url: string
  readonly branch: string
  readonly folder: string
  /** Absent before the first push. */
  readonly commit?: string
  /** Absent if no Application was observed. */
  readonly argocd?: ArgoStatus
  /** Set from the push of `deliver.branch` until an apply finds its files on `branch`, or withdraws it. */
  readonly proposal?: Proposal
}

/** A pushed branch that needs a merge. */
export interface Proposal {
  readonly branch: string
  /** Why the runner currently cannot check for the merge. */
  readonly problem?: string
}

/** The status of an Application, as reported by Argo CD. */
export interface ArgoStatus {
  /** `NAMESPACE/NAME`. */
  readonly application: string
  readonly sync: string
  readonly health: string
  /** The commit that `sync` refers to. */
  readonly revision?: string
  /** Why the sync has not completed. */
  readonly message?: string
  /** On the runner's clock. */
  readonly seenAtMs: number
}

export function argoOf(deliver: DeliveryOptions | undefined): ArgoOptions | undefined {
  const { argocd = false } = deliver ?? {}
  return argocd === true ? {} : argocd || undefined
}

/** Returns whether delivery ends at the commit, without Argo CD to confirm it. */
export function isOnlyCommitted(deliver: DeliveryOptions | undefined): boolean {
  return deliver !== undefined && argoOf(deliver) === undefined
}
