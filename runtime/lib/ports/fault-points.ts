/**
 * The registry of points at which a crash, stall or error is most revealing. The crash matrix kills a process at each
 * one, and the simulator injects random faults at them. The suite fails if no test hits a point.
 */
export const FAULT_POINTS = [
  'journal.before-commit',
  'journal.after-commit',
  'engine.before-fold',
  'engine.after-fold',
  'engine.before-reply',
  'engine.before-effect',
  'engine.after-effect',
  'central.before-desire',
  'central.after-report',
  'agent.before-store',
  'agent.after-store',
  'agent.before-activate',
  'agent.after-activate',
  'agent.before-push',
  'agent.before-report',
  'agent.after-report',
  'process.before-ack',
  'process.after-ack',
] as const

export type FaultPoint = (typeof FAULT_POINTS)[number]

/** Fault injection hooks. When disabled, the cost is one indirect call. */
export interface Faults {
  /** May kill the process or throw a coded error if the harness has armed this point. */
  hit(point: FaultPoint): void
}

export const noFaults: Faults = { hit() {} }
