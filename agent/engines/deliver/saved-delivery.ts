import { join } from 'node:path'
import type { ArgoStatus, Delivery } from '../../../actors/domain/delivery.ts'
import type { Diagnostic } from '../../../actors/domain/engine-plan.ts'
import { BranchFolder, type FolderSnapshot, idOfText } from '../../../runtime/lib/git/branch-folder.ts'
import type { Remote } from '../../../runtime/lib/git/git-mirror.ts'
import { nodeDisk } from '../../../runtime/lib/ports/node/node-disk.ts'
import { readIfExists } from '../engine-process.ts'
import type { EngineContext } from '../engine.ts'
import { failure, type KubeObject } from '../kubernetes/objects.ts'
import type { SavedApply as ClusterWork } from '../kubernetes/saved-apply.ts'
import type { FieldPath } from './foreign-fields.ts'

/** The state that outlives a runner. Git and the cluster hold the rest, so a kill leaves nothing unknown. */
export interface DeliveryState {
  /** These must not change, or existing resources would be orphaned. */
  readonly home: {
    readonly folder: string
    readonly namespace: string
    readonly argoNamespace?: string
    readonly destination?: string
  }
  readonly commit?: string | undefined
  readonly files: Readonly<Record<string, RecordedFile>>
  /** The Application was not ready since its last sync, so a Job that is gone may have failed. */
  readonly isUnfinished?: true
  /** Recorded before the push of `deliver.branch`, and until that branch is merged or withdrawn. */
  readonly proposal?: RecordedProposal | undefined
}

export interface RecordedProposal {
  readonly branch: string
  /** Absent while the push is in doubt. */
  readonly pushed?: {
    readonly commit: string
    readonly job: string
    /** The files that the commit changes, and the digest of their texts. */
    readonly names: readonly string[]
    readonly digest: string
  }
}

/** A file is recorded before it is pushed (write-ahead), and until its object is deleted. */
export interface RecordedFile {
  /** Blob IDs that the deployment has written, where null means no file. There are several while a push is in doubt. */
  readonly ids: readonly (string | null)[]
  readonly object: KubeObject
  /** Whether Argo CD retains the object when its Application is deleted. */
  readonly isKept?: boolean
}

/** The locations that a plan and its apply use. */
export interface DeliveryLocation {
  readonly delivery: Omit<Delivery, 'commit' | 'argocd' | 'proposal'>
  readonly copyFolder: string
  readonly seenFile: string
}

/** The Git part of a plan. */
export interface FileWork {
  /** Per file name: the blob that the plan saw and the wanted text. Null means no file. */
  readonly files: Readonly<Record<string, { readonly seen: string | null; readonly text: string | null }>>
  /** A commit that already has the wanted files. If set, nothing is pushed. */
  readonly commit?: string | undefined
  /** The files to record in the state after the push. */
  readonly noted: DeliveryState['files']
}

/** Information from the manifests that is used to assess health. */
export interface HealthBasis {
  /** The objects that can be read to explain the health. Empty for another destination. */
  readonly objects: readonly KubeObject[]
  /** Whether a manifest declares a suspended or paused object. */
  readonly hasSuspended: boolean
  /** Jobs with `ttlSecondsAfterFinished` whose absence is not drift. */
  readonly expiringJobs?: readonly KubeObject[]
}

/** The Argo CD part of a plan. */
export interface ArgoWork {
  /** Without its `targetRevision`. */
  readonly application: KubeObject
  readonly isSyncNeeded: boolean
  /** Whether a publisher has approved overwriting fields that others have set. */
  readonly isForced: boolean
  /** Fields that others have added, and whose removal is approved. */
  readonly foreignFields?: readonly FieldPath[]
  /** Whether the operation was started automatically instead of by a user. */
  readonly isAutomated?: boolean
  readonly health?: HealthBasis
  /** The objects that the sync writes in the runner's cluster. None may belong to another owner. */
  readonly claimed?: readonly KubeObject[]
}

/** A plan as saved for the apply process. */
export interface SavedDelivery
  extends
    DeliveryLocation,
    FileWork,
    Pick<ClusterWork, 'kubectl' | 'stateFile' | 'timeoutMs' | 'owner' | 'awaited' | 'sources'> {
  readonly job: string
  readonly isDestroy: boolean
  readonly home: DeliveryState['home']
  readonly message: string
  /** The expanded `deliver.branch`. */
  readonly proposalBranch?: string | undefined
  /** Conflicts that fail the apply before it changes anything. */
  readonly conflicts: readonly Diagnostic[]
  readonly argo?: ArgoWork | undefined
}

/** A saved plan has paths relative to the module, because the data directory may move while it awaits approval. */
export function mapPaths(work: SavedDelivery, map: (path: string) => string): SavedDelivery {
  const { copyFolder, seenFile, stateFile } = work
  return { ...work, copyFolder: map(copyFolder), seenFile: map(seenFile), stateFile: map(stateFile) }
}

export function workFileOf({ scratch }: EngineContext): string {
  return join(scratch, 'delivery.json')
}

export function observedFileOf({ scratch }: EngineContext): string {
  return join(scratch, 'seen.json')
}

export async function readJson<Value>(file: string): Promise<Value | undefined> {
  const bytes = await readIfExists(file)
  return bytes && (JSON.parse(bytes.toString()) as Value)
}

export function writeJson(file: string, value: object): Promise<void> {
  return nodeDisk.writeFileAtomic(file, Buffer.from(JSON.stringify(value)), 0o600)
}

/** Writes the observed status to a file, from which the runner reports it to central. */
export function recordObserved(
  { seenFile, delivery }: DeliveryLocation,
  commit?: string,
  argocd?: ArgoStatus,
  recorded?: RecordedProposal,
): Promise<void> {
  const proposal = recorded?.pushed && { branch: recorded.branch }
  return writeJson(seenFile, { ...delivery, commit, argocd, proposal })
}

export function branchOf({ copyFolder, delivery }: DeliveryLocation, stop: AbortSignal): BranchFolder {
  return new BranchFolder(copyFolder, remoteOf(delivery, stop), delivery.folder)
}

export function remoteOf({ url, branch }: DeliveryLocation['delivery'], stop: AbortSignal): Remote {
  const stalled = new Promise<string>(resolve => {
    if (stop.aborted) resolve('it was stopped')
    stop.addEventListener('abort', () => resolve('it was stopped'), { once: true })
  })
  return { url, branch, stalled, tokenSetting: "the Git credentials of the runner's user" }
}

/** Describes who changed a file. The history must already be fetched. */
export async function describeEdit(branch: BranchFolder, at: FolderSnapshot, name: string): Promise<string> {
  const last = await branch.lastChange(at, name)
  const verb = at.files.has(name) ? 'changed' : 'removed'
  if (at.head === undefined) return 'the repository is empty'
  if (last === undefined) return `it is missing at commit ${shortCommit(at.head)}`
  return last.isOldest
    ? `it was ${verb} in commit ${shortCommit(last.commit)} or earlier`
    : `${last.author} ${verb} it in commit ${shortCommit(last.commit)}`
}

export function conflictAt({ delivery }: DeliveryLocation, name: string, edit: string): Diagnostic {
  return { file: `${delivery.folder}/${name}`, summary: `conflict: ${edit}`, isConflict: true }
}

export function shortCommit(commit: string): string {
  return commit.slice(0, 12)
}

/** A plan may have awaited approval for days. Any change to the folder since then is a conflict. */
export async function textsToWrite(work: SavedDelivery, branch: BranchFolder, at: FolderSnapshot) {
  const texts = new Map<string, string | null>()
  const edited: string[] = []
  for (const name of new Set([...Object.keys(work.files), ...(work.isDestroy ? [] : at.files.keys())])) {
    const { seen = null, text = null } = work.files[name] ?? {}
    const now = at.files.get(name)?.id ?? null
    if (now === (text === null ? null : idOfText(at, text))) continue
    if (now === seen) texts.set(name, text)
    else edited.push(name)
  }
  if (edited.length === 0) return texts
  await branch.deepen(at)
  const conflicts = []
  for (const name of edited) conflicts.push(conflictAt(work, name, await describeEdit(branch, at, name)))
  throw failure(...conflicts)
}
