// After a restart of central, every agent repeats its `hello` and its report. Most of them change nothing.

import { hasKind, kindOf } from '../../../actors/domain/address.ts'
import { isSameData } from '../../../actors/domain/canonical/same-data.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { type ActorRecord, contextAt } from '../kernel/actor-record.ts'
import type { Input, Reply } from '../kernel/input.ts'
import type { Kernel } from '../kernel/kernel.ts'
import { takeoverMs } from './adopted-groups.ts'

/** The field of each kind that records only that a report arrived. */
const RECEIPT_FIELDS: Readonly<Record<string, string>> = { node: 'reportSeq', sub: 'sinceMs' }

/**
 * Returns the reply to a fact that leaves the durable state as it is, or else undefined. The fold itself decides, so a
 * report still counts if a newer fold version derives more from it.
 */
export function replyToRepeatedFact(kernel: Kernel, input: Input, wallMs: number): Reply | undefined {
  const { state, position } = kernel
  const draft = kernel.draft()
  const at = { seq: position.seq + 1, timeMs: position.timeMs, wallMs }
  const { reply, outputs } = kernel.fold(draft, input, at, {
    ...position,
    seq: at.seq,
    foldVersion: FOLD_VERSION,
  })
  if (outputs.length > 0 || draft.hasEffectChanges) return undefined
  for (const address of draft.changed()) {
    if (!isSameActor(state.get(address), draft.get(address))) return undefined
    // The thaw after a takeover waits for the first report of each subscription.
    if (hasKind(address, 'sub') && (contextAt(state, address)?.sinceMs ?? 0) < takeoverMs(state))
      return undefined
  }
  return reply
}

function isSameActor(before: ActorRecord | undefined, after: ActorRecord | undefined): boolean {
  if (before === undefined || after === undefined) return false
  return (
    isSameData(before.deadlines, after.deadlines) &&
    isSameData(before.snapshot.value, after.snapshot.value) &&
    isSameData(before.snapshot.context, after.snapshot.context, RECEIPT_FIELDS[kindOf(before.address)])
  )
}
