import { DIAGNOSTIC_LENGTH_MAX, RUNNER_TEXT_LENGTH_MAX } from './message-bounds.ts'
import * as wire from './wire.ts'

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

const runnerText = wire.text(RUNNER_TEXT_LENGTH_MAX)
const diagnosticString = wire.text(DIAGNOSTIC_LENGTH_MAX)
/** The maximum time that a `Date` can represent. */
const TIME_MS_MAX = 8.64e15

/** The status of an Application, as reported by Argo CD. */
const argoStatusShape = wire.struct({
  /** `NAMESPACE/NAME`. */
  application: diagnosticString,
  sync: diagnosticString,
  health: diagnosticString,
  /** The commit that `sync` refers to. */
  revision: wire.optional(diagnosticString),
  /** Why the sync has not completed. */
  message: wire.optional(diagnosticString),
  /** On the runner's clock. */
  seenAtMs: wire.integer(0, TIME_MS_MAX),
})
export type ArgoStatus = wire.Of<typeof argoStatusShape>

/** A pushed branch that needs a merge. */
const proposalShape = wire.struct({
  branch: runnerText,
  /** Why the runner currently cannot check for the merge. */
  problem: wire.optional(diagnosticString),
})
export type Proposal = wire.Of<typeof proposalShape>

/** The location of a deployment's manifests, as last reported by its runner. */
export const deliveryShape = wire.struct({
  source: runnerText,
  url: runnerText,
  branch: runnerText,
  folder: runnerText,
  /** Absent before the first push. */
  commit: wire.optional(diagnosticString),
  /** Absent if no Application was observed. */
  argocd: wire.optional(argoStatusShape),
  /** Set from the push of `deliver.branch` until an apply finds its files on `branch`, or withdraws it. */
  proposal: wire.optional(proposalShape),
})
export type Delivery = wire.Of<typeof deliveryShape>

export function argoOf(deliver: DeliveryOptions | undefined): ArgoOptions | undefined {
  const { argocd = false } = deliver ?? {}
  return argocd === true ? {} : argocd || undefined
}

/** Returns whether delivery ends at the commit, without Argo CD to confirm it. */
export function isOnlyCommitted(deliver: DeliveryOptions | undefined): boolean {
  return deliver !== undefined && argoOf(deliver) === undefined
}
