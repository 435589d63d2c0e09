import type { DeploymentState, DeploymentView } from './deployment-views.ts'
import type { GroupView, Liveness } from './views.ts'

/** Views for on-call users: what needs attention, what is changing, and search. Times are ISO 8601 UTC. */

/** The severity of each kind of attention item, in display order. */
export const NEED_TONES = {
  'critical-alert': 'bad',
  'group-degraded': 'bad',
  'rollout-refused': 'bad',
  'deployment-unknown': 'bad',
  'deployment-failed': 'bad',
  'deployment-conflict': 'bad',
  frozen: 'waits',
  'rollout-waits': 'waits',
  'deployment-waits': 'waits',
  'upgrade-waits': 'waits',
  'request-to-review': 'waits',
  'request-to-publish': 'waits',
  'went-back': 'bad',
  'group-drifted': 'warn',
  'deployment-drifted': 'warn',
  'source-behind': 'warn',
  alert: 'warn',
  'group-held': 'warn',
  'deployment-held': 'warn',
} as const
export type NeedKind = keyof typeof NEED_TONES

/** One group, deployment, offer, change request, source or alert that needs attention. */
export interface CaseView {
  /** Its name, path or ID. For an alert, the address of its subject. */
  readonly name: string
  /** The same reason that central shows elsewhere. For a change request, its title. */
  readonly reason: string
  /** For a rollout that nodes reject and that also waits for a user, its progress and what it waits for. */
  readonly waits?: string
  /** The rejecting or diverged nodes that `reason` names. */
  readonly nodes?: readonly string[]
  /** The `konor rollout` commands that its state allows, with the most likely one last. */
  readonly verbs?: readonly ('promote' | 'resume' | 'retry' | 'abort' | 'keep')[]
  /** The affected revision, and the committed one. */
  readonly revision?: number
  readonly committed?: number
  readonly held?: GroupView['held']
  readonly job?: string
  readonly by?: string
  /** The job's change message. */
  readonly message?: string
  readonly at?: string
}

/** One cause, such as a change that waits in 300 groups, or the remainder of a kind with many causes. */
export interface NeedView {
  readonly kind: NeedKind
  /** The total number of cases. `cases` has the first few. */
  readonly count: number
  readonly cases: readonly CaseView[]
  /** Set if the cases have different causes. */
  readonly isRemainder?: true
}

export interface NeedsView {
  readonly items: readonly NeedView[]
  /** Sentences that describe what this response does not cover. */
  readonly unseen: readonly string[]
}

/** Changes in progress, and counts of everything else. */
export interface OverviewView {
  readonly groups: {
    readonly all: number
    /** Groups that are steady and need no attention. */
    readonly steady: number
    readonly moving: number
    /** The first few groups with a rollout in progress. */
    readonly items: readonly GroupView[]
  }
  readonly deployments: {
    readonly counts: Readonly<Record<DeploymentState, number>>
    /** The number of held deployments among the `ready` ones. */
    readonly held: number
    /** The first few that are changing or being deleted. */
    readonly items: readonly DeploymentView[]
  }
  readonly nodes: {
    readonly counts: Readonly<Record<Liveness, number>>
    /** The first few suspect or offline nodes, most recent first. */
    readonly away: readonly { readonly name: string; readonly liveness: Liveness; readonly since: string }[]
  }
}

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
  'person',
  'request',
  'job',
] as const
export type FoundKind = (typeof FOUND_KINDS)[number]

export interface FoundView {
  readonly kind: FoundKind
  /** Its name, path or ID. For a user, the actor in the audit log. */
  readonly name: string
  /** For a key, its ConfigSet. */
  readonly path?: string
  readonly state?: string
  /** A short distinguishing text. For a key, the part of its value around the match, unless it is a secret. */
  readonly detail?: string
}

export interface SearchView {
  /** The best matches of each kind. */
  readonly items: readonly FoundView[]
  /** Match counts for the kinds that have any. */
  readonly counts: Readonly<Partial<Record<FoundKind, number>>>
  /** Sentences that describe what was not searched. */
  readonly unseen: readonly string[]
}

/** The best matching keys. */
export interface FoundKeys {
  readonly items: readonly FoundView[]
  readonly count: number
  /** The number of ConfigSets skipped because the search is bounded. */
  readonly unsearched: number
}
