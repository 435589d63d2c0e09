import { ABSENT_AFTER_DEFAULT, type GroupContext } from '../../../actors/group/context.ts'
import type { SubscriptionContext } from '../../../actors/subscription/chart.ts'
import type { Revision } from '../../../actors/vocabulary/revision.ts'
import { comingWith, pathsHeld } from '../../engine/standing-set.ts'
import type { GroupView, HeldView } from '../../control/views.ts'
import { type ActorRecord, contextOf, isIn } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import { frozenGroup } from './freeze-text.ts'
import { programsAt } from './known-programs.ts'
import { revisionView } from './revision-view.ts'
import { rolloutView, type TimeReference } from './rollout-view.ts'
import { stateText } from './state-text.ts'
import { wentBack } from './went-back.ts'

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
  }
}

/** Refusals that the reason of a group names. */
const REFUSALS_NAMED_MAX = 3

/** Why a group is degraded was noted at its first refusal: here it is said who refuses now, and why. */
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
    const job = comingWith(view, held.path, group.name)
    return job === undefined ? held : { ...held, job }
  })
}
