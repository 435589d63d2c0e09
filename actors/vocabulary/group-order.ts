import type { Digest } from './canonical/digest.ts'
import type { Pins, Revision } from './revision.ts'

/** A Group's `spec.after`. */
export type After = {
  readonly groups: readonly string[]
  /** A duration. Defaults to zero. */
  readonly soak?: string
}

/** What one group of a plan waits for. */
export type GroupOrder = {
  readonly group: string
  /** The groups before it that the change concerns, including indirect ones. Sorted by name, and never empty. */
  readonly upstream: readonly Upstream[]
  readonly soakMs: number
}

export type Upstream = {
  readonly group: string
  /** The group must run these versions, or later ones. */
  readonly needs: readonly { readonly path: string; readonly version: number; readonly digest: Digest }[]
  /** The group must run the layers with this `layersDigest`. */
  readonly layers?: Digest
}

/** What a group reports to the waits that watch it. */
export interface GroupStatus {
  readonly group: string
  /** `rolling` means that a rollout is in progress, so the group has no verdict on its content yet. */
  readonly state: 'settled' | 'rolling' | 'degraded' | 'deleted'
  readonly revision: Revision | null
  /** The revision whose content the committed one restores. */
  readonly restores: Revision | null
  readonly pins: Pins
  /** The `layersDigest` of the committed revision. */
  readonly layers: Digest | null
}
