// Decides what a revision changes in a folder. It does not touch the disk.
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { FileAccess } from '../file-access.ts'
import { fingerprintOf } from '../run-state.ts'
import { FolderLinks, type WantedFile } from './folder-links.ts'
import { type FolderSpec, invalidKey, parentsOf } from './folder-spec.ts'
import {
  type Content,
  contentAt,
  fingerprintOfContent,
  parentAccess,
  permitted,
  savedName,
  type Tree,
} from './folder-tree.ts'

const REMOVED_RECORDS_MAX = 10_000

/** The file or link that an entry replaced. */
export type Original = (
  | { readonly saved: string; readonly access: FileAccess }
  | { readonly target: string }
) & {
  /** The revision that replaced it. */
  readonly revision: number
  /** The fingerprint of the folder's names before that revision. */
  readonly namesBefore: string
  /** The first revision that removed the entry since. Central forgets old removals. */
  readonly removedIn?: number
}

export interface FileRecord {
  readonly name: string
  /** A mode and owner that differ from those of a new file. The file gets them back after a removal. */
  readonly access?: FileAccess | undefined
  readonly isSecret: boolean
  readonly original?: Original | undefined
  readonly isRemoved?: true
  /** The fingerprint of the entry's content. Version 0.6.0 recorded none. */
  readonly hash?: string
  /** The last target with which the file was a link to an equal entry. It becomes that link again when it can. */
  readonly link?: string | undefined
}

export interface FolderChange {
  /** The paths that change. Undefined removes one. */
  readonly contents: ReadonlyMap<string, Content | undefined>
  /** The files to save first, by their names in the state directory. */
  readonly originals: ReadonlyMap<string, Buffer>
  readonly files: readonly FileRecord[]
}

interface FolderInputs {
  readonly spec: FolderSpec & { readonly access?: FileAccess }
  readonly revision: number
  readonly wanted: readonly WantedFile[]
  readonly files: readonly FileRecord[]
  /** The folders that were created for entries. */
  readonly folders: readonly string[]
  readonly tree: Tree
  /** The originals that this revision restores. */
  readonly restored: ReadonlyMap<string, Content>
}

/** Throws if a key leads through a link, or clashes with what is on the disk. */
export function planFolder(inputs: FolderInputs): FolderChange {
  const { spec, revision, wanted, tree, restored } = inputs
  const records = new Map(inputs.files.map(file => [file.name, file]))
  const namesBefore = namesFingerprint(inputs.files)
  const contents = new Map<string, Content | undefined>()
  const originals = new Map<string, Buffer>()
  const save = (name: string, content: Content): Original => {
    if (content.kind === 'link') return { target: content.target, revision, namesBefore }
    const saved = savedName(name, fingerprintOf(content.bytes))
    originals.set(saved, content.bytes)
    return { saved, access: content.access, revision, namesBefore }
  }
  const links = new FolderLinks(spec.path, wanted).choose(name => {
    const [record, existing] = [records.get(name), contentAt(tree, name)]
    const earlier = [record?.link, targetOf(record?.original)]
    return [targetOf(existing), ...earlier].filter(target => target !== undefined)
  })
  const kept = wanted.map(({ name, text, isSecret }): FileRecord => {
    const [record, existing] = [records.get(name), contentAt(tree, name)]
    records.delete(name)
    const isManaged = record !== undefined && !record.isRemoved
    const original = existing === undefined || isManaged ? record?.original : save(name, existing)
    const fresh = newFileAccess(tree, name, isSecret)
    // A file that was there first keeps the mode that its administrator chose, until it is removed.
    const isAdopted = original !== undefined && 'saved' in original && (isManaged || existing !== undefined)
    const resetsMode = record?.isSecret === !isSecret && !isAdopted
    const own = existing?.kind === 'file' ? existing.access : record?.access
    const access = { ...(own ?? fresh), ...(resetsMode && { mode: fresh.mode }), ...spec.access }
    const [bytes, target] = [Buffer.from(text), links.get(name)]
    contents.set(name, target === undefined ? { kind: 'file', bytes, access } : { kind: 'link', target })
    return {
      name,
      isSecret,
      original,
      access: isDeepStrictEqual(access, fresh) ? undefined : access,
      hash: fingerprintOf(bytes),
      link: target ?? record?.link,
    }
  })
  const removed = [...records.values()].flatMap((record): FileRecord[] => {
    if (record.isRemoved) return [record]
    const { name, isSecret } = record
    const original = record.original && { removedIn: revision, ...record.original }
    const existing = tree.get(name)
    // Another option may write this path by now.
    if ([...parentsOf(name), name].some(one => spec.otherPaths?.includes(join(spec.path, one)))) return []
    contents.set(name, restored.get(name))
    const access = existing?.kind === 'file' ? existing.access : record.access
    const isOrdinary =
      (original ?? record.link) === undefined &&
      isDeepStrictEqual(access, newFileAccess(tree, name, isSecret))
    return restored.has(name) || isOrdinary ? [] : [{ ...record, original, access, isRemoved: true }]
  })
  refuseClashes(inputs, contents)
  return {
    contents: differing(contents, tree),
    originals,
    files: [...kept, ...removed.slice(0, REMOVED_RECORDS_MAX)],
  }
}

/** Omits the paths that are already correct, so that a program that watches them is not woken. */
export function differing(contents: FolderChange['contents'], tree: Tree): FolderChange['contents'] {
  const comparable = (one: Content | undefined): Content | undefined =>
    one?.kind === 'file' && one.access.uid === process.geteuid?.()
      ? { ...one, access: permitted(one.access) }
      : one
  return new Map(
    [...contents].filter(([name, one]) => !isDeepStrictEqual(comparable(one), contentAt(tree, name))),
  )
}

/**
 * Returns what a change of these paths would destroy: the contents that are neither an entry nor a saved original.
 * `files` has the records from before and after the change.
 */
export function localEdits(
  names: Iterable<string>,
  tree: Tree,
  files: readonly FileRecord[],
): Map<string, Content> {
  const edits = new Map<string, Content>()
  for (const name of names) {
    const content = contentAt(tree, name)
    if (content !== undefined) edits.set(name, content)
  }
  for (const record of files) {
    const content = edits.get(record.name)
    if (content !== undefined && isRecorded(content, record)) edits.delete(record.name)
  }
  return edits
}

function isRecorded(content: Content, { name, hash, link, original }: FileRecord): boolean {
  if (content.kind === 'link') return [link, targetOf(original)].includes(content.target)
  const actual = fingerprintOfContent(content)
  return (
    actual === hash ||
    (original !== undefined && 'saved' in original && original.saved === savedName(name, actual))
  )
}

function targetOf(one: Content | Original | undefined): string | undefined {
  return one !== undefined && 'target' in one ? one.target : undefined
}

export function namesFingerprint(files: readonly Pick<FileRecord, 'name' | 'isRemoved'>[]): string {
  return fingerprintOf(files.flatMap(file => (file.isRemoved ? [] : file.name)).sort())
}

function newFileAccess(tree: Tree, name: string, isSecret: boolean): FileAccess & { readonly mode: number } {
  const folder = parentAccess(tree, name)
  return { ...permitted(folder), mode: 0o600 | (isSecret ? 0 : folder.mode & 0o044) }
}

function refuseClashes({ spec, tree, folders }: FolderInputs, contents: FolderChange['contents']): void {
  const isFree = (name: string): boolean => {
    const node = tree.get(name)
    if (node?.kind === 'folder')
      return folders.includes(name) && node.children.every(child => isFree(`${name}/${child}`))
    return node?.kind === 'file' && contents.has(name) && contents.get(name) === undefined
  }
  for (const [name, content] of contents) {
    if (content === undefined) continue
    for (const parent of parentsOf(name)) {
      const { kind = 'folder' } = tree.get(parent) ?? {}
      if (kind !== 'folder' && !isFree(parent))
        throw invalidKey(spec, name, `leads through the ${kind} ${join(spec.path, parent)}`)
    }
    if (tree.has(name) && contentAt(tree, name) === undefined && !isFree(name))
      throw invalidKey(spec, name, `clashes with the ${tree.get(name)?.kind} ${join(spec.path, name)}`)
  }
}
