import {
  array,
  flag,
  type Infer,
  integer,
  liveness,
  mapOf,
  narrow,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import type { DeploymentState } from './deployment-states.ts'
import type { DeploymentView } from './deployment-views.ts'
import { groupActions, groupStatusSchema, type GroupView, heldSchema } from './group-views.ts'
import { NEED_TONES, type NeedKind } from './need-kinds.ts'
import type { Liveness } from './node-views.ts'
import type { PublishedRequest } from './job-views.ts'

/** Views for on-call users: what needs attention, what is changing, and search. */

const omissionNotes = array(text('a sentence that describes data that is missing from the response'))

const needCase = object(
  {
    name: text('a name, path or ID, or the subject of an alert'),
    /** The same reason that central shows elsewhere. For a change request, its title. */
    reason: text(),
  },
  {
    /** For a rollout that nodes reject and that also waits for a user, its progress and what it waits for. */
    waits: text('what the rollout is waiting for, if nodes rejected it'),
    nodes: array(text('a node that the reason mentions')),
    /** The `konor rollout` commands that its state allows, with the most likely one last. */
    verbs: array(oneOf('promote', 'resume', 'retry', 'abort', 'keep')),
    /** For a group, the actions of the status that the case is about. */
    actions: groupActions,
    /** The affected revision, and the committed one. */
    revision: integer,
    committed: integer,
    held: array(heldSchema),
    alsoHeld: {
      ...object({ count: integer, groups: array(text()) }),
      description: 'the other groups that do not run this rejected job. `groups` has the first few',
    },
    job: text(),
    by: text(),
    /** The job's change message. */
    message: text(),
    request: ref<PublishedRequest>('PublishedRequest'),
    at: time,
  },
)
/** One group, deployment, offer, change request, source or alert that needs attention. */
export interface CaseView extends Infer<typeof needCase> {}

const need = object(
  {
    kind: oneOf(...(Object.keys(NEED_TONES) as NeedKind[])),
    /** The total number of cases. `cases` has the first few. */
    count: integer,
    cases: array(needCase),
  },
  { isRemainder: flag('true if the item combines all remaining cases of its kind, regardless of cause') },
)
/** One cause, such as a change that waits in 300 groups, or the remainder of a kind with many causes. */
export interface NeedView extends Infer<typeof need> {}

export const needsSchema = object({ items: array(need), unseen: omissionNotes })
export interface NeedsView extends Infer<typeof needsSchema> {}

const jobProgress = object({
  id: text(),
  /** The job's most relevant group: one that needs a decision, or else one that rolls out, or else the next. */
  group: ref<GroupView>('Group'),
  status: groupStatusSchema,
})
/** A job, and its status in one of its groups. */
export interface JobProgress extends Infer<typeof jobProgress> {}

export const overviewSchema = object(
  {
    groups: object(
      {
        all: integer,
        /** Groups that are steady and need no attention. */
        steady: integer,
        moving: integer,
        /** The first few groups with a rollout or a pending change. */
        items: array(ref<GroupView>('Group')),
      },
      {
        atRisk: object({
          count: { ...integer, description: 'the number of groups with a `fail` finding' },
          names: array(text('one of the first few')),
        }),
      },
    ),
    deployments: object({
      counts: narrow<Readonly<Record<DeploymentState, number>>>(mapOf(integer)),
      /** The number of held deployments among the `ready` ones. */
      held: integer,
      /** The first few that are changing or being deleted. */
      items: array(ref<DeploymentView>('Deployment')),
    }),
    nodes: object({
      counts: narrow<Readonly<Record<Liveness, number>>>(mapOf(integer)),
      /** The first few suspect or offline nodes, most recent first. */
      away: array(object({ name: text(), liveness, since: time })),
    }),
  },
  {
    jobs: object({
      moving: { ...integer, description: 'the number of jobs that are rolling out or waiting for a rollout' },
      items: {
        ...array(jobProgress),
        description: 'the first few, each with its status in its most relevant group',
      },
    }),
  },
)
/** Changes in progress, and counts of everything else. */
export interface OverviewView extends Infer<typeof overviewSchema> {}

/** The node fields needed for counts and search. Full views of 10,000 nodes would stall central. */
export interface NodeBrief {
  readonly name: string
  readonly liveness: Liveness
  readonly sinceMs: number
  readonly labels: Readonly<Record<string, string>>
}

export const FOUND_KINDS = [
  'group',
  'node',
  'configset',
  'key',
  'deployment',
  'offer',
  'policy',
  'source',
  'team',
  'person',
  'request',
  'job',
] as const
export type FoundKind = (typeof FOUND_KINDS)[number]

const found = object(
  {
    kind: oneOf(...FOUND_KINDS),
    /** Its name, path or ID. For a user, the actor in the audit log. */
    name: text(),
  },
  {
    path: text('the ConfigSet that contains the key'),
    state: text(),
    /** A short distinguishing text. For a key, the part of its value around the match, unless it is a secret. */
    detail: text(),
  },
)
export interface FoundView extends Infer<typeof found> {}

export const searchSchema = object({
  /** The best matches of each kind. */
  items: array(found),
  /** Match counts for the kinds that have any. */
  counts: narrow<Readonly<Partial<Record<FoundKind, number>>>>(mapOf(integer)),
  unseen: omissionNotes,
})
export interface SearchView extends Infer<typeof searchSchema> {}

/** The best matching keys. */
export interface FoundKeys {
  readonly items: readonly FoundView[]
  readonly count: number
  /** The number of ConfigSets skipped because the search is bounded. */
  readonly unsearched: number
}
