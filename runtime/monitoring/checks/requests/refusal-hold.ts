/*
 * With one reference, harmful refusals may have another cause, so they roll nothing back. But a commit would pass the
 * change to the next environment, so the bake continues until the successes return. Silence is no such evidence:
 * users give up, and an agent that restarts has no reference.
 */
import type { HoldMemory } from '../../../../policies/vocabulary/request-record.ts'
import type { Finding } from '../evaluate-checks.ts'
import { HALF_MINUTE, judgedWindow, last, paceOf, type ProcessEvidence } from './process-evidence.ts'
import type { Refusals } from './refusals.ts'

export interface Hold {
  readonly memory: HoldMemory
  /** The refusals last. */
  readonly refusing?: Finding
  /** The refusals no longer show, but the successes have not returned. */
  readonly unrecovered?: Finding
  /** A test run had its successes, outlasted the bake, and ended with negative tests. Its end is no loss of traffic. */
  readonly mayEnd?: boolean
}

/** `group` is undefined unless refusals hold its change for a later group. `bakeDue` is a slot. */
export function holdOf(
  process: ProcessEvidence,
  refusals: Refusals | undefined,
  { group, bakeDue }: { readonly group: string | undefined; readonly bakeDue: number },
  known: HoldMemory = {},
): Hold {
  if (group === undefined) return { memory: {} }
  const { name, recent, baseline, slotCount } = process
  const window = judgedWindow(process)
  const pace = known.heldPace ?? paceOf(baseline)
  const isRefusing = refusals !== undefined && refusals.isClear && refusals.isHarmful
  const isServing =
    slotCount >= HALF_MINUTE && !refusals?.isHarmful && 2 * paceOf(recent.slice(0, window)) >= pace
  const isHeld = isRefusing || (known.heldPace !== undefined && !isServing)
  const hasServed = known.hasServed ?? isServing
  const wasHeld = known.wasHeld ?? (isRefusing && slotCount >= bakeDue)
  const memory = {
    ...(isHeld && { heldPace: pace }),
    ...(hasServed && { hasServed }),
    ...(wasHeld && { wasHeld }),
  }
  const { total, refused = 0 } = last(recent, window)
  const mayEnd = wasHeld && hasServed && 2 * refused <= total
  const finding = (cause: string): Finding => ({
    verdict: 'unknown',
    text: `${cause}. A later group waits for the change, so it does not commit while that lasts. If the refusals are intended, run konor rollout abort ${group}, and then konor rollout retry ${group} --ignore-requests. Repeat that retry for each later group`,
  })
  if (isRefusing) return { memory, refusing: finding(refusals.text) }
  if (!isHeld || mayEnd) return { memory, mayEnd }
  const cause = `${name} refused requests with the change, and its successes have not regained half their pace`
  return { memory, unrecovered: finding(cause) }
}
