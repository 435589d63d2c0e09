import type { Onsets, ServiceCount } from '../domain/service-tally.ts'
import type { Amount } from '../domain/cohort.ts'
import type { Excuse } from '../domain/node-condition.ts'
import type { NodeLabels } from '../domain/node-labels.ts'
import type { CountedNode } from '../domain/counts.ts'
import type { RevisionContent, GroupPlan, GroupOutcome, RestoredContent } from '../domain/group-plan.ts'
import type { Departure } from '../domain/places.ts'
import type { FlagBaseline } from '../domain/request-counts.ts'
import type { Revision } from '../domain/revision.ts'
import type { BusyTime } from '../domain/traffic.ts'
import type { LaterHarm, Verdict } from '../domain/verdict.ts'
import type { BrokenRoute } from '../domain/route-counts.ts'
import type { LayerEdit, Layering } from '../domain/layering.ts'
import type { NodeEnd } from '../domain/node-end.ts'
import type { Vacancies } from './vacancies.ts'
import type { SoakOnsets } from '../domain/group-order.ts'
import { SETTING_NAMES, type SettingName, type StoredSettings } from './settings.ts'

/**
 * The origin of a revision: a declared change, restored earlier content, or content adopted from nodes in a takeover.
 */
export type RevisionKind = 'apply' | 'retry' | 'rollback' | 'restore' | 'adopted'

export interface GroupRevision extends RevisionContent {
  readonly revision: Revision
  readonly kind: RevisionKind
  readonly job: string
  readonly atMs: number
  readonly outcome: GroupOutcome
  /** The revision whose content this one restores. */
  readonly restores?: Revision
  /** The record that started its rollout, or in which a user requested it. Absent before fold version 7. */
  readonly decidedSeq?: number
  /** A later job ended its rollout. Nothing is known against its content, and its job may roll out again. */
  readonly isWithdrawn?: true
  readonly isUrgent?: true
  readonly ignoresRequests?: true
  /** It carries queued jobs. A rejection makes it `split`, and each job runs alone. All fail if it is `stopped`. */
  readonly batch?: 'whole' | 'split' | 'stopped'
  /** The other jobs of the batch, if its plan listed them. */
  readonly carries?: readonly string[]
  /** The group's `ranMs` at the commit. Absent before fold version 16. */
  readonly ranBeforeMs?: number
}

/** A candidate that a user paused. The paused values are those in which `content` differs from `base`. */
export interface Pause {
  readonly revision: Revision
  readonly content: Pick<RevisionContent, 'sets' | 'pins' | 'layering'>
  readonly base: Pause['content'] | null
  /** The record that ended the candidate. */
  readonly endedSeq?: number
}

/** The journal time in which a group's committed revision, or a later one, ran. `run-time.ts` has the conditions. */
export interface RunTime {
  /** Excludes the current period. */
  readonly totalMs: number
  /** The start of the current period, or null while the revision does not run. */
  readonly sinceMs: number | null
  /** The record in which the last period started or ended. */
  readonly changedSeq: number
  /** The wall time of that record. Readers use it, because journal time stands still between records. */
  readonly changedAtMs: number
  /** Set while the nodes run only this later revision, and not the committed one. */
  readonly candidate?: Revision
}

/** The last time that central refused a token of the group, although its secret was right. */
export interface RefusedToken {
  readonly token: string
  readonly reason: 'revoked' | 'exhausted' | 'expired' | 'invalid'
  readonly atMs: number
  /** When central first accepted a token of the group afterwards. */
  readonly acceptedAtMs?: number
}

/** A revision in any of the cluster's journal timelines. */
export interface ReportedRevision {
  readonly timeline: number
  readonly revision: Revision
}

/**
 * The state of a group. These invariants hold between records until the group is deleted:
 *
 * - `previous` < `committed` < `candidate` <= `lastRevision`, for those that are set.
 * - `tracked` is the revision of `committed`, or null if there is none. `superseded` is the previous `tracked`.
 * - `attempt` is pending if and only if there is a `candidate`.
 * - 0 <= `offline` <= `nodes`.
 *
 * Per state:
 *
 * | state                    | `holder` | `candidate` | `reason`         | awaited rollout |
 * | ------------------------ | -------- | ----------- | ---------------- | --------------- |
 * | `steady`                 | null     | null        | null             | none            |
 * | `rolling`, before commit | its job  | set         | set while paused | `candidate`     |
 * | `rolling`, after commit  | its job  | null        | set while paused | `tracked`       |
 * | `restoring`              | null     | null        | null             | `tracked`       |
 * | `degraded`               | null     | null        | set              | none            |
 *
 * A manual or automatic rollback sets `restoreTo` and `waiting`. Entering `restoring` consumes `restoreTo`. Leaving it
 * notifies the jobs in `waiting` and clears the list.
 */
export interface GroupContext extends StoredSettings {
  readonly name: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string | undefined
  /** `spec.sets`, followed by the ConfigSets of `spec.overrides`. */
  readonly sets: readonly string[]
  readonly layering?: Layering | undefined
  /** Absent if there are none. The fold never reads them. Since fold version 34. */
  readonly layerEdits?: readonly LayerEdit[] | undefined
  /** Name of a declared or built-in policy. */
  readonly policy: string
  readonly labels: Readonly<Record<string, string>>
  /** Selects nodes by token label, in addition to the nodes that joined with a token for this group. */
  readonly selector?: NodeLabels | undefined
  /** The groups whose waits receive this group's status. */
  readonly watchers?: readonly string[] | undefined
  /** The crashes on the candidate, which the watchers receive if it commits. */
  readonly heldCrashes?: readonly Crash[] | undefined
  /** Set once a process has named a key that needs a restart. Waits then check for such keys. */
  readonly mayNeedRestart?: true
  /**
   * How often a selector has removed nodes from the group. Each removal changes the group's peer key. Absent means 0.
   */
  readonly rekeyed?: number
  /** The record that created the group. It distinguishes groups that reuse a name. Absent before fold version 12. */
  readonly createdSeq?: number
  /** The last record in which a non-operator changed the group while any caller could join it. */
  readonly claimedSeq?: number
  /** Highest revision ever used or reported by an agent. The next revision is higher. */
  readonly lastRevision: Revision
  /** The newest revision that a node reported as committed in a takeover. Older ones are never adopted. */
  readonly shown?: ReportedRevision
  /** Number of `rollout retry` calls. Agents clear their quarantines when it increases. */
  readonly retry: number
  /** The desired state. */
  readonly committed: GroupRevision | null
  /** The default rollback target. */
  readonly previous: GroupRevision | null
  /** The revision that is rolling out, until it commits or rolls back. */
  readonly candidate: GroupRevision | null
  /** The revision whose rollout still counts the nodes that applied the committed content. */
  readonly tracked: Revision | null
  /** The previous `tracked`. Its rollout receives `SUPERSEDED` and stops counting. */
  readonly superseded: Revision | null
  /** Newest first. */
  readonly revisions: readonly GroupRevision[]
  /** At most one for each of `revisions`. Since fold version 36. */
  readonly verdicts?: readonly Verdict[]
  readonly nodes: number
  readonly offline: number
  /**
   * The same counts without nodes on which no process reads the group. `known` counts nodes with a known process.
   * Absent until an agent reports processes.
   */
  readonly programs?: { readonly nodes: number; readonly offline: number; readonly known: number }
  /** The number of online nodes on which each revision runs. */
  readonly running?: Readonly<Record<Revision, number>>
  /** The number of online nodes that serve requests, and of the flagged ones among them by onset. */
  readonly requests?: Onsets
  /** The urgent revisions that were flagged, newest first. Since fold version 32. */
  readonly urgentOnsets?: readonly Revision[]
  /** The names in `processes` that have connected on some node. Since fold version 32. */
  readonly startedProcesses?: readonly string[]
  /** The flagged nodes that failed most requests even before their onset. Since fold version 31. */
  readonly failedBefore?: Onsets
  /** One for each process name that was flagged, newest first. `seenOn` was the last revision at that time. */
  readonly baselines?: readonly (FlagBaseline & { readonly seenOn: Revision })[]
  /** The number of online nodes with a service, and of the broken ones among them by onset. */
  readonly service?: Onsets
  /** The same for each service, on the nodes that have revision `from` or a later one. Since fold version 31. */
  readonly services?: {
    readonly from: Revision
    readonly tally: readonly ServiceCount[]
    /** The part of `tally` whose fault is `missing`. */
    readonly missing?: readonly ServiceCount[]
  }
  /** The nodes on which a service has started during its general outage. Since fold version 32. */
  readonly newcomers?: readonly {
    readonly process: string
    readonly nodes: number
    readonly untilMs: number
  }[]
  /** What the watchers need to judge those counts, and the record in which that last changed. */
  readonly soak?: { readonly onsets: SoakOnsets; readonly changedSeq: number }
  /** The last record in which a hung or unhealthy process ended, and the onset of its fault. */
  readonly replacement?: { readonly since: Revision; readonly seq: number }
  /** For `konor doctor`. The fold never reads them. Since fold version 34. */
  readonly busyTimes?: readonly BusyTime[]
  /** Since fold version 36. */
  readonly refusedToken?: RefusedToken
  /** For alerts. The fold decides nothing by them. Newest first. */
  readonly vacancies?: readonly Vacancies[] | undefined
  /** Newest first. Since fold version 30. */
  readonly brokenRoutes?: readonly BrokenRoute[]
  /** A user declared that the failed requests of the changes up to this revision are intended. */
  readonly failuresAcceptedUpTo?: Revision
  /** Absent until a committed revision has run. */
  readonly runTime?: RunTime
  /** A node has gone silent for longer than `absentAfter`. */
  readonly hadSilentNode?: true
  /** What the group ran before it committed changes without any node. Absent once a node has applied them. */
  readonly lastRun?: GroupRevision | undefined
  /** Such changes were withdrawn from a returning node, and their rollout has not started again. */
  readonly isResuming?: true | undefined
  /** The first waves of the last rolled-back rollouts, oldest first, while none of their nodes is known to live. */
  readonly lostWaves?:
    | readonly { readonly revision: Revision; readonly nodes: readonly string[] }[]
    | undefined
  /** The paused candidates that other jobs have ended since the last resume, oldest first. */
  readonly pauses?: readonly Pause[] | undefined
  /** Why the current rollout is paused, unless its policy decided that. */
  readonly pausedBy?: 'user' | 'earlier-pause' | undefined
  /** The job that owns the current rollout. */
  readonly holder: string | null
  /** The urgent candidate, while silent or lost nodes hold it. An interruption commits it or rolls it back. */
  readonly stalled?: Revision | undefined
  /** The content to commit as a new revision, with any earlier number. Null means the committed content. */
  readonly restoreTo: (RevisionContent & { readonly revision?: Revision }) | null
  /** Jobs to notify once the restored content has settled. */
  readonly waiting: readonly {
    readonly job: string
    readonly outcome: GroupOutcome
    readonly reason: string | null
    readonly settleMs?: number
    /** Set for a user's undo since fold version 28. `job` is the undone one. */
    readonly undo?: { readonly failureBudget: Amount; readonly job?: string }
    /** The job's rejected batch. The job plans again instead of receiving the outcome. */
    readonly split?: Revision
  }[]
  /** The content and record of the last rollout attempt. Later jobs with the same content share its outcome. */
  readonly attempt: {
    readonly job: string
    readonly digest: string
    readonly seq: number
    readonly outcome: GroupOutcome
  } | null
  /** Why the group is paused or degraded. */
  readonly reason: string | null
}

export type GroupSpec = Pick<
  GroupContext,
  'namespace' | 'sets' | 'layering' | 'policy' | 'labels' | 'selector' | SettingName
>

/** Lists every field, so that a field that a new manifest omits is cleared. */
export function groupSpecOf(group: GroupSpec): GroupSpec {
  const { namespace, sets, layering, policy, labels, selector } = group
  const settings = Object.fromEntries(SETTING_NAMES.map(name => [name, group[name]]))
  return { namespace, sets, layering, policy, labels, selector, ...settings }
}

export type GroupEvent =
  | ({ readonly type: 'RESPEC' } & GroupSpec)
  | { readonly type: 'RECORD_LAYER_EDITS'; readonly edits: readonly LayerEdit[] }
  | { readonly type: 'REKEY' }
  | { readonly type: 'ROLLOUT_JUDGED'; readonly verdict: Verdict }
  /** Harm appeared after the end of the revision's rollout. */
  | { readonly type: 'HARMED'; readonly revision: Revision; readonly basis: LaterHarm }
  /** The main service of a pod or container has begun to work, or that node has ended. */
  | { readonly type: 'NODE_WORKS'; readonly process: string; readonly wasCutOff?: true }
  | { readonly type: 'NODE_ENDED'; readonly end: NodeEnd }
  | { readonly type: 'VACANCIES_SETTLED'; readonly process: string }
  | { readonly type: 'FORGET_VACANCIES' }
  | { readonly type: 'ROUTES_JUDGED'; readonly routes: readonly BrokenRoute[] }
  /** A node's variant changed. An agent never accepts two bundles under one revision number. */
  | { readonly type: 'REISSUE' }
  /** A non-operator changed the group while any caller could join it. */
  | { readonly type: 'CLAIM' }
  | { readonly type: 'WATCH'; readonly watcher: string }
  | { readonly type: 'UNWATCH'; readonly watcher: string }
  | {
      readonly type: 'ROLL'
      readonly job: string
      readonly kind: RevisionKind
      readonly plan: GroupPlan
      readonly passesFreeze?: true
      readonly isPaused?: true
      readonly isUrgent?: true
      readonly ignoresRequests?: true
    }
  /** Commits a plan at once, like a rollback. */
  | {
      readonly type: 'RESTORE'
      readonly job: string
      readonly plan: GroupPlan
      readonly outcome: GroupOutcome
      readonly settleMs?: number
      readonly undoes?: string
    }
  /** Ends this job's rollout for a later job. The job receives `GROUP_WITHDRAWN`, unless its revision has committed. */
  | {
      readonly type: 'WITHDRAW'
      readonly isInterruption?: true
      readonly job: string
      readonly reason: string
    }
  | {
      readonly type: 'ROLLBACK'
      readonly job: string
      /** Null means the previously committed content. */
      readonly to: RestoredContent | null
      /** The outcome that the job receives when the rollback completes. */
      readonly outcome: GroupOutcome
      readonly settleMs?: number
      readonly failureBudget?: Amount
    }
  | { readonly type: 'REVERT'; readonly job: string; readonly revision: Revision }
  /** With `job`, rolls back only that job's rollout. */
  | { readonly type: 'UNDO'; readonly reason: string; readonly job?: string }
  | { readonly type: 'RETRY'; readonly acceptsFailures?: true }
  | { readonly type: 'LOCK_WANTED' }
  | { readonly type: 'ROLLOUT_STALLED'; readonly revision: Revision; readonly mayEnd: boolean }
  /** In a takeover, a node reported the revisions that it has. */
  | { readonly type: 'SHOWN'; readonly highest: Revision; readonly shown: ReportedRevision }
  | { readonly type: 'DELETE' }
  | { readonly type: 'ROLLOUT_COMMITTED'; readonly revision: Revision }
  | {
      readonly type: 'ROLLOUT_SETTLED'
      readonly revision: Revision
      readonly rejected: number
      readonly unanswered: number
      /** Those nodes fail no undo, because they fit its failure budget. */
      readonly isTolerated?: true
      /** As in `Mitigation`. */
      readonly paused?: readonly string[]
    }
  /** The number of nodes that reject a settled revision changed. */
  | { readonly type: 'ROLLOUT_TRACKED'; readonly revision: Revision; readonly rejected: number }
  | {
      readonly type: 'ROLLOUT_UNDONE'
      readonly revision: Revision
      /** Whether any node may have activated the revision. */
      readonly activated: boolean
      readonly committed: boolean
      readonly reason: string
      /** The policy rolled the revision back because a process or a check rejected it. */
      readonly isRejected?: true
      /** The result of `exposedNodes`. */
      readonly exposed?: readonly string[]
      /** Before fold version 28, the rollback does not wait for these nodes either. */
      readonly excused?: readonly Excuse[]
    }
  | { readonly type: 'ROLLOUT_PAUSED'; readonly reason: string }
  | { readonly type: 'ROLLOUT_RESUMED' }
  | { readonly type: 'USER_PAUSED' }
  | { readonly type: 'USER_RESUMED' }
  | {
      readonly type: 'SUB_CHANGED'
      readonly node: string
      readonly before: CountedNode | null
      readonly after: CountedNode | null
      /** The node becomes absent, or returns, after a silence. */
      readonly isSilent?: true
      readonly departure?: Departure
    }
  | { readonly type: 'RESTARTS_CHANGED' }
  | { readonly type: 'RECORD_REFUSED_TOKEN'; readonly refusedToken: RefusedToken }
  | { readonly type: 'WAS_BUSY'; readonly times: readonly BusyTime[] }
  /** `isOld` means that the crash loop predates the node's revision. */
  | ({ readonly type: 'CRASHED'; readonly revision?: Revision; readonly isOld?: true } & Crash)
  /** A job was stopped while it waited for the lock. */
  | { readonly type: 'LEAVE_BATCH'; readonly job: string; readonly reason: string }

export type Crash = { readonly node: string; readonly process: string; readonly times: number }

export type GroupInput = GroupSpec & Pick<GroupContext, 'name' | 'lastRevision' | 'createdSeq'>

declare module '../domain/instruction.ts' {
  interface Events {
    readonly group: GroupEvent
  }
  interface Inputs {
    readonly group: GroupInput
  }
}

type NodeOrNull = CountedNode | null

/** Returns the total and offline node counts after one node joined, left or changed. */
export function recountNodes(
  { nodes, offline }: Pick<GroupContext, 'nodes' | 'offline'>,
  before: NodeOrNull,
  after: NodeOrNull,
) {
  return {
    nodes: nodes + Number(after !== null) - Number(before !== null),
    offline: offline + Number(after?.offline === true) - Number(before?.offline === true),
  }
}

/**
 * Like `recountNodes`, but excludes nodes on which no process reads the group, and counts nodes with a known process.
 * Counting starts when the first agent reports processes. Until then, any node may have some.
 */
export function recountProcessNodes(
  { nodes, offline, programs }: GroupContext,
  before: NodeOrNull,
  after: NodeOrNull,
): Pick<GroupContext, 'programs'> {
  if (programs === undefined && before?.programs === undefined && after?.programs === undefined) return {}
  const counted = programs ?? { nodes, offline, known: 0 }
  const [was = null, is = null] = [before, after].map(one => (one?.programs === 'none' ? null : one))
  return {
    programs: {
      ...recountNodes(counted, was, is),
      known: counted.known + Number(isKnown(is)) - Number(isKnown(was)),
    },
  }
}

function isKnown(node: NodeOrNull): boolean {
  return node?.programs === 'running' || node?.programs === 'missing'
}
