// After a takeover, a group can run a bundle that central adopted from its nodes. That bundle's source ConfigSets are
// unknown, so every new revision starts from the restored data.

import { CLUSTER, nodeAddress } from '../../../actors/domain/addresses.ts'
import { bundleDigests } from '../../../actors/domain/layering.ts'
import type { GroupContext } from '../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import { contextAt, contextOf, isDone, isInState } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { GroupExplanation } from '../planner/planning.ts'
import { type Change, mayStillDeliver, names } from './job-scope.ts'
import { lacksRevision } from './own-history.ts'
import { freezeOf, groupNamed, groupsLayering } from './state-queries.ts'

const NAMES_MAX = 5

export function isAdopted(view: StateView, group: string): boolean {
  return groupNamed(view, group)?.committed?.adopted !== undefined
}

/**
 * Central cannot adopt a revision with overrides, because it knows only the variants that nodes present. It withholds
 * the restored revision from those nodes instead: during the takeover's freeze, and until later jobs have decided.
 */
export function withholdsRestored(view: StateView, { name, committed, shown }: GroupContext): boolean {
  if (committed === null || shown === undefined || committed.adopted !== undefined) return false
  const { takenOverSeq = 0 } = contextAt(view, CLUSTER) ?? {}
  if ((committed.decidedSeq ?? 0) >= takenOverSeq) return false
  return (
    isFrozenSinceTakeover(view) ||
    openJobsOf(view, new Set([name])).some(job => job.createdSeq > takenOverSeq)
  )
}

function isFrozenSinceTakeover(view: StateView): boolean {
  const frozen = freezeOf(view)
  return !!frozen && (frozen.thaws !== undefined || Math.floor(frozen.atMs) <= takeoverMs(view))
}

/** Returns the wall-clock time of the last takeover, or `-Infinity`. */
export function takeoverMs(view: StateView): number {
  const { claims = [], takenOverSeq = Infinity } = contextAt(view, CLUSTER) ?? {}
  return claims.find(({ seq }) => seq >= takenOverSeq)?.wallMs ?? -Infinity
}

/**
 * Returns the nodes that an automatic thaw waits for, because they have not reported since the takeover. It omits those
 * that are drained, and those that have been offline since before the backup.
 */
export function unreportedNodes(view: StateView): readonly string[] {
  const startMs = takeoverMs(view)
  const isExcused = (name: string): boolean => {
    const record = view.get(nodeAddress(name))
    if (record === undefined || isDone(record)) return true
    return contextOf(record).sinceMs < startMs && name !== freezeOf(view)?.node
  }
  const nodes = view.list('sub').flatMap(record => {
    if (isDone(record) || isInState(record, 'draining')) return []
    const { group, node, offline, sinceMs } = contextOf(record)
    const isAwaited = sinceMs < startMs && !!groupNamed(view, group)?.committed
    return isAwaited && !(offline && isExcused(node)) ? node : []
  })
  return [...new Set(nodes)].sort()
}

/** Explains what an automatic freeze waits for, with the commands to run. Undefined without such a freeze. */
export function takeoverFreezeText(view: StateView): string | undefined {
  if (freezeOf(view)?.thaws !== 'automatically') return undefined
  const groups = view
    .list('group')
    .flatMap(record => (isDone(record) ? [] : contextOf(record).name))
    .filter(name => isAdopted(view, name) || keepsLostValues(view, name))
  if (groups.length > 0)
    return `the cluster is frozen since a takeover, because nodes run newer values than the restored data in: ${firstNames(groups)}. Run konor diff to see them, apply those that must stay, then run konor thaw`
  const nodes = unreportedNodes(view)
  if (nodes.length === 0) return 'the cluster is frozen since a takeover, and is about to thaw'
  return `the cluster is frozen since a takeover, until these nodes report their values: ${firstNames(nodes)}. If they are gone, run konor node remove NODE, or konor thaw`
}

function firstNames(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  return `${names.slice(0, NAMES_MAX).join(', ')}${more}`
}

/** Whether a node has reported values that were committed after the backup. */
export function runsLostValues(view: StateView, { group, active, digest }: SubscriptionContext): boolean {
  const { committed, shown } = groupNamed(view, group) ?? {}
  if (!committed || active === null || digest === null || active > (shown?.revision ?? 0)) return false
  return (
    !bundleDigests(committed).includes(digest) && lacksRevision(view, group, { revision: active, digest })
  )
}

/** Whether a group keeps values that central does not know. After the thaw, most of its online nodes must run them. */
export function keepsLostValues(view: StateView, name: string): boolean {
  const group = groupNamed(view, name)
  if (group === undefined || !withholdsRestored(view, group)) return false
  const lost = nodesWithLostValues(view, name)
  if (isFrozenSinceTakeover(view)) return lost.length > 0
  return (
    2 * lost.filter(one => !one.offline).length > membersOf(view, name).filter(one => !one.offline).length
  )
}

export function nodesWithLostValues(view: StateView, group: string): readonly SubscriptionContext[] {
  return membersOf(view, group).filter(one => runsLostValues(view, one))
}

function membersOf(view: StateView, group: string): readonly SubscriptionContext[] {
  return view.listBelow(`sub/${group}/`).flatMap(one => (isInState(one, 'following') ? contextOf(one) : []))
}

/** Returns the groups of a ConfigSet that run an adopted bundle. */
export function adoptedGroups(view: StateView, path: string): string[] {
  return groupsLayering(view, path).flatMap(({ name, committed }) => (committed?.adopted ? name : []))
}

/** Returns the jobs that may still change one of these groups, immediate ones first, and then by age. */
export function openJobsOf(view: StateView, groups: ReadonlySet<string>): readonly JobContext[] {
  return view
    .list('job')
    .flatMap(record => (isDone(record) || isInState(record, 'following') ? [] : contextOf(record)))
    .filter(job => job.groups.some(group => groups.has(group) && mayStillDeliver(view, job, group)))
    .sort((a, b) => Number(!a.immediate) - Number(!b.immediate) || a.createdSeq - b.createdSeq)
}

/**
 * Returns the jobs that a new job for these adopted groups takes over during a freeze. Otherwise they would run first,
 * and revert values that the new job keeps.
 */
export function jobsAwaitingThaw(view: StateView, adopted: readonly string[]): readonly JobContext[] {
  if (adopted.length === 0 || freezeOf(view) === null) return []
  return openJobsOf(view, new Set(adopted)).filter(job => job.kind === 'apply' && job.immediate === undefined)
}

/** Refuses an edit or an undo whose plan also changes other keys of an adopted bundle. */
export function refuseOtherKeys(
  view: StateView,
  changes: ReadonlyMap<string, Change>,
  plans: readonly GroupExplanation[],
): void {
  const unknown = plans.find(({ group }) => keepsLostValues(view, group))
  if (unknown !== undefined)
    throw revertError(view, unknown.group, 'this change may revert its other keys to the restored data')
  for (const { group, diff, after } of plans.filter(one => isAdopted(view, one.group))) {
    const own = after.flatMap(({ path }) => changes.get(path) ?? [])
    if (diff.some(({ key }) => !own.some(change => names(change, key))))
      throw revertError(view, group, 'this change would revert its other keys to the restored data')
  }
}

/** Refuses a rollback to the revision before an adopted one, because the nodes may have left it long ago. */
export function refuseDefaultRollback(view: StateView, group: string): void {
  if ((isAdopted(view, group) || keepsLostValues(view, group)) && groupNamed(view, group)?.candidate === null)
    throw revertError(view, group, 'central does not know its last change, so a rollback needs --to REVISION')
}

function revertError(view: StateView, group: string, reason: string): KonorError {
  const frozen = freezeOf(view) === null ? '' : ' It waits for `konor thaw`, unless you may end the freeze.'
  const preview = isAdopted(view, group)
    ? '`konor diff -f FILE --no-keep-edits` shows what would change on the nodes.'
    : 'Central does not know them, because the group has overrides.'
  return new KonorError(
    'KONOR_ENGINE_NOT_POSSIBLE',
    `group ${group} still runs the configuration from before the takeover: ${reason}`,
    {
      details: { group },
      help: `Put the running values and your change into the manifests of the group's ConfigSets. ${preview} Then run \`konor apply -f FILE --urgent --no-keep-edits --message TEXT\`.${frozen}`,
    },
  )
}
