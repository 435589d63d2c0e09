import {
  array,
  boolean,
  digest,
  flag,
  type Infer,
  integer,
  narrow,
  nullable,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import { deploymentOutcomeSchema } from './deployment-views.ts'
import { cause } from './cause.ts'
import type { EntryDiff } from './diff-views.ts'
import { GROUP_PHASES, type GroupPhase } from './group-status.ts'
import { nodeDeliverySchema } from './node-delivery.ts'
import { rolloutEvidence } from './rollout-evidence.ts'
import { writeWarnings } from './write-warnings.ts'

export const journalIndex = text('TIMELINE-SEQ')

export const codedError = object({ code: text(), message: text() })

const step = object(
  {
    id: text(),
    kind: text(),
    target: text('an actor address'),
    state: oneOf('pending', 'running', 'paused', 'succeeded', 'failed', 'cancelled'),
    attempts: integer,
  },
  {
    nextAt: time,
    error: codedError,
    after: {
      ...object({ groups: array(text()), soakMs: integer }),
      description: 'the groups that must run the change before this step starts, and for how long',
    },
  },
)
export interface StepView extends Infer<typeof step> {}

const earliestEndAt = {
  ...time,
  description:
    'when the remaining soaks and bakes can be over. Omitted during a freeze, a closed window, a rollback or a wait for a user, and for an urgent job',
}

const groupProgress = object(
  { phase: narrow<GroupPhase>(text(GROUP_PHASES.join(', '))) },
  {
    wave: object({ index: integer, of: integer }),
    step: { ...integer, description: "the position in the `steps` of the group's rollout, starting at 1" },
    nodes: {
      ...object({ total: integer, delivered: integer }),
      description: 'how many nodes of the group serve the revision. Omitted until the rollout starts',
    },
    waitsFor: text('a sentence that describes what the change is waiting for'),
    waitsForNodes: flag('true if `waitsFor` names nodes or processes. That is normal at the start of a wave'),
    needsPerson: flag('true if the change continues only after a manual action'),
    soakEndsAt: time,
    earliestEndAt,
  },
)
/** Where a job's change is in one group. */
export interface GroupProgress extends Infer<typeof groupProgress> {}

const routeAnswers = object({ total: integer, failed: integer }, { refused: integer })
const brokenRoute = object({
  process: text(),
  route: text('a template, a name that the program gave, or a method with the hash of a path'),
  before: { ...routeAnswers, description: 'its answers in the day before the change' },
  since: { ...routeAnswers, description: 'its answers with the change, until central found it broken' },
  ended: {
    ...boolean,
    description: 'it has succeeded, or the change was undone, accepted or is over a day old',
  },
})

const groupOutcome = object(
  {
    group: text(),
    revision: nullable(integer),
    outcome: oneOf('pending', 'committed', 'rolled-back', 'aborted', 'unchanged', 'failed'),
  },
  {
    progress: {
      ...groupProgress,
      description: 'where the change is, for up to 50 pending groups of a job. Responses to writes omit it',
    },
    evidence: {
      ...rolloutEvidence,
      description:
        'what the rollout shows about the change, for up to 50 groups of a job. Responses to writes omit it',
    },
    undone: {
      ...integer,
      description: 'the revision that was rolled back. `revision` is then its replacement',
    },
    restartRequired: {
      ...array(text()),
      description: 'changed keys that a process of this group will use only after a restart',
    },
    delivery: {
      ...nodeDeliverySchema,
      description:
        'which nodes have the values of an undo, a rollback or an urgent change now. Omitted in lists, and once a later change replaces a value',
    },
    brokenRoutes: {
      ...array(brokenRoute),
      description: 'the routes that worked before this change, and kept failing or refusing with it',
    },
    untested: {
      ...array(text()),
      description:
        'changed keys that no process of an upstream group could run, or that wait for a restart there',
    },
    reason: text(),
    cause,
  },
)
export interface GroupOutcome extends Infer<typeof groupOutcome> {}

const blocker = object(
  { job: text('the job at the front of the queue'), group: text('the group whose lock that job holds') },
  {
    /** Omitted while that job is starting or rolling back. */
    command: text('the command that ends the wait'),
  },
)
/** The job at the front of the queue that a queued job waits in. */
export interface JobBlocker extends Infer<typeof blocker> {}

export const publishedRequestSchema = object({
  id: text(),
  title: text(),
  authors: array(text()),
  approvers: array(text()),
})
/** The change request that a job published. The job's `by` is the publisher. */
export interface PublishedRequest extends Infer<typeof publishedRequestSchema> {}

/** Where a version of a ConfigSet had no effect. */
export const versionEffects = {
  overridden: {
    ...array(object({ group: text(), by: array(text()) })),
    description:
      'with `changes`, the groups that committed the version without effect, and the layers that hid it',
  },
  unchecked: {
    ...array(text()),
    description: 'the groups that `overridden` does not cover, because of a size limit',
  },
}

const moreKeys = { ...integer, description: 'the number of changed keys that are not listed' }

const setDiff = object(
  { path: text() },
  {
    changes: {
      ...array(ref<EntryDiff>('EntryDiff')),
      description: 'absent if the versions are no longer retained',
    },
    moreKeys,
    ...versionEffects,
  },
)

export const jobDiffSchema = object(
  {
    sets: array(setDiff),
    moreSets: { ...integer, description: 'the number of changed ConfigSets that are not listed' },
  },
  {
    groups: {
      ...array(
        object({ group: text(), changes: array(ref<EntryDiff>('EntryDiff')), moreKeys }, { variant: text() }),
      ),
      description: 'the effective changes in the groups that the job rolled back, or whose layers it changed',
    },
    incomplete: flag(
      'true if a limit left out ConfigSets or groups. Request fewer jobs, or filter by group or path',
    ),
  },
)
/** The old and new values that a job wrote to the ConfigSets that the caller may read. */
export interface JobDiff extends Infer<typeof jobDiffSchema> {}

export const jobSchema = object(
  {
    id: text(),
    kind: text(),
    state: oneOf('accepted', 'queued', 'running', 'paused', 'succeeded', 'failed', 'cancelled'),
    plan: object({ digest: nullable(digest), steps: array(step) }),
    groups: array(groupOutcome),
    createdAt: time,
    by: text('the caller: `key/ID` or `system`'),
    /** `TIMELINE-SEQ` of the record that accepted it. */
    index: journalIndex,
  },
  {
    reason: text(),
    cause,
    /** Omitted if the job has no deployments. */
    deployments: array(deploymentOutcomeSchema),
    needsPerson: flag('true if the job continues only after a resume, a promote or a thaw'),
    blockedBy: blocker,
    denied: {
      ...array(text('undo, cancel or retry')),
      description: "the actions that the caller's roles do not allow. Only `GET /jobs/{id}` returns it",
    },
    summary: text(
      'What the job changed, in one line of at most 200 characters. It contains no values and names only resources that the caller may see. Responses to writes omit it. The wording may change.',
    ),
    supersededBy: text('the ID of the job that replaced this one'),
    ignoreRequests: flag('true if the failed requests of this job are intended'),
    urgent: flag('true if the job passes order, soak, windows and waves'),
    deliversOutputs: flag("true if the job rolls out a deployment's outputs, which cannot be undone"),
    undoes: text('the ID of the job that this one undoes'),
    undoneBy: text('the ID of the job that undoes this one'),
    skipped: {
      ...array(object({ path: text(), keys: array(text()) })),
      description: 'the rejected values that the manifests still have, and that the job left out',
    },
    note: text(
      'what the state does not show: a replaced value, excused nodes, or the `delivery` of each group',
    ),
    earliestEndAt,
    finishedAt: time,
    message: text('the change message'),
    request: ref<PublishedRequest>('PublishedRequest'),
    /** Set only with `?diff=true`. */
    diff: ref<JobDiff>('JobDiff'),
    traceId: text('W3C trace id'),
    warnings: writeWarnings,
  },
)
export interface JobView extends Infer<typeof jobSchema> {}

export type JobState = JobView['state']
