import { join } from 'node:path'
import type { ArgoSeen, Delivery } from '../../../actors/vocabulary/delivery.ts'
import type { Diagnostic } from '../../../actors/vocabulary/engine-plan.ts'
import { BranchFolder, type FolderAt } from '../../../runtime/lib/git/branch-folder.ts'
import { nodeDisk } from '../../../runtime/lib/ports/node/node-disk.ts'
import { readIfThere } from '../engine-process.ts'
import type { Workplace } from '../engine.ts'
import type { KubeObject } from '../kubernetes/objects.ts'
import type { Work as ClusterWork } from '../kubernetes/work.ts'
import type { FieldPath } from './foreign-fields.ts'

/** All that outlives a runner. Git and the cluster know the rest, and so a kill leaves nothing unknown. */
export interface State {
  /** What was made would be left behind if one of these changed. */
  readonly home: {
    readonly folder: string
    readonly namespace: string
    readonly argoNamespace?: string
    readonly destination?: string
  }
  readonly commit?: string | undefined
  readonly files: Readonly<Record<string, NotedFile>>
}

/** A file is noted before it is pushed, and until its object is gone. */
export interface NotedFile {
  /** The contents that are the deployment's own; null: no file. There are several while a push is in doubt. */
  readonly ids: readonly (string | null)[]
  readonly object: KubeObject
  /** Argo CD leaves the object when its Application is deleted. */
  readonly isKept?: boolean
}

/** Where a plan and its apply work. */
export interface Ground {
  readonly delivery: Omit<Delivery, 'commit' | 'argocd'>
  readonly copyFolder: string
  readonly seenFile: string
}

/** What a plan has for Git. */
export interface FileWork {
  /** Name → what the plan found there, and what is to be there; null: no file. */
  readonly files: Readonly<Record<string, { readonly seen: string | null; readonly text: string | null }>>
  /** The commit that has the wanted files already. Then nothing is pushed. */
  readonly commit?: string | undefined
  /** The files as they are noted once the push is through. */
  readonly noted: State['files']
}

/** What the manifests of an order say about its health. */
export interface HealthBasis {
  /** The objects that can be read to explain the health. Empty for another destination. */
  readonly objects: readonly KubeObject[]
  /** A manifest asks for a suspended or paused object. */
  readonly hasSuspended: boolean
}

/** What a plan has for Argo CD. */
export interface ArgoWork {
  /** Without its `targetRevision`. */
  readonly application: KubeObject
  readonly isSyncNeeded: boolean
  /** A publisher has agreed to take fields back that somebody else has set. */
  readonly isForced: boolean
  /** Fields that somebody else has added, and whose removal is approved. */
  readonly foreignFields?: readonly FieldPath[]
  /** No person has placed the order. */
  readonly isAutomated?: boolean
  readonly health?: HealthBasis
}

/** A plan as it is saved for the program that carries it out. */
export interface Work
  extends
    Ground,
    FileWork,
    Pick<ClusterWork, 'kubectl' | 'stateFile' | 'timeoutMs' | 'owner' | 'awaited' | 'sources'> {
  readonly job: string
  readonly isDestroy: boolean
  readonly home: State['home']
  readonly message: string
  /** They fail the apply before it changes anything. */
  readonly conflicts: readonly Diagnostic[]
  readonly argo?: ArgoWork | undefined
}

export function workFileOf({ scratch }: Workplace): string {
  return join(scratch, 'delivery.json')
}

export function seenFileOf({ scratch }: Workplace): string {
  return join(scratch, 'seen.json')
}

export async function readJson<Value>(file: string): Promise<Value | undefined> {
  const bytes = await readIfThere(file)
  return bytes && (JSON.parse(bytes.toString()) as Value)
}

export function writeJson(file: string, value: object): Promise<void> {
  return nodeDisk.writeFileAtomic(file, Buffer.from(JSON.stringify(value)), 0o600)
}

/** Leaves what was seen for the runner, which tells central. */
export function noteSeen({ seenFile, delivery }: Ground, commit?: string, argocd?: ArgoSeen): Promise<void> {
  return writeJson(seenFile, { ...delivery, commit, argocd })
}

export function branchOf({ copyFolder, delivery }: Ground, stop: AbortSignal): BranchFolder {
  const { url, branch, folder } = delivery
  const stalled = new Promise<string>(resolve => {
    if (stop.aborted) resolve('it was stopped')
    stop.addEventListener('abort', () => resolve('it was stopped'), { once: true })
  })
  const tokenSetting = "the Git credentials of the runner's user"
  return new BranchFolder(copyFolder, { url, branch, stalled, tokenSetting }, folder)
}

/** Who has changed a file, in words. The history must be fetched. */
export async function editText(branch: BranchFolder, at: FolderAt, name: string): Promise<string> {
  const last = await branch.lastChange(at, name)
  const did = at.files.has(name) ? 'changed' : 'removed'
  if (at.head === undefined) return 'the repository is empty'
  if (last === undefined) return `it is missing at commit ${short(at.head)}`
  return last.isOldest
    ? `it was ${did} in commit ${short(last.commit)} or earlier`
    : `${last.author} ${did} it in commit ${short(last.commit)}`
}

export function conflictAt({ delivery }: Ground, name: string, edit: string): Diagnostic {
  return { file: `${delivery.folder}/${name}`, summary: `conflict: ${edit}`, isConflict: true }
}

export function short(commit: string): string {
  return commit.slice(0, 12)
}
