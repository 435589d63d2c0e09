// Reads who wrote a group's layers, which of their parts are edits, and whether the group runs them.

import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { isSameLayering, type LayerEdit } from '../../../../../actors/domain/layering.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import { isFailure, type JobContext, outcomeIn } from '../../../../../actors/job/context.ts'
import { findMap } from '../../../../lib/collections/find-map.ts'
import { contextAt, contextOf } from '../../../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../kernel/kernel-state.ts'
import { jobsRelayering, mayStillDeliver } from '../../job-scope.ts'
import { agreeOn, changedParts } from './layer-parts.ts'
import { wasStoppedByUser } from './user-rollbacks.ts'

const BY_LAYERS: ActorIndex<'job'> = { kind: 'job', keysOf: record => contextOf(record).relayered }

/** Returns the retained jobs that declared a group's layers, oldest first. */
export function layerWriters(view: StateView, group: string): readonly JobContext[] {
  return view
    .listUnder(BY_LAYERS, group)
    .map(contextOf)
    .sort((a, b) => a.createdSeq - b.createdSeq)
}

export function hasCommittedIn({ outcomes }: JobContext, group: string): boolean {
  return !isFailure(outcomeIn(outcomes, group)?.outcome ?? 'pending')
}

/** Whether a group neither runs nor awaits its declared layers. */
export function areLayersHeld(view: StateView, group: GroupContext): boolean {
  const { name, committed, candidate } = group
  if ([committed, candidate].some(one => one !== null && isSameLayering(group, one))) return false
  return !jobsRelayering(view, name).some(job => mayStillDeliver(view, job, name))
}

/** An undo before fold version 34 recorded no edits, so they follow from the plan of the undone job. */
export function layerEditsOf(view: StateView, group: GroupContext): readonly LayerEdit[] {
  if (group.layerEdits !== undefined) return group.layerEdits
  const { id = '', undoes = '' } = layerWriters(view, group.name).at(-1) ?? {}
  const job = contextAt(view, jobAddress(undoes))
  // The undo of an urgent apply returns to the layers of the manifests.
  const undone = job?.immediate ? undefined : job?.plan?.groups.find(one => one.group === group.name)
  return changedParts(undone ?? group, group).map(one => ({ ...one, job: id }))
}

/** Returns the edits that are in effect. A group never runs a rejected one, so a merge need not keep that. */
export function runningLayerEdits(view: StateView, group: GroupContext): readonly LayerEdit[] {
  const edits = layerEditsOf(view, group)
  const { committed } = group
  if (edits.length === 0 || committed === null || !areLayersHeld(view, group)) return edits
  return edits.filter(one => agreeOn(one, group, committed))
}

/** Returns the mitigation because of which a group has a layer that its manifest lacks. */
export function keeperOfLayer(view: StateView, group: GroupContext, path: string): string | undefined {
  const { name, sets, committed } = group
  if (sets.includes(path)) return runningLayerEdits(view, group).find(({ part }) => part === path)?.job
  const last = layerWriters(view, name).at(-1)
  const isRolledBack = last && areLayersHeld(view, group) && wasStoppedByUser(view, last.id)
  return isRolledBack && committed?.sets.includes(path) ? committed.job : undefined
}

/** Returns the undone job whose layers these edits keep out. */
export function undoneBy(view: StateView, edits: readonly LayerEdit[] = []): string | undefined {
  return findMap(edits, ({ job }) => contextAt(view, jobAddress(job))?.undoes)
}
