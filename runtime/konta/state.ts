/** What konta knows of this server: `state.json`. */
export interface KontaState {
  readonly version: string
  /** The newest commit that was looked at wholly. */
  readonly last_commit: string | null
  readonly last_deploy_time: string | null
  /** The same for each repository, by its name. */
  readonly commits?: Readonly<Record<string, string>>
  /** Where the applications of each repository were read from, by its name. */
  readonly places?: Readonly<Record<string, string>>
  /** Tells our containers from those of another konta on the same machine. */
  readonly instance: string
  readonly checkedAt: string | null
  /** Images that konta pulled or built, by id, and for which application. */
  readonly images?: Readonly<Record<string, string>>
  /** The names that konta gave them, by id: an image may have others, by somebody else. */
  readonly imageNames?: Readonly<Record<string, readonly string[]>>
  /** Of repositories that are not followed now, by their names. */
  readonly troubles?: Troubles
  /** The hooks that each repository had when it was read last, by its name: they tell when it cannot be read. */
  readonly hooks?: Readonly<Record<string, string>>
  readonly told?: KnownFailures
  readonly letters?: readonly Letter[]
  readonly apps: Readonly<Record<string, AppState>>
}

/** What people last heard to be wrong: applications, and repositories that could not be read. */
export interface KnownFailures {
  readonly ill: readonly string[]
  readonly unread: readonly string[]
}

/** What a webhook has not taken yet. */
export interface Letter {
  readonly id: string
  /** The id of its receiver: an address may be a secret. */
  readonly to: string
  readonly at: string
  readonly body: string
}

/** Content of an application: the same content is the same release, whatever commit it is in. */
export interface Release {
  readonly content: string
  readonly commit: string
  /** Service → the id of the image that was healthy: what a rollback runs, whatever the tag means by then. */
  readonly images: Readonly<Record<string, string>>
  /** The same services → the names by which they asked for these images. */
  readonly names?: Readonly<Record<string, string>>
  /** Services that had done their work and ended well by then: they are not missed. */
  readonly done?: readonly string[]
  /** An older konta noted none. */
  readonly traits?: Traits
}

/** What the compose file of a release says of each service that has containers. */
export type Traits = Readonly<Record<string, ServiceTraits>>

export interface ServiceTraits {
  /** Of its containers. */
  readonly count: number
  /** `awaited`: others start when it has ended. `job`: it may end. `lasting`: it may not. Left out: nothing says. */
  readonly role?: 'awaited' | 'job' | 'lasting'
  /** Where a registry may have a newer image under the same name. */
  readonly tag?: { readonly name: string; readonly isAlways: boolean; readonly platform?: string }
}

export interface AppState {
  /** The name of the repository that it is from. */
  readonly repository?: string
  readonly state: 'healthy' | 'deploying' | 'failed' | 'drifted' | 'blocked' | 'pinned'
  readonly reason: string
  /** The last release that was healthy. */
  readonly good: Release | null
  /** Content that was brought up last; null while that is under way, or was cut off. */
  readonly applied: string | null
  /** Content, or content with newer images, that did not become healthy: it is not tried again by itself. */
  readonly failed: string | null
  /** Newer images that did not become healthy, kept while `failed` names a later commit. */
  readonly rejected?: readonly string[]
  /** Newer content that could not be brought up, perhaps for a reason that passes, is tried again later and later. */
  readonly again?: Again | null
  /** The same of the release that should run, while it is not well. */
  readonly healing?: Again | null
  /** Why it runs with older images than its .env on this server asks for; until that changes, or another try. */
  readonly envProblem?: string | null
  /** Somebody asked for another try, and there was none since. */
  readonly isRetried?: boolean
  /** Somebody went back to this release, and it stays until they let go. */
  readonly pin: Release | null
  /** Since when somebody works on it by hand: nothing of it is touched until they resume it. */
  readonly pausedAt?: string | null
  /** The last request of central that steered it. */
  readonly steered?: string
  readonly history: readonly HistoryEntry[]
}

export interface Again {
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

/** Entries that an application keeps: as far as one can go back. */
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

/** Why a repository is not followed at the moment. */
export interface Trouble {
  readonly reason: string
  readonly since: string
}

export type Troubles = Readonly<Record<string, Trouble>>

/** Troubles by the names of repositories; one that was there before keeps its beginning. */
export function troublesWith(
  before: Troubles,
  reasons: Iterable<readonly [repository: string, reason: string]>,
  at: string,
): Troubles {
  return Object.fromEntries(
    [...reasons].map(([name, reason]) => [name, { reason, since: before[name]?.since ?? at }]),
  )
}
