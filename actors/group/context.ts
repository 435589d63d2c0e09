import type { NodeLabels } from '../vocabulary/node-labels.ts'
import type { CountedNode } from '../vocabulary/counts.ts'
import type { Content, GroupPlan, GroupOutcome } from '../vocabulary/group-plan.ts'
import type { Revision } from '../vocabulary/revision.ts'

/**
 * How long a node may be offline before its group does without it, unless the group says otherwise: longer than a
 * reboot or a deployment, shorter than anybody's patience.
 */
export const ABSENT_AFTER_DEFAULT = '1h'

/** How a revision came to be: a declared change, an older content put back, or what nodes ran at a take-over. */
export type RevisionKind = 'apply' | 'retry' | 'rollback' | 'restore' | 'adopted'

export interface GroupRevision extends Content {
  readonly revision: Revision
  readonly kind: RevisionKind
  readonly job: string
  readonly atMs: number
  readonly outcome: GroupOutcome
  /** The revision whose content it puts back. */
  readonly restores?: Revision
  /** The record in which its rollout began, or a person asked for it; left out before fold version 7. */
  readonly decidedSeq?: number
}

/** A revision of any history of the cluster. */
export interface Shown {
  readonly timeline: number
  readonly revision: Revision
}

/**
 * What a group knows. Between two records, until the group is deleted:
 *
 * - Revisions only rise: `previous` < `committed` < `candidate` <= `lastRevision`, as far as they are there.
 * - `tracked` is the revision of `committed`, and null with it. `superseded` is what `tracked` was before.
 * - `attempt` is pending exactly while there is a `candidate`.
 * - 0 <= `offline` <= `nodes`.
 *
 * And in each state:
 *
 * | state                    | `holder` | `candidate` | `reason`          | the rollout that the group waits for |
 * | ------------------------ | -------- | ----------- | ----------------- | ------------------------------------ |
 * | `steady`                 | null     | null        | null              | none                                 |
 * | `rolling`, before commit | its job  | set         | set while paused  | that of `candidate`                  |
 * | `rolling`, after commit  | its job  | null        | set while paused  | that of `tracked`                    |
 * | `restoring`              | null     | null        | null              | that of `tracked`                    |
 * | `degraded`               | null     | null        | set               | none                                 |
 *
 * `restoreTo` and `waiting` belong to the way back. A rollback, or the undo of a rollout, fills them; entering
 * `restoring` uses up `restoreTo`, and leaving it tells the jobs in `waiting` and empties the list.
 */
export interface GroupContext {
  readonly name: string
  /** `metadata.namespace`: the Namespace that owns it. */
  readonly namespace?: string | undefined
  readonly sets: readonly string[]
  /** Name of a declared or built-in policy. */
  readonly policy: string
  readonly labels: Readonly<Record<string, string>>
  /** A duration; left out: `ABSENT_AFTER_DEFAULT`. */
  readonly absentAfter?: string | undefined
  /** Programs that each node should run, by the names that they register with. */
  readonly processes?: readonly string[] | undefined
  /** Takes the nodes to which tokens bound these labels, beside those that have a token of the group. */
  readonly selector?: NodeLabels | undefined
  /** How often a selector took the group from nodes. Its key for peers is another one each time; left out for never. */
  readonly rekeyed?: number
  /** The record that created it. An earlier group with this name had another. Absent before fold version 12. */
  readonly createdSeq?: number
  /** The last record in which a non-operator changed the group while anybody could join it. */
  readonly claimedSeq?: number
  /** Highest revision ever used, or seen at an agent: the next one is above it. */
  readonly lastRevision: Revision
  /** The newest revision that a node has shown as committed at a take-over: older ones are never adopted. */
  readonly shown?: Shown
  /** Counts `rollout retry`: agents then forget their quarantines. */
  readonly retry: number
  /** What nodes are to run. */
  readonly committed: GroupRevision | null
  /** Where a rollback without a target goes. */
  readonly previous: GroupRevision | null
  /** The revision being rolled out, until it commits or is undone. */
  readonly candidate: GroupRevision | null
  /** The revision whose rollout still counts the nodes that applied what is committed. */
  readonly tracked: Revision | null
  /** The one before `tracked`, to be told that its counting ended. */
  readonly superseded: Revision | null
  /** Newest first. */
  readonly revisions: readonly GroupRevision[]
  readonly nodes: number
  readonly offline: number
  /** The same without nodes where no program reads the group, and where one is known; left out until an agent told. */
  readonly programs?: { readonly nodes: number; readonly offline: number; readonly known: number }
  /** The job whose rollout this is. */
  readonly holder: string | null
  /** The content that is to go out again as a new revision; null: what is committed. */
  readonly restoreTo: (Content & { readonly revision: Revision }) | null
  /** Jobs to be told when the restored content has settled. */
  readonly waiting: readonly {
    readonly job: string
    readonly outcome: GroupOutcome
    readonly reason: string | null
  }[]
  /** The last content that a rollout tried, and at which record: later jobs that would try the same share its end. */
  readonly attempt: {
    readonly job: string
    readonly digest: string
    readonly seq: number
    readonly outcome: GroupOutcome
  } | null
  /** Why the group is paused or degraded. */
  readonly reason: string | null
}

/** What the manifest of a group declares. */
export type GroupSpec = Pick<
  GroupContext,
  'namespace' | 'sets' | 'policy' | 'labels' | 'absentAfter' | 'processes' | 'selector'
>

/** Names every field, so that one which a new manifest omits is cleared. */
export function specOf({
  namespace,
  sets,
  policy,
  labels,
  absentAfter,
  processes,
  selector,
}: GroupSpec): GroupSpec {
  return { namespace, sets, policy, labels, absentAfter, processes, selector }
}

export type GroupEvent =
  | ({ readonly type: 'RESPEC' } & GroupSpec)
  | { readonly type: 'REKEY' }
  | { readonly type: 'CLAIM' }
  | { readonly type: 'ROLL'; readonly job: string; readonly kind: RevisionKind; readonly plan: GroupPlan }
  | {
      readonly type: 'ROLLBACK'
      readonly job: string
      /** Null: what was committed before. */
      readonly to: (Content & { readonly revision: Revision }) | null
      /** What the job hears when it is done. */
      readonly outcome: GroupOutcome
    }
  | { readonly type: 'UNDO'; readonly reason: string }
  | { readonly type: 'RETRY' }
  | { readonly type: 'SHOWN'; readonly highest: Revision; readonly shown: Shown }
  | { readonly type: 'DELETE' }
  | { readonly type: 'ROLLOUT_COMMITTED'; readonly revision: Revision }
  | { readonly type: 'ROLLOUT_SETTLED'; readonly revision: Revision; readonly rejected: number }
  | { readonly type: 'ROLLOUT_TRACKED'; readonly revision: Revision; readonly rejected: number }
  | {
      readonly type: 'ROLLOUT_UNDONE'
      readonly revision: Revision
      /** Whether any node may have activated it. */
      readonly activated: boolean
      readonly committed: boolean
      readonly reason: string
    }
  | { readonly type: 'ROLLOUT_PAUSED'; readonly reason: string }
  | { readonly type: 'ROLLOUT_RESUMED' }
  | {
      readonly type: 'SUB_CHANGED'
      readonly node: string
      readonly before: CountedNode | null
      readonly after: CountedNode | null
    }

type Side = CountedNode | null

/** How many nodes there are, and how many of them are offline, after one node came, went or changed. */
export function recountNodes(
  { nodes, offline }: Pick<GroupContext, 'nodes' | 'offline'>,
  before: Side,
  after: Side,
) {
  return {
    nodes: nodes + Number(after !== null) - Number(before !== null),
    offline: offline + Number(after?.offline === true) - Number(before?.offline === true),
  }
}

/**
 * The same without nodes where no program reads the group, and how many have one that does. It begins with the first
 * agent that tells of programs: until then each node may have some.
 */
export function recountProgramNodes(
  { nodes, offline, programs }: GroupContext,
  before: Side,
  after: Side,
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

function isKnown(standing: Side): boolean {
  return standing?.programs === 'running' || standing?.programs === 'missing'
}
