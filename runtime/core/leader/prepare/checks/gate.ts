/*
 * Jobs reach a group in any order, so a group can get a combination of values that no user wrote. Every plan therefore
 * passes the gate, group by group. For example, with a schema in which `tls` requires `certificate`:
 *
 *     job  edit                  in production
 *     1    /base certificate=…   waits for the soak in staging
 *     2    /prod tls=true        fails the gate, and waits for job 1. It fails if job 1 is rejected.
 *
 * A first plan only marks such a group. The job decides when the group is due, from a new plan.
 * The pause condition refuses no plan: `paused-values.ts` makes its rollout start paused.
 */
import type { JobContext } from '../../../../../actors/job/context.ts'
import { locksAtStart } from '../../../../../actors/job/locks.ts'
import { orderOfGroup, waitName } from '../../../../../actors/job/order.ts'
import { groupAddress, jobAddress, waitAddress } from '../../../../../actors/domain/addresses.ts'
import type { GroupOrder } from '../../../../../actors/domain/group-order.ts'
import type { ActorEvent } from '../../../../../actors/domain/instruction.ts'
import type { Layering } from '../../../../../actors/domain/layering.ts'
import { pinsDigest } from '../../../../../actors/wait/statechart.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { readerOf } from '../../../governance/reader.ts'
import { contextAt, liveContextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { runAtOnce, type Sliced, sliceSize } from '../../../kernel/slices.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import { type Compiled, type GroupExplanation, GROUPS_PER_SLICE } from '../../../planner/planning.ts'
import type { Layer } from '../../../planner/resolve-bundle.ts'
import {
  changeOfJob,
  includesUnnamed,
  jobsChanging,
  jobsRelayering,
  layersOfJob,
  mayStillDeliver,
  names,
  pathsOfJob,
  withValuesOf,
} from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import { overwrittenValues } from '../versions/busy-keys.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import {
  type GateCondition,
  type GatedJob,
  type GroupCheck,
  type GroupValues,
  isExempt,
  type LayerValues,
  NOT_CHECKED,
} from './gate-condition.ts'
import type { LaterWarnings } from './later-warnings.ts'
import { schemaCondition } from './schema-condition.ts'
import { wholeJobsCondition } from './whole-jobs.ts'
import { undoAdvice } from '../../output-jobs.ts'

const CONDITIONS: readonly GateCondition[] = [wholeJobsCondition, schemaCondition]

/** Maximum number of open jobs that are tried one by one. The others are tried only all together. */
const RESOLVERS_TRIED_MAX = 8
/** Maximum number of groups that one write warns about. */
const WARNINGS_MAX = 5

/** A group whose plan failed the gate. */
export interface GateRefusal {
  readonly job: GatedJob
  readonly values: GroupValues
  readonly cause: string
}

/** Returns the groups that fail a condition. An undo passes. */
export function* checkGate(
  preparation: Preparation,
  job: GatedJob,
  compiled: Compiled,
): Sliced<readonly GateRefusal[]> {
  return isExempt(job) ? [] : yield* refusalsOf(preparation, job, compiled)
}

/** Returns the warnings for the caller of an undo that would fail a condition. */
export function undoGateWarnings(job: GatedJob | undefined, compiled: Compiled): LaterWarnings | undefined {
  if (job?.caller === undefined || !isExempt(job)) return undefined
  const { principal } = job.caller
  return preparation => {
    const refusals = runAtOnce(refusalsOf(preparation, job, compiled)).filter(
      ({ cause }) => cause !== NOT_CHECKED,
    )
    return refusals
      .slice(0, WARNINGS_MAX)
      .filter(({ values }) => readerOf(preparation.view, principal).mayList(groupAddress(values.group)))
      .map(({ values, cause }) => `this undo proceeds in group ${values.group}, although ${cause}`)
  }
}

function* refusalsOf(
  preparation: Preparation,
  job: GatedJob,
  { explanations }: Compiled,
): Sliced<readonly GateRefusal[]> {
  const check = checkOf(preparation, job)
  if (check === undefined) return []
  const refusals: GateRefusal[] = []
  for (const [index, explanation] of explanations.entries()) {
    const values = valuesOf(preparation.view, explanation)
    const cause = check(values)
    if (cause !== undefined) refusals.push({ job, values, cause })
    if ((index + 1) % sliceSize(GROUPS_PER_SLICE, preparation) === 0) yield
  }
  return refusals
}

/** Returns `JobPlan.gated`. */
export function gatedField(refusals: readonly GateRefusal[]): { readonly gated?: readonly string[] } {
  const gated = refusals.map(({ values }) => values.group)
  return gated.length === 0 ? {} : { gated }
}

/** Returns the event that blocks or ends the wait of a group that is due. */
export function refusalEvent(preparation: Preparation, refusal: GateRefusal): ActorEvent {
  const { cause, values, job } = refusal
  const resolver = resolverOf(preparation, refusal)
  if (resolver === undefined) {
    const retry = `Write the values that it depends on and run konor rollout retry ${values.group}`
    const isRetry = contextAt(preparation.view, jobAddress(job.delivery.job.id))?.kind === 'retry'
    const undo = isRetry ? '' : undoAdvice(preparation.view, job.delivery.job.id, ', or run')
    return { type: 'PLAN_FAILED', reason: `the change was stopped because ${cause}. ${retry}${undo}` }
  }
  const pins = pinsDigest(groupNamed(preparation.view, values.group)?.committed?.pins ?? {})
  return { type: 'PLAN_BLOCKED', blocker: { job: resolver.id, cause, pins } }
}

/** Warns the author of a new job, unless the job would have come after the one that it needs anyway. */
export function gateWarnings(
  preparation: Preparation,
  principal: string,
  refusals: readonly GateRefusal[],
  order: readonly GroupOrder[] = [],
): readonly string[] {
  const warnings = refusals.slice(0, WARNINGS_MAX).flatMap(refusal => {
    const { cause, job, values } = refusal
    const isListed = readerOf(preparation.view, principal).mayList(groupAddress(values.group))
    const group = isListed ? `group ${values.group}` : 'a group that you cannot view'
    const resolver = resolverOf(preparation, refusal)
    if (resolver === undefined) return `this change will fail in ${group}, because ${cause}`
    const isAhead =
      order.some(one => one.group === values.group) ||
      (locksAtStart(resolver, values.group) && resolver.plan?.gated === undefined)
    if (isAhead && job.delivery.job.immediate === undefined) return []
    return `this change waits for job ${resolver.id} in ${group}, because without that job ${cause}`
  })
  return [...new Set(warnings)]
}

/** Throws if an urgent change needs values of a job that it would replace in part. Neither job could then pass. */
export function refuseDependentUrgency(
  preparation: Preparation,
  refusals: readonly GateRefusal[],
  narrowed: string | undefined,
): void {
  if (narrowed === undefined) return
  const refusal = refusals.slice(0, WARNINGS_MAX).find(one => resolverOf(preparation, one) === undefined)
  if (refusal === undefined) return
  const message = `this urgent change replaces a value of job ${narrowed}, and without that job's other values ${refusal.cause}. Add those values to this change`
  throw new KonorError('KONOR_ENGINE_INVALID', message, { details: { job: narrowed } })
}

function checkOf(preparation: Preparation, job: GatedJob): GroupCheck | undefined {
  const checks = CONDITIONS.flatMap(condition => condition(preparation, job) ?? [])
  if (checks.length === 0) return undefined
  return values => checks.reduce<string | undefined>((cause, check) => cause ?? check(values), undefined)
}

function valuesOf(view: StateView, { group, before, after, layering }: GroupExplanation): GroupValues {
  const running = groupNamed(view, group)?.committed
  const committed = running && !running.adopted ? layerValues(before, running.layering) : undefined
  return { group, committed, planned: layerValues(after, layering) }
}

function layerValues(layers: readonly Layer[], layering: Layering | undefined): LayerValues {
  const entries = new Map(layers.map(layer => [layer.path, layer.entries]))
  return { sets: [...entries.keys()], layering, entries }
}

/** Returns an open job with whose changes the plan would pass, alone or after the jobs before it. */
function resolverOf(preparation: Preparation, { job, values }: GateRefusal): JobContext | undefined {
  const { view } = preparation
  const { group, planned } = values
  const { job: own, ended } = job.delivery
  const paths = new Set([...planned.sets, ...(groupNamed(view, group)?.sets ?? [])])
  const open = [
    ...new Set([...[...paths].flatMap(path => jobsChanging(view, path)), ...jobsRelayering(view, group)]),
  ]
    .filter(one => one.groups.includes(group) && mayStillDeliver(view, one, group))
    .filter(({ id }) => ended?.has(id) !== true && !dependsOn(view, id, own.id, group))
    .sort((a, b) => a.createdSeq - b.createdSeq)
  const first = open.slice(0, RESOLVERS_TRIED_MAX)
  const trials = [
    ...first.map(one => ({ resolver: one, jobs: [one] })),
    ...first.map((one, index) => ({ resolver: one, jobs: first.slice(0, index + 1) })).slice(1),
    ...(open.length > first.length ? [{ resolver: open[first.length], jobs: open }] : []),
  ]
  // Every trial runs, so that one round of evaluations serves them all.
  const causes = trials.map(({ jobs }) =>
    checkOf(preparation, job)?.(jobs.reduce((sum, one) => withChangesOf(preparation, job, sum, one), values)),
  )
  return trials[causes.indexOf(undefined)]?.resolver
}

/** Adds the keys and layers of another job to the planned values. */
function withChangesOf(
  preparation: Preparation,
  { delivery }: GatedJob,
  values: GroupValues,
  other: JobContext,
): GroupValues {
  const { group, planned } = values
  const declared = layersOfJob(other).includes(group) ? groupNamed(preparation.view, group) : undefined
  const { sets, layering } = declared ?? planned
  const layers = sets.map(path => {
    const entries = planned.entries.get(path) ?? declaredSet(preparation, path).entries
    if (!pathsOfJob(other).includes(path)) return { path, entries }
    const head = declaredSet(preparation, path).entries
    const overwritten = overwrittenValues(preparation, other, path, head)
    const theirs = withValuesOf(head, overwritten.entries, overwritten.keys)
    const change = changeOfJob(preparation, other, path)
    // The head does not have the values of a new job yet.
    const own = delivery.job.createdSeq === Infinity ? delivery.changeOf(path)?.keys : undefined
    const keys = [...changedKeys(entries, theirs)].filter(
      key => own?.has(key) !== true && (names(change, key) || includesUnnamed(change, theirs, key)),
    )
    return { path, entries: withValuesOf(entries, theirs, keys) }
  })
  return { ...values, planned: layerValues(layers, layering) }
}

/** Whether a job can end in a group only after `target` has, because of its queue, its order or the gate. */
function dependsOn(view: StateView, start: string, target: string, group: string): boolean {
  const parts = new Map<string, readonly [job: string, group: string]>()
  const add = (job: string, name: string): unknown => parts.set(`${job} ${name}`, [job, name])
  add(start, group)
  for (const [id, name] of parts.values()) {
    if (id === target && name === group) return true
    const job = liveContextAt(view, jobAddress(id))
    if (job === undefined || !mayStillDeliver(view, job, name)) continue
    for (const ahead of job.behind ?? [])
      for (const one of contextAt(view, jobAddress(ahead))?.groups ?? []) add(ahead, one)
    for (const one of orderOfGroup(job, name)?.upstream ?? []) add(id, one.group)
    const blocker = liveContextAt(view, waitAddress(waitName(job, name)))?.blocker
    if (blocker !== undefined) add(blocker.job, name)
  }
  return false
}
