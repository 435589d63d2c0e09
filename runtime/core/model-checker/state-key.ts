import { isDeepStrictEqual } from 'node:util'
import { isStepWave } from '../../../actors/domain/cohort.ts'
import type { Counts } from '../../../actors/domain/counts.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { policyCounts } from '../../../actors/rollout/wave-evidence.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import { oncePerKey } from '../../lib/collections/once-per-key.ts'
import type { Snapshot } from '../kernel/step.ts'
import { Interner } from './interner.ts'
import { memoize } from './memoize.ts'
import { type ModelNode, type ModelState, policyOf, rolloutOf } from './rollout-harness.ts'

export interface KeyOptions {
  /** Length of the longest list in the options. No guard or offer can distinguish more waves. */
  readonly wavesMax: number
  /** See `TestGroups`. */
  readonly keepsLabels: boolean
}

/**
 * Returns a function that computes the deduplication key of a state. States share many objects, so the key has a
 * number for each of those, which is computed once.
 */
export function createStateKeys({ wavesMax, keepsLabels }: KeyOptions): (state: ModelState) => string {
  const texts = new Interner()
  const idOf = (part: unknown): number => texts.idOf(JSON.stringify(part))
  const ofRollout = memoize((rollout: Snapshot, nodes: readonly ModelNode[]) => ({
    id: idOf([rolloutPart(rollout), nodesPart(rollout.context as RolloutContext, nodes, keepsLabels)]),
    counts: policyCounts(rollout.context as RolloutContext).group.counts,
  }))
  const ofCounts = memoize(
    (known: Counts, current: Counts) => isDeepStrictEqual(known, current) || idOf(known),
  )
  const ofOffered = oncePerKey<Counts, number>(idOf)
  const ofDeadlines = oncePerKey((deadlines: ModelState['deadlines']) =>
    idOf(
      Object.entries(deadlines)
        .map(([id, { behind, laterMs, carried }]) => [id, behind, laterMs, carried] as const)
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    ),
  )
  return state => {
    const { id, counts } = ofRollout(state.rollout, state.nodes)
    const { offered, counts: known } = policyOf(state)
    return JSON.stringify([
      id,
      policyPart(state.run, rolloutOf(state), wavesMax),
      offered && ofOffered(offered),
      // A statechart that handles `FACTS` without `observe` decides on stale counts.
      ofCounts(known, counts),
      state.ending,
      state.isPromoted,
      ofDeadlines(state.deadlines),
      state.pendingRequests.toSorted(),
    ])
  }
}

function rolloutPart({ value, context }: Snapshot): readonly unknown[] {
  const { cohort, roster, stage, activate, paused, committed } = context as RolloutContext
  return [
    value,
    [stage, activate, paused, committed, cohort?.members === null || cohort?.to],
    roster?.losses.lost,
    // Whether the next departure leaves the bake running.
    cohort?.evidence !== undefined && 3 * (cohort.evidence.departures + 1) <= cohort.evidence.added,
  ]
}

/**
 * Symmetry reduction: nodes with the same progress are interchangeable regardless of name and, once chosen,
 * regardless of labels.
 */
function nodesPart(
  { cohort, roster, excused }: RolloutContext,
  nodes: readonly ModelNode[],
  keepsLabels: boolean,
): readonly string[] {
  const isForAll = cohort?.members === null
  return nodes
    .map(({ node, labels, counted, ran, mayRestart, isUnstable, role }) => {
      const isChosen = isForAll || cohort?.members?.includes(node) === true
      const kind = isForAll || (isChosen && !keepsLabels) ? '' : JSON.stringify(labels)
      return [
        counted.progress?.phase,
        counted.offline,
        counted.programs,
        counted.owes,
        mayRestart,
        isUnstable,
        // The role and the progress determine the node's condition.
        role,
        excused?.some(one => one.node === node) === true,
        isChosen,
        (isStepWave(cohort?.to) || counted.condition?.isYoung) && roster?.passed?.includes(node),
        ran,
        kind,
      ].join()
    })
    .sort()
}

function policyPart(
  { value, context }: Snapshot,
  rollout: RolloutContext,
  wavesMax: number,
): readonly unknown[] {
  const { cohort, roster } = rollout
  const { wave = 0, verdict, calendar, heard, pauseReason, gate } = context as PolicyContext
  const { reach, emptyFirstWaves = 0, trouble, plan } = context as PolicyContext
  return [
    value,
    trouble,
    Math.min(wave, wavesMax),
    wave === emptyFirstWaves + 1,
    reach,
    cohort?.plan && [cohort.plan.position, plan],
    verdict,
    calendar?.open,
    heard,
    pauseReason,
    gate && [
      roster?.losses.status,
      roster?.losses.status !== 'clear' && roster?.losses.isMinor,
      gate.rebakeMs > 0,
      gate.isRebaking,
      gate.isTimedOut,
      gate.deferred.map(({ type, verdict: deferred }) => [type, deferred]),
    ],
  ]
}
