import type { Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { GroupService } from '../groups/group-service.ts'
import type { ServedStates } from './served-states.ts'
import type { StandIns } from './stand-ins.ts'

/** The measurements of one process while it ran a revision of a group. */
export interface Measured {
  readonly group: string
  readonly revision: number
  readonly metrics: Readonly<Record<string, number>>
}

/** The sending half of a session's connection. */
export interface SessionChannel {
  /** Queues one whole frame. */
  send(frame: Uint8Array): void
  /** Bytes that the peer has not read yet. */
  readonly queuedBytes: number
  /** Drops the frames queued behind the one in flight, sends `last` and closes. */
  abort(last: Uint8Array): void
  /** Closes after all queued frames are sent. */
  end(): void
}

/** The session that holds an instance's registration. */
export interface RegistrationHolder {
  /** Called when the same instance reconnects on another connection. */
  supersede(): void
}

/** State shared by all sessions of one server. */
export interface SessionContext {
  readonly service: GroupService
  readonly states: ServedStates
  readonly clock: Clock
  readonly logger: Logger
  readonly faults: Faults
  /** Accepts measurements from processes, or throws to reject them. Without it they are discarded. */
  readonly onMeasured?: ((measured: Measured) => void) | undefined
  /** Returns this node's rank in a group. Without it the node counts as the only one. */
  readonly placeOf?: ((group: string) => { readonly index: number; readonly of: number }) | undefined
  /** Returns why a group is not served although the agent has a token for it, if that is the case. */
  readonly whyUnserved?: ((group: string) => string | undefined) | undefined
  /** Whether the node serves the committed revision and has no record of this process. Default: false. */
  readonly mayWithdraw?: ((group: string, process: string) => boolean) | undefined
  /** Returns the name under which a process registers. Default: the name in its `hello`. */
  readonly processNameOf?: ((name: string) => string) | undefined
  /** Whether this socket may serve a group. Default: it serves every group. */
  readonly serves?: ((group: string) => boolean) | undefined
  /** The session that holds each instance's registration, so that a reconnect can take it over. */
  readonly holders: Map<string, RegistrationHolder>
  /** Unread and unsent bytes of all sessions. */
  readonly buffered: { bytes: number }
  /** Not shared: each session adds its own. */
  readonly standIns?: StandIns
}
