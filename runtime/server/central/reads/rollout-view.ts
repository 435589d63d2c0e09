import { SILENCE_TIMER, stallingNodes } from '../../../../actors/rollout/silence.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import {
  groupAddress,
  policyAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../../actors/domain/addresses.ts'
import type { Cohort } from '../../../../actors/domain/cohort.ts'
import { appliedOf, type Counts, NO_COUNTS } from '../../../../actors/domain/counts.ts'
import { customStatechartName } from '../../../../policies/kit/policy-statechart.ts'
import { policyCounts } from '../../../../actors/rollout/wave-evidence.ts'
import { decidingCounts, unavailableOf } from '../../../../policies/vocabulary/guards.ts'
import { awaitsUser } from '../../../core/leader/awaits-user.ts'
import { freezeOf } from '../../../core/leader/state-queries.ts'
import type { RolloutView, WaveView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextAt, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { frozenGroup, explainRolloutWait } from './explain-rollout-wait.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { requestFindingField } from './request-evidence.ts'
import { storedVerdict } from '../../../../actors/group/verdicts.ts'
import { hasHarmedRequests } from '../../../core/contract/evidence-basis.ts'
import { evidenceOf } from './rollout-evidence.ts'
import { waveSizes } from './wave-sizes.ts'
import { rolloutStepFields } from './step-fields.ts'
import { stateText } from './lookup.ts'
import { type Cause, causeField } from '../../../core/contract/cause.ts'
import { parseCause } from '../../../core/leader/parse-cause.ts'
import { type Explanation, hasOnlyRoutineBlockers } from '../../../core/leader/waves/rollout-blockers.ts'
import { waveOutlook } from '../../../core/leader/waves/wave-outlook.ts'

/** A healthy bake ends within this time of its last request check, even if its processes are scraped. */
const BAKE_END_MS = 15_000

/** One instant in both journal time and wall clock time. Converts journaled deadlines to timestamps. */
export interface TimeReference {
  readonly timeMs: number
  readonly wallMs: number
}

/** The distance between journal time and wall clock time varies a little from record to record. */
const DRIFT_MS_MAX = 100

/** Returns the same reference for as long as it converts deadlines to the same timestamps, so views stay cached. */
export function steadyReference(now: () => TimeReference): () => TimeReference {
  let steady: TimeReference | undefined
  const offsetOf = ({ timeMs, wallMs }: TimeReference): number => wallMs - timeMs
  return () => {
    const next = now()
    if (steady === undefined || Math.abs(offsetOf(next) - offsetOf(steady)) > DRIFT_MS_MAX) steady = next
    return steady
  }
}

/**
 * Returns a group's current rollout: the candidate's, or that of a committed revision that has not settled. `until` is
 * an estimate, because journal time pauses while there is no leader.
 * @param absent Number of the group's absent nodes, which no counter includes.
 */
export function rolloutView(
  view: StateView,
  group: GroupContext,
  now: TimeReference,
  absent: number,
  wallMs = (): number => now.wallMs,
): RolloutView | undefined {
  const revision = group.candidate?.revision ?? group.tracked
  if (revision === null) return undefined
  const record = view.get(rolloutAddress(group.name, revision))
  if (record === undefined) return undefined
  const rollout = contextOf(record)
  const run = view.get(policyRunAddress(group.name, revision))
  const frozen = group.candidate === null ? undefined : frozenGroup(view, group)
  const running = run === undefined || isDone(run) ? undefined : run
  const finishing = running && frozen === undefined ? finishingBake(view, running, wallMs) : undefined
  const waiting =
    frozen === undefined
      ? (finishing ?? (running && explainRolloutWait(view, running, absent)))
      : { text: frozen, cause: { code: 'frozen' } as const }
  // While the cluster is frozen, the end of the rollout cannot be estimated.
  const dueMs =
    freezeOf(view) !== null ? undefined : firstDueMs([record, ...(run === undefined ? [] : [run])])
  const until =
    dueMs === undefined ? undefined : isoTime(finishing?.untilMs ?? now.wallMs + dueMs - now.timeMs)
  return {
    revision,
    state: rollout.paused ? 'paused' : stateText(record),
    policy: rollout.policy?.name ?? group.policy,
    by: (rollout.programs?.known ?? 0) > 0 ? 'programs' : 'agents',
    ...unprovedField(view, rollout),
    phase: rollout.awaitsResume ? 'paused' : stateText(run ?? record),
    ...rolloutStepFields(rollout, run),
    job: rollout.job,
    counts: {
      ...rollout.counts,
      // This counter starts at 0 in `counts`, so it is right only in `programs`.
      ...(rollout.counts.known !== undefined && { known: rollout.programs?.known ?? 0 }),
      has: countServingNodes(rollout.counts),
      applied: decidingCounts(rollout).applied,
      programs: rollout.programs?.known ?? 0,
    },
    ...(rollout.reason === null ? {} : { reason: rollout.reason }),
    ...causeField(revisionCause(view, rollout.group, rollout.revision, rollout.reason)),
    ...(rollout.cohort === undefined ? {} : { wave: waveView(view, rollout, rollout.cohort) }),
    ...(waiting === undefined ? {} : { waitsFor: waiting.text }),
    ...(running && requestFindingField(contextOf(running))),
    ...evidenceFields(view, rollout),
    ...(waiting?.cause && { waitCause: waiting.cause }),
    ...(group.candidate !== null &&
    (freezeOf(view) !== null ||
      rollout.awaitsResume ||
      stallingNodes(rollout).length > 0 ||
      (run !== undefined && awaitsUser(run)))
      ? { needsPerson: true as const }
      : {}),
    startedAt: isoTime(rollout.startedAtMs),
    ...(until === undefined ? {} : { until, deadlineAt: until }),
  }
}

function evidenceFields(
  view: StateView,
  rollout: RolloutContext,
): Pick<RolloutView, 'evidence' | 'waveSizes'> {
  const evidence = evidenceOf(view, rollout.group, rollout.revision)
  return evidence === undefined ? {} : { evidence, waveSizes: waveSizes(view, rollout, evidence.nodes) }
}

/** Processes that count requests finish their bakes just after the policy's timer. They do not block it yet. */
function finishingBake(
  view: StateView,
  run: ActorRecord<'policy-run'>,
  wallMs: () => number,
): (Explanation & { readonly untilMs: number }) | undefined {
  const { requests, gate } = contextOf(run)
  const checkedMs = requests?.samples.at(-1)?.atMs ?? -Infinity
  if (stateText(run) !== 'rebaking' || gate !== undefined) return undefined
  return Math.abs(wallMs() - checkedMs) < BAKE_END_MS && hasOnlyRoutineBlockers(view, run)
    ? { text: 'this wave is finishing its bake', untilMs: checkedMs + BAKE_END_MS }
    : undefined
}

/** Returns the cause of the reason that ended a revision. The rollout, while it is retained, has the rejections. */
export function revisionCause(
  view: StateView,
  group: string,
  revision: number | null | undefined,
  reason: string | null | undefined,
): Cause | undefined {
  const cause = parseCause(reason, contextAt(view, rolloutAddress(group, revision ?? 0))?.refusals)
  if (cause?.code !== 'check-failed') return cause
  const verdict = storedVerdict(contextAt(view, groupAddress(group)), revision ?? null)
  return hasHarmedRequests(verdict) ? { code: 'check-failed', check: 'requests' } : cause
}

/** Reports an incomplete policy check, if the currently declared statechart is the one that this rollout runs. */
function unprovedField(view: StateView, { policy }: RolloutContext): Pick<RolloutView, 'unproved'> {
  const { machine, unverified, bounded } = (policy && contextAt(view, policyAddress(policy.name))) ?? {}
  const unproved = unverified === undefined ? bounded : `unverified: ${unverified}`
  return unproved === undefined || machine === undefined || customStatechartName(machine) !== policy?.chart
    ? {}
    : { unproved }
}

/** Returns the progress of the nodes that have been offered the candidate so far. */
function waveView(view: StateView, rollout: RolloutContext, cohort: Cohort): WaveView {
  const { wave, members, counts } = cohort
  const offered = members === null ? rollout.counts : (counts ?? NO_COUNTS)
  const isByPrograms = (rollout.programs?.known ?? 0) > 0
  const deciding = isByPrograms ? (members === null ? rollout.programs : cohort.programs) : offered
  return {
    index: wave,
    ...waveOutlook(view, rollout, cohort),
    nodes: offered.nodes,
    has: countServingNodes(offered),
    applied: appliedOf(deciding ?? offered),
    failed: unavailableOf(
      { losses: rollout.roster?.losses },
      policyCounts(rollout).members?.counts ?? offered,
    ),
  }
}

/** Counts the online nodes whose agents serve the revision. */
function countServingNodes({ activated, activatedOffline, applied, appliedOffline }: Counts): number {
  return activated - activatedOffline + applied - appliedOffline
}

/** Timers that only poll checks, requests or the calendar. They are not rollout deadlines. */
const POLL_TIMERS = /^xstate\.after\.((checkEvery|calendar)\.|.*\.(guarding|confirming|overtime)\.resting$)/

function firstDueMs(records: readonly ActorRecord[]): number | undefined {
  const due = records
    .filter(record => !isDone(record))
    .flatMap(({ deadlines }) => Object.entries(deadlines))
    .flatMap(([timer, { dueMs }]) => (POLL_TIMERS.test(timer) || timer === SILENCE_TIMER ? [] : [dueMs]))
  return due.length === 0 ? undefined : Math.min(...due)
}
