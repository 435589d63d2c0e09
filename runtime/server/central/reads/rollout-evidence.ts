// Reduces the verdicts that a rollout has recorded to one result: harmed, tested or untested. It decides nothing.

import { jobAddress, policyRunAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import {
  type RequestComparison,
  type RequestCount,
  sumOfRequests,
} from '../../../../actors/domain/request-counts.ts'
import { isEnoughToJudge } from '../../../../actors/domain/traffic.ts'
import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import { isComparisonWarning } from '../../../../policies/vocabulary/comparison-record.ts'
import type { PolicyContext } from '../../../../policies/vocabulary/context.ts'
import {
  REQUEST_WARNINGS,
  type RequestRecord,
  type RequestSample,
} from '../../../../policies/vocabulary/request-record.ts'
import { isCausedByRequests } from '../../../core/contract/cause.ts'
import { EVIDENCE_BASES, type EvidenceBasis } from '../../../core/contract/evidence-basis.ts'
import type { RolloutEvidence } from '../../../core/contract/rollout-evidence.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { parseCause, parseFailingRequests, parseRejections } from '../../../core/leader/parse-cause.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { alertedFailure, suspectOf } from '../../../core/leader/suspected-change.ts'
import { HALF_MINUTE, isWorseThan, SUSPICION } from '../../../monitoring/checks/requests/process-evidence.ts'
import { untestedServices } from './untested-services.ts'

/** Returns undefined for a rollback, and for a rollout that is no longer retained or has no nodes. */
export function evidenceOf(view: StateView, group: string, revision: number): RolloutEvidence | undefined {
  const record = view.get(rolloutAddress(group, revision))
  const run = contextAt(view, policyRunAddress(group, revision))
  if (record === undefined || run === undefined) return undefined
  const rollout = contextOf(record)
  const total = rollout.counts.nodes
  if (rollout.kind === 'restore' || total === 0) return undefined
  const basis =
    harmOf(view, rollout, run) ?? (isInState(record, 'undone') ? 'stopped' : proofOf(view, rollout, run))
  const [result] = EVIDENCE_BASES[basis]
  const members = rollout.committed ? undefined : rollout.cohort?.members
  const samples = newestSamples(run.requests)
  const requests = sumOf(result === 'harmed' ? samples.slice(-HALF_MINUTE) : samples)
  // The watch of a waiting rollout adds no samples, so they predate its suspicion.
  const hasCounts = requests.changed.total > 0 && run.requests?.status !== 'suspect'
  const finding = isCausedByRequests(parseCause(rollout.reason)) ? rollout.reason : run.requests?.finding
  const worst = basis === 'failed-requests' ? parseFailingRequests(finding ?? '') : undefined
  return {
    result,
    basis,
    nodes: { reached: Math.min(members?.length ?? total, total), total },
    ...(hasCounts && { requests: { ...requests, ...(worst && { worst }) } }),
  }
}

function harmOf(view: StateView, rollout: RolloutContext, run: PolicyContext): EvidenceBasis | undefined {
  const { requests, verdict } = run
  const cause = parseCause(rollout.reason, rollout.refusals)
  if (isCausedByRequests(cause) || requests?.judgement === 'suspect') {
    // The judge also finds refusals, slow answers and broken routes, which the counts do not show.
    const { changed, unchanged } = sumOf(newestSamples(requests).slice(-HALF_MINUTE))
    const failsMore =
      unchanged.total > 0 ? isWorseThan([unchanged], changed, SUSPICION) : changed.failed * 2 > changed.total
    return failsMore ? 'failed-requests' : 'worse-requests'
  }
  if (cause?.code === 'check-failed' || verdict === 'failed') return 'failed-check'
  // A process that does not answer in time is no evidence of harm.
  const isRejected = parseRejections(rollout.refusals ?? []).some(({ code }) => code !== 'unacknowledged')
  if (isRejected && (rollout.counts.rejected > 0 || cause !== undefined)) return 'rejections'
  if (rollout.committed && hasFailedSince(view, rollout)) return 'failure-after-commit'
  const hasWarning = REQUEST_WARNINGS.some(name => requests?.[name] !== undefined)
  return hasWarning || run.comparisons?.some(isComparisonWarning) ? 'warning' : undefined
}

function hasFailedSince(view: StateView, { group: name, revision, job }: RolloutContext): boolean {
  const group = groupNamed(view, name)
  const failure = group && alertedFailure(view, group)
  return (
    (failure !== undefined && suspectOf(failure)?.job === job) ||
    (group?.brokenRoutes ?? []).some(one => one.revision === revision && one.state !== 'ended')
  )
}

function proofOf(view: StateView, rollout: RolloutContext, run: PolicyContext): EvidenceBasis {
  const { requests, verdict, options, wave = 1 } = run
  const { group, revision, committed, job } = rollout
  const finishedAtMs = contextAt(view, jobAddress(job))?.finishedAtMs ?? null
  if (untestedServices(view, group, revision, finishedAtMs).length > 0) return 'unloaded'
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
