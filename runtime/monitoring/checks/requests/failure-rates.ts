// Decides whether a process fails more requests than its references.

import { isElevated, isWorse } from '../../../../actors/domain/compare-rates.ts'
import { type RequestCount, sumOfRequests } from '../../../../actors/domain/request-counts.ts'
import {
  isShared,
  isWorseThan,
  last,
  type ProcessEvidence,
  PROOF,
  referencesOf,
  SUSPICION,
  TEN_SECONDS,
  WINDOWS,
} from './process-evidence.ts'

/** The evidence that one slot was healthy. A window has many slots, so it must be stronger. */
const RECOVERY_Z = 4

/** Returns the windows of at least `shortest` slots that prove a rise. */
export function provenWindows(process: ProcessEvidence, shortest: number): readonly number[] {
  return WINDOWS.filter(one => one >= shortest && one <= process.slotCount && staysWorse(process, one))
}

/** Whether the wave was clearly worse than both references in every third of a window, wherever that begins. */
function staysWorse(process: ProcessEvidence, window: number): boolean {
  const slots = process.recent.slice(0, window)
  const all = sumOfRequests(slots)
  const references = referencesOf(process, window)
  const third = window / 3
  const thirds = Array.from({ length: window - third + 1 }, (_, start) => last(slots.slice(start), third))
  const isBad = (count: RequestCount): boolean => references.every(one => isElevated(count, one))
  return (
    isWorseThan(references, all, PROOF) &&
    !isShared(process, window) &&
    // A warm-up must not prove that the failures continue.
    isWorse(last(slots, third), sumOfRequests(references), PROOF.z) &&
    thirds.every(isBad) &&
    !slots.some(slot => !isBad(slot) && isWorse(all, slot, RECOVERY_Z))
  )
}

/**
 * Returns the window in which the wave may be worse than before. The whole baseline excuses bursts that the process
 * always had, but only once they are over.
 */
export function suspectWindow(process: ProcessEvidence, window: number): number | undefined {
  const { recent, baseline, usual } = process
  const isSuspect = (slots: number): boolean =>
    [referencesOf(process, slots), usual ? [usual] : []].some(one =>
      isWorseThan(one, last(recent, slots), SUSPICION),
    )
  if (isSuspect(window) && (!usual || isElevated(last(recent, window), sumOfRequests(baseline))))
    return window
  return isSuspect(TEN_SECONDS) ? TEN_SECONDS : undefined
}
