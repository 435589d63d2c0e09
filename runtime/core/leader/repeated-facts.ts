// After a restart of central, every agent repeats its `hello` and its report. Most of them change nothing.

import { kindOf } from '../../../actors/domain/address.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import type { ActorRecord } from '../kernel/actor-record.ts'
import type { Input, Reply } from '../kernel/input.ts'
import type { Kernel } from '../kernel/kernel.ts'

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
  for (const address of draft.changed())
    if (!isSameActor(state.get(address), draft.get(address))) return undefined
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

/** Compares as the canonical form does, in which the order of keys and undefined fields do not count. */
function isSameData(one: unknown, other: unknown, ignored?: string): boolean {
  if (one === other) return true
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false
  if (Array.isArray(one) !== Array.isArray(other)) return false
  const [a, b] = [one, other] as [Record<string, unknown>, Record<string, unknown>]
  const isSameAt = (key: string): boolean => key === ignored || isSameData(a[key], b[key])
  return Object.keys(a).every(isSameAt) && Object.keys(b).every(key => Object.hasOwn(a, key) || isSameAt(key))
}
