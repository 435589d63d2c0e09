import type { Address } from '../../../actors/domain/address.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { Instruction, InputRefusal, Stamp } from '../../../actors/domain/instruction.ts'
import type { Position, StateView } from './kernel-state.ts'

/**
 * One input of the fold. `route` names the command that handles it, `by` is the principal, and `body` is plain data.
 * Every external change to the state is an input, so the journal records all of them.
 */
export interface Input<Body = CborValue> {
  readonly route: string
  readonly by: string
  readonly scopes: readonly string[]
  readonly body: Body
  /** W3C trace ID of the request that caused the input. */
  readonly trace?: string
  /** The caller's address, for the audit log. */
  readonly ip?: string
  /** The caller's reason, for the audit log. Absent before fold version 7. */
  readonly message?: string
}

/** A command's decision: a rejection, which changes nothing, or the instructions that execute the input. */
export type CommandResult =
  | { readonly refuse: InputRefusal; readonly audit?: Audit }
  | {
      readonly instructions: readonly Instruction[]
      /** Executed after `instructions`, unless the replying actor rejected the input. */
      readonly whenAccepted?: readonly Instruction[]
      /** The message of the refusal if an actor does not handle an event that expects a reply. It is not stored. */
      readonly unhandledMessage?: string
      readonly audit?: Audit
      readonly reply?: CborValue
    }

/** The audit entry of an input. It becomes the input's first output. */
export interface Audit {
  readonly action: string
  readonly resource: string
  readonly detail: Readonly<Record<string, CborValue>>
}

/** A pure function that reads the state and decides on an input. An exception faults only this input. */
export type CommandHandler<Body = CborValue> = (
  view: StateView,
  input: Input<Body>,
  at: Stamp,
  position: Position,
) => CommandResult

/** One public output of a fold. Audit entries are outputs of type `audit`. */
export interface Output {
  readonly type: string
  readonly address: Address
  readonly data: Readonly<Record<string, CborValue>>
}

export type Reply =
  | { readonly ok: true; readonly body: CborValue }
  | { readonly ok: false; readonly refusal: InputRefusal }

export interface FoldResult {
  readonly reply: Reply
  readonly outputs: readonly Output[]
}
