import type { AnyMachineSnapshot } from 'xstate'
import type { ActorEvent, Instruction } from '../../../actors/domain/instruction.ts'

/** An XState snapshot. It is opaque to other modules. */
export type Snapshot = AnyMachineSnapshot

export type TimerChange =
  | { readonly timer: 'start'; readonly id: string; readonly delayMs: number; readonly event: ActorEvent }
  | { readonly timer: 'cancel'; readonly id: string }

export interface ActorStep {
  readonly snapshot: Snapshot
  readonly instructions: readonly Instruction[]
  readonly timers: readonly TimerChange[]
  /** False if the state has no transition for the event, or the transition did nothing. */
  readonly handled: boolean
}
