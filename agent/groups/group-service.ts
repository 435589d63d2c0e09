import type { Digest } from '../../actors/domain/canonical/digest.ts'
import type { LoadMode, CanaryState } from '../../actors/domain/report.ts'
import type { CountedRequests } from '../../actors/domain/request-counts.ts'
import type { Revision } from '../../actors/domain/revision.ts'
import type { RevisionMark } from '../../actors/domain/revision-mark.ts'
import type { FormerKeysLookup } from '../../runtime/network/links/former-keys.ts'

/** A group's state as a process sees it: the socket protocol's STATE without the values. */
export interface ServedState {
  readonly revision: Revision
  readonly digest: Digest
  readonly activation: number
  readonly sizeBytes: number
  /** The keys of the entries that were sealed. */
  readonly sealed?: readonly string[]
  /** True while central is unreachable or the node serves a revision other than the committed one. */
  readonly stale: boolean
  /** When it became stale, in wall-clock milliseconds. */
  readonly sinceMs?: number
  readonly mark?: RevisionMark
}

/** The revision that an instance gets while the active candidate is withheld from it. */
export interface StandIn {
  readonly state: ServedState
  readonly bundle: Uint8Array
}

/** Undefined: serve the active generation. A promise: wait, and then ask again. */
export type Admission = undefined | Promise<void> | StandIn

/** One process instance that uses a group. `instance` distinguishes restarts of a process. */
export interface Registration {
  readonly group: string
  readonly process: string
  readonly instance: string
  readonly pid: number
  /** True if it validates a candidate before activation. */
  readonly prepare: boolean
  /** The activation of its last `applied` acknowledgement, if that was `passive`. */
  readonly passiveAt?: number | undefined
  /** It needs minutes to apply a revision. */
  readonly slow?: true
  /** The process applies a revision by restarting. */
  readonly restartsOnChange?: true
  /** It answers `count` events. */
  readonly requests?: true
  /** It acts for another program, as `konor run` does. */
  readonly wrapper?: true
  /** How that program loads a change. */
  readonly loads?: LoadMode
  /** Another supervisor starts that program. */
  readonly withoutCommand?: true
  /** It cannot see that program hang. */
  readonly unprobed?: true
  /** It is a one-off program. */
  readonly once?: true
}

export interface Acknowledgement {
  readonly activation: number
  readonly phase: 'prepare' | 'applied'
  readonly outcome: 'ok' | 'rejected'
  readonly reason?: string
  /** The process has no validator, so it would accept the next candidate unread. */
  readonly passive?: true
  /** All keys whose values the process will use only after a restart. */
  readonly restartRequired?: readonly string[]
  /** The instance offers to restart for this trial. */
  readonly restart?: true
}

/**
 * An instance's self-reported status between changes. `stale`: it cannot accept changes and runs with its initial
 * configuration. `failed`: it is about to exit abnormally.
 */
export interface ProgramStatus {
  readonly state: 'running' | 'stale' | 'failed'
  /** For the admin: a description of the status, or the instance's last output. */
  readonly said?: string | undefined
  /** Why the instance is unhealthy. Absent while it is healthy. */
  readonly unhealthy?: string | undefined
  /** It waits for something other than its configuration, so a missed deadline would prove nothing. */
  readonly blocked?: true
  /** As in `ProcessReport`. */
  readonly idle?: true
  readonly unchanged?: true
  readonly paused?: true | undefined
  readonly withoutAdmission?: string
  readonly unusedConfigMaps?: string
  readonly otherSecrets?: string
  readonly canary?: CanaryState
  /** The paths of its managed files that another writer changed. Never empty. */
  readonly drifted?: readonly string[] | undefined
}

/** Whether a registering process must acknowledge the active generation. */
export interface PendingAck {
  readonly owesAck: boolean
  /** The time left, if a rollout is waiting for the acknowledgement. */
  readonly deadlineMs?: number
}

/**
 * The events that a group sends to its processes. In `prepare`, `state` is the candidate's, with its future activation
 * number.
 */
export type GroupEvent =
  | {
      readonly event: 'prepare'
      readonly group: string
      readonly state: ServedState
      readonly deadlineMs: number
    }
  | {
      readonly event: 'change'
      readonly group: string
      readonly state: ServedState
      readonly deadlineMs: number
    }
  | { readonly event: 'stale'; readonly group: string; readonly sinceMs: number }
  | { readonly event: 'restart'; readonly group: string }
  | { readonly event: 'fresh'; readonly group: string }
  | {
      readonly event: 'count'
      readonly group: string
      readonly stop?: true
      readonly routes?: true
      readonly durations?: true
    }

/**
 * The interface between the socket server and a node's groups. It separates local processes from reconciliation with
 * central. All calls are synchronous and read in-memory state that is already durable.
 */
export interface GroupService {
  readonly node: string
  /** The node's own labels, overridden by its token labels. */
  readonly labels?: Readonly<Record<string, string>>
  /** Returns the served state. Undefined if the node is not in the group or holds no generation yet. */
  state(group: string): ServedState | undefined
  /**
   * Returns the canonical CBOR map of the active generation, or of `activation` if that is still held: the candidate
   * during prepare, the active one or the previous one. Otherwise undefined. The bytes are never modified.
   */
  bundle(group: string, activation?: number): Uint8Array | undefined
  /** Returns the active generation's entries, decoded once per activation. */
  values(group: string): ReadonlyMap<string, unknown> | undefined
  /** Returns 0 before the first commit. A service without rollouts omits this. */
  committedRevision?(group: string): number
  /** Asks central which keys of earlier revisions this one lacks. */
  formerKeys?(group: string, revision: number): FormerKeysLookup
  /** Whether the node belongs to the group, even if it holds no generation yet. */
  isMember(group: string): boolean
  /**
   * Registers an instance, or replaces its registration after a reconnect. `heldActivation` is the activation that it
   * already has. Returns whether it must acknowledge the active generation. `notify` receives the group's events until
   * `disconnected` or `bye`.
   */
  register(
    registration: Registration,
    heldActivation: number | undefined,
    notify: (event: GroupEvent) => void,
  ): PendingAck
  /**
   * Decides what a newly registered instance gets. A candidate is withheld until the disk lists the process. An
   * instance with a stand-in then gets a `change` event.
   */
  admit?(registration: Registration, heldActivation: number | undefined): Admission
  /** Throws `KONOR_SOCKET_STALE_ACK` for an unexpected activation. Repeating an acknowledgement is allowed. */
  acknowledge(registration: Registration, acknowledgement: Acknowledgement): void
  /** Records an instance's self-reported status, replacing the previous one. */
  status(registration: Registration, status: ProgramStatus): void
  /** Records the answer to a `count` event. */
  counted?(registration: Registration, answer: CountedRequests): void
  /** Records that a one-off program has read the group. */
  ranOnce?(group: string): void
  /** Records a clean exit, which cancels the instance's pending acknowledgements. */
  bye(registration: Registration): void
  /**
   * Records a disconnect without `bye`. The acknowledgement stays pending until its deadline, and the boot-loop guard
   * counts a crash.
   */
  disconnected(registration: Registration): void
  /**
   * Calls `listener` when the served state of any group changes. Also used for `konor read --watch`, files and
   * metrics.
   */
  onServed(listener: (group: string) => void): () => void
}
