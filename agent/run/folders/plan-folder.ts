// Decides what a revision changes in a folder. It does not touch the disk.
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { FileAccess } from '../file-access.ts'
import { fingerprintOf } from '../run-state.ts'
import { type FolderSpec, invalidKey, parentsOf } from './folder-spec.ts'
import { type Content, contentAt, parentAccess, permitted, type Tree } from './folder-tree.ts'

const REMOVED_RECORDS_MAX = 10_000
/** Even with four bytes for each, this many characters fit in a file name beside a hash. */
const SAVED_NAME_LENGTH_MAX = 50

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
}

export interface FolderChange {
  /** The paths that change. Undefined removes one. */
  readonly contents: ReadonlyMap<string, Content | undefined>
  /** The files to save first, by their names in the state directory. */
  readonly originals: ReadonlyMap<string, Buffer>
  readonly files: readonly FileRecord[]
}

export interface WantedFile {
  readonly name: string
  readonly text: string | Buffer
  readonly isSecret: boolean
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
    const saved = `${basename(name).slice(0, SAVED_NAME_LENGTH_MAX)}.${fingerprintOf(content.bytes)}`
    originals.set(saved, content.bytes)
    return { saved, access: content.access, revision, namesBefore }
  }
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
    contents.set(name, { kind: 'file', bytes: Buffer.from(text), access })
    return { name, isSecret, original, access: isDeepStrictEqual(access, fresh) ? undefined : access }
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
      original === undefined && isDeepStrictEqual(access, newFileAccess(tree, name, isSecret))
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
