// Refusals are common in healthy traffic, so they count only if they halve the share of successes.

import {
  failureRateOf,
  REQUEST_SLOTS_MAX,
  type RequestCount,
} from '../../../../actors/domain/request-counts.ts'
import {
  asReference,
  isWorseThan,
  judgedWindow,
  last,
  paceOf,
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

/** A crawler can halve the share while users succeed as before. Successes at this share of their pace show that. */
const UNHARMED_SHARE = 0.75

export interface Refusals {
  readonly text: string
  /** The rise is no chance, so it deserves a warning. */
  readonly isClear: boolean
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
    const isHalf = (one: RequestCount): boolean => 2 * (1 - failureRateOf(own)) <= 1 - failureRateOf(one)
    return isWorseThan(references, own, evidence) && references.every(isHalf)
  }
  const proven = provenWindows(process, shortest).find(one => isHalved(one))
  const window = proven ?? [judgedWindow(process), TEN_SECONDS].find(one => isHalved(one))
  if (window === undefined) return undefined
  const isUnharmed = paceOf(recent.slice(0, window)) >= UNHARMED_SHARE * expectedPace(process, window)
  const mayStop = referencesOf(process, window).length === 2 && !isUnharmed
  return {
    text: ratesText(process, window, 'refused'),
    isClear: window > TEN_SECONDS && isHalved(window, PROOF),
    verdict: mayStop ? (proven === undefined ? 'inconclusive' : 'failed') : 'passed',
  }
}

/** An older baseline may be from a busier time of day. */
function expectedPace({ baseline, controls, nodeRatio, slotCount }: ProcessEvidence, window: number): number {
  const present = slotCount > REQUEST_SLOTS_MAX ? nodeRatio * paceOf(controls.slice(0, window)) : Infinity
  return Math.min(paceOf(baseline), present)
}

function withRefusalsAsFailures(process: ProcessEvidence): ProcessEvidence {
  const convert = (slots: Slots): Slots =>
    slots.map(({ total, failed, refused = 0 }) => ({ total: total - failed, failed: refused }))
  const [recent, baseline, controls] = [
    convert(process.recent),
    convert(process.baseline),
    convert(process.controls),
  ]
  return { ...process, recent, baseline, controls, usual: asReference(usualOf(baseline)) }
}
