/** The fencing token of central's commands. A restore increases the timeline, and a new leader increases the epoch. */
export interface CommandOrder {
  readonly timeline: number
  readonly epoch: number
}

/** Compares by timeline, then by epoch. */
export function compareOrder(one: CommandOrder, other: CommandOrder): number {
  return one.timeline - other.timeline || one.epoch - other.epoch
}
