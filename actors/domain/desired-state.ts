import type { ProcessFault } from './node-condition.ts'
import type { FlagBaseline } from './request-counts.ts'
import type { Generation, Revision } from './revision.ts'

/**
 * The desired state of one group on one agent. It is level-triggered: central recomputes it whenever either side
 * changes or a link connects, so a lost message is harmless. For fencing, an agent rejects a (timeline, epoch) lower
 * than the highest that it has accepted.
 */
export interface DesiredState {
  readonly group: string
  readonly timeline: number
  readonly epoch: number
  /** The group's committed revision. Null before the first commit. */
  readonly committed: Generation | null
  /**
   * The revision that is rolling out to this node. Null if there is none, or if the rollout has not reached the node.
   */
  readonly candidate: Candidate | null
  /** How long processes may take to apply the committed revision. If absent, the agent uses its default. */
  readonly applyTimeoutMs?: number
  /** Registered names of the processes that each node should run. Absent if the group names none. */
  readonly processes?: readonly string[]
  /** The group's processes count their requests, also between rollouts, so that the agent has a baseline. */
  readonly watchRequests?: boolean
  /** Set with `watchRequests`. Older centrals omit it, and the agent then flags no process. */
  readonly afterCommit?: AfterCommit
  /** Has the committed revision or the candidate, if it is a rollback, an undo or an urgent change. */
  readonly immediate?: readonly Revision[]
  /** The faults that the group had before the newest of those revisions. They are old on this node too. */
  readonly oldFaults?: readonly ProcessFault[]
  /** The node was broken before the offer of its newest revision. That fault must not reject the revision. */
  readonly excused?: true
  /** Increases when an admin retries. The agent then clears any quarantine or verdict for these revisions. */
  readonly retry: number
  /** True if the node has left the group. The agent deletes the group's generations and notifies its processes. */
  readonly removed: boolean
}

/** Maximum length of each list in `AfterCommit`. */
export const AFTER_COMMIT_REVISIONS_MAX = 100

/** What an agent needs to flag a process whose requests get worse after a commit. */
export interface AfterCommit {
  /** The last committed revision that changed the values. */
  readonly revision: Revision
  /** On central's wall clock. A node's clock error only shifts the age at which a stricter rule applies. */
  readonly committedAtMs: number
  /** Has `revision` or the candidate, if it raises no flag. */
  readonly exempt: readonly Revision[]
  /** The onsets of reported flags whose change was undone, or whose failures a user accepted. */
  readonly cleared: readonly Revision[]
  /**
   * The urgent changes that an ordinary one has followed. Their flags stay, and their failures become the baseline.
   * This overrides `exempt` and `cleared`, which list them for agents up to release 0.7.0.
   */
  readonly superseded?: readonly Revision[]
  /** For the processes that have no baseline on their node. */
  readonly baselines?: readonly FlagBaseline[]
  /** The same for `superseded` flags. An older agent would count their failures against the later change. */
  readonly supersededBaselines?: readonly FlagBaseline[]
  /** A change soaks in the group. */
  readonly soaking?: true
  /** The policy has `onRefusals: rollback`. */
  readonly refusals?: true
}

export interface Candidate extends Generation {
  /** If false, the agent only stages: it fetches, fsyncs and asks processes to prepare. If true, it also activates. */
  readonly activate: boolean
  /** Timeouts per phase. A process that does not respond in time counts as rejecting. */
  readonly prepareTimeoutMs: number
  readonly applyTimeoutMs: number
  /** Set when the policy waits for processes to stay up on the candidate. */
  readonly bake?: BakeRules
  /** The agent returns to the committed revision once it has reached neither central nor a peer for this long. */
  readonly leaseMs?: number
  /** Its failed requests are intended. */
  readonly ignoreRequests?: true
  /** The node replaces containers that ended uncleanly on this candidate. */
  readonly inherited?: InheritedCrashes
}

export interface InheritedCrashes {
  readonly process: string
  readonly crashes: number
  /** The last output of the process, if a container reported one. */
  readonly said?: string
}

export interface BakeRules {
  /** How long each process must run the candidate without interruption. */
  readonly bakeMs: number
  /** How often one process may crash before its node fails. */
  readonly maxRestarts: number
  /** A process that counts requests must also keep answering its agent. */
  readonly watchRequests?: boolean
}
