// Collects the symptoms of one online node, from its history and from its last report.

import { LOOP_CRASHES, recoveryMs } from '../../../actors/domain/process-health.ts'
import { SHORT_RUN_MAX_MS } from '../../../actors/domain/node-end.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import { absenceOf } from '../../../actors/subscription/absences.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { isCommitted } from '../../core/leader/suspected-change.ts'
import { type ProcessSymptom, type Symptom, symptomsOf } from './anomalies/failing-process.ts'
import type { Evaluation, JudgedNode } from './judge-symptoms.ts'
import type { NodeHistory } from './node-histories.ts'
import { changeBefore, EXIT_REASONS, followsMitigation, type GroupFacts } from './process-states.ts'

/** Returns undefined for a node that is offline or has no process. */
export function judgedNode(
  at: Evaluation & GroupFacts,
  sub: SubscriptionContext,
  history: NodeHistory | undefined,
): JudgedNode | undefined {
  const { node, offline, programs = 'none', known = [], finished = [] } = sub
  // A process that exits at each start is known, but not present.
  if (offline || (programs === 'none' && known.length === 0)) return undefined
  const symptoms = [
    ...[...(history?.processes ?? [])].flatMap(([process, one]) =>
      symptomsOf(one).map(symptom => ({ ...withRecordedOnset(symptom, at.group, sub, process), process })),
    ),
    ...flagsOf(sub, at),
    ...unseenLoopsOf(sub, at),
    ...exitLoopsOf(sub, at),
  ]
  return {
    node,
    processes: [...known.map(({ process }) => process), ...finished],
    hasRunningProcess: known.some(({ state }) => state === 'running'),
    symptoms: symptoms.filter(one => isKept(at.group, one)).map(one => withChangeBeforeStop(one, at, sub)),
  }
}

/** A policy may roll a revision back after its commit. */
function isKept({ revisions }: GroupContext, { onset }: Symptom): boolean {
  return !revisions.some(({ revision, outcome }) => revision === onset && outcome !== 'committed')
}

/** The alert must not advise undoing a kill switch that came between a change and the stop. */
function withChangeBeforeStop(
  symptom: ProcessSymptom,
  facts: GroupFacts,
  sub: SubscriptionContext,
): ProcessSymptom {
  const absence = symptom.is === 'missing' ? absenceOf(sub, symptom.process) : undefined
  const onset = absence && changeBefore(facts, absence)
  if (onset === undefined) return symptom
  return { ...symptom, reason: EXIT_REASONS.change, ...(isCommitted(facts.group, onset) && { onset }) }
}

/** After a restart of central, only the agents know the crash loops that keep a warning raised. */
function unseenLoopsOf(
  { known = [], active }: SubscriptionContext,
  at: Evaluation,
): readonly ProcessSymptom[] {
  return known.flatMap(({ process, looping }) =>
    looping && active !== null && at.isRaised('unhealthy-nodes')
      ? { process, is: 'crashing', onset: active, beganMs: at.monotonicMs, isLasting: false, intervalMs: 0 }
      : [],
  )
}

/** A history can begin after a kill switch, as after a restart of central. The alert must not advise undoing that. */
function withRecordedOnset(
  symptom: Symptom,
  { revisions }: GroupContext,
  { faults }: SubscriptionContext,
  process: string,
): Symptom {
  const since = faults?.find(one => one.process === process)?.since ?? Infinity
  const earlier = revisions.find(
    ({ revision, outcome, isUrgent }) =>
      revision <= symptom.onset && outcome === 'committed' && !(isUrgent && revision > since),
  )
  return since < symptom.onset && earlier !== undefined ? { ...symptom, onset: earlier.revision } : symptom
}

/** The agent has measured the onset and the duration, so a flag needs no history. */
function flagsOf(
  { known = [] }: SubscriptionContext,
  { monotonicMs, wallMs }: Evaluation,
): readonly ProcessSymptom[] {
  return known.flatMap(
    ({ process, failingSince: onset, failingAtMs = wallMs, failingPercent: percent, refusing }) =>
      onset === undefined
        ? []
        : {
            process,
            is: 'flagged',
            ...(percent !== undefined && { requests: { percent, areRefused: refusing === true } }),
            onset,
            beganMs: monotonicMs - Math.max(0, wallMs - failingAtMs),
            isLasting: true,
            intervalMs: 0,
          },
  )
}

/** A listed service that used to run for long now exits cleanly after each start. */
function exitLoopsOf(
  { serviceRuns = [], active }: SubscriptionContext,
  at: Evaluation & GroupFacts,
): readonly ProcessSymptom[] {
  const { group, wallMs, monotonicMs } = at
  return serviceRuns.flatMap(({ process, startedMs = wallMs, exits }) => {
    if (exits === undefined || exits.count < LOOP_CRASHES || active === null) return []
    const hasRecovered = wallMs - startedMs >= recoveryMs(SHORT_RUN_MAX_MS)
    const mayExit = group.processes?.includes(process) !== true || followsMitigation(at, exits)
    if (hasRecovered || mayExit || !isCommitted(group, active)) return []
    const revision = group.revisions.find(one => one.outcome === 'committed' && one.atMs <= exits.sinceMs)
    return {
      process,
      is: 'exiting',
      onset: changeBefore(at, exits) ?? revision?.revision ?? active,
      beganMs: monotonicMs - Math.max(0, wallMs - exits.sinceMs),
      isLasting: true,
      intervalMs: 0,
      reason: EXIT_REASONS.loop,
    }
  })
}
