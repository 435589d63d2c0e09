import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import {
  InvariantViolation,
  checkRecord,
  invariantHistoryOf,
} from '../../runtime/core/leader/check-invariants.ts'
import { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import { decodeInputs, decodeOutputs } from '../../runtime/core/kernel/record-codec.ts'
import { encodeState } from '../../runtime/core/kernel/state-codec.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Evidence, ReadRecord, Violation } from './evidence.ts'
import { REGISTRY } from '../../runtime/modules.ts'

/** A sample of one central's folded state. */
export interface StateSample {
  readonly central: string
  readonly seq: number
  /** Hash of the last folded record. A restore may put a different record at the same `seq`. */
  readonly recordHash: string | undefined
  readonly digest: string
}

/** Samples the state of every central that has one. */
export function statesOf({ central: { all, store } }: Cluster): StateSample[] {
  return all.flatMap(({ machine, folded, composed }) => {
    const state = folded ?? composed?.leader.view
    if (!(state instanceof KernelState)) return []
    const { seq } = state.position
    const recordHash = store.disk.records[seq - 1]?.hash
    return [{ central: machine.name, seq, recordHash, digest: digestOfBytes(encodeState(state)) }]
  })
}

/**
 * Checks guarantee 6. A replay of the journal must reproduce the recorded outputs and every sampled state. After each
 * record, also checks the state's invariants for locks, counts, verdicts and commits (guarantees 3, 4, 5 and 9).
 */
export function deterministicFold(
  { records, states, foldsFrom }: Evidence,
  onState?: (state: KernelState, read: ReadRecord) => void,
): Violation[] {
  const kernel = REGISTRY.createKernel()
  if (foldsFrom !== undefined) kernel.restore(foldsFrom.state)
  const memory = invariantHistoryOf(kernel.state)
  const violations: Violation[] = []
  for (const { central, seq } of states.filter(one => one.recordHash === undefined && one.seq > 0))
    violations.push({
      promise: 6,
      what: `${central} applied record ${seq}, which was not in the journal`,
    })
  for (const read of records.slice(kernel.position.seq)) {
    const { record } = read
    const { seq, hash } = record
    try {
      kernel.replay(record)
      checkRecord(kernel.state, decodeOutputs(record.outputs), decodeInputs(record.payload), memory)
    } catch (error) {
      const promise = error instanceof InvariantViolation ? error.promise : 6
      return [...violations, { promise, what: `record ${seq}: ${String(error)}` }]
    }
    onState?.(kernel.state, read)
    const seen = states.filter(one => one.seq === seq && one.recordHash === hash)
    const digest = seen.length === 0 ? '' : digestOfBytes(encodeState(kernel.state))
    for (const { central } of seen.filter(one => one.digest !== digest))
      violations.push({
        promise: 6,
        what: `the state of ${central} differs from a replay up to record ${seq}`,
      })
  }
  return violations
}
