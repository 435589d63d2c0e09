// The types with which the leader prepares an input, and the hooks through which a module takes part in an apply.
import type { Blob } from '../../journal/journal.ts'
import type { Input } from '../kernel/input.ts'
import type { Kind } from '../kinds/kind.ts'
import type { Command } from './commands/command.ts'
import type { StateView, Position } from '../kernel/kernel-state.ts'
import { Seals } from '../../lib/sealing/seals.ts'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import type { Evaluate } from '../manifest/evaluation.ts'
import type { Caller } from '../contract/caller.ts'
import type { ApplyOptions } from '../contract/writes.ts'
import type { ManifestSource, ManifestDocument } from '../manifest/manifest-document.ts'
import type { JobInput, KeyEdit } from '../../../actors/job/context.ts'
import type { PlacedOrder } from './commands/declare-body.ts'
import type { Origin } from '../../../actors/configset/statechart.ts'
import { type Sliced, type SliceLimit } from '../kernel/slices.ts'
import type { Review } from './prepare/review/review.ts'

/** An input and the blobs that it references. They become durable together with its record. */
export interface Prepared {
  readonly input: Input
  readonly blobs?: readonly Blob[]
}

/** Builds an input, at once or in slices. No other input is folded between the slices. */
export type Prepare<Result extends Prepared = Prepared> = (
  preparation: Preparation,
) => Result | Sliced<Result>

/** The context of `prepare`: the state immediately before the input is folded, and the blobs in memory. */
export interface Preparation extends SliceLimit {
  readonly registry: {
    readonly kinds: readonly Kind[]
    readonly commands: ReadonlyMap<string, Command>
    readonly applyHooks: readonly ApplyHooks[]
  }
  readonly view: StateView
  readonly position: Position
  /** The leader's wall clock. */
  readonly wallMs: number
  /** Seals values that must not be stored in plaintext. */
  readonly seals: Seals
  /**
   * Returns a blob's bytes. If they are not in memory, it throws `BlobsNeeded`, and `prepare` runs again once they are
   * loaded.
   */
  blob(digest: Digest): Uint8Array
  /**
   * Evaluates a rule or schema. The first output may be assumed, in which case `prepare` runs again with the real one.
   */
  readonly evaluate: Evaluate
}

/** The part of a `Preparation` that reads and compares stored values. */
export type ValueReading = Pick<Preparation, 'view' | 'blob' | 'seals'>

/**
 * The state-independent part of a job. The input is rebuilt from it at each fold attempt until its record is durable.
 */
export interface JobRequest {
  readonly id: string
  readonly caller: Caller
  readonly action: string
  readonly options: ApplyOptions
  /** As in `CompileRequest`. */
  readonly skipsPolicyIfSame?: true
  readonly skipsWait?: true
  /** The callers for whom central makes an urgent change. Their rights decide whether it passes a freeze. */
  readonly urgentFor?: readonly string[]
  /** The keys that an urgent job delivers again if it changes none. Defaults to those of the head's last change. */
  readonly repeatedKeys?: readonly string[]
  /** The job that this one undoes. */
  readonly undoes?: string
  /** Set if the job removes patches. */
  readonly undoFields?: Pick<JobInput, 'undoneVersions' | 'groupValues' | 'broughtBack' | 'skipped'>
  /** Set by the retry of a job: the groups that lack its values, and those that lack its layers. */
  readonly retries?: { readonly groups: readonly string[]; readonly layers: readonly string[] }
  /** The origin of the ConfigSet version that a promotion declares. */
  readonly promotedFrom?: Origin
  /** Who submitted the manifests of a change request. Defaults to the caller. */
  readonly author?: string | undefined
  /** Limits the publication of a change request to the reviewed keys. */
  readonly review?: Review | undefined
}

/** Hooks that run on the leader before an apply is folded, in this order. They throw to reject the apply. */
export interface ApplyHooks {
  /** Attaches the files that were uploaded with the manifests to their documents. */
  attachFiles?(documents: Documents, sources: readonly ManifestSource[]): Documents
  /** Mutates the documents before they are sealed. `edited` lists the paths that came from a key edit. */
  mutate?(
    preparation: Preparation,
    request: JobRequest,
    documents: Documents,
    edited: readonly { readonly path: string }[],
  ): Documents
  /** Validates the sealed documents, and returns the orders that the job must run. */
  validate?(
    preparation: Preparation,
    request: JobRequest,
    documents: Documents,
    edits: readonly KeyEdit[],
  ): readonly PreparedOrder[]
  /** Returns warnings about documents that are valid but probably wrong. */
  warnings?(view: StateView, principal: string, documents: Documents): readonly string[]
  validateSetDeletion?(preparation: Preparation, path: string): void
  /** Replaces the default deletion of a document, by its singular kind. */
  readonly deletions?: Readonly<Record<string, PrepareDeletion>>
}

type Documents = readonly ManifestDocument[]

type PrepareDeletion = (
  preparation: Preparation,
  request: JobRequest,
  name: string,
  ifVersion: number | undefined,
) => Prepared

/** `blob` holds the order's engine state. */
export type PreparedOrder = PlacedOrder & { readonly blob?: Blob }
