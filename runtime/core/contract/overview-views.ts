import type { DeploymentState, DeploymentView } from './deployment-views.ts'
import type { GroupView, Liveness } from './views.ts'

/** What somebody on call asks first: what needs them, what moves, and where something is. Times are ISO 8601 UTC. */

/** Each kind of need with how it weighs, in the order in which they are listed. */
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

/** One group, deployment, offer, request, source or alert that needs somebody. */
export interface CaseView {
  /** Its name, path or id; of an alert, the address of what it is about. */
  readonly name: string
  /** Why, as central says it elsewhere too; of a request, its title. */
  readonly reason: string
  /** Of a rollout that nodes refuse and that waits for a person all the same: how far it is, and what it waits for. */
  readonly waits?: string
  /** The nodes that refused or drifted, as far as `reason` names them. */
  readonly nodes?: readonly string[]
  /** The verbs of `konor rollout` that its state allows, the likely one last. */
  readonly verbs?: readonly ('promote' | 'resume' | 'retry' | 'abort' | 'keep')[]
  /** The revision that it is about, and the one that runs. */
  readonly revision?: number
  readonly committed?: number
  readonly held?: GroupView['held']
  readonly job?: string
  readonly by?: string
  /** Why the job was asked for. */
  readonly message?: string
  readonly at?: string
}

/** One cause, such as a change that waits in 300 groups; or the remainder of a kind that has many causes. */
export interface NeedView {
  readonly kind: NeedKind
  /** How many it is about; `cases` are the first of them. */
  readonly count: number
  readonly cases: readonly CaseView[]
  /** They have different causes. */
  readonly isRemainder?: true
}

export interface NeedsView {
  readonly items: readonly NeedView[]
  /** What this answer cannot tell of, each as a sentence. */
  readonly unseen: readonly string[]
}

/** What goes on by itself, and all else in numbers. */
export interface OverviewView {
  readonly groups: {
    readonly all: number
    /** Those that are steady and need nobody. */
    readonly steady: number
    readonly moving: number
    /** The first of those that move. */
    readonly items: readonly GroupView[]
  }
  readonly deployments: {
    readonly counts: Readonly<Record<DeploymentState, number>>
    /** Of those that are `ready`. */
    readonly held: number
    /** The first of those that change or are deleted. */
    readonly items: readonly DeploymentView[]
  }
  readonly nodes: {
    readonly counts: Readonly<Record<Liveness, number>>
    /** The first of those that are suspect or offline, the latest first. */
    readonly away: readonly { readonly name: string; readonly liveness: Liveness; readonly since: string }[]
  }
}

/** What is counted and searched of every node: whole views of 10,000 would hold central up. */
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
  /** Its name, path or id; of a person, the actor in the audit. */
  readonly name: string
  /** Of a key: its ConfigSet. */
  readonly path?: string
  readonly state?: string
  /** A few words that tell it from others. Of a key its value around what was found, unless that is a secret. */
  readonly detail?: string
}

export interface SearchView {
  /** The best of each kind. */
  readonly items: readonly FoundView[]
  /** How many were found, of the kinds that have any. */
  readonly counts: Readonly<Partial<Record<FoundKind, number>>>
  /** What was not looked through, each as a sentence. */
  readonly unseen: readonly string[]
}

/** The best of the keys that were found. */
export interface FoundKeys {
  readonly items: readonly FoundView[]
  readonly count: number
  /** ConfigSets that were left out, since a search is bounded. */
  readonly unsearched: number
}
