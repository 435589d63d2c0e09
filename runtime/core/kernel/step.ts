import type { AnyMachineSnapshot } from 'xstate'
import type { ActorEvent, Instruction } from '../../../actors/vocabulary/instruction.ts'

/** An XState snapshot, opaque to everybody else. */
export type Snapshot = AnyMachineSnapshot

export type TimerChange =
  | { readonly timer: 'start'; readonly id: string; readonly delayMs: number; readonly event: ActorEvent }
  | { readonly timer: 'cancel'; readonly id: string }

export interface ActorStep {
  readonly snapshot: Snapshot
  readonly instructions: readonly Instruction[]
  readonly timers: readonly TimerChange[]
  /** False when the state it was in takes no such event (or took it without doing anything). */
  readonly handled: boolean
}
