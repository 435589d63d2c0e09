/*
 * A commit can change a group's layers together with values, so a merge treats missing layers as one more value.
 *
 * - Layers are *edited* if an urgent apply changed some of their parts, and *undone* if an undo did.
 * - They are *held* if the group neither runs nor awaits the declared ones.
 * - The manifest *repeats* a part if it still has the value that the group lacks.
 *
 * `CASES` is the decision table. From its results, `resume-values.ts` decides which repeated layers are delivered.
 */
import { groupAddress, jobAddress } from '../../../../../actors/domain/addresses.ts'
import {
  isSameLayering,
  type Layered,
  type LayerEdit,
  pathsFor,
} from '../../../../../actors/domain/layering.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { groupNamed } from '../../state-queries.ts'
import { agreeOn, changedParts, hasValue, withPartsOf } from './layer-parts.ts'
import { areLayersHeld, hasCommittedIn, layerWriters, runningLayerEdits, undoneBy } from './layer-state.ts'
import type { Decision, MergedValue } from './resume-values.ts'
import { wasStoppedByUser } from './user-rollbacks.ts'

/** Within a state, the first row that fits decides. In the examples, a job added the layer /new. */
const CASES = {
  /** Each repeated part stays an edit, whatever the manifest does to the others. */
  edit: { state: 'edited', manifest: 'repeats' },

  /** The manifest agrees with the undo: it has no /new. */
  'undo-copied': { state: 'undone', manifest: 'adopts' },
  /** It does not repeat every undone part, or it reorders them: /new is now an override. */
  'undo-corrected': { state: 'undone', manifest: 'changes' },
  /** It still has /new. */
  'undo-repeated': { state: 'undone', manifest: 'repeats' },

  /** The manifests change a value of /new, which would add that layer anyway. */
  'new-layer-changed': { state: 'held', manifest: 'changes' },
  /** The manifest has the declared layers, and a user rolled them back. */
  'rollback-repeated': { state: 'held', manifest: 'repeats' },
  /** It has the declared layers, and they were rejected. */
  'rejection-repeated': { state: 'held', manifest: 'repeats' },
  /** It repeats a user's rollback and adds /other. A group gets all its layers at once, so /new becomes an edit. */
  'rollback-extended': { state: 'held', manifest: 'repeats' },
  /** It has any other layers. */
  'held-corrected': { state: 'held', manifest: 'changes' },
} as const satisfies Record<string, Pick<MergedValue, 'state' | 'manifest'>>

type Case = keyof typeof CASES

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
  readonly case: Case
  /** The parts that keep their running value, unless the merge resumes their job. */
  readonly edits: readonly LayerEdit[]
}

/** One group, with the layers that a manifest gives it. */
interface Subject extends ManifestChanges {
  readonly view: StateView
  readonly group: GroupContext
  readonly manifest: Layered
}

/** Returns one value for each job whose edits the group runs, and one for its held layers. */
export function missingLayersOf(
  view: StateView,
  manifest: Layered & Pick<GroupDocument, 'name'>,
  changes: ManifestChanges,
): MergedLayers[] {
  const group = groupNamed(view, manifest.name)
  if (group === undefined) return []
  const subject = { ...changes, view, group, manifest }
  const edited = editedLayers(subject)
  const kept = edited.flatMap(one => (one.manifest === 'repeats' ? one.edits : []))
  return [...edited, ...heldLayers({ ...subject, manifest: withPartsOf(manifest, group, kept) })]
}

function rowOf({ name }: GroupContext, found: Case): Omit<MergedLayers, 'job' | 'jobs' | 'edits'> {
  return { ...CASES[found], case: found, group: name, path: groupAddress(name), key: 'the layers' }
}

function editedLayers(subject: Subject): MergedLayers[] {
  const { view, group, manifest } = subject
  const running = runningLayerEdits(view, group)
  const repeated = running.filter(one => hasValue(manifest, one))
  // A group needs a layer, so the manifest wins if it removes the last one that the edits left.
  const kept = pathsFor(withPartsOf(manifest, group, repeated)).length === 0 ? [] : repeated
  return [...Map.groupBy(running, ({ job }) => job)].map(([job, parts]) => {
    const edits = parts.filter(one => kept.includes(one))
    const undone = undoneBy(view, parts)
    return undone === undefined
      ? { ...rowOf(group, 'edit'), job, jobs: [], edits }
      : { ...rowOf(group, undoneCase(subject, undone, parts, edits)), job: undone, jobs: [undone], edits }
  })
}

function undoneCase(
  { view, group, manifest, changedKeysOf }: Subject,
  undone: string,
  parts: readonly LayerEdit[],
  repeated: readonly LayerEdit[],
): Case {
  if (parts.every(one => agreeOn(one, group, manifest))) return 'undo-copied'
  if (repeated.length < parts.length) return 'undo-corrected'
  const planned = contextAt(view, jobAddress(undone))?.plan?.groups.find(one => one.group === group.name)
  const others = changedParts(planned ?? manifest, manifest)
  if (others.some(({ part }) => part === 'order')) return 'undo-corrected'
  // Beside a corrected key of the undone job, any other change of the layers is part of that correction.
  return others.length > 0 && changedKeysOf(undone).length > 0 ? 'undo-corrected' : 'undo-repeated'
}

function heldLayers(subject: Subject): MergedLayers[] {
  const { view, group } = subject
  const { name, committed } = group
  const writers = layerWriters(view, name)
  const last = writers.at(-1)
  if (committed === null || last === undefined || !areLayersHeld(view, group)) return []
  const failed = writers.slice(writers.findLastIndex(one => one !== last && hasCommittedIn(one, name)) + 1)
  const found = heldCase(subject, committed, last.id)
  const job = committed.kind === 'rollback' ? committed.job : last.id
  const edits =
    found === 'rollback-extended' ? changedParts(group, committed).map(one => ({ ...one, job })) : []
  return [{ ...rowOf(group, found), job: last.id, jobs: failed.map(({ id }) => id), edits }]
}

function heldCase(
  { view, group, manifest, hasNewValue }: Subject,
  committed: NonNullable<GroupContext['committed']>,
  writer: string,
): Case {
  if (group.sets.some(path => !committed.pins[path] && hasNewValue(path))) return 'new-layer-changed'
  const repeatsRollback =
    changedParts(group, committed).every(one => hasValue(manifest, one)) && wasStoppedByUser(view, writer)
  if (isSameLayering(group, manifest)) return repeatsRollback ? 'rollback-repeated' : 'rejection-repeated'
  return repeatsRollback ? 'rollback-extended' : 'held-corrected'
}

/** The revert of undone layers counts as their new writer, so a later commit can declare them again. */
export function layerMergeOf(
  layers: readonly MergedLayers[],
  decisions: ReadonlyMap<MergedValue, Decision>,
): LayerMerge {
  const resumed = layers.filter(one => (decisions.get(one) ?? 'resumed') === 'resumed')
  const others = layers.filter(one => !resumed.includes(one))
  const kept = Map.groupBy(
    others.filter(({ edits }) => edits.length > 0),
    ({ group }) => group,
  )
  return {
    resumed: [...new Set(resumed.map(({ group }) => group))],
    kept: new Map([...kept].map(([group, values]) => [group, values.flatMap(({ edits }) => edits)])),
    rolledBack: others.flatMap(one => (one.case === 'rollback-repeated' ? one.group : [])),
  }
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
