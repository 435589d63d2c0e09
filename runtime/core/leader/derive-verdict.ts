// Reduces what a rollout has recorded to one verdict: harmed, tested or untested. It decides nothing.
// The fold stores the result when a rollout ends, so a change of these rules needs a fold version.

import {
  alertAddress,
  groupAddress,
  policyRunAddress,
  rolloutAddress,
} from '../../../actors/domain/addresses.ts'
import {
  type RequestComparison,
  type RequestCount,
  sumOfRequests,
} from '../../../actors/domain/request-counts.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import { isEnoughToJudge } from '../../../actors/domain/traffic.ts'
import { UNLOADED_SERVICES_MAX, type Verdict, type VerdictBasis } from '../../../actors/domain/verdict.ts'
import { openRoutes } from '../../../actors/group/broken-routes.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import { hasHarmfulRejection } from '../../../actors/rollout/verdict.ts'
import { isComparisonWarning } from '../../../policies/vocabulary/comparison-record.ts'
import type { PolicyContext } from '../../../policies/vocabulary/context.ts'
import {
  REQUEST_WARNINGS,
  type RequestRecord,
  type RequestSample,
} from '../../../policies/vocabulary/request-record.ts'
import { isCausedByRequests } from '../contract/cause.ts'
import { EVIDENCE_BASES } from '../contract/evidence-basis.ts'
import { contextAt, contextOf, isInState } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { parseCause } from './parse-cause.ts'
import { groupNamed } from './state-queries.ts'
import { unloadedServices } from './unloaded-services.ts'

/** The counts of a harmed wave cover its last samples, because earlier ones may precede the harm. */
const HARMED_SAMPLES = 6

type Ground = Pick<Verdict, 'basis' | 'process' | 'route'>

/** Returns undefined for a rollback, and for a rollout that has no nodes or no policy run. */
export function deriveVerdict(view: StateView, group: string, revision: Revision): Verdict | undefined {
  const record = view.get(rolloutAddress(group, revision))
  const run = contextAt(view, policyRunAddress(group, revision))
  if (record === undefined || run === undefined) return undefined
  const rollout = contextOf(record)
  const total = rollout.counts.nodes
  if (rollout.kind === 'restore' || total === 0) return undefined
  const isStopped = isInState(record, 'undone')
  const unloaded = isStopped ? [] : unloadedServices(view, group, revision).slice(0, UNLOADED_SERVICES_MAX)
  const ground = harmOf(view, rollout, run) ?? {
    basis: isStopped ? 'stopped' : unloaded.length > 0 ? 'unloaded' : proofOf(rollout, run),
  }
  const [result] = EVIDENCE_BASES[ground.basis]
  const members = rollout.committed ? undefined : rollout.cohort?.members
  const reachedNone = isStopped && !rollout.stage && !rollout.activate && !rollout.committed
  const samples = newestSamples(run.requests)
  const requests = sumOf(result === 'harmed' ? samples.slice(-HARMED_SAMPLES) : samples)
  // The watch of a waiting rollout adds no samples, so they predate its suspicion.
  const hasCounts = requests.changed.total > 0 && run.requests?.status !== 'suspect'
  return {
    revision,
    result,
    ...ground,
    nodes: { reached: reachedNone ? 0 : Math.min(members?.length ?? total, total), total },
    ...(hasCounts && { requests }),
    ...(unloaded.length > 0 && { unloaded }),
  }
}

function harmOf(view: StateView, rollout: RolloutContext, run: PolicyContext): Ground | undefined {
  const { requests, verdict } = run
  const cause = parseCause(rollout.reason)
  const isSuspect = requests?.judgement === 'suspect'
  // Before fold version 36, the judge recorded only a sentence.
  const unrecorded = { basis: 'worse-requests', isProven: isCausedByRequests(cause) } as const
  const { isProven, ...ofRequests } = (isSuspect ? requests.harm : undefined) ?? unrecorded
  if (isProven) return ofRequests
  if (cause?.code === 'check-failed' || verdict === 'failed') return { basis: 'failed-check' }
  if (isSuspect) return ofRequests
  if (hasHarmfulRejection(rollout) && (rollout.counts.rejected > 0 || cause !== undefined))
    return { basis: 'rejections' }
  if (rollout.committed && hasFailedSince(view, rollout)) return { basis: 'failure-after-commit' }
  const hasWarning = REQUEST_WARNINGS.some(name => requests?.[name] !== undefined)
  return hasWarning || run.comparisons?.some(isComparisonWarning) ? { basis: 'warning' } : undefined
}

function hasFailedSince(view: StateView, { group, revision, job }: RolloutContext): boolean {
  const alert = view.get(alertAddress('failing-group', groupAddress(group)))
  const evidence = alert !== undefined && isInState(alert, 'raised') ? contextOf(alert).evidence : {}
  return (
    (evidence['job'] === job && evidence['mayBePartition'] !== true) ||
    openRoutes(groupNamed(view, group) ?? {}).some(one => one.revision === revision)
  )
}

function proofOf({ committed }: RolloutContext, run: PolicyContext): VerdictBasis {
  const { requests, verdict, options, wave = 1 } = run
  if (requests?.judgement === 'unclear') return 'unclear'
  const lastSamples = new Map(requests?.samples.map(one => [one.wave, one]))
  // An older record has no verdicts, so its finished waves count as passed.
  const passed = [...lastSamples.values()].filter(one =>
    requests?.judgement === undefined ? one.wave < wave || committed : one.hasPassed,
  )
  if (requests !== undefined && passed.some(one => isJudged(requests, one.wave))) return 'passed-requests'
  const isCompared = !run.comparisons?.some(one => one.wave === wave)
  if (hasChecks(options) && verdict === 'passed' && isCompared) return 'passed-checks'
  if (options['watchRequests'] !== true) return hasChecks(options) && !committed ? 'pending' : 'unwatched'
  if (passed.length > 0) return 'few-requests'
  return committed ? 'skipped' : 'pending'
}

/** A job's note names the same waves and processes as decided by uptime. */
function isJudged({ samples, unjudgedWaves, unjudged = [] }: RequestRecord, wave: number): boolean {
  return (
    !unjudgedWaves.includes(wave) &&
    !unjudged.some(one => one.wave === wave) &&
    isEnoughToJudge(sumOf(samples.filter(one => one.wave === wave)).changed.total)
  )
}

function hasChecks({ checks = [] }: PolicyContext['options']): boolean {
  return [checks].flat().length > 0
}

function newestSamples(record: RequestRecord | undefined): readonly RequestSample[] {
  const wave = record?.samples.findLast(({ changed }) => changed.total > 0)?.wave
  return record?.samples.filter(one => one.wave === wave) ?? []
}

function sumOf(samples: readonly RequestComparison[]): Record<'changed' | 'unchanged', RequestCount> {
  const sideOf = (side: 'changed' | 'unchanged'): RequestCount => {
    const { total, failed } = sumOfRequests(samples.map(one => one[side]))
    return { total, failed }
  }
  return { changed: sideOf('changed'), unchanged: sideOf('unchanged') }
}
