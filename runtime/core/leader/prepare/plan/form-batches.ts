/*
 * A job that has a group's lock also delivers the jobs that wait only for that lock. For example, in production:
 *
 *     job  state                       in the next rollout
 *     a    has the lock                yes
 *     b    has passed its soak         yes, even if it changes another ConfigSet
 *     c    still soaks in staging      no
 *
 * The job is first planned alone, which decides its order, its gate and its pause. `batches.ts` handles a failure.
 */
import { NO_ENTRIES } from '../../../planner/observed.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import { jobAddress, waitAddress } from '../../../../../actors/domain/addresses.ts'
import { digestOf } from '../../../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { GroupPlan } from '../../../../../actors/domain/group-plan.ts'
import { bundleDigests, type Layered, pathsFor } from '../../../../../actors/domain/layering.ts'
import type { JobContext } from '../../../../../actors/job/context.ts'
import { locksAtStart } from '../../../../../actors/job/locks.ts'
import { orderOfGroup, waitName } from '../../../../../actors/job/order.ts'
import { contextAt, contextOf, isInState } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { jobsChanging, layersOfJob, pathsOfJob } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import { mayBeCarried, missingValues, mustRunAlone } from '../delivery/batches.ts'
import { type CompiledJob, compileJob, type CompileRequest } from './compile-job.ts'
import { upstreamAfter } from '../delivery/group-order.ts'

/** Maximum number of other jobs that one rollout carries. */
export const CARRIED_JOBS_MAX = 500
/** Maximum sum over all groups of a plan, because its record lists the jobs for each. */
const CARRIED_PER_PLAN_MAX = 10_000

type Planned = Pick<CompiledJob, 'plan' | 'blobs'>
/** The jobs to carry, oldest first, by group. */
type Members = ReadonlyMap<string, readonly JobContext[]>

/** Adds the waiting jobs to a job's own plan, in the groups that start now. `request` produced that plan. */
export function withBatches(
  preparation: Preparation,
  job: JobContext,
  request: CompileRequest,
  alone: Planned,
  starts: (group: string) => boolean,
): Planned {
  const { order = [], gated = [] } = alone.plan
  const waiting = new Set([...gated, ...order.map(({ group }) => group)])
  const plans = alone.plan.groups.filter(one => starts(one.group) && !waiting.has(one.group))
  const limit = Math.min(CARRIED_JOBS_MAX, Math.ceil(CARRIED_PER_PLAN_MAX / plans.length))
  let members = plans.map(one => [one.group, membersOf(preparation, job, one).slice(0, limit)] as const)
  let result = alone
  // A member can fail the gate or add a paused value. The older half of the jobs may still pass without it.
  while ((members = members.filter(([, jobs]) => jobs.length > 0)).length > 0) {
    const { groups, blobs } = compileBatches(preparation, request, new Map(members))
    result = replacePlans(result, groups, blobs)
    members = members.map(([group, jobs]) => [
      group,
      groups.has(group) ? [] : jobs.slice(0, jobs.length >> 1),
    ])
  }
  return result
}

function membersOf(preparation: Preparation, job: JobContext, plan: GroupPlan): readonly JobContext[] {
  const { view } = preparation
  const { group, sets } = plan
  const others = [...new Set(sets.flatMap(path => jobsChanging(view, path)))].filter(
    ({ id }) => id !== job.id,
  )
  if (others.length === 0 || !mayCarry(view, job, plan)) return []
  const valuesOf = (one: JobContext): readonly string[] =>
    missingValues(preparation, one, group).map(({ path, key }) => `${path} ${key}`)
  const own = new Set(valuesOf(job))
  // Without values of its own, a job would only report the result of the others.
  if (own.size === 0) return []
  const canaries = canariesOf(job, plan)
  return others
    .filter(one => waitsOnlyForLock(view, one, group) && mayBeCarried(view, one, group))
    .filter(one => keepsLayers(view, one, group) && canariesOf(one, plan) === canaries)
    .filter(one => valuesOf(one).some(value => !own.has(value)))
    .sort((a, b) => a.createdSeq - b.createdSeq)
}

function mayCarry(view: StateView, job: JobContext, { group, isPaused }: GroupPlan): boolean {
  const wait = contextAt(view, waitAddress(waitName(job, group)))
  if (isPaused || wait?.isPaused || job.passesSchemas) return false
  return keepsLayers(view, job, group) && !mustRunAlone(view, job, group)
}

function waitsOnlyForLock(view: StateView, job: JobContext, group: string): boolean {
  const wait = view.get(waitAddress(`${group}/${job.id}`))
  if (wait !== undefined) return isInState(wait, 'due') && contextOf(wait).isPaused !== true
  const record = view.get(jobAddress(job.id))
  if (record === undefined || !isInState(record, 'locking') || !locksAtStart(job, group)) return false
  // The job's next plan may differ from the expected one, or wait for an upstream group.
  if (job.planDigest !== null || orderOfGroup(job, group) !== undefined) return false
  return !upstreamAfter(view, [], group).some(name => job.groups.includes(name))
}

/** After a rollback of layers, a write also moves its path to the declared position. */
function keepsLayers(view: StateView, job: JobContext, name: string): boolean {
  const group = groupNamed(view, name)
  if (!group?.committed || layersOfJob(job).includes(name)) return false
  const paths = pathsOfJob(job)
  const placesIn = ({ sets, layering }: Layered): string =>
    digestOf([
      paths.filter(path => sets.includes(path)),
      layering?.overrides?.filter(({ set }) => paths.includes(set)) ?? [],
    ])
  return placesIn(group) === placesIn(group.committed)
}

/** A first wave prefers the nodes that a change affects. In a wider batch, an override would lose its canary. */
function canariesOf(job: JobContext, plan: GroupPlan): string {
  const paths = pathsOfJob(job).filter(path => plan.sets.includes(path))
  return paths.some(path => pathsFor(plan).includes(path)) ? 'any node' : paths.sort().join()
}

/** Returns the plans that pass the gate with all values of their members. */
function compileBatches(
  preparation: Preparation,
  request: CompileRequest,
  members: Members,
): { readonly groups: ReadonlyMap<string, GroupPlan>; readonly blobs: Planned['blobs'] } {
  const ids = new Map([...members].map(([group, jobs]) => [group, new Set(jobs.map(({ id }) => id))]))
  const groups = new Map<string, GroupPlan>()
  const { delivery, touched } = request
  try {
    const { plan, blobs, compiled } = compileJob(preparation, {
      ...request,
      touched: [...new Set([...touched, ...[...members.values()].flat().flatMap(pathsOfJob)])],
      relayered: [],
      only: [...members.keys()],
      skipsWait: true,
      layersOf: group => groupNamed(preparation.view, group)?.committed ?? undefined,
      ...(delivery && {
        delivery: { ...delivery, carries: ({ id }, group) => ids.get(group)?.has(id) === true },
      }),
    })
    const layers = new Map(compiled.explanations.map(({ group, after }) => [group, after]))
    for (const one of plan.groups) {
      const jobs = members.get(one.group) ?? []
      const plannedAt = (path: string) =>
        layers.get(one.group)?.find(layer => layer.path === path)?.entries ?? NO_ENTRIES
      const isWhole = jobs
        .flatMap(job => missingValues(preparation, job, one.group))
        .every(({ path, head, key }) => !changedKeys(plannedAt(path), head).has(key))
      if (isWhole && !one.isPaused && !plan.gated?.includes(one.group))
        groups.set(one.group, { ...one, isBatch: true, carries: jobs.map(({ id }) => id) })
    }
    return { groups, blobs: groups.size === 0 ? [] : blobs.filter(({ digest }) => digest !== plan.blob) }
  } catch (thrown) {
    if (!isKonorError(thrown) || !thrown.code.startsWith('KONOR_BUNDLE_')) throw thrown
    return { groups, blobs: [] }
  }
}

function replacePlans(
  { plan, blobs }: Planned,
  batches: ReadonlyMap<string, GroupPlan>,
  added: Planned['blobs'],
): Planned {
  const groups = plan.groups.map(one => batches.get(one.group) ?? one)
  // A bundle of one layer has the digest of that layer's pin.
  const digestsOf = (one: GroupPlan) => [
    ...bundleDigests(one),
    ...Object.values(one.pins).map(pin => pin.digest),
  ]
  const [before, after] = [new Set(plan.groups.flatMap(digestsOf)), new Set(groups.flatMap(digestsOf))]
  const kept = blobs.filter(({ digest }) => after.has(digest) || !before.has(digest))
  return { plan: { ...plan, groups }, blobs: [...kept, ...added] }
}
