// Access to the files below a managed folder. It follows no link there.
import { lstat, readdir, readlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { FileAccess } from '../file-access.ts'
import { withFolder } from '../file-target.ts'
import { inBatches } from '../in-batches.ts'
import { accessOf, readNoFollow, unlessMissing } from '../write-files.ts'
import { parentsOf } from './folder-spec.ts'

/** A file that an entry replaces stays in memory until the revision is applied. */
const REPLACED_BYTES_MAX = 64 * 2 ** 20

export type Content =
  | { readonly kind: 'file'; readonly bytes: Buffer; readonly access: FileAccess }
  | { readonly kind: 'link'; readonly target: string }

export type TreeNode =
  | Content
  | { readonly kind: 'folder'; readonly access: Required<FileAccess>; readonly children: readonly string[] }
  | { readonly kind: 'special file' }

/** By path relative to the root, which is `.`. A missing path is absent. */
export type Tree = ReadonlyMap<string, TreeNode>

/** Reads the named paths and their parents. It creates a missing root. */
export async function readTree(root: string, names: readonly string[]): Promise<Tree> {
  const top = await withFolder(root, { isGuarded: true, makesFolders: true }, held => readNode(`${held}/.`))
  const tree = new Map<string, TreeNode>([['.', top]])
  for (const [folder, members] of byFolder(new Set(names.flatMap(name => [...parentsOf(name), name]))))
    if (tree.get(folder)?.kind === 'folder')
      await inFolder(root, folder, held =>
        inBatches(members, async name => {
          const node = await unlessMissing(readNode(join(held, basename(name))))
          if (node !== undefined) tree.set(name, node)
        }),
      )
  return tree
}

/** The daemon's user may own the folder, so root holds it open while it works there. */
export function inFolder<Result>(
  root: string,
  name: string,
  act: (held: string) => Promise<Result>,
): Promise<Result> {
  return withFolder(join(root, name), { isGuarded: true }, act)
}

/** Groups paths by their folder, in order of appearance. */
export function byFolder(names: Iterable<string>): Map<string, string[]> {
  const groups = new Map<string, string[]>()
  for (const name of names) {
    const group = groups.get(dirname(name)) ?? []
    group.push(name)
    groups.set(dirname(name), group)
  }
  return groups
}

export function contentAt(tree: Tree, name: string): Content | undefined {
  const node = tree.get(name)
  return node?.kind === 'file' || node?.kind === 'link' ? node : undefined
}

/** Returns the mode and owner of the nearest existing folder above a path. */
export function parentAccess(tree: Tree, name: string): Required<FileAccess> {
  const node = tree.get(dirname(name))
  return node?.kind === 'folder' ? node.access : parentAccess(tree, dirname(name))
}

/** Omits an owner or group that this user cannot give to a file. */
export function permitted(access: FileAccess): FileAccess {
  if (process.geteuid?.() === 0) return access
  const { uid: _, gid = -1, ...rest } = access
  return process.getgroups?.().includes(gid) ? { ...rest, gid } : rest
}

async function readNode(path: string): Promise<TreeNode> {
  const stats = await lstat(path)
  if (stats.isSymbolicLink()) return { kind: 'link', target: await readlink(path) }
  if (stats.isDirectory()) return { kind: 'folder', access: accessOf(stats), children: await readdir(path) }
  if (!stats.isFile()) return { kind: 'special file' }
  if (stats.size > REPLACED_BYTES_MAX)
    throw new Error(`${path} is larger than ${REPLACED_BYTES_MAX / 2 ** 20} MiB`)
  return { kind: 'file', bytes: await readNoFollow(path), access: permitted(accessOf(stats)) }
}
