// Applies `spec.after` while a job is prepared: validates new declarations, and orders the plan.

import type { GroupPlan } from '../../../../../actors/domain/group-plan.ts'
import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import { includesVersion } from '../../../../../actors/domain/revision.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { JobContext } from '../../../../../actors/job/context.ts'
import { durationMs } from '../../../../../actors/domain/duration.ts'
import { EvidencePlanner } from './soak-evidence.ts'
import {
  upstreamsOfStoppedLayerChanges,
  upstreamsOfStoppedChanges,
  upstreamParts,
} from '../versions/stopped-changes.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import { cycleThrough, UPSTREAM_GROUPS_MAX, upstreamOf } from '../../../kinds/group/order.ts'
import { neededVersions, type OrderedGroup, orderOf, withOrder } from '../../../planner/order.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { groupNamed } from '../../state-queries.ts'
import type { Compiled } from '../../../planner/planning.ts'
import type { GroupOrder, Upstream } from '../../../../../actors/domain/group-order.ts'
import { isSameAfter } from '../../commands/group-changes.ts'
import { contextAt, contextOf } from '../../../kernel/actor-record.ts'
import {
  batchWith,
  versionOfJob,
  changeOfJob,
  jobsChanging,
  jobsRelayering,
  mayStillDeliver,
  pathsOfJob,
} from '../../job-scope.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import { entriesIn } from '../versions/ran-before.ts'
import type { Delivery } from './partial-pins.ts'
import type { Preparation } from '../../preparation.ts'

/** Looks up groups as they will be declared after these documents are applied. */
function groupsAfter(
  view: StateView,
  declared: readonly GroupDocument[],
): (name: string) => OrderedGroup | undefined {
  const documents = new Map(declared.map(one => [one.name, one]))
  return name => {
    const current = groupNamed(view, name)
    const spec = documents.get(name) ?? current
    return (
      spec && { after: spec.after, sets: spec.sets, layering: spec.layering, pins: current?.committed?.pins }
    )
  }
}

/** Adds the order of the groups to a compiled plan. */
export function ordered(
  preparation: Preparation,
  declared: readonly GroupDocument[],
  compiled: Compiled,
  delivery: Delivery | undefined,
): Compiled & { readonly order: readonly GroupOrder[] } {
  const declaredGroup = groupsAfter(preparation.view, declared)
  const earlier = new Map(
    compiled.groupPlans
      .filter(({ base }) => base === null)
      .map(({ group }) => [group, jobsBefore(preparation.view, group, delivery)] as const),
  )
  const awaiting = new Set([...earlier].flatMap(([group, { length }]) => (length > 0 ? [group] : [])))
  const lookUp = (name: string): OrderedGroup | undefined => {
    const group = declaredGroup(name)
    return group && awaiting.has(name) ? { ...group, pins: {} } : group
  }
  const unchanged = new Set(
    compiled.groupPlans
      .filter(plan => lookUp(plan.group)?.after && keepsEntries(preparation.view, plan))
      .map(({ group }) => group),
  )
  const order = orderOf(
    compiled.groupPlans,
    lookUp,
    plan => [
      // If this job starts first, it also delivers the earlier jobs' part of the first revision.
      ...(earlier.get(plan.group) ?? []).flatMap(job => upstreamParts(preparation.view, job, plan.group)),
      ...carriedParts(preparation.view, delivery?.job.id ?? '', plan.group),
      ...upstreamsOfStoppedChanges(preparation, plan, compiled, delivery),
      ...upstreamsOfStoppedLayerChanges(preparation.view, plan, compiled, lookUp),
    ],
    (upstream, { group }, path) => hasChangedValues(preparation, compiled, { upstream, group, path }),
  ).map(one => (unchanged.has(one.group) ? { ...one, soakMs: 0 } : one))
  if (order.length === 0) return { ...compiled, order }
  const evidence = new EvidencePlanner(preparation, compiled)
  const complete = order.map(one =>
    evidence.complete(one, lookUp(one.group)?.after, awaiting.has(one.group) ? delivery : undefined),
  )
  return { ...compiled, plan: withOrder(compiled.plan, order), order: complete }
}

/** A batch has delivered the job's part in these upstream groups, so the plan omits them. Their soak still applies. */
function carriedParts(view: StateView, id: string, group: string): readonly Upstream[] {
  const job = contextAt(view, jobAddress(id))
  if (job === undefined) return []
  return upstreamAfter(view, [], group).flatMap(name => {
    const { outcome, pins = {} } = batchWith(view, id, name) ?? {}
    const needs = pathsOfJob(job).flatMap(path => {
      const [pin, own] = [pins[path], versionOfJob(view, id, path)]
      if (pin === undefined) return []
      return neededVersions(path, own && includesVersion(pin, own.version) ? own : pin)
    })
    return outcome === 'committed' ? [{ group: name, needs }] : []
  })
}

/** Whether a plan changes no entry of the group's committed revision, not even a hidden one. */
function keepsEntries(view: StateView, plan: GroupPlan): boolean {
  const committed = groupNamed(view, plan.group)?.committed
  if (!committed || committed.adopted || !isSameLayering(committed, plan)) return false
  return plan.sets.every(path => committed.pins[path]?.digest === plan.pins[path]?.digest)
}

function hasChangedValues(
  preparation: Preparation,
  { explanations }: Compiled,
  { upstream, group, path }: Readonly<Record<'upstream' | 'group' | 'path', string>>,
): boolean {
  const entriesOf = (name: string, side: 'before' | 'after') =>
    explanations.find(one => one.group === name)?.[side].find(one => one.path === path)?.entries
  const [before, after] = [entriesOf(group, 'before'), entriesOf(group, 'after')]
  const tested =
    entriesOf(upstream, 'after') ??
    entriesIn(preparation, groupNamed(preparation.view, upstream)?.committed, path)
  if (before === undefined || after === undefined || tested === undefined) return false
  const lacking = changedKeys(tested, after)
  return [...changedKeys(before, after)].every(key => !lacking.has(key))
}

/** Returns the earlier jobs that may still deliver a group's first revision. A later change must soak as usual. */
function jobsBefore(view: StateView, group: string, delivery: Delivery | undefined): readonly JobContext[] {
  const { job, ended } = delivery ?? {}
  const relayering = jobsRelayering(view, group)
  // This job takes over the one that creates the group.
  if (relayering.some(({ id }) => ended?.has(id))) return []
  const paths = groupNamed(view, group)?.sets ?? []
  const earlier = [...relayering, ...paths.flatMap(path => jobsChanging(view, path))].filter(
    ({ createdSeq }) => createdSeq < (job?.createdSeq ?? Infinity),
  )
  // A later job may have created the group while this job was queued.
  const creators = relayering.some(({ id }) => id === job?.id) ? [] : relayering
  return [...new Set([...earlier, ...creators])]
    .filter(({ id }) => ended?.has(id) !== true)
    .filter(one => one.groups.includes(group) && mayStillDeliver(view, one, group))
}

/** Returns the groups that come before a group once these documents are applied. */
export function upstreamAfter(
  view: StateView,
  declared: readonly GroupDocument[],
  group: string,
): readonly string[] {
  const lookUp = groupsAfter(view, declared)
  return upstreamOf(group, name => lookUp(name)?.after?.groups ?? [])
}

/** Returns what a new group waits for in an open job that it joins. */
export function joinedOrder(
  preparation: Preparation,
  declared: readonly GroupDocument[],
  group: string,
  job: JobContext,
): GroupOrder {
  const { after, sets = [] } = declared.find(({ name }) => name === group) ?? {}
  const upstream = upstreamAfter(preparation.view, declared, group)
    .filter(name => job.groups.includes(name))
    .map(name => ({ group: name, needs: [] }))
  const order = { group, upstream, soakMs: durationMs(after?.soak ?? '0s') }
  const planner = new EvidencePlanner(preparation, { explanations: [], groupPlans: job.plan?.groups ?? [] })
  // The job's own order knows which of its keys are untested.
  const changes = pathsOfJob(job)
    .filter(path => sets.includes(path))
    .map(path => changeOfJob(preparation, job, path))
  const keys = [...new Set(job.plan?.order?.flatMap(one => one.untested ?? []))].filter(key =>
    changes.some(change => change.keys?.has(key)),
  )
  const untested = keys.length === 0 ? undefined : keys.sort()
  return {
    ...planner.complete(order, after),
    ...(untested && { untested }),
    ...(untested && after?.untested === 'pause' && { isHeld: true }),
  }
}

/** Throws if a declared group comes after an unknown group, after itself, or after too many groups. */
export function refuseBadOrder(view: StateView, documents: readonly ManifestDocument[]): void {
  const declared = documents.filter(document => document.kind === 'Group')
  const changed = declared.filter(
    ({ name, after }) => after !== undefined && !isSameAfter(groupNamed(view, name)?.after, after),
  )
  const [first] = changed
  if (first === undefined) return
  const lookUp = groupsAfter(view, declared)
  const before = (name: string): readonly string[] => lookUp(name)?.after?.groups ?? []
  for (const document of changed) {
    const unknown = before(document.name).find(name => lookUp(name) === undefined)
    if (unknown !== undefined)
      throw invalid(
        document,
        `group ${unknown} does not exist: declare it in the same apply, or correct the name`,
      )
    const cycle = cycleThrough(document.name, before)
    if (cycle !== undefined) throw invalid(document, `the order has a cycle: ${cycle}`)
  }
  const names = [...declared.map(({ name }) => name), ...view.list('group').map(one => contextOf(one).name)]
  const tooLate = names.find(name => upstreamOf(name, before).length > UPSTREAM_GROUPS_MAX)
  if (tooLate !== undefined)
    throw invalid(first, `more than ${UPSTREAM_GROUPS_MAX} groups would come before group ${tooLate}`)
}

function invalid({ name, origin }: GroupDocument, problem: string): KonorError {
  const message = `${origin.file}:${origin.line}: spec.after of group ${name}: ${problem}`
  return new KonorError('KONOR_ENGINE_INVALID', message, { details: { group: name, ...origin } })
}
