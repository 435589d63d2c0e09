import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { GroupService } from '../groups/group-service.ts'
import type { ServedStates } from './served-states.ts'

/** What one process measured while it ran a revision of a group. */
export interface Measured {
  readonly group: string
  readonly revision: number
  readonly metrics: Readonly<Record<string, number>>
}

/** The sending half of a connection, as its session sees it. */
export interface SessionChannel {
  /** Queues one whole frame. */
  send(frame: Uint8Array): void
  /** Bytes that the other side has not taken yet. */
  readonly queuedBytes: number
  /** Drops what is queued behind the frame on its way, sends `last` if given, and closes. */
  abort(last: Uint8Array): void
  /** Closes after everything queued has left. */
  end(): void
}

/** A session that an instance is registered through. */
export interface RegistrationHolder {
  /** The same instance came back on another connection. */
  supersede(): void
}

/** What all sessions of one server share. */
export interface SessionContext {
  readonly service: GroupService
  readonly states: ServedStates
  readonly clock: Clock
  readonly logger: Logger
  readonly faults: Faults
  /** Takes what processes measure, or throws why not; without it nobody wants to know. */
  readonly onMeasured?: ((measured: Measured) => void) | undefined
  /** Which one of the nodes of a group this is; without it the only one. */
  readonly placeOf?: ((group: string) => { readonly index: number; readonly of: number }) | undefined
  /** Why a group is not served although the agent was given a token for it, if that is so. */
  readonly whyUnserved?: ((group: string) => string | undefined) | undefined
  /** Whether the node serves the committed revision and has no record of this process. Default: false. */
  readonly mayWithdraw?: ((group: string, process: string) => boolean) | undefined
  /** Whether this socket may serve a group. Default: it serves every group. */
  readonly serves?: ((group: string) => boolean) | undefined
  /** Which session holds an instance's registration, so that a reconnect takes it over. */
  readonly holders: Map<string, RegistrationHolder>
  /** Unread and unsent bytes of all sessions. */
  readonly buffered: { bytes: number }
}
