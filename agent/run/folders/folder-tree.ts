// Access to the files below a managed folder, and to their copies. It follows no link there.
import type { Stats } from 'node:fs'
import { lstat, readdir, readlink, rename, rm, symlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { FileAccess } from '../file-access.ts'
import { withFolder } from '../file-target.ts'
import { inBatches } from '../in-batches.ts'
import { knownFiles } from '../known-files.ts'
import { fingerprintOf } from '../run-state.ts'
import { accessOf, readNoFollow, unlessMissing, writeCopy } from '../write-files.ts'
import { parentsOf } from './folder-spec.ts'

/** A file that an entry replaces stays in memory until the revision is applied. */
const REPLACED_BYTES_MAX = 64 * 2 ** 20
/** Even with four bytes for each, this many characters fit in a file name beside a hash. */
const SAVED_NAME_LENGTH_MAX = 50
const PRIVATE_MODE = 0o600

export type Content =
  | { readonly kind: 'file'; readonly bytes: Buffer; readonly access: FileAccess }
  | { readonly kind: 'link'; readonly target: string }

export type TreeNode =
  | Content
  | { readonly kind: 'folder'; readonly access: Required<FileAccess>; readonly children: readonly string[] }
  | { readonly kind: 'special file' }

/** By path relative to the root, which is `.`. A missing path is absent. */
export type Tree = ReadonlyMap<string, TreeNode>

/** Reads the named paths and their parents, except files known to be as `expected`. It creates a missing root. */
export async function readTree(
  root: string,
  names: readonly string[],
  expected: ReadonlyMap<string, string | Buffer> = new Map(),
): Promise<Tree> {
  const top = await withFolder(root, { isGuarded: true, makesFolders: true }, held => readNode(`${held}/.`))
  const tree = new Map<string, TreeNode>([['.', top]])
  for (const [folder, members] of byFolder(
    new Set([...new Set(names)].flatMap(name => [...parentsOf(name), name])),
  ))
    if (tree.get(folder)?.kind === 'folder')
      await inFolder(root, folder, held =>
        inBatches(members, async name => {
          const [path, text] = [join(held, basename(name)), expected.get(name)]
          const read = (stats: Stats): Promise<Buffer> =>
            text === undefined
              ? readNoFollow(path)
              : knownFiles.read(join(root, name), stats, text, () => readNoFollow(path))
          const node = await unlessMissing(readNode(path, read))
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

/** Ignores the mode and owner. */
export function fingerprintOfContent(content: Content): string {
  return fingerprintOf(content.kind === 'file' ? content.bytes : content.target)
}

/** Returns the name of a file's copy in the state directory. */
export function savedName(name: string, hash: string): string {
  return `${basename(name).slice(0, SAVED_NAME_LENGTH_MAX)}.${hash}`
}

export async function writeContent(path: string, content: Content | undefined): Promise<void> {
  if (content?.kind === 'file') await writeCopy(path, content.bytes, content.access, PRIVATE_MODE)
  if (content?.kind === 'link') await symlink(content.target, path)
}

/** Replaces a file of the state directory atomically. Only this user can read it, whatever the content's mode is. */
export async function writePrivately(path: string, content: Content | Buffer): Promise<void> {
  const given = Buffer.isBuffer(content) ? ({ kind: 'file', bytes: content } as const) : content
  try {
    await writeContent(`${path}.new`, given.kind === 'file' ? { ...given, access: {} } : given)
    await rename(`${path}.new`, path)
  } catch (cause) {
    await rm(`${path}.new`, { force: true })
    throw new Error(`cannot save ${path}: ${(cause as Error).message}`, { cause })
  }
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

async function readNode(
  path: string,
  read: (stats: Stats) => Promise<Buffer> = () => readNoFollow(path),
): Promise<TreeNode> {
  const stats = await lstat(path)
  if (stats.isSymbolicLink()) return { kind: 'link', target: await readlink(path) }
  if (stats.isDirectory()) return { kind: 'folder', access: accessOf(stats), children: await readdir(path) }
  if (!stats.isFile()) return { kind: 'special file' }
  if (stats.size > REPLACED_BYTES_MAX)
    throw new Error(`${path} is larger than ${REPLACED_BYTES_MAX / 2 ** 20} MiB`)
  return { kind: 'file', bytes: await read(stats), access: permitted(accessOf(stats)) }
}
