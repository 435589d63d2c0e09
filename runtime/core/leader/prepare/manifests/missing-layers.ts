// A commit can change a group's layers together with values. A merge treats missing layers like one more missing value.

import { groupAddress, jobAddress } from '../../../../../actors/domain/addresses.ts'
import {
  isSameLayering,
  type Layered,
  type LayerEdit,
  pathsFor,
} from '../../../../../actors/domain/layering.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import { isFailure, type JobContext, outcomeIn } from '../../../../../actors/job/context.ts'
import { findMap } from '../../../../lib/collections/find-map.ts'
import { groupBy } from '../../../../lib/collections/group-by.ts'
import { contextAt, contextOf } from '../../../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { jobsRelayering, mayStillDeliver } from '../../job-scope.ts'
import { groupNamed } from '../../state-queries.ts'
import { agreeOn, changedParts, hasValue, withPartsOf } from './layer-parts.ts'
import { wasStoppedByUser } from './user-rollbacks.ts'
import type { Decision, MergedValue } from './resume-values.ts'

/** What manifests do to the missing layers of their groups. */
export interface LayerMerge {
  /** The groups whose declared layers the job delivers, although it may not change them. */
  readonly resumed: readonly string[]
  /** By group, the edits that stay. */
  readonly kept: ReadonlyMap<string, readonly LayerEdit[]>
  /** The groups whose declared layers stay undelivered, because a user rolled them back. */
  readonly rolledBack: readonly string[]
}

/** What the manifests of ConfigSets change. */
export interface ManifestChanges {
  readonly hasNewValue: (path: string) => boolean
  /** Returns those of a job's keys for which the manifests have a new value. */
  readonly changedKeysOf: (job: string) => readonly Pick<MergedValue, 'path' | 'key'>[]
}

interface MergedLayers extends MergedValue {
  readonly group: string
  /** The edits for which the manifest repeats the earlier value. */
  readonly edits: readonly LayerEdit[]
  readonly isRolledBack?: boolean
}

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
function runningLayerEdits(view: StateView, group: GroupContext): readonly LayerEdit[] {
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

export function missingLayersOf(
  view: StateView,
  document: GroupDocument,
  changes: ManifestChanges,
): MergedLayers[] {
  const group = groupNamed(view, document.name)
  if (group === undefined) return []
  const edited = editedLayers(view, group, document, changes)
  const kept = edited.flatMap(({ manifest, edits }) => (manifest === 'repeats' ? edits : []))
  return [...edited, ...heldLayers(view, group, withPartsOf(document, group, kept), changes.hasNewValue)]
}

function layersOf({ name }: GroupContext): Pick<MergedLayers, 'group' | 'path' | 'key'> {
  return { group: name, path: groupAddress(name), key: 'the layers' }
}

function editedLayers(
  view: StateView,
  group: GroupContext,
  manifest: Layered,
  { changedKeysOf }: ManifestChanges,
): MergedLayers[] {
  const running = runningLayerEdits(view, group)
  const repeated = running.filter(one => hasValue(manifest, one))
  // A group needs a layer, so the manifest wins if it removes the last one that the edits left.
  const kept = pathsFor(withPartsOf(manifest, group, repeated)).length === 0 ? [] : repeated
  return [...groupBy(running, ({ job }) => job)].map(([job, all]): MergedLayers => {
    const value = { ...layersOf(group), edits: all.filter(one => kept.includes(one)) }
    const undone = undoneBy(view, all)
    if (undone === undefined) return { ...value, state: 'edited', job, jobs: [], manifest: 'repeats' }
    const isCorrected =
      value.edits.length < all.length ||
      isRearranged(view, undone, group, manifest, changedKeysOf(undone).length > 0)
    const other = isCorrected ? 'changes' : 'repeats'
    const isAdopted = all.every(one => agreeOn(one, group, manifest))
    return { ...value, state: 'undone', job: undone, jobs: [undone], manifest: isAdopted ? 'adopts' : other }
  })
}

/** Another order corrects an undone job's layers. Beside a corrected key of that job, any other change does too. */
function isRearranged(
  view: StateView,
  undone: string,
  { name }: GroupContext,
  manifest: Layered,
  hasCorrectedKey: boolean,
): boolean {
  const planned = contextAt(view, jobAddress(undone))?.plan?.groups.find(({ group }) => group === name)
  return changedParts(planned ?? manifest, manifest).some(({ part }) => hasCorrectedKey || part === 'order')
}

function heldLayers(
  view: StateView,
  group: GroupContext,
  manifest: Layered,
  isChanged: (path: string) => boolean,
): MergedLayers[] {
  const { name, committed } = group
  const writers = layerWriters(view, name)
  const last = writers.at(-1)
  if (committed === null || last === undefined || !areLayersHeld(view, group)) return []
  const failed = writers.slice(writers.findLastIndex(one => one !== last && hasCommittedIn(one, name)) + 1)
  const parts = changedParts(group, committed)
  const isRolledBack = parts.every(one => hasValue(manifest, one)) && wasStoppedByUser(view, last.id)
  const isDeclared = isSameLayering(group, manifest)
  // A change of a new layer's values would add that layer anyway.
  const isCorrected =
    !(isDeclared || isRolledBack) || group.sets.some(path => !committed.pins[path] && isChanged(path))
  // A group gets all its declared layers at once. Beside another change, the rollback must become an edit.
  const job = committed.kind === 'rollback' ? committed.job : last.id
  const edits = isRolledBack && !isDeclared ? parts.map(one => ({ ...one, job })) : []
  const value = { ...layersOf(group), job: last.id, jobs: failed.map(({ id }) => id), edits, isRolledBack }
  return [{ ...value, state: 'held', manifest: isCorrected ? 'changes' : 'repeats' }]
}

/** The revert of undone layers counts as their new writer, so a later commit can declare them again. */
export function layerMergeOf(
  layers: readonly MergedLayers[],
  decisions: ReadonlyMap<MergedValue, Decision>,
): LayerMerge {
  const resumed = layers.filter(one => (decisions.get(one) ?? 'resumed') === 'resumed')
  const others = layers.filter(one => !resumed.includes(one))
  const kept = groupBy(
    others.filter(({ edits }) => edits.length > 0),
    ({ group }) => group,
  )
  return {
    resumed: [...new Set(resumed.map(({ group }) => group))],
    kept: new Map([...kept].map(([group, values]) => [group, values.flatMap(({ edits }) => edits)])),
    rolledBack: others.flatMap(one => (one.isRolledBack && one.edits.length === 0 ? one.group : [])),
  }
}

/** Returns the undone job whose layers these edits keep out. */
export function undoneBy(view: StateView, edits: readonly LayerEdit[] = []): string | undefined {
  return findMap(edits, ({ job }) => contextAt(view, jobAddress(job))?.undoes)
}

/** Adds the kept edits to the layers of the documents. */
export function withKeptLayers(
  view: StateView,
  documents: readonly ManifestDocument[],
  { kept }: LayerMerge,
): readonly ManifestDocument[] {
  return documents.map(document => {
    if (document.kind !== 'Group' || !kept.has(document.name)) return document
    const { layering: _, ...rest } = document
    const group = groupNamed(view, document.name)
    const running = (group && areLayersHeld(view, group) && group.committed) || group
    return { ...rest, ...withPartsOf(document, running ?? document, kept.get(document.name) ?? []) }
  })
}
