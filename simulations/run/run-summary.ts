import type { Violation } from '../checkers/evidence.ts'
import type { FaultKind } from '../faults/fault.ts'
import type { OperationCount, OperationKind } from '../workload/admin-operation.ts'
import type { SimulationOptions } from './simulation-options.ts'
import type { SimulationResult } from './simulate.ts'

/** A serializable outcome of a run, for passing between threads. */
export interface RunSummary {
  readonly options: SimulationOptions
  readonly violations: readonly Violation[]
  readonly traceHash: string
  readonly events: number
  readonly virtualMs: number
  readonly records: number
  readonly commits: number
  /** Number of injected faults by kind. */
  readonly struck: Readonly<Partial<Record<FaultKind, number>>>
  readonly done: Readonly<Partial<Record<OperationKind, OperationCount>>>
}

export function summaryOf(result: SimulationResult): RunSummary {
  const { options, violations, traceHash, events, virtualMs, records, commits, struck, done } = result
  return {
    options,
    violations,
    traceHash,
    events,
    virtualMs,
    records,
    commits,
    struck: Object.fromEntries(struck),
    done: Object.fromEntries(done),
  }
}
