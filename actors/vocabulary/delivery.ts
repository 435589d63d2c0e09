/** `deliver` of an offer: its manifests are committed, not applied. See docs/guides/platform/gitops.md. */
export type Deliver = {
  /** The name of a Source. */
  readonly git: string
  /** The folder below that source's `path`, with `{name}` in it. */
  readonly path: string
  readonly argocd?: boolean | ArgoOptions
}

export type ArgoOptions = {
  /** Where the Application is made. */
  readonly namespace?: string
  readonly project?: string
  /** The cluster that gets the objects: its address, or its name in Argo CD. Left out: Argo CD's own. */
  readonly destination?: string
}

/** Where a deployment's manifests are, as its runner saw it last. */
export interface Delivery {
  readonly source: string
  readonly url: string
  readonly branch: string
  readonly folder: string
  /** Left out before the first push. */
  readonly commit?: string
  /** Left out where no Application was seen. */
  readonly argocd?: ArgoSeen
}

/** What an Application said, in Argo CD's words. */
export interface ArgoSeen {
  /** `NAMESPACE/NAME`. */
  readonly application: string
  readonly sync: string
  readonly health: string
  /** The commit that `sync` speaks of. */
  readonly revision?: string
  /** Why it is not through. */
  readonly message?: string
  /** By the clock of the runner. */
  readonly seenAtMs: number
}

export function argoOf(deliver: Deliver | undefined): ArgoOptions | undefined {
  const { argocd = false } = deliver ?? {}
  return argocd === true ? {} : argocd || undefined
}

/** Whether a commit is all that anybody knows of such a deployment. */
export function isOnlyCommitted(deliver: Deliver | undefined): boolean {
  return deliver !== undefined && argoOf(deliver) === undefined
}
