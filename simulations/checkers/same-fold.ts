import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { Broken, checkRecord, memoryOf } from '../../runtime/core/leader/check-record.ts'
import { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import { decodeInputs, decodeOutputs } from '../../runtime/core/kernel/record-codec.ts'
import { encodeState } from '../../runtime/core/kernel/state-codec.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Evidence, Violation } from './evidence.ts'
import { REGISTRY } from '../../runtime/modules.ts'

/** What a central had folded at one moment. */
export interface StateSeen {
  readonly central: string
  readonly seq: number
  /** Of the record that it had folded last: a restore may put another one in its place. */
  readonly recordHash: string | undefined
  readonly digest: string
}

/** Looks at the state of each central that has one. */
export function statesOf({ central: { all, store } }: Cluster): StateSeen[] {
  return all.flatMap(({ machine, folded, composed }) => {
    const state = folded ?? composed?.leader.view
    if (!(state instanceof KernelState)) return []
    const { seq } = state.position
    const recordHash = store.disk.records[seq - 1]?.hash
    return [{ central: machine.name, seq, recordHash, digest: digestOfBytes(encodeState(state)) }]
  })
}

/**
 * Promise 6: the journal, folded once more from nothing, tells what it told, and comes by each state that a central was
 * seen with. After each record the state must be right in itself: locks, counts, verdicts and commits (promises 3, 4, 5
 * and 9).
 */
export function sameFold({ records, states, foldsFrom }: Evidence): Violation[] {
  const kernel = REGISTRY.createKernel()
  if (foldsFrom !== undefined) kernel.restore(foldsFrom.state)
  const memory = memoryOf(kernel.state)
  const violations: Violation[] = []
  for (const { central, seq } of states.filter(one => one.recordHash === undefined && one.seq > 0))
    violations.push({
      promise: 6,
      what: `${central} applied record ${seq}, which was not in the journal`,
    })
  for (const { record } of records.slice(kernel.position.seq)) {
    const { seq, hash } = record
    try {
      kernel.replay(record)
      checkRecord(kernel.state, decodeOutputs(record.outputs), decodeInputs(record.payload), memory)
    } catch (error) {
      const promise = error instanceof Broken ? error.promise : 6
      return [...violations, { promise, what: `record ${seq}: ${String(error)}` }]
    }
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
