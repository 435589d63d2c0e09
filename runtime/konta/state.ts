import type { Attachments } from './attachments.ts'

/** konta's state for this server, stored in `state.json`. */
export interface KontaState {
  readonly version: string
  /** The newest commit that a sync has fully processed. */
  readonly last_commit: string | null
  readonly last_deploy_time: string | null
  /** The same, by repository name. */
  readonly commits?: Readonly<Record<string, string>>
  /** The location that each repository's applications were read from, by repository name. */
  readonly places?: Readonly<Record<string, string>>
  /** Distinguishes our containers from those of another konta on the same machine. */
  readonly instance: string
  readonly checkedAt: string | null
  /** Maps the ID of each image that konta pulled or built to its application. */
  readonly images?: Readonly<Record<string, string>>
  /** The names that konta gave each image, by ID. Users may have added other names. */
  readonly imageNames?: Readonly<Record<string, readonly string[]>>
  /** The registry digests of the releases' images, such as `example.com/web@sha256:…`, by ID. */
  readonly imageDigests?: Readonly<Record<string, readonly string[]>>
  /** The repositories that are currently not synced, by name. */
  readonly troubles?: RepositoryProblems
  /** Each repository's hooks as of its last read, by name. They also run while it is unreadable. */
  readonly hooks?: Readonly<Record<string, string>>
  /** The failures that receivers were last notified of. */
  readonly told?: KnownFailures
  /** Webhook deliveries that are still pending. */
  readonly letters?: readonly PendingDelivery[]
  readonly apps: Readonly<Record<string, AppState>>
}

/** The failures that were last reported: applications and unreadable repositories. */
export interface KnownFailures {
  /** The names of failing applications. */
  readonly ill: readonly string[]
  /** The names of unreadable repositories. */
  readonly unread: readonly string[]
}

/** A pending webhook delivery. */
export interface PendingDelivery {
  readonly id: string
  /** The receiver's ID. Its URL may be a secret. */
  readonly to: string
  readonly at: string
  readonly body: string
}

/** An application's content. The same content is the same release, in any commit. */
export interface Release {
  readonly content: string
  readonly commit: string
  /** The ID of each service's healthy image. A rollback runs it even if the tag has moved. */
  readonly images: Readonly<Record<string, string>>
  /** The image name that each of those services specified. */
  readonly names?: Readonly<Record<string, string>>
  /** Services that had completed successfully. Their exit is not drift. */
  readonly done?: readonly string[]
  /** An older konta did not store traits. */
  readonly traits?: Traits
  /** Names the data that the previous release used, and this one does not. */
  readonly leftovers?: string
}

/** What a release's Compose file declares about each service that has containers. */
export type Traits = Readonly<Record<string, ServiceTraits>>

export interface ServiceTraits {
  /** The number of containers. */
  readonly count: number
  /** Its networks and named volumes. An older konta did not store them. */
  readonly attached?: Attachments
  /**
   * `awaited`: other services start after it exits. `job`: it may exit. `lasting`: it must keep running. Omitted if
   * unknown.
   */
  readonly role?: 'awaited' | 'job' | 'lasting'
  /** Set if a registry may have a newer image under the same name. */
  readonly tag?: { readonly name: string; readonly isAlways: boolean; readonly platform?: string }
}

export interface AppState {
  /** The name of its repository. */
  readonly repository?: string
  readonly state: 'healthy' | 'deploying' | 'failed' | 'drifted' | 'blocked' | 'pinned'
  readonly reason: string
  /** The last healthy release. */
  readonly good: Release | null
  /** The content that was started last. Null while a start is in progress or after an interruption. */
  readonly applied: string | null
  /** Content, or content with newer images, that did not become healthy. It is not retried automatically. */
  readonly failed: string | null
  /** Newer images that did not become healthy. They are retained while `failed` names a later commit. */
  readonly rejected?: readonly string[]
  /** Backoff for newer content that failed to start, or for the repair after a refused rollback. */
  readonly again?: Retry | null
  /** Backoff for repairing the current release. */
  readonly healing?: Retry | null
  /** Why it runs older images than the server's .env specifies. Cleared by a change to that file or by a retry. */
  readonly envProblem?: string | null
  /** Whether a user requested a retry that has not run yet. */
  readonly isRetried?: boolean
  /** The release that a user rolled back to. It stays until they unpin it. */
  readonly pin: Release | null
  /** When a user paused the application. konta does not touch it until they resume it. */
  readonly pausedAt?: string | null
  /** The ID of the last control request from central, for idempotency. */
  readonly steered?: string
  readonly crashes?: Crashes
  readonly history: readonly HistoryEntry[]
}

/** The latest crashes of an application's containers. */
export interface Crashes {
  /** Exits up to this time are already included, or precede the current release. */
  readonly untilMs: number
  /** The times of the last consecutive crashes, by container ID. */
  readonly times: Readonly<Record<string, readonly number[]>>
}

export interface Retry {
  readonly content: string
  readonly times: number
  readonly at: string
}

export interface HistoryEntry {
  readonly at: string
  readonly commit: string
  readonly outcome: 'healthy' | 'failed' | 'removed'
  readonly why: Reason
  readonly detail: string
  readonly release: Release | null
}

export type Reason = 'commit' | 'drift' | 'manual' | 'rollback' | 'image' | 'repository'

/** Number of history entries per application. It also limits how far a rollback can reach. */
const HISTORY_MAX = 20

export const NEW_APP: AppState = {
  state: 'deploying',
  reason: '',
  good: null,
  applied: null,
  failed: null,
  pin: null,
  history: [],
}

export function withEntry(app: AppState, entry: HistoryEntry): AppState {
  return { ...app, history: [entry, ...app.history].slice(0, HISTORY_MAX) }
}

/** Why a repository is currently not synced. */
export interface RepositoryProblem {
  readonly reason: string
  readonly since: string
}

export type RepositoryProblems = Readonly<Record<string, RepositoryProblem>>

/** Returns the problems by repository name. An ongoing problem keeps its start time. */
export function updateRepositoryProblems(
  before: RepositoryProblems,
  reasons: Iterable<readonly [repository: string, reason: string]>,
  at: string,
): RepositoryProblems {
  return Object.fromEntries(
    [...reasons].map(([name, reason]) => [name, { reason, since: before[name]?.since ?? at }]),
  )
}
