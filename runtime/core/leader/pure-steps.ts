import type { PolicyOptions } from '../../../actors/domain/policy-options.ts'
import { type Calendar, calendarAt } from '../../lib/calendar/calendar-at.ts'
import type { GroupRevision } from '../../../actors/group/context.ts'
import { rolloutAddress, jobAddress } from '../../../actors/domain/addresses.ts'
import { contextOf, contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { censusStep, upstreamTroubleStep } from './waves/count-trouble.ts'
import { silenceStep } from './waves/find-silent-nodes.ts'
import { cohortStep } from './waves/choose-cohort.ts'
import { groupNamed } from './state-queries.ts'
import type { StepExecutor } from './step-runner.ts'
import { hiddenKeysStep, restartKeysStep } from './prepare/delivery/soak-evidence.ts'
import { type JobContext, outcomeIn } from '../../../actors/job/context.ts'
import { locksAtStart } from '../../../actors/job/locks.ts'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { agreedBaseline, baselineOf } from './prepare/versions/baseline.ts'
import { carriedOutcomes, sharedFailure, sharedOutcomes } from './prepare/delivery/batches.ts'
import { withBatches } from './prepare/plan/form-batches.ts'
import { packPlan } from './commands/declare-body.ts'
import { type CompiledJob, compileJob, type CompileRequest } from './prepare/plan/compile-job.ts'
import { prepareSetChange, declaredSet } from './prepare/versions/documents-to-changes.ts'
import { refusalEvent } from './prepare/checks/gate.ts'
import { documentAt } from './prepare/versions/edited-set.ts'
import { changeOfJob, jobsRelayering, layersOfJob, pathsOfJob } from './job-scope.ts'
import type { Preparation } from './preparation.ts'
import { withTakenOver } from './prepare/versions/patches.ts'
import { layersBefore } from './prepare/versions/ran-before.ts'
import { deliveredPatches, restorationOf } from './prepare/versions/restoration.ts'
import type { EffectKind } from '../../../actors/domain/instruction.ts'

/** Compiles a whole job once it has its locks. The plan includes the changes of the jobs that queue behind it. */
const compileStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(preparation => {
      const job = jobOf(preparation, effect.data)
      // The values of a stopped batch stay declared, so that a retry delivers all of them.
      const hasFailed = job.groups.every(group => sharedFailure(preparation, job, group) !== undefined)
      const rebased = hasFailed ? [] : rebaseEdits(preparation, job)
      const carried = carriedOutcomes(preparation, job)
      const request: CompileRequest = {
        ...requestOf(preparation, job),
        documents: rebased.map(({ document }) => document),
        planned: job.documents,
        only: job.groups,
        skipsWait: job.skipsWait === true,
        pinFor: pins => (group, path, running, head) =>
          outcomeIn(carried, group) ? running : pins.pinFor(group, path, running, head),
      }
      const alone = compile(preparation, job, request)
      const shared = [...carried, ...sharedOutcomes(preparation, alone.plan, job)]
      const starts = (group: string): boolean => locksAtStart(job, group) && !outcomeIn(shared, group)
      const { plan, blobs } = withBatches(preparation, job, request, alone, starts)
      return {
        event: {
          type: 'COMPILED',
          plan: packPlan(plan) as unknown as CborValue,
          shared: shared as unknown as CborValue,
          ...(rebased.length === 0
            ? {}
            : { redeclared: rebased.map(({ redeclared }) => redeclared) as never }),
        },
        blobs: [...blobs, ...rebased.flatMap(one => one.blobs)],
      }
    }),
  failed: (_, cause) => ({
    type: 'COMPILE_FAILED',
    code: isKonorError(cause) ? cause.code : 'KONOR_KERNEL_INPUT_FAULTED',
    message: messageOf(cause),
  }),
}

/** Compiles a running job's plan for one group that other jobs have changed, or the reverse of that plan. */
const replanStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(preparation => {
      const { view } = preparation
      const { group, isRevert } = effect.data as { readonly group: string; readonly isRevert: boolean }
      const job = jobOf(preparation, effect.data)
      const shared = isRevert ? undefined : sharedFailure(preparation, job, group)
      if (shared !== undefined) return { event: { type: 'PLAN_FAILED', reason: shared.reason } }
      const committed = groupNamed(view, group)?.committed ?? undefined
      const hasOtherLayers = jobsRelayering(view, group).some(({ id }) => id !== job.id)
      const request: CompileRequest = {
        ...requestOf(preparation, job),
        relayered: layersOfJob(job).filter(name => name === group),
        only: [group],
        skipsWait: true,
        ...(hasOtherLayers && { layersOf: () => committed }),
        ...(isRevert && reversalOf(preparation, job, group)),
      }
      const alone = compile(preparation, job, request)
      if (alone.refusals[0] !== undefined) return { event: refusalEvent(preparation, alone.refusals[0]) }
      const { plan, blobs } = withBatches(preparation, job, request, alone, () => !isRevert)
      return { event: { type: 'PLANNED', plan: (plan.groups[0] ?? null) as unknown as CborValue }, blobs }
    }),
  failed: (_, cause) => ({ type: 'PLAN_FAILED', reason: messageOf(cause) }),
}

/**
 * Evaluates a policy's calendar. Time zone rules vary between machines and over time, so they stay outside the fold,
 * and the journal records only the result.
 */
const calendarStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view, wallMs }) => {
      const { group, revision, options } = effect.data as unknown as {
        readonly group: string
        readonly revision: number
        readonly options: Pick<PolicyOptions, keyof Calendar> & Calendar
      }
      const lastMs = lastRollout(view, group, revision)
      return { event: { type: 'CALENDAR', ...calendarAt(options, wallMs, lastMs) } }
    }),
  // Fail closed and retry later. An unreadable calendar must not let a rollout start.
  failed: (_, cause) => ({ type: 'CALENDAR', open: false, waitMs: 60_000, reason: String(cause) }),
}

/**
 * Returns the start time of the previous rollout. Rollbacks do not count. Neither do changes that reached no node or
 * were withdrawn, or a stream of superseding changes would starve.
 */
function lastRollout(view: StateView, group: string, revision: number): number | null {
  const before = groupNamed(view, group)?.revisions.find(
    one =>
      one.revision < revision &&
      (one.kind === 'apply' || one.kind === 'retry') &&
      one.isWithdrawn !== true &&
      wasOffered(view, group, one),
  )
  if (before === undefined) return null
  const rollout = view.get(rolloutAddress(group, before.revision))
  return (rollout && contextOf(rollout).offeredAtMs) ?? before.atMs
}

/** An evicted rollout is assumed to have started. */
function wasOffered(view: StateView, group: string, { revision }: GroupRevision): boolean {
  const rollout = view.get(rolloutAddress(group, revision))
  return rollout === undefined || contextOf(rollout).stage
}

/** Steps that read only the state and the clock. */
export const pureSteps = {
  compile: compileStep,
  replan: replanStep,
  'hidden-keys': hiddenKeysStep,
  'restart-keys': restartKeysStep,
  cohort: cohortStep,
  census: censusStep,
  silence: silenceStep,
  'upstream-trouble': upstreamTroubleStep,
  calendar: calendarStep,
} as const satisfies Partial<Record<EffectKind, StepExecutor>>

function jobOf({ view }: Preparation, data: CborValue): JobContext {
  const job = contextAt(view, jobAddress((data as { readonly job: string }).job))
  if (job === undefined) throw new KonorError('KONOR_ENGINE_NOT_FOUND', 'the job no longer exists')
  return job
}

function messageOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}

function requestOf(preparation: Preparation, job: JobContext): CompileRequest {
  const paths = pathsOfJob(job)
  return {
    documents: [],
    touched: job.kind === 'retry' ? job.touched : paths,
    removed: [],
    relayered: layersOfJob(job),
    delivery: {
      job,
      changeOf: path => (paths.includes(path) ? changeOfJob(preparation, job, path) : undefined),
    },
  }
}

/** The job that a retry waited for may have released all held paths. The plan is then empty. */
function compile(preparation: Preparation, job: JobContext, request: CompileRequest): CompiledJob {
  const [group] = job.groups
  try {
    return compileJob(
      preparation,
      job.kind === 'retry' && group !== undefined ? { ...request, retry: group } : request,
    )
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_PLAN_NOTHING_HELD')) throw thrown
    return compileJob(preparation, { documents: [], touched: [], removed: [], relayered: [] })
  }
}

/** Returns the job's keys and layers in one group to what it ran before the job. Later changes stay. */
function reversalOf(preparation: Preparation, job: JobContext, name: string): Partial<CompileRequest> {
  const group = groupNamed(preparation.view, name)
  // A group's first revision has nothing to return to.
  if (!group?.previous) return { touched: [], relayered: [] }
  const jobs = withTakenOver(preparation.view, job)
  const first = layersOfJob(job).includes(name) ? jobs.find(one => one.relayered.includes(name)) : undefined
  return {
    layersOf: () => (first && layersBefore(preparation, group, first)) ?? group.committed ?? undefined,
    pinFor: pins => (_, path, running, head) => {
      const entries = restorationOf(preparation, path, deliveredPatches(preparation, jobs, path), [
        group,
      ]).groups.get(name)
      return entries === undefined ? running : pins.restoredPin(path, entries, running, head)
    },
  }
}

/**
 * Drops rolled-back values from the heads that a queued edit was declared on. If its groups disagree about them, the
 * heads stay, and each group receives only the edit.
 */
function rebaseEdits(preparation: Preparation, { edits = [], groups }: JobContext) {
  return edits.flatMap(({ path }) => {
    const entries = agreedBaseline(() => baselineOf(preparation, path, { among: groups }))
    const head = declaredSet(preparation, path)
    const changed = entries && prepareSetChange(path, head, entries, head.labels)
    if (entries === undefined || changed === undefined || changed.change.declare === null) return []
    const document = documentAt(path, head.labels, entries)
    return [{ document, redeclared: { path, declare: changed.change.declare }, blobs: changed.blobs }]
  })
}
