// A commit can change a group's layers together with values. A merge treats missing layers like one more missing value.

import { groupAddress, jobAddress } from '../../../../../actors/domain/addresses.ts'
import { isSameLayering, layeringField } from '../../../../../actors/domain/layering.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import { isFailure, type JobContext, outcomeIn } from '../../../../../actors/job/context.ts'
import { contextAt, contextOf } from '../../../kernel/actor-record.ts'
import type { ActorIndex, StateView } from '../../../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { jobsRelayering, mayStillDeliver } from '../../job-scope.ts'
import { groupNamed } from '../../state-queries.ts'
import type { Decision, MergedValue } from './resume-values.ts'

/** What manifests do to the missing layers of their groups. */
export interface LayerMerge {
  /** The groups whose declared layers the job delivers, although it may not change them. */
  readonly resumed: readonly string[]
  /** The groups whose undone layers stay out, each with the undone job. */
  readonly undone: ReadonlyMap<string, string>
}

type MergedLayers = MergedValue & { readonly group: string }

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

/** `isChanged` tests whether the manifests have a new value for a path. */
export function missingLayersOf(
  view: StateView,
  document: GroupDocument,
  isChanged: (path: string) => boolean,
): MergedLayers[] {
  const { name } = document
  const [group, writers] = [groupNamed(view, name), layerWriters(view, name)]
  const last = writers.at(-1)
  if (!group?.committed || last === undefined) return []
  const isDeclared = isSameLayering(group, document)
  const value = { group: name, path: groupAddress(name), key: 'the layers' }
  if (areLayersHeld(view, group)) {
    // A change of a new layer's values would add that layer anyway.
    const isCorrected =
      !isDeclared || group.sets.some(path => !group.committed?.pins[path] && isChanged(path))
    const failed = writers.slice(writers.findLastIndex(one => one !== last && hasCommittedIn(one, name)) + 1)
    const manifest = isCorrected ? 'changes' : 'repeats'
    return [{ ...value, state: 'held', job: last.id, jobs: failed.map(({ id }) => id), manifest }]
  }
  const job = contextAt(view, jobAddress(last.undoes ?? ''))
  const undone = job?.plan?.groups.find(one => one.group === name)
  if (job === undefined || undone === undefined) return []
  const other = isSameLayering(undone, document) ? 'repeats' : 'changes'
  return [{ ...value, state: 'undone', job: job.id, jobs: [job.id], manifest: isDeclared ? 'adopts' : other }]
}

/** The revert of undone layers counts as their new writer, so a later commit can declare them again. */
export function layerMergeOf(
  layers: readonly MergedLayers[],
  decisions: ReadonlyMap<MergedValue, Decision>,
): LayerMerge {
  const decided = (decision: Decision): readonly MergedLayers[] =>
    layers.filter(one => (decisions.get(one) ?? 'resumed') === decision)
  return {
    resumed: decided('resumed').map(({ group }) => group),
    undone: new Map(decided('kept').map(({ group, job = '' }) => [group, job])),
  }
}

/** Replaces the undone layers in the documents with the declared ones. */
export function withKeptLayers(
  view: StateView,
  documents: readonly ManifestDocument[],
  { undone }: LayerMerge,
): readonly ManifestDocument[] {
  return documents.map(document => {
    if (document.kind !== 'Group' || !undone.has(document.name)) return document
    const { layering: _, ...rest } = document
    const { sets, layering = {} } = groupNamed(view, document.name) ?? document
    return { ...rest, sets, ...layeringField(layering) }
  })
}
