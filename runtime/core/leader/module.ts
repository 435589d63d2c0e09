// The interface through which a module extends the state machine. `runtime/platform` is one such module.
import type { JobContext, KeyEdit } from '../../../actors/job/context.ts'
import type { AnyStatechart } from '../../../actors/vocabulary/statechart.ts'
import type { InputRefusal, Instruction } from '../../../actors/vocabulary/instruction.ts'
import type { Blob } from '../../journal/journal.ts'
import type { DeploymentOutcome } from '../contract/deployment-views.ts'
import type { StepView } from '../contract/views.ts'
import type { Person } from '../governance/person.ts'
import type { Input, CommandHandler } from '../kernel/input.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Kind } from '../kinds/kind.ts'
import type { ManifestDocument, ManifestSource } from '../manifest/manifest-document.ts'
import type { Command } from './commands/commands.ts'
import type { DeclareBody, DocumentChange, PlacedOrder } from './commands/declare-body.ts'
import type { Preparation, Prepared } from './leader.ts'
import type { JobRequest } from './prepare-apply.ts'

/** A journal replays only with every module that wrote to it, so a released module must stay registered. */
export interface CoreModule {
  readonly kinds: readonly Kind[]
  readonly statecharts?: readonly AnyStatechart[]
  /**
   * Returns commands by their name in the journal. A name must never change. A command can call `declare` to create a
   * job within its own record.
   */
  commands?(declare: CommandHandler): Readonly<Record<string, Command>>
  readonly fold?: FoldHooks
  readonly apply?: ApplyHooks
  /** Returns the steps of a job that the module runs, for the job's view. */
  jobSteps?(view: StateView, job: JobContext): readonly ModuleStep[]
}

/**
 * Hooks that run inside the fold. They must be pure. A change of their result needs a new fold version. A check returns
 * undefined to allow the input.
 */
export interface FoldHooks {
  /** Runs for every input, after the scope and RBAC checks. */
  authorize?(view: StateView, input: Input): InputRefusal | undefined
  /** RBAC rules for declaring or deleting a document, by its singular kind. Without a rule, only operators may. */
  readonly documentRules?: Readonly<Record<string, DocumentRule>>
  /** RBAC rule for a whole declaration. It runs after the document rules. */
  authorizeDeclaration?(view: StateView, person: Person, body: DeclareBody): InputRefusal | undefined
  /** Admission control for a declaration, such as a quota. It applies to every caller. */
  admit?(view: StateView, by: string, body: DeclareBody): InputRefusal | undefined
  /** Returns instructions that run after a declaration has stored its documents. */
  afterDocuments?(view: StateView, body: DeclareBody): readonly Instruction[]
  /** Returns instructions that run after a declaration has created its job. */
  afterJob?(view: StateView, body: DeclareBody): readonly Instruction[]
}

export type DocumentRule = (
  view: StateView,
  person: Person,
  change: DocumentChange,
) => InputRefusal | undefined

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

export interface ModuleStep {
  readonly outcome: DeploymentOutcome
  readonly step: StepView
}
