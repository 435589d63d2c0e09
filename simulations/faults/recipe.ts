import type { Cluster } from '../cluster/cluster.ts'
import type { Draw } from './draw.ts'

/** All there is to know of one kind of fault. */
export interface Recipe<Detail> {
  /** Undefined where a cluster has nothing that could be harmed so. */
  draw(draw: Draw): Detail | undefined
  /** As a story tells it. */
  tell(fault: Detail): string
  /** Does the harm, and says through `strike` how it is taken back. With nothing to harm it does not call `strike`. */
  begin(strike: Strike, fault: Detail): void
}

/** A family of kinds, by name. */
export type Recipes<Details> = { readonly [Kind in keyof Details]: Recipe<Details[Kind]> }

/** One fault as it happens. */
export interface Strike {
  readonly cluster: Cluster
  readonly id: string
  /** How long the storm had lasted when it began. */
  readonly atMs: number
  /** It found something to harm, and that was all: the story tells it, and a sweep counts it. */
  once(): void
  /** The same, and it lasts: `undo` is called after that time, or when everything is healed before. */
  lasts(forMs: number, undo: () => void): void
  /** Does something more after a while, unless everything is healed by then. */
  later(afterMs: number, act: () => void): void
  /** It waits for its moment, at most so long. */
  waits(forMs: number, giveUp: () => void): void
}

/** Amounts as stories tell them. */
export function seconds(ms: number): string {
  return `${Number((ms / 1_000).toFixed(1))} s`
}

export function percent(share: number): string {
  return `${Math.round(share * 100)} %`
}
