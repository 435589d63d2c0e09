import {
  array,
  boolean,
  digest,
  flag,
  type Infer,
  integer,
  liveness,
  mapOf,
  narrow,
  nullable,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import { owningNamespace, specDigest } from './document-views.ts'
import { namedNodes } from './node-delivery.ts'
import type { GroupOutcome } from './job-views.ts'
import { policySteps } from './policy-views.ts'
import { processSchema } from './process-view.ts'
import { nearbyJobSchema } from './suspects.ts'
import { cause } from './cause.ts'
import {
  GROUP_ACTIONS,
  GROUP_PHASES,
  type GroupAction,
  type GroupPhase,
  STATUS_SUBJECTS,
  type StatusSubject,
} from './group-status.ts'
import { findings } from './protection-views.ts'
import { rolloutEvidence } from './rollout-evidence.ts'
import { evidenceList } from './service-evidence.ts'
import { COVERAGE_TEXTS, type CoverageState } from './request-coverage.ts'

export const heldSchema = object(
  { path: text(), pinned: nullable(integer), head: integer },
  {
    /** Omitted if a user must change or retry the head. */
    job: text('the job that may still roll out the head version'),
    plus: {
      ...array(integer),
      description:
        'present if the running values differ from `pinned`. It lists the later versions that contributed, if any',
    },
    missingJob: text('with `plus`, a job whose change the group does not run'),
  },
)
export interface HeldView extends Infer<typeof heldSchema> {}

const pin = object(
  { version: integer, digest },
  {
    plus: {
      ...array(integer),
      description: 'later versions whose changes the group received ahead of others',
    },
  },
)

export const revisionSchema = object(
  { revision: integer, digest, at: time, pins: mapOf(pin) },
  {
    outcome: text(),
    kind: text(),
    restores: { ...integer, description: 'the earlier revision whose content this revision restores' },
    job: text(),
    by: text(),
    reason: text('why the revision was rolled back'),
    cause,
  },
)
export interface RevisionView extends Infer<typeof revisionSchema> {}

const wave = object(
  {
    index: integer,
    of: integer,
    /** Examples: `10%`, `3 nodes`, `zone=eu-1`. */
    target: text('a node count, a percentage or a label selector'),
    nodes: integer,
    /** Nodes whose agent serves the revision. */
    has: integer,
    /** Nodes where at least one process acknowledged it. Equals `has` if agents decide. */
    applied: integer,
    failed: integer,
  },
  {
    later: {
      ...array(text()),
      description: 'the targets of up to 20 later waves, if they depend on the nodes',
    },
  },
)
/** The nodes that a gradual rollout has reached so far. */
export interface WaveView extends Infer<typeof wave> {}

export const rolloutSchema = object(
  {
    revision: integer,
    state: text(),
    policy: text(),
    by: {
      ...oneOf('programs', 'agents'),
      description:
        'whose acknowledgements the rollout uses: `agents` only if no process reads the group on any node',
    },
    phase: text(),
    job: text(),
    counts: mapOf(integer),
    startedAt: time,
  },
  {
    reason: text(),
    cause,
    waitCause: cause,
    waitsFor: text('a sentence that describes what the rollout is waiting for, omitted if it is not waiting'),
    requestFinding: text(
      'a sentence that compares the failure rates with and without the change in this wave',
    ),
    unproved: text(
      'why the policy is not verified: its check reached a limit, or it is marked as unverified',
    ),
    needsPerson: flag('true if the rollout continues only after a resume, a promote or a thaw'),
    evidence: rolloutEvidence,
    waveSizes: {
      ...array(integer),
      description:
        'the expected number of nodes with the change after each wave that adds any, for up to 20 waves',
    },
    wave,
    steps: policySteps,
    step: { ...integer, description: 'the current position in `steps`, starting at 1' },
    until: { ...time, description: 'when the rollout automatically continues or times out' },
    deadlineAt: { ...time, description: 'same as `until`' },
  },
)
export interface RolloutView extends Infer<typeof rolloutSchema> {}

/** Token labels of a node, or a group's selector. */
export const nodeLabels = object(
  { labels: mapOf(text()) },
  {
    namespace: text('the Namespace whose nodes are selected, omitted for nodes that belong to no Namespace'),
  },
)

/** A node that joined by token stays in the group regardless of the selector. */
export const joinedVia = { ...oneOf('token', 'labels'), description: 'how the node joined the group' }

const rolledBack = object(
  { job: text(), outcome: narrow<GroupOutcome['outcome']>(text('rolled-back, aborted or failed')) },
  { revision: integer, reason: text(), cause },
)
/** A change that a group does not run, with its outcome and reason if known. */
export interface RolledBackView extends Infer<typeof rolledBack> {}

export const waitSchema = object(
  { job: text(), reason: text('a sentence that describes what the change is waiting for') },
  {
    until: { ...time, description: 'when the soak ends, omitted while it does not run' },
    needsPerson: flag('true if the wait is paused, because no upstream process runs the change'),
    blockedBy: text('the job whose values the change needs first. Such a wait cannot be skipped'),
  },
)
/** A change that waits for the groups in `spec.after`. */
export interface WaitView extends Infer<typeof waitSchema> {}

export const groupActions = {
  ...array(narrow<GroupAction>(text(GROUP_ACTIONS.join(', ')))),
  description:
    'what the caller can do now. `undo` undoes `job`, and the others control the rollout of the group',
}

export const groupStatusSchema = object(
  {
    subject: narrow<StatusSubject>(text(STATUS_SUBJECTS.join(', '))),
    phase: narrow<GroupPhase>(text(GROUP_PHASES.join(', '))),
    actions: groupActions,
  },
  {
    job: text(),
    reason: text('what a pending change is waiting for, or why a change is held or rolls back'),
    cause,
    outcome: narrow<GroupOutcome['outcome']>(text('how a held change ended: rolled-back, aborted or failed')),
    revision: { ...integer, description: 'the revision of the change that is held or rolls back' },
    until: { ...time, description: 'the end of the soak, or the next deadline of the rollout' },
    needsPerson: flag('true if the change continues only after an action in this group'),
    holdsOutputs: flag("true if the held values include a deployment's outputs"),
  },
)
/** The status of one change in a group. */
export interface GroupStatus extends Infer<typeof groupStatusSchema> {}

const coverageSchema = object({
  process: text(),
  state: narrow<CoverageState>(text(Object.keys(COVERAGE_TEXTS).join(', '))),
  nodes: { ...integer, description: 'the number of online nodes on which the process has this state' },
})

export const groupSchema = object(
  {
    name: text(),
    sets: array(text()),
    policy: text(),
    labels: mapOf(text()),
    state: oneOf('steady', 'rolling', 'paused', 'degraded'),
    committed: nullable(ref<RevisionView>('Revision')),
    held: array(heldSchema),
    counts: object(
      {
        /** All nodes of the group, including absent ones. */
        nodes: integer,
        live: integer,
        has: { ...integer, description: 'the number of nodes that the committed revision was delivered to' },
        applied: {
          ...integer,
          description: 'the number of nodes where at least one process acknowledged the committed revision',
        },
        programs: {
          ...integer,
          description: 'the number of nodes with a known process that reads the group',
        },
      },
      {
        /** Absent nodes, which are excluded from the other counts until they reconnect. Omitted if 0. */
        absent: integer,
      },
    ),
  },
  {
    namespace: owningNamespace,
    specDigest,
    statuses: {
      ...array(groupStatusSchema),
      description:
        'the rollout, a failure, the first pending changes and a held change; or else the last committed change',
    },
    lagging: namedNodes(
      'the online nodes whose agent or a process lacks the committed revision, except drained ones',
    ),
    broken: namedNodes('the online nodes with a fault, except drained ones'),
    merge: oneOf('replace', 'deep'),
    overrides: array(object({ where: mapOf(text()), set: text() })),
    absentAfter: text('how long a node can be offline before rollouts stop waiting for it'),
    processes: array(text('a process that every node must run')),
    acceptRisks: array(text('the code of a finding that is only a note')),
    protection: {
      ...findings,
      description: 'the findings of `konor doctor`, the most severe first. Lists omit them',
    },
    evidence: { ...evidenceList, description: `${evidenceList.description}. Lists omit it` },
    requests: {
      ...array(coverageSchema),
      description: 'with `watchRequests`, which processes count requests; at most 64 rows, problems first',
    },
    after: object({ groups: array(text()) }, { soak: text(), untested: oneOf('warn', 'pause') }),
    waiting: { ...waitSchema, description: 'the change that is waiting for the groups in `after`' },
    /** `spec.nodes` and `spec.nodesOf`. */
    selector: nodeLabels,
    reason: text(),
    cause,
    candidate: ref<RevisionView>('Revision'),
    previous: ref<RevisionView>('Revision'),
    rollout: ref<RolloutView>('Rollout'),
    rolledBack: {
      ...rolledBack,
      description: 'the latest change of the group, if it was rolled back or failed',
    },
    /** Without it, `konor` 0.9.0 takes a rollback for a success. */
    wentBack: { ...rolledBack, description: 'Use `rolledBack`.', deprecated: true },
    failure: {
      ...object(
        { summary: text('the problem, the suspected job with its age, and how to undo it') },
        {
          job: text('the last job that changed the values before the failure'),
          revision: integer,
          committedAt: time,
          otherJobs: array(text('another job that the same rollout delivered; at most 50 are listed')),
          nearbyJobs: {
            ...array(nearbyJobSchema),
            description: 'up to three jobs that reached other groups in the ten minutes before the failure',
          },
          undo: text('the command that undoes the job; omitted if the job is an undo or cannot be undone'),
        },
      ),
      description:
        'set while the group is degraded, or most nodes crash repeatedly, stay unhealthy or fail requests',
    },
    frozen: text("a sentence that describes since when a freeze has blocked this group's rollouts"),
  },
)
export interface GroupView extends Infer<typeof groupSchema> {}

export const groupNodeSchema = object(
  {
    node: text(),
    liveness,
    staged: nullable(integer),
    active: nullable(integer),
    digest: nullable(digest),
    activation: integer,
    stale: boolean,
    processes: array(processSchema),
    /** Whether the processes that read the group run on the node. */
    programs: oneOf('running', 'missing', 'none'),
    since: time,
  },
  {
    via: joinedVia,
    absent: {
      ...boolean,
      description: 'true if the node is absent. Rollouts do not wait for it until it returns',
    },
    draining: {
      ...boolean,
      description: 'true if the node is drained. It stays on its current revision, and rollouts skip it',
    },
    offered: { ...boolean, description: 'false until the rollout reaches the node' },
    excused: {
      ...boolean,
      description: 'the node was broken before the offer, so the rollout does not wait for it',
    },
    control: {
      ...boolean,
      description:
        'true for a control node, which stays on its current revision for comparison with the canary nodes',
    },
    progress: object({ revision: integer, phase: text() }, { reason: text(), cause }),
    fallback: object({ from: integer, reason: text() }),
  },
)
export interface GroupNodeView extends Infer<typeof groupNodeSchema> {}
