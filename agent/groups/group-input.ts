import type { Traffic } from '../../actors/domain/traffic.ts'
import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { DesiredState } from '../../actors/domain/desired-state.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import type { CommittedProof, GroupRecord } from '../store/group-record.ts'
import type { Acknowledgement, GroupEvent, ProgramStatus, Registration } from './group-service.ts'

/** The time of an input, read once: monotonic for deadlines, wall clock for display. */
export interface Now {
  readonly monotonicMs: number
  readonly wallMs: number
}

/** How a process answers the polls for its request counts. */
export interface Liveness {
  /** The last monotonic time at which all its instances are known to have worked. */
  readonly aliveMs: number
  /** It has missed the last few polls. */
  readonly isLagging: boolean
  /** It is lagging, and it served requests. */
  readonly isSilent: boolean
  /** It served requests, and has missed `HUNG_AFTER_POLLS` polls. */
  readonly isHung: boolean
}

/** The names of the processes that answer polls, but count less than everything. */
export interface CountingGaps {
  /** They have lost their access log or their metrics. */
  readonly withoutSource: readonly string[]
  readonly withoutRoutes: readonly string[]
  readonly withoutDurations: readonly string[]
  /** Their counts ended together with a change or a restart. */
  readonly stopped: readonly string[]
  /** Their access log has many unreadable requests. */
  readonly withUnreadLines: readonly string[]
}

/** The inputs of a group's state machine. */
export type GroupInput =
  /**
   * The first input after each agent start, once the store is open. `recovered`: the store's newest write may be lost.
   * `restarted`: previously connected processes may not have reconnected yet.
   */
  | { readonly type: 'BOOTED'; readonly recovered: boolean; readonly restarted: boolean }
  /** A desired state that passed the fence. `proof` is the verified signed revision for its `committed`. */
  | { readonly type: 'DESIRED'; readonly desire: DesiredState; readonly proof?: CommittedProof | undefined }
  /** A signed revision from a peer. It is verified and has passed the fence. */
  | { readonly type: 'PEER_COMMITTED'; readonly proof: CommittedProof }
  /** Central removed the node from the group. */
  | { readonly type: 'REMOVED' }
  | { readonly type: 'LINK_UP' }
  /** `isolatedMs`: how long central and all peers had already been silent. */
  | { readonly type: 'LINK_DOWN'; readonly isolatedMs?: number }
  /** Another agent answered a probe. */
  | { readonly type: 'PEER_REACHED' }
  /** The agent is shutting down, and has closed its sockets. */
  | { readonly type: 'STOPPING' }
  /**
   * The generation's verified bytes are in memory and durable. With `isInlined`, they become durable with the next
   * record.
   */
  | { readonly type: 'OBTAINED'; readonly digest: Digest; readonly isInlined?: boolean }
  | { readonly type: 'OBTAIN_FAILED'; readonly digest: Digest; readonly failure: ObtainFailure }
  /** The record of the last `persist` is durable. */
  | { readonly type: 'PERSISTED' }
  /** `heldActivation` is the activation that the instance reports it already holds. */
  | {
      readonly type: 'REGISTERED'
      readonly registration: Registration
      readonly heldActivation?: number | undefined
    }
  | {
      readonly type: 'ACKNOWLEDGED'
      readonly registration: Registration
      readonly acknowledgement: Acknowledgement
    }
  | { readonly type: 'STATUS'; readonly registration: Registration; readonly status: ProgramStatus }
  /** A silent instance answered a poll, or sent an acknowledgement, however late. */
  | { readonly type: 'ANSWERED'; readonly registration: Registration; readonly to: 'poll' | 'revision' }
  /** `isBehind`: the agent withheld the candidate from this instance, so its exit is no evidence against that. */
  | { readonly type: 'BYE'; readonly registration: Registration; readonly isBehind?: boolean }
  | { readonly type: 'DISCONNECTED'; readonly registration: Registration; readonly isBehind?: boolean }
  /** Arrives at each poll during a bake with `watchRequests`. It omits the processes that are not polled. */
  | { readonly type: 'POLLED'; readonly processes: ReadonlyMap<string, Liveness> }
  | { readonly type: 'DISK_RECOVERED' }
  /** The processes that wait for the active candidate until the disk lists them. */
  | { readonly type: 'WITHHELD'; readonly processes: readonly string[] }
  /** The processes that no longer answer have changed. It also arrives outside a bake. */
  | { readonly type: 'HUNG'; readonly processes: readonly string[] }
  | { readonly type: 'TRAFFIC_CHANGED'; readonly traffic: ReadonlyMap<string, Traffic> }
  | { readonly type: 'COUNTING_CHANGED'; readonly gaps: CountingGaps }
  | { readonly type: 'RAN_ONCE' }
  /** The baseline or the flag of a process has changed. */
  | { readonly type: 'REQUESTS_JUDGED'; readonly processes: GroupRecord['requests'] }
  /** The timer for `wakeAtMs` fired. It only makes the core check its deadlines, so it may be early or late. */
  | { readonly type: 'WOKEN' }

/**
 * `offline`: no link, or not stored locally, and the next desired state retries. `wrong`: the bytes do not match the
 * revision.
 */
export interface ObtainFailure {
  readonly kind: 'offline' | 'passing' | 'wrong'
  readonly reason: string
}

/** The reason for a write, which determines what follows once the record is durable. */
export type WriteCause =
  | 'activate'
  | 'fall-back'
  | 'reserve'
  | 'staged'
  | 'applied'
  | 'rejected'
  | 'retried'
  | 'proved'
  | 'programs'
  | 'removed'
  | 'joined'

/** The actions that `GroupHost` performs, in order. Each is durable or sent before the next starts. */
export type GroupAction =
  /**
   * Read the generation from the store, or fetch and store it unless `localOnly`. Respond with OBTAINED or
   * OBTAIN_FAILED.
   */
  | { readonly do: 'obtain'; readonly generation: Generation; readonly localOnly: boolean }
  /** Write the record, one at a time. Respond with PERSISTED when it is durable, however long that takes. */
  | { readonly do: 'persist'; readonly record: GroupRecord; readonly cause: WriteCause }
  | { readonly do: 'push'; readonly event: GroupEvent; readonly to: readonly string[] }
  /**
   * Send the changed report to central. With `isDetail`, only process details changed, which may be delayed by a
   * second.
   */
  | { readonly do: 'report'; readonly isDetail: boolean }
  /** Notify local listeners that the served state changed. */
  | { readonly do: 'announce' }
  /** Garbage-collect generations that may now be unused. */
  | { readonly do: 'collect' }
  | { readonly do: 'warn'; readonly code: string; readonly message: string; readonly fields: object }
