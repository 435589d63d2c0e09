// Applies `spec.after` while a job is prepared: validates new declarations, and orders the plan.

import type { Entries } from '../manifest/manifest-document.ts'
import { orderIn } from '../../../actors/job/order.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { cycleThrough, UPSTREAM_GROUPS_MAX, upstreamOf } from '../kinds/group/order.ts'
import { type OrderedGroup, orderOf, withOrder } from '../planner/order.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../manifest/manifest-document.ts'
import { groupNamed, groupsLayering } from './state-queries.ts'
import type { Compiled } from '../planner/planning.ts'
import type { GroupOrder, Upstream } from '../../../actors/vocabulary/group-order.ts'
import { isSameAfter } from './commands/group-changes.ts'
import { contextOf, contextAt } from '../kernel/actor-record.ts'
import { type RestoredVersion, type JobContext, outcomeIn } from '../../../actors/job/context.ts'
import type { Preparation } from './preparation.ts'
import { jobAddress } from '../../../actors/vocabulary/addresses.ts'
import type { GroupPlan } from '../../../actors/vocabulary/group-plan.ts'
import { configSetAddress } from '../../../actors/vocabulary/address.ts'
import { entriesAt } from './baseline.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'

/** Looks up groups as they will be declared after these documents are applied. */
function groupsAfter(
  view: StateView,
  declared: readonly GroupDocument[],
): (name: string) => OrderedGroup | undefined {
  const documents = new Map(declared.map(one => [one.name, one]))
  return name => {
    const current = groupNamed(view, name)
    const spec = documents.get(name) ?? current
    return spec && { after: spec.after, sets: spec.sets, pins: current?.committed?.pins }
  }
}

/** Adds the order of the groups to a compiled plan. */
export function ordered(
  preparation: Preparation,
  declared: readonly GroupDocument[],
  compiled: Compiled,
): Compiled & { readonly order: readonly GroupOrder[] } {
  const order = orderOf(compiled.groupPlans, groupsAfter(preparation.view, declared), plan =>
    stoppedNeeds(preparation, plan, compiled),
  )
  return { ...compiled, plan: withOrder(compiled.plan, order), order }
}

/** Returns the job that declared this version, if it was stopped before it reached the group. */
export function stoppedJob(
  view: Pick<StateView, 'get'>,
  id: string | undefined,
  group: string,
): JobContext | undefined {
  const job = id === undefined ? undefined : contextAt(view, jobAddress(id))
  const end = job && orderIn(job, group) && outcomeIn(job.outcomes, group)
  return end?.outcome === 'aborted' && end.revision === null ? job : undefined
}

/**
 * One job may change a path of its own in each environment. If it is stopped, a later version of the downstream path
 * can still contain its values. Such a plan needs the upstream groups to run their part of the stopped job.
 */
function stoppedNeeds(
  preparation: Preparation,
  { group, pins }: GroupPlan,
  { explanations }: Compiled,
): readonly Upstream[] {
  const { view } = preparation
  const running = groupNamed(view, group)?.committed?.pins ?? {}
  return Object.entries(pins).flatMap(([path, pin]) =>
    (contextAt(view, configSetAddress(path))?.versions ?? [])
      .filter(
        ({ version, deleted }) =>
          !deleted && version > (running[path]?.version ?? 0) && version <= pin.version,
      )
      .flatMap(({ version, job: id }) => {
        const job = stoppedJob(view, id, group)
        if (job === undefined) return []
        const { before = [], after = [] } = explanations.find(one => one.group === group) ?? {}
        const [was = {}, will = {}] = [before, after].map(
          layers => layers.find(one => one.path === path)?.entries,
        )
        return isCarried(entriesAt(preparation, path, version), was, will) ? upstreamParts(job, group) : []
      }),
  )
}

function isCarried(stopped: Entries, running: Entries, planned: Entries): boolean {
  const digestAt = (entries: Entries, key: string) =>
    Object.hasOwn(entries, key) ? digestOf(entries[key] ?? null) : undefined
  return Object.keys({ ...running, ...stopped }).some(key => {
    const digest = digestAt(stopped, key)
    return digest !== digestAt(running, key) && digest === digestAt(planned, key)
  })
}

function upstreamParts(job: JobContext, group: string): readonly Upstream[] {
  return (orderIn(job, group)?.upstream ?? []).map(({ group: name }) => {
    const pins = job.plan?.groups.find(one => one.group === name)?.pins ?? {}
    return {
      group: name,
      needs: job.touched.flatMap(path => (pins[path] === undefined ? [] : [{ path, ...pins[path] }])),
    }
  })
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

/**
 * Returns whether restoring these versions is a rollback. A version that was stopped before an ordered group is
 * new to that group, so restoring it must pass the upstream groups like any other change.
 */
export function isRollback(view: StateView, restored: readonly RestoredVersion[]): boolean {
  return restored.every(({ path, version }) =>
    groupsLayering(view, path).every(({ name, after, revisions }) => {
      const ran = revisions.flatMap(({ outcome, pins }) =>
        outcome === 'committed' ? (pins[path]?.version ?? []) : [],
      )
      if (after === undefined || ran.includes(version)) return true
      // The group may be younger than the version.
      const job = contextAt(view, configSetAddress(path))?.versions.find(one => one.version === version)?.job
      return ran.length > 0 && ran.every(one => one > version) && stoppedJob(view, job, name) === undefined
    }),
  )
}
