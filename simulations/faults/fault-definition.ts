import type { Cluster } from '../cluster/cluster.ts'
import type { Draw } from './draw.ts'

/** The definition of one fault kind. */
export interface FaultDefinition<Detail> {
  /** Draws the fault's details. Returns undefined if the cluster has no target for it. */
  draw(draw: Draw): Detail | undefined
  /** Describes the fault for the trace. */
  describe(fault: Detail): string
  /** Injects the fault and registers its cleanup with `injection`. Does not call `injection` if there is no target. */
  inject(injection: Injection, fault: Detail): void
}

/** Definitions keyed by fault kind. */
export type FaultDefinitions<Details> = { readonly [Kind in keyof Details]: FaultDefinition<Details[Kind]> }

/** The context of one fault's injection. */
export interface Injection {
  readonly cluster: Cluster
  readonly id: string
  /** Time from the start of the fault phase to the fault. */
  readonly atMs: number
  /** Records an instantaneous fault in the trace and in the sweep's counts. */
  recordInstant(): void
  /** Records a lasting fault. Calls `undo` after `forMs`, or earlier if the cluster is healed. */
  recordLasting(forMs: number, undo: () => void): void
  /** Calls `act` after a delay, unless the cluster is healed by then. */
  later(afterMs: number, act: () => void): void
  /** Arms the fault for at most `forMs`, then calls `giveUp`. */
  armFor(forMs: number, giveUp: () => void): void
}

/** Formats a duration for the trace. */
export function seconds(ms: number): string {
  return `${Number((ms / 1_000).toFixed(1))} s`
}

export function percent(share: number): string {
  return `${Math.round(share * 100)} %`
}
