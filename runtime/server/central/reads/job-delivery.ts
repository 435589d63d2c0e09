// An undo, a rollback or an urgent change ends without its broken nodes. Its result shows who has the values now.

import { hasKind } from '../../../../actors/domain/address.ts'
import { groupAddress, jobAddress } from '../../../../actors/domain/addresses.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { GroupContext, GroupRevision } from '../../../../actors/group/context.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { type NodeDelivery, nodeDeliveryText } from '../../../core/contract/node-delivery.ts'
import type { GroupOutcome, JobView } from '../../../core/contract/views.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
} from '../../../core/kernel/actor-record.ts'
import { differingKeys, tokenLabelsOf } from '../../../core/leader/differing-keys.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { type DeliveryState, deliveryStateOf, nameNodes, type WantedValues } from './delivery-state.ts'
import { committedBefore, type LayerReading, layersOf, mayRead } from './revision-layers.ts'
import { mitigationOfJob } from '../../../core/leader/mitigation.ts'

/** Maximum groups that a job's note describes. */
const GROUPS_NOTED_MAX = 10
/** A node that was cut off during a job is marked as offline within this time. */
const DETECTION_MS = 60_000

/** One group of a job, and the revision that has the job's values there. */
interface Target {
  readonly job: JobContext
  readonly group: GroupContext
  readonly own: GroupRevision
  readonly subs: readonly ActorRecord<'sub'>[]
}

interface Result {
  readonly text: string
  readonly delivery?: NodeDelivery
}

/** Implements `Control.withDelivery`. */
export async function withDelivery(reading: LayerReading, shown: JobView): Promise<JobView> {
  const job = contextAt(reading.view, jobAddress(shown.id))
  if (job === undefined || !mitigationOfJob(job).isImmediate) return shown
  // A replaced job has the outcomes of its successor, which delivered other values.
  if (job.supersededBy !== null) return shown
  const groups: GroupOutcome[] = []
  const results: Result[] = []
  for (const outcome of shown.groups) {
    const target = targetOf(reading, job, outcome)
    const result = target && (await resultOf(reading, target))
    groups.push(result?.delivery ? { ...outcome, delivery: result.delivery } : outcome)
    if (result !== undefined) results.push({ ...result, text: `${outcome.group}: ${result.text}` })
  }
  const note = [shown.note ?? [], notesOf(results)].flat().join('. ')
  return results.length === 0 ? shown : { ...shown, groups, note }
}

/** Describes the groups with a problem first, so that the limit does not hide them. */
function notesOf(results: readonly Result[]): readonly string[] {
  const rank = ({ delivery }: Result): number =>
    delivery && (delivery.broken || delivery.withValues < delivery.nodes) ? 0 : 1
  const noted = results.toSorted((a, b) => rank(a) - rank(b)).slice(0, GROUPS_NOTED_MAX)
  const more = results.length - noted.length
  return [...noted.map(({ text }) => text), ...(more > 0 ? [`groups not shown: ${more}`] : [])]
}

function targetOf(
  { view, reader }: LayerReading,
  job: JobContext,
  { group: name, revision, outcome }: GroupOutcome,
): Target | undefined {
  // An undo stays committed when its job fails.
  if (outcome !== 'committed' && (outcome !== 'failed' || job.immediate === 'urgent')) return undefined
  const group = groupNamed(view, name)
  if (group === undefined || reader?.mayList(groupAddress(name)) === false) return undefined
  const last = group.revisions.find(one => one.revision === revision)
  // A younger group only reuses the name.
  if (last === undefined || (group.createdSeq ?? 0) > job.createdSeq) return undefined
  // A rollback that only stopped a candidate has no revision of its own.
  const isStop = job.kind === 'rollback' && last.outcome !== 'committed'
  const own = isStop ? committedBefore(group, last) : last
  const subs = view.listBelow(`sub/${name}/`).filter(record => !isDone(record))
  return own?.outcome === 'committed' && subs.length > 0 ? { job, group, own, subs } : undefined
}

async function resultOf(reading: LayerReading, target: Target): Promise<Result> {
  const { group, own, subs } = target
  const compared = mayRead(reading, group.name, own)
    ? await compareValues(reading, target).catch(ignoreStorageError)
    : undefined
  const wanted = compared ?? { areIn: revision => revision === own.revision, hasKey: () => true }
  const { revision } = group.committed ?? own
  if (!wanted.areIn(revision))
    return {
      text: `revision ${revision} ${compared ? 'no longer has' : 'may no longer have'} all values of this job`,
    }
  const delivery = deliveryOf(subs, forgottenNodes(reading, target), wanted)
  return { delivery, text: nodeDeliveryText(delivery) }
}

/** A job must stay readable while the journal is unavailable. Its result then relies on revision numbers. */
export function ignoreStorageError(thrown: unknown): undefined {
  if (!isKonorError(thrown)) throw thrown
  return undefined
}

/** Finds the revisions in use that agree with the job's own at its keys. A change of other keys keeps the result. */
async function compareValues(
  { view, blobs, seals }: LayerReading,
  { job, group, own, subs }: Target,
): Promise<WantedValues> {
  const nodes = subs.map(contextOf)
  const hasOverrides = group.revisions.some(({ layering }) => layering?.overrides !== undefined)
  const hosts = hasOverrides ? nodes.map(({ node }) => tokenLabelsOf(view, node)) : [undefined]
  const stackOf = async (one?: GroupRevision) => ({
    layers: await layersOf(blobs, one),
    layering: one?.layering,
    seals,
  })
  const differing = async (other?: GroupRevision, among?: readonly string[]) => {
    const stacks = [await stackOf(own), await stackOf(other)] as const
    const layers = stacks.flatMap(stack => stack.layers)
    return differingKeys(stacks, hosts, among ?? layers.flatMap(({ entries }) => Object.keys(entries)))
  }
  // A rollback also replaces the values of the candidate that it stopped.
  const stopped = group.revisions.find(one => one.revision < own.revision)
  const changed = listedKeys(job) ?? [
    ...(await differing(committedBefore(group, own))),
    ...(await differing(stopped)),
  ]
  const inUse = new Set<number | null | undefined>([group.committed?.revision])
  for (const { active, known = [] } of nodes) {
    inUse.add(active)
    for (const { revision } of known) inUse.add(revision)
  }
  const agreeing = new Set([own.revision])
  for (const other of group.revisions.filter(one => one !== own && inUse.has(one.revision)))
    if ((await differing(other, changed.length > 0 ? changed : undefined)).length === 0)
      agreeing.add(other.revision)
  const keys = new Set(changed)
  return { areIn: revision => agreeing.has(revision), hasKey: key => keys.has(key) }
}

/** Undefined if the job changes more than listed keys, as a rollback or a change of layers does. */
function listedKeys({ scope }: JobContext): readonly string[] | undefined {
  if (scope === undefined || scope.layers.length > 0 || scope.paths.some(({ keys }) => !keys))
    return undefined
  return scope.paths.flatMap(({ keys = [] }) => keys)
}

/** Returns the ephemeral nodes that were silent during the job and then removed. They may only be cut off. */
function forgottenNodes({ view }: LayerReading, { job, group }: Target): readonly string[] {
  return view.ended('node').flatMap(address => {
    const record = hasKind(address, 'node') ? view.get(address) : undefined
    if (record === undefined || !isDone(record) || record.changedSeq < job.createdSeq) return []
    const { name, groups, isSilent, sinceMs } = contextOf(record)
    const wasSilent = isSilent && sinceMs <= (job.finishedAtMs ?? Infinity) + DETECTION_MS
    return wasSilent && Object.hasOwn(groups, group.name) ? name : []
  })
}

function deliveryOf(subs: Target['subs'], forgotten: readonly string[], wanted: WantedValues): NodeDelivery {
  const nodes = subs.map(record => ({
    node: contextOf(record).node,
    state: deliveryStateOf(contextOf(record), wanted),
    isDrained: isInState(record, 'draining'),
  }))
  for (const node of forgotten) nodes.push({ node, state: 'offline', isDrained: false })
  const inState = (state: DeliveryState) => nodes.filter(one => one.state === state)
  const lists = Object.entries({
    lacking: inState('lacking'),
    awaitingStart: inState('awaiting-start'),
    offline: inState('offline'),
    broken: subs.map(contextOf).filter(({ offline, faults = [] }) => !offline && faults.length > 0),
    drained: nodes.filter(({ isDrained }) => isDrained),
  }).filter(([, list]) => list.length > 0)
  return {
    nodes: nodes.length,
    withValues: inState('delivered').length,
    ...Object.fromEntries(lists.map(([name, list]) => [name, nameNodes(list)])),
  }
}
