// A change that was stopped before a group stays declared. Later plans must not deliver it without the upstream groups.

import { isSameLayering, type Layered, layersDigest } from '../../../../../actors/domain/layering.ts'
import { isFailure } from '../../../../../actors/job/context.ts'
import { isDone } from '../../../kernel/actor-record.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { orderOfGroup } from '../../../../../actors/job/order.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { groupNamed } from '../../state-queries.ts'
import type { Compiled } from '../../../planner/planning.ts'
import type { Upstream } from '../../../../../actors/domain/group-order.ts'
import { contextOf, contextAt } from '../../../kernel/actor-record.ts'
import { type JobContext, outcomeIn } from '../../../../../actors/job/context.ts'
import type { Preparation } from '../../preparation.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { GroupPlan } from '../../../../../actors/domain/group-plan.ts'
import { configSetAddress } from '../../../../../actors/domain/address.ts'
import { batchWith, type Change, versionOfJob, withValuesOf } from '../../job-scope.ts'
import { changeVersions } from './patches.ts'
import { entriesAt } from './baseline.ts'
import { neededVersions } from '../../../planner/order.ts'
import { includesVersion } from '../../../../../actors/domain/revision.ts'
import { digestOf } from '../../../../../actors/domain/canonical/digest.ts'

/** Returns the job that declared this version, if it was stopped before it reached the group. */
export function stoppedJob(
  view: Pick<StateView, 'get'>,
  id: string | undefined,
  group: string,
): JobContext | undefined {
  const record = id === undefined ? undefined : view.get(jobAddress(id))
  if (record === undefined) return undefined
  const job = contextOf(record)
  if (orderOfGroup(job, group) === undefined) return undefined
  const end = outcomeIn(job.outcomes, group)
  // A job that was cancelled in the queue has no outcomes.
  return (end === undefined ? isDone(record) : end.outcome === 'aborted' && end.revision === null)
    ? job
    : undefined
}

/**
 * One job may change a path of its own in each environment. If it is stopped, a later version of the downstream path
 * can still contain its values. Such a plan needs the upstream groups to run their part of the stopped job.
 */
export function upstreamsOfStoppedChanges(
  preparation: Preparation,
  { group, pins }: GroupPlan,
  { explanations }: Compiled,
  delivery:
    | { readonly job: Pick<JobContext, 'createdSeq'>; changeOf(path: string): Change | undefined }
    | undefined,
): readonly Upstream[] {
  const { view } = preparation
  const running = groupNamed(view, group)?.committed?.pins ?? {}
  return Object.entries(pins).flatMap(([path, pin]) =>
    (contextAt(view, configSetAddress(path))?.versions ?? [])
      .filter(
        ({ version, deleted }) =>
          !deleted && !includesVersion(running[path], version) && includesVersion(pin, version),
      )
      .flatMap(({ version, job: id }) => {
        const job = stoppedJob(view, id, group)
        if (job === undefined || !changeVersions(view, path).some(one => one.job === id)) return []
        const { before = [], after = [] } = explanations.find(one => one.group === group) ?? {}
        const [was = {}, will = {}] = [before, after].map(
          layers => layers.find(one => one.path === path)?.entries,
        )
        // A later job's version also contains the values of this job, which was queued then.
        const own =
          delivery && delivery.job.createdSeq < job.createdSeq ? delivery.changeOf(path)?.keys : undefined
        const stopped = withValuesOf(entriesAt(preparation, path, version), was, [...(own ?? [])])
        return isCarried(stopped, was, will) ? upstreamParts(view, job, group) : []
      }),
  )
}

/** Like `stoppedNeeds`, for a plan that contains part of a stopped change of `sets`, `merge` or `overrides`. */
export function upstreamsOfStoppedLayerChanges(
  view: StateView,
  plan: GroupPlan,
  { groupPlans }: Compiled,
  declared: (name: string) => Layered | undefined,
): readonly Upstream[] {
  const running = groupNamed(view, plan.group)?.committed
  if (!running || isSameLayering(running, plan)) return []
  return undeliveredRelayerings(view, plan.group).flatMap(job => {
    const stopped = planIn(job, plan.group) ?? plan
    if (!hasPartOfLayers(stopped, running, plan)) return []
    return upstreamParts(view, job, plan.group).map(part => {
      const own = job.relayered.includes(part.group) ? planIn(job, part.group) : undefined
      if (own === undefined) return part
      const before = groupNamed(view, part.group)?.revisions.find(({ revision }) => revision === own.base)
      const latest = declared(part.group) ?? own
      // Corrected layers replace the stopped ones. A return to the earlier layers tests nothing.
      const layers = before === undefined || isSameLayering(before, latest) ? own : latest
      const isPlanned = groupPlans.some(one => one.group === part.group && isSameLayering(one, layers))
      return isPlanned ? part : { ...part, layers: layersDigest(layers) }
    })
  })
}

/** Returns the ordered jobs that changed a group's layers and never started there, since the last that succeeded. */
function undeliveredRelayerings(view: StateView, group: string): readonly JobContext[] {
  const jobs = view
    .list('job')
    .map(record => contextOf(record))
    .filter(({ relayered }) => relayered.includes(group))
    .sort((a, b) => a.createdSeq - b.createdSeq)
  const delivered = jobs.findLastIndex(
    ({ outcomes }) => !isFailure(outcomeIn(outcomes, group)?.outcome ?? 'pending'),
  )
  return jobs
    .slice(delivered + 1)
    .filter(
      job =>
        orderOfGroup(job, group) !== undefined && (outcomeIn(job.outcomes, group)?.revision ?? null) === null,
    )
}

/** Whether a plan has any part of the change from the running layers to the stopped ones. */
export function hasPartOfLayers(stopped: Layered, running: Layered, plan: Layered): boolean {
  const common = running.sets.filter(path => stopped.sets.includes(path) && plan.sets.includes(path))
  return isCarried(layerFacts(stopped, common), layerFacts(running, common), layerFacts(plan, common))
}

/** Splits layers into facts that change separately: each path's conditions, the rules, and the order of `common`. */
function layerFacts({ sets, layering = {} }: Layered, common: readonly string[] = []): Entries {
  const { overrides = [], ...rules } = layering
  const conditions = sets.map(path => [path, overrides.filter(({ set }) => set === path)] as const)
  return { ...Object.fromEntries(conditions), ...rules, order: sets.filter(path => common.includes(path)) }
}

function planIn({ plan }: JobContext, group: string): GroupPlan | undefined {
  return plan?.groups.find(one => one.group === group)
}

function isCarried(stopped: Entries, running: Entries, planned: Entries): boolean {
  const digestAt = (entries: Entries, key: string) =>
    Object.hasOwn(entries, key) ? digestOf(entries[key] ?? null) : undefined
  return Object.keys({ ...running, ...stopped }).some(key => {
    const digest = digestAt(stopped, key)
    return digest !== digestAt(running, key) && digest === digestAt(planned, key)
  })
}

/** Returns what a job needs each of a group's upstream groups to run. */
export function upstreamParts(view: StateView, job: JobContext, group: string): readonly Upstream[] {
  return (orderOfGroup(job, group)?.upstream ?? []).map(({ group: name }) => {
    const plan = planIn(job, name)
    // The pins of a batch also have the versions of other jobs.
    const isShared = plan === undefined ? batchWith(view, job.id, name) !== undefined : plan.isBatch
    const needs = job.touched.flatMap(path => {
      const pin = isShared ? versionOfJob(view, job.id, path) : plan?.pins[path]
      return pin === undefined ? [] : neededVersions(path, pin)
    })
    return { group: name, needs }
  })
}
