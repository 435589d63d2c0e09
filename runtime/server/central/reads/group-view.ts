import {
  ABSENT_AFTER_DEFAULT,
  type GroupContext,
  type GroupRevision,
} from '../../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/chart.ts'
import type { Revision } from '../../../../actors/vocabulary/revision.ts'
import { jobBringingHead, pathsHeld } from '../../../core/leader/baseline.ts'
import type { GroupView, HeldView, RevisionView, WentBackView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextAt, contextOf, isDone, isIn } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { jobAddress, rolloutAddress } from '../../../../actors/vocabulary/addresses.ts'
import { isoTime } from '../../../lib/ports/iso-time.ts'
import { frozenGroup } from './waits-for.ts'
import { programsAt } from './node-view.ts'
import { rolloutView, type TimeReference } from './rollout-view.ts'
import { stateText } from './look-up.ts'
import { ownerField } from '../../../core/governance/access.ts'

/** A group as readers get it. */
export function groupView(view: StateView, record: ActorRecord<'group'>, now: TimeReference): GroupView {
  const group = contextOf(record)
  const state = groupState(record)
  const { committed, candidate, previous } = group
  const counts = countNodes(view, group)
  const isMoving = state === 'rolling' || state === 'paused'
  const frozen = frozenGroup(view, group)
  const held = heldSets(view, group)
  const undone = wentBack(view, group, held.length > 0)
  const rollout = isMoving ? rolloutView(view, group, now, counts.absent ?? 0) : undefined
  return {
    name: group.name,
    ...ownerField(group),
    sets: group.sets,
    policy: group.policy,
    labels: group.labels,
    state,
    ...(group.reason === null ? {} : { reason: reasonOf(view, group, group.reason) }),
    committed: committed && revisionView(view, group.name, committed),
    ...(candidate === null ? {} : { candidate: revisionView(view, group.name, candidate) }),
    ...(previous === null ? {} : { previous: revisionView(view, group.name, previous) }),
    held,
    ...(undone === undefined ? {} : { wentBack: undone }),
    ...(rollout === undefined ? {} : { rollout }),
    ...(frozen === undefined ? {} : { frozen }),
    counts,
    absentAfter: group.absentAfter ?? ABSENT_AFTER_DEFAULT,
    ...(group.processes === undefined ? {} : { processes: group.processes }),
    ...(group.selector && { selector: group.selector }),
  }
}

/** Refusals that the reason of a group names. */
const REFUSALS_NAMED_MAX = 3

/** Why a group is degraded was noted at its first refusal: this names the nodes that refuse now, and why. */
function reasonOf(view: StateView, { name, tracked }: GroupContext, reason: string): string {
  const noted = /^\d+ nodes? rejected (.*)$/s.exec(reason)?.[1]
  if (tracked === null || noted === undefined) return reason
  const refusals = view
    .listBelow(`sub/${name}/`)
    .filter(record => isIn(record, 'following'))
    .map(record => contextOf(record))
    .filter(({ progress }) => progress?.revision === tracked && progress.phase === 'rejected')
    .map(({ node, progress }) => `${node}: ${progress?.reason ?? 'no reason given'}`)
  if (refusals.length === 0) return reason
  const more =
    refusals.length > REFUSALS_NAMED_MAX ? `; and ${refusals.length - REFUSALS_NAMED_MAX} more` : ''
  const count = refusals.length === 1 ? '1 node' : `${refusals.length} nodes`
  return `${count} rejected ${noted}: ${refusals.slice(0, REFUSALS_NAMED_MAX).join('; ')}${more}`
}

/** Restoring older content is a rollout too, one that has nothing left to decide. */
function groupState(record: ActorRecord): GroupView['state'] {
  switch (stateText(record)) {
    case 'rolling.paused':
      return 'paused'
    case 'rolling.advancing':
    case 'restoring':
      return 'rolling'
    case 'degraded':
      return 'degraded'
    default:
      return 'steady'
  }
}

/**
 * How many nodes a group has, how many of their agents serve what is committed, and on how many a program said that it
 * applied it. Counted over the subscriptions
 * and not taken from a rollout's counters: those follow the newest progress of a node, so a node that stages the
 * next candidate leaves them although it still runs what is committed. One walk over the group's subscriptions.
 */
function countNodes(view: StateView, { name, nodes, offline, committed }: GroupContext): GroupView['counts'] {
  let has = 0
  let applied = 0
  let programs = 0
  let absent = 0
  for (const record of view.listBelow(`sub/${name}/`)) {
    if (isIn(record, 'absent')) absent++
    else if (isIn(record, 'following')) {
      const sub = contextOf(record)
      if (programsAt(sub) !== 'none') programs++
      if (committed === null || sub.active !== committed.revision) continue
      has++
      if (hasApplied(sub, committed.revision)) applied++
    }
  }
  const counts = { nodes: nodes + absent, live: nodes - offline, has, applied, programs }
  return absent === 0 ? counts : { ...counts, absent }
}

function hasApplied(sub: SubscriptionContext, revision: Revision): boolean {
  const { progress } = sub
  // While processes still owe their acknowledgement of it, or one refused, it is active and not applied.
  const owed = progress !== null && progress.revision === revision && progress.phase !== 'applied'
  return !owed && programsAt(sub) === 'running'
}

/** Computed when read, so that it can never contradict the heads. */
function heldSets(view: StateView, group: GroupContext): readonly HeldView[] {
  return pathsHeld(view, group).map(held => {
    const job = jobBringingHead(view, held.path, group.name)
    return job === undefined ? held : { ...held, job }
  })
}

/**
 * The newest change for a group, where the group does not run it: it went back, or ended before it was rolled out.
 * Undefined where it stays, or is under way. An undo is a change like any other: after it the one that it took back is
 * not the newest any more.
 */
export function wentBack(view: StateView, group: GroupContext, isHeld: boolean): WentBackView | undefined {
  const [newest] = group.revisions
  // Most groups have had no trouble, and jobs are many.
  if (!isHeld && newest?.kind !== 'restore' && !isUndone(newest)) return undefined
  const job = newestJob(view, group.name)
  if (job === undefined) return forgotten(group)
  const { id, outcomes, reason: why } = contextOf(job)
  const end = outcomes.find(one => one.group === group.name)
  if (!isDone(job) || end?.outcome === 'committed') return undefined
  const revision = group.revisions.find(one => one.job === id && one.kind !== 'restore')?.revision
  const isCancelled = end === undefined && stateText(job) === 'cancelled'
  // What a cancelled job waited for is not why it ended.
  const reason = isCancelled ? null : (end?.reason ?? why)
  return {
    job: id,
    outcome: isCancelled ? 'aborted' : (end?.outcome ?? 'failed'),
    ...(revision === undefined ? {} : { revision }),
    ...(reason === null ? {} : { reason }),
  }
}

/** The job for a group that was accepted last, without those that had nothing to change there. */
function newestJob(view: StateView, group: string): ActorRecord<'job'> | undefined {
  let newest: ActorRecord<'job'> | undefined
  let newestSeq = -1
  for (const record of view.list('job')) {
    const { groups, outcomes, createdSeq } = contextOf(record)
    if (createdSeq <= newestSeq || !groups.includes(group)) continue
    const end = outcomes.find(one => one.group === group)
    if (end?.outcome === 'unchanged' || (end === undefined && stateText(record) === 'succeeded')) continue
    newest = record
    newestSeq = createdSeq
  }
  return newest
}

/** What the revisions still tell when the jobs of a group are forgotten. */
function forgotten({ revisions }: GroupContext): WentBackView | undefined {
  const last = revisions.find(({ kind }) => kind !== 'restore')
  if (last === undefined || !isUndone(last)) return undefined
  return { job: last.job, outcome: last.outcome, revision: last.revision }
}

function isUndone(revision: GroupRevision | undefined): boolean {
  return revision?.outcome === 'rolled-back' || revision?.outcome === 'aborted'
}

/** A revision of a group. Who made it, and why it went back, is known as long as its job and rollout are readable. */
export function revisionView(view: StateView, group: string, one: GroupRevision): RevisionView {
  const isUndone = one.outcome === 'rolled-back' || one.outcome === 'aborted'
  const rollout = isUndone ? rolloutAddress(group, one.revision) : undefined
  const reason = rollout && contextAt(view, rollout)?.reason
  const by = one.job === '' ? undefined : contextAt(view, jobAddress(one.job))?.by
  return {
    revision: one.revision,
    digest: one.digest,
    at: isoTime(one.atMs),
    pins: one.pins,
    outcome: one.outcome,
    kind: one.kind,
    ...(one.restores === undefined ? {} : { restores: one.restores }),
    ...(one.job === '' ? {} : { job: one.job }),
    ...(by === undefined ? {} : { by }),
    ...(typeof reason === 'string' ? { reason } : {}),
  }
}
