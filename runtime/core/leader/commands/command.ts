// The types of commands, and of the hooks through which a module takes part in them.
import type { Input, CommandHandler } from '../../kernel/input.ts'
import type { User } from '../../governance/user.ts'
import type { AccessRule } from './role-checks.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { InputRefusal, Instruction } from '../../../../actors/domain/instruction.ts'
import type { DeclareBody, DocumentChange } from './declare-body.ts'

/** `scope` defines who may send the command: a user with write access, an agent, or the leader. */
export type Command =
  | {
      readonly scope: 'admin'
      readonly authorize: AccessRule
      readonly apply: CommandHandler<never>
      /** A control command stops or rolls back work. The leader accepts it even when its queue is full. */
      readonly isControl?: true
    }
  | { readonly scope: 'node' | 'system'; readonly apply: CommandHandler<never> }

/** Maps each command of a table to the body that its handler takes. */
export type BodiesOf<Table extends Readonly<Record<string, Command>>> = {
  readonly [Name in keyof Table]: Parameters<Table[Name]['apply']>[1]['body']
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
  authorizeDeclaration?(view: StateView, person: User, body: DeclareBody): InputRefusal | undefined
  /** Admission control for a declaration, such as a quota. It applies to every caller. */
  admit?(view: StateView, by: string, body: DeclareBody): InputRefusal | undefined
  /** Returns instructions that run after a declaration has stored its documents. */
  afterDocuments?(view: StateView, body: DeclareBody): readonly Instruction[]
  /** Returns instructions that run after a declaration has created its job. */
  afterJob?(view: StateView, body: DeclareBody): readonly Instruction[]
}

export type DocumentRule = (view: StateView, person: User, change: DocumentChange) => InputRefusal | undefined
