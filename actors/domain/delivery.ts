/**
 * An offer's `deliver` option: the runner commits the manifests instead of applying them. See
 * docs/guides/platform/gitops.md.
 */
export type DeliveryOptions = {
  /** The name of a Source. */
  readonly git: string
  /** The folder under that source's `path`. It contains `{name}`. */
  readonly path: string
  readonly argocd?: boolean | ArgoOptions
}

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
