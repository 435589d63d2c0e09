// Judges the refusals of a wave, by the definition in `actors/domain/refusals.ts`.

import {
  fateOfSuccesses,
  isShareHalved,
  refusalsAsFailures,
  type RequestPace,
  requestPaceOf,
} from '../../../../actors/domain/refusals.ts'
import {
  REQUEST_SLOT_MS,
  REQUEST_SLOTS_MAX,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import {
  asReference,
  isWorseThan,
  judgedWindow,
  last,
  type ProcessEvidence,
  PROOF,
  ratesText,
  referencesOf,
  type Slots,
  SUSPICION,
  TEN_SECONDS,
  usualOf,
} from './process-evidence.ts'
import { provenWindows } from './failure-rates.ts'

export interface Refusals {
  readonly text: string
  /** The rise is no chance, so it deserves a warning. */
  readonly isClear: boolean
  /** The refusals took the place of successes, unlike those of a scanner. */
  readonly isHarmful: boolean
  /** The verdict under `onRefusals: rollback`. */
  readonly verdict: 'failed' | 'inconclusive' | 'passed'
}

/** Returns undefined if refusals have not halved the share of successes. */
export function refusalsOf(original: ProcessEvidence, shortest: number): Refusals | undefined {
  if (original.recent.every(({ refused = 0 }) => refused === 0)) return undefined
  const process = withRefusalsAsFailures(original)
  const { recent } = process
  const isHalved = (slots: number, evidence = SUSPICION): boolean => {
    const [own, references] = [last(recent, slots), referencesOf(process, slots)]
    return isWorseThan(references, own, evidence) && references.every(one => isShareHalved(own, one))
  }
  const proven = provenWindows(process, shortest).find(one => isHalved(one))
  const window = proven ?? [judgedWindow(process), TEN_SECONDS].find(one => isHalved(one))
  if (window === undefined) return undefined
  const fate = fateOfSuccesses(paceIn(original.recent.slice(0, window)), expectedPace(original, window))
  const mayStop = referencesOf(process, window).length === 2 && fate !== 'kept'
  // A wave that alone lost its successes may have been ejected, so it waits.
  const isProven = proven !== undefined && fate === 'refused'
  return {
    text: ratesText(process, window, 'refused'),
    isClear: window > TEN_SECONDS && isHalved(window, PROOF),
    isHarmful: fate === 'refused',
    verdict: mayStop ? (isProven ? 'failed' : 'inconclusive') : 'passed',
  }
}

/** An older baseline may be from a busier time of day. Only nodes without the change can show that. */
function expectedPace(
  { baseline, controls, nodeRatio, slotCount }: ProcessEvidence,
  window: number,
): RequestPace {
  const [before, others] = [paceIn(baseline), paceIn(controls.slice(0, window))]
  const present = { ...others, durationMs: others.durationMs / nodeRatio }
  const isQuieter = present.successes / present.durationMs < before.successes / before.durationMs
  return slotCount > REQUEST_SLOTS_MAX && controls.length > 0 && isQuieter ? present : before
}

function paceIn(slots: Slots): RequestPace {
  return requestPaceOf(sumOfRequests(slots), Math.max(1, slots.length) * REQUEST_SLOT_MS)
}

function withRefusalsAsFailures(process: ProcessEvidence): ProcessEvidence {
  const convert = (slots: Slots): Slots => slots.map(refusalsAsFailures)
  const [recent, baseline, controls] = [
    convert(process.recent),
    convert(process.baseline),
    convert(process.controls),
  ]
  return { ...process, recent, baseline, controls, usual: asReference(usualOf(baseline)) }
}
