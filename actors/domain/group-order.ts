import type { Digest } from './canonical/digest.ts'
import type { Amount } from './cohort.ts'
import type { Pins, Revision } from './revision.ts'

/** A Group's `spec.after`. */
export type AfterSpec = {
  readonly groups: readonly string[]
  /** A duration. Defaults to zero. */
  readonly soak?: string
  /** What happens to a change that no upstream process can run. Defaults to `warn`. */
  readonly untested?: 'warn' | 'pause'
}

/** What one group of a plan waits for. */
export type GroupOrder = {
  readonly group: string
  /** The groups before it that the change concerns, including indirect ones. Sorted by name, and never empty. */
  readonly upstream: readonly Upstream[]
  readonly soakMs: number
  /** Absent if no upstream group has a process. The soak is then only a timer. */
  readonly evidence?: SoakEvidence
  /** The upstream groups whose failure budget tolerates at least one node. */
  readonly budgets?: readonly { readonly group: string; readonly failureBudget: Amount }[]
  /** The changed keys that no upstream process can run, sorted. */
  readonly untested?: readonly string[]
  /** The group waits for a person because of `untested`. */
  readonly isHeld?: true
  /** The group waits while upstream processes need a restart to use a changed key. */
  readonly awaitsRestarts?: true
}

export type SoakEvidence = {
  /** The soak counts only time in which all of these groups run the change. */
  readonly groups: readonly string[]
  /** How often one process may crash during the soak. */
  readonly maxRestarts: number
  /** How long the evidence may be missing before the wait counts as paused. */
  readonly pauseAfterMs: number
  /** For each group that serves requests, its newest revision whose values the waiting group has committed too. */
  readonly shared?: readonly { readonly group: string; readonly revision: Revision }[]
}

export type Upstream = {
  readonly group: string
  /** The group must run these versions, or later ones. */
  readonly needs: readonly { readonly path: string; readonly version: number; readonly digest: Digest }[]
  /** The group must run the layers with this `layersDigest`. */
  readonly layers?: Digest
}

/** The failures that stall only some soaks. A later commit must not make them look older than a waiting change. */
export type SoakOnsets = {
  /** A service has stopped working on over half of its nodes, on this revision or later. */
  readonly brokenSince?: Revision
  /** The group would count as running without the failed requests that began up to this revision. */
  readonly flaggedUpTo?: Revision
}

/** What a group reports to the waits that watch it. */
export interface GroupStatus extends SoakOnsets {
  readonly group: string
  /** `rolling` means that a rollout is in progress, so the group has no verdict on its content yet. */
  readonly state: 'settled' | 'rolling' | 'degraded' | 'deleted'
  readonly revision: Revision | null
  /** The revision whose content the committed one restores. */
  readonly restores: Revision | null
  readonly pins: Pins
  /** The `layersDigest` of the committed revision. */
  readonly layers: Digest | null
  /** Whether the committed revision runs on half of the nodes, and the group does not fail requests. */
  readonly isRunning: boolean
  /** Set if a process of the group has ever named a key that needs a restart. */
  readonly mayNeedRestart?: true
  /** Set if the processes run only this later revision, which may hide a committed value. */
  readonly candidate?: Revision | undefined
  /** Set in the one status that reports the end of a process that was hung or unhealthy since this revision. */
  readonly replacedSince?: Revision
}
