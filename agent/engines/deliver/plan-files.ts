import type { Diagnostic, PlanNote } from '../../../actors/domain/engine-plan.ts'
import { type BranchFolder, type FolderSnapshot, idOfText } from '../../../runtime/lib/git/branch-folder.ts'
import { deploymentPathInHeader } from '../../../runtime/lib/git/delivered-file.ts'
import type { ShownChange } from '../kubernetes/cluster-engine.ts'
import { changedFields } from '../kubernetes/compare.ts'
import {
  addressOf,
  parseDocuments,
  failure,
  idOf,
  type KubeObject,
  type Names,
  refOf,
} from '../kubernetes/objects.ts'
import { planNote } from '../kubernetes/plan-steps.ts'
import { isKeptByArgo } from './application.ts'
import { whyNotDeleted, whyNotPruned } from './hooks.ts'
import type { ManifestFile } from './render.ts'
import {
  conflictAt,
  describeEdit,
  type FileWork,
  type DeliveryLocation,
  type RecordedFile,
  type DeliveryState,
} from './saved-delivery.ts'

export interface FilePlanning {
  readonly location: DeliveryLocation
  readonly branch: BranchFolder
  readonly names: Names
  readonly state: DeliveryState | undefined
  readonly wanted: ReadonlyMap<string, ManifestFile>
  /** The same files with fewer annotations for Argo CD, as older agents delivered them. */
  readonly earlier: readonly ReadonlyMap<string, ManifestFile>[]
  /** The live objects that are no longer wanted, as far as the runner can read them. */
  readonly leaving: readonly KubeObject[]
  readonly isDestroy: boolean
  readonly isRepair: boolean
}

export interface FilePlan extends FileWork {
  readonly changes: readonly ShownChange[]
  readonly notes: readonly PlanNote[]
  readonly conflicts: readonly Diagnostic[]
  /** Whether the state records exactly these files and their commit. */
  readonly isRecorded: boolean
}

/** One file name with three blob IDs: current, wanted, and last written by the deployment. */
interface FileComparison {
  readonly name: string
  readonly now: string | null
  readonly want: string | null
  readonly own: RecordedFile['ids']
  /** The current content, if it differs from the wanted content. */
  readonly text: string
}

/** Uses a three-way comparison to distinguish edits in Git from changes to the deployment. */
export async function planFiles(given: FilePlanning): Promise<FilePlan> {
  const at = await given.branch.fetchHead()
  const planning = {
    ...given,
    wanted: given.earlier.find(files => wasDeliveredAs(files, given, at)) ?? given.wanted,
  }
  const { location, branch, state, wanted, isDestroy, isRepair } = planning
  const all = await compareFiles(planning, at)
  const isSame = all.every(({ now, want }) => now === want)
  const isRecorded = state?.commit !== undefined && all.every(({ own, want }) => own.every(id => id === want))
  const edited = all.filter(({ now, want, own }) => now !== want && !own.includes(now))
  if (edited.length > 0 || (isSame && (!isRecorded || isRepair))) await branch.deepen(at)
  const edits = new Map<string, string>()
  for (const { name } of edited) edits.set(name, await describeEdit(branch, at, name))
  // A deletion needs approval anyway, and a retry needs it for each overwritten edit.
  const conflicts =
    isRepair || isDestroy ? [] : [...edits].map(([name, by]) => conflictAt(location, name, by))
  // If the wanted files are unchanged since the last delivery, the edits are drift and the plan shows them.
  if (conflicts.length > 0 && !isRecorded) throw failure(...conflicts)
  const commitOf = async (): Promise<string | undefined> => {
    const known = isRecorded ? state.commit : undefined
    const isOnBranch = known !== undefined && (!isRepair || (await branch.follows(at, known)))
    return isOnBranch ? known : (await branch.lastChange(at))?.commit
  }
  return {
    files: Object.fromEntries(
      all.map(({ name, now }) => [name, { seen: now, text: wanted.get(name)?.text ?? null }]),
    ),
    commit: isSame && all.length > 0 ? await commitOf() : undefined,
    noted: Object.fromEntries(all.flatMap(one => recordedFilesOf(planning, one))),
    changes: all.flatMap(one => changeOf(planning, one, edits.get(one.name)) ?? []),
    notes: all.flatMap(one => keptNoteOf(planning, one) ?? []),
    conflicts,
    isRecorded,
  }
}

/** Missing annotations are not drift if nothing else differs. The next change or retry adds them. */
function wasDeliveredAs(
  files: FilePlanning['wanted'],
  { state, isRepair }: FilePlanning,
  at: FolderSnapshot,
): boolean {
  const recorded = state?.files ?? {}
  return (
    !isRepair &&
    state?.home.argoNamespace !== undefined &&
    Object.keys(recorded).length === files.size &&
    [...files].every(([name, { text }]) => recorded[name]?.ids.join() === idOfText(at, text))
  )
}

async function compareFiles(planning: FilePlanning, at: FolderSnapshot): Promise<readonly FileComparison[]> {
  const { location, branch, names, state, wanted, isDestroy } = planning
  const all: FileComparison[] = []
  for (const name of new Set([...wanted.keys(), ...Object.keys(state?.files ?? {}), ...at.files.keys()])) {
    const [file, recorded] = [wanted.get(name), state?.files[name]]
    const [now, want] = [at.files.get(name)?.id ?? null, file ? idOfText(at, file.text) : null]
    const text = now === want ? '' : await branch.text(at, name)
    const writer = deploymentPathInHeader(text)
    const hasOtherWriter = writer !== undefined && writer !== names.path
    // Do not name the file's owner. The reader may be on a team that must not know it.
    if (hasOtherWriter && !isDestroy)
      throw failure({
        file: `${location.delivery.folder}/${name}`,
        summary:
          'it belongs to another deployment and is never overwritten: remove it, or deploy at a different path',
      })
    const isSkipped = isDestroy && (hasOtherWriter || (recorded === undefined && writer === undefined))
    if (!isSkipped) all.push({ name, now, want, own: recorded?.ids ?? [null], text })
  }
  return all
}

function recordedFilesOf(
  { wanted, state }: FilePlanning,
  { name, want }: FileComparison,
): [string, RecordedFile][] {
  const [object, before] = [wanted.get(name)?.object, state?.files[name]]
  if (object !== undefined)
    return [[name, { ids: [want], object: refOf(object), isKept: isKeptByArgo(object) }]]
  return before === undefined ? [] : [[name, { ...before, ids: [null] }]]
}

function changeOf(
  planning: FilePlanning,
  one: FileComparison,
  edit: string | undefined,
): ShownChange | undefined {
  const { location, names, state, wanted, isDestroy, isRepair } = planning
  const { name, now, want, text } = one
  const object = wanted.get(name)?.object ?? state?.files[name]?.object
  const file = `${location.delivery.folder}/${name}`
  const address = object === undefined ? file : addressOf(object, names.namespace)
  const edited = edit === undefined ? {} : { why: object === undefined ? edit : `${file}: ${edit}` }
  if (keptNoteOf(planning, one) !== undefined)
    return { address, action: 'change', why: 'only its file is removed', ...edited }
  // The object of a file that was removed from Git exists until Argo CD prunes it.
  if (want === null && (now !== null || state?.home.argoNamespace !== undefined)) {
    const why = isDestroy ? 'the deployment is deleted' : 'removed from the offer'
    return { address, action: 'destroy', why, ...edited }
  }
  if (now === want) return undefined
  if (now === null) return { address, action: 'add', ...edited }
  const fields = changedFields(objectIn(text), JSON.parse(JSON.stringify(object)), true)
  return { address, action: edit !== undefined && isRepair ? 'replace' : 'change', ...edited, fields }
}

/** Argo CD follows the annotations of the live object. The file's may differ, so the note needs approval. */
function keptNoteOf(planning: FilePlanning, { name, want, text }: FileComparison): PlanNote | undefined {
  const { state, leaving, names, isDestroy } = planning
  const ref = state?.files[name]?.object
  if (want !== null || ref === undefined || state?.home.argoNamespace === undefined) return undefined
  const object: KubeObject = leaving.find(one => idOf(one) === idOf(ref)) ?? {
    ...ref,
    metadata: Object(Object(objectIn(text)).metadata),
  }
  const why = isDestroy ? whyNotDeleted(object) : whyNotPruned(object)
  if (why === undefined) return undefined
  return { ...planNote('forget', addressOf(ref, names.namespace), `is kept: ${why}.`), needsApproval: true }
}

function objectIn(text: string): unknown {
  try {
    return parseDocuments(text, '')[0]
  } catch {
    // The file is not valid YAML, so all fields show as new.
    return undefined
  }
}
