import type { Caller } from './caller.ts'
import type { Page, PageRequest } from './views.ts'

export interface SourceSpec {
  /** A Git repository, or a folder on central's machine. */
  readonly url: string
  readonly branch?: string
  /** The folder to read. Defaults to the root. */
  readonly path?: string
  readonly tokenFile?: string
  /** The token's account name, for Git hosts that require one. */
  readonly user?: string
  readonly webhookSecretFile?: string
  readonly interval?: string
  /** Offers may deliver to it, below `path`. Central does not read it. */
  readonly target?: boolean
}

/**
 * - `unknown`: this central has not polled yet.
 * - `partial`: `problems` or `kept` is not empty.
 * - `unreadable`: the last poll failed, see `failure`.
 * - `target`: runners write to it, and central never polls it.
 */
export type SourceState = 'unknown' | 'synced' | 'partial' | 'unreadable' | 'target'

/** A source's declaration and last sync result, from `GET sources` and `GET sources/{name}`. */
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
  /** The last commit that was read. A plain folder has none. */
  readonly commit?: string
  /** When a poll last found a change. Omitted if the source was never read. */
  readonly changedAt?: string
  /** When this central last polled, successfully or not. */
  readonly lookedAt?: string
  /** Why the last poll failed. All other fields are from the poll before. */
  readonly failure?: string
  readonly documents: readonly SourceDocument[]
  readonly problems: readonly SourceProblem[]
  readonly kept: readonly KeptDocument[]
}

export interface SourceDocument {
  /** `offer/postgres`, `schema/schemas/shop`. */
  readonly address: string
  /** Relative to the source's `path`. */
  readonly file: string
  /** The commit that last changed it. */
  readonly commit?: string
}

/** Why a file was rejected. Its earlier declarations remain. */
export interface SourceProblem {
  readonly file: string
  readonly line: number
  readonly message: string
}

/** A document that was removed from the source but not deleted. */
export interface KeptDocument {
  readonly address: string
  readonly reason: string
}

/** The result of `POST sources/{name}/sync`. */
export interface SyncView {
  /** `adopted` means that it was previously declared manually or by another source. */
  readonly changes: readonly {
    readonly address: string
    readonly change: 'added' | 'changed' | 'adopted' | 'removed'
  }[]
  readonly source: SourceView
}

/** A raw webhook request from a Git host. */
export interface PushHook {
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: Uint8Array
}

export interface SourceControl {
  sources(page: PageRequest): Page<SourceView>
  source(name: string): SourceView
  /**
   * Polls now and resolves when all changes are recorded. `prune` deletes documents even if most were removed from the
   * source.
   */
  syncSource(name: string, options: { readonly prune: boolean }, caller: Caller): Promise<SyncView>
  /** Triggers a poll of the sources whose secret and branch match the webhook. */
  wakeSources(hook: PushHook): Promise<'woken' | 'other-branch' | 'unsigned'>
}
