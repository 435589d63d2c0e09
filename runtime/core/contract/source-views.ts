import type { Caller } from './caller.ts'
import type { Page, PageRequest } from './views.ts'

export interface SourceSpec {
  /** A Git repository, or a folder on the machine of central. */
  readonly url: string
  readonly branch?: string
  /** The folder in it that is read; left out: all of it. */
  readonly path?: string
  readonly tokenFile?: string
  /** The account of the token, for hosts that ask for one. */
  readonly user?: string
  readonly webhookSecretFile?: string
  readonly interval?: string
  /** Offers may deliver to it, below `path`. Central does not read it. */
  readonly target?: boolean
}

/**
 * `unknown`: this central has not looked yet. `partial`: there are `problems`, or something is `kept`.
 * `unreadable`: the last look failed, see `failure`. `target`: runners write to it, and central never looks.
 */
export type SourceState = 'unknown' | 'synced' | 'partial' | 'unreadable' | 'target'

/** A source as it was declared, and what was last read from it: `GET sources`, `GET sources/{name}`. */
export interface SourceView extends SourceSpec {
  readonly kind: 'Source'
  readonly name: string
  /** The Namespace that owns it. */
  readonly namespace?: string
  readonly labels: Readonly<Record<string, string>>
  readonly version: number
  readonly updatedAt: string
  readonly by: string
  readonly status: SourceStatus
}

export interface SourceStatus {
  readonly state: SourceState
  /** The commit that was read last; a plain folder has none. */
  readonly commit?: string
  /** When a look last found something new; left out: it was never read. */
  readonly changedAt?: string
  /** When this central last looked, with success or without. */
  readonly lookedAt?: string
  /** Why the last look failed. All else is as the look before left it. */
  readonly failure?: string
  readonly documents: readonly SourceDocument[]
  readonly problems: readonly SourceProblem[]
  readonly kept: readonly KeptDocument[]
}

export interface SourceDocument {
  /** `offer/postgres`, `schema/schemas/shop`. */
  readonly address: string
  /** From the `path` of the source. */
  readonly file: string
  /** The commit that brought it as it is now. */
  readonly commit?: string
}

/** Why a file was not taken. What it declared before stays. */
export interface SourceProblem {
  readonly file: string
  readonly line: number
  readonly message: string
}

/** A document that is gone from the source, and was not removed. */
export interface KeptDocument {
  readonly address: string
  readonly reason: string
}

/** What one sync did: `POST sources/{name}/sync`. */
export interface SyncView {
  /** `adopted`: it was declared by hand or by another source before. */
  readonly changes: readonly {
    readonly address: string
    readonly change: 'added' | 'changed' | 'adopted' | 'removed'
  }[]
  readonly source: SourceView
}

/** A webhook of a Git host, as it came. */
export interface PushHook {
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: Uint8Array
}

export interface SourceControl {
  sources(page: PageRequest): Page<SourceView>
  source(name: string): SourceView
  /** Looks now, and resolves when all that it found is recorded. `prune`: also remove when most is gone. */
  syncSource(name: string, options: { readonly prune: boolean }, caller: Caller): Promise<SyncView>
  /** Wakes the sources whose secret signed it and whose branch it is about. */
  wakeSources(hook: PushHook): Promise<'woken' | 'other-branch' | 'unsigned'>
}
