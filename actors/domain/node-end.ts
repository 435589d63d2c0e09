// What a pod or container leaves behind. Central removes such a node, so its group records how it ended.

import type { Revision } from './revision.ts'

/** A run that ends within this time is short. A worker that recycles itself runs longer. */
export const SHORT_RUN_MAX_MS = 60_000

/**
 * - `stopped`: its stop was requested.
 * - `exited`: its program exited with code 0, without that request.
 * - `crashed`: its program had crashed, could not start, or was unhealthy.
 * - `lost`: it vanished while its program ran.
 * - `unseen`: it vanished while no central could receive a graceful leave.
 */
export type EndCause = 'stopped' | 'exited' | 'crashed' | 'lost' | 'unseen'

export interface NodeEnd {
  readonly node: string
  /** The node's main service. */
  readonly process: string
  readonly cause: EndCause
  /** How long ago that service began to work. Absent if it never worked. */
  readonly runMs?: number
  /** Null if the node had activated none. */
  readonly revision: Revision | null
  /** The last output of the service, or its reason. */
  readonly reason?: string
  /** With `exited`: as in `Absence`. */
  readonly after?: readonly Revision[]
}
